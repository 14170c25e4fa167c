import ByteCoding
import DHTRPC
import HypercoreCrypto
import TestSupport
import Testing
import UDX

@testable import HyperDHT

extension Testnet {
  /// A node as the tools make it, behind a NAT of its own or open. A client has one socket, and is never started.
  func addTool(_ kind: VirtualNAT.Kind?, isServer: Bool) -> Member {
    addTool(behind: kind.map(addNAT), isServer: isServer)
  }

  func addTool(behind nat: VirtualNAT?, isOpen: Bool = true, isServer: Bool) -> Member {
    add(isOpen: isOpen, behind: nat, starts: isServer) { settings, _ in
      (settings.punchesHoles, settings.dht.isPersistent, settings.dht.hasClientSocket) = (true, false, isServer)
    }
  }

  func reaches(_ key: Fixed32, from client: Member) -> Bool { call(key, from: client).connection?.messages.count == 1 }
}

/// Servers and clients behind NATs.
struct PunchTests {
  private static let kinds: [VirtualNAT.Kind?] = [nil] + VirtualNAT.Kind.allCases

  @Test(arguments: kinds, kinds)
  func allPairsConnectButTwoRandomOnes(clientKind: VirtualNAT.Kind?, serverKind: VirtualNAT.Kind?) throws {
    // In a DHT of one node, no NAT shows that it is random.
    let isRandom = [clientKind, serverKind].contains(.random)
    for (seed, (count, distance)) in [(8, 0), (8, 300), (3, 0), (isRandom ? 2 : 1, 0)].enumerated() {
      let net = Testnet(seed: UInt64(seed), count: count)
      net.distance = UInt64(distance)
      let (server, client) = (net.addTool(serverKind, isServer: true), net.addTool(clientKind, isServer: false))
      let key = net.serve(server)
      let (connection, error) = net.call(key, from: client)
      if clientKind == .random, serverKind == .random {
        #expect(error == .unreachable)
      } else {
        #expect(connection?.messages.count == 1, "\(count) nodes, \(distance) ms: \(String(describing: error))")
        // The socket that won lives as long as the stream, and no other.
        net.run(for: 20_000)
        #expect(client.sockets.count <= 1 && server.sockets.count <= 1)
        try net.act(client) { _, _ in try connection?.send([1]) }
        #expect(net.run(for: 5000) { connection?.messages.count == 2 })
        net.act(client) { _, _ in connection?.peer.stream.end() }
      }
      net.run(for: 30_000)
      #expect(client.sockets.isEmpty && server.sockets.isEmpty)
      #expect(client.node.streams.streamCount == 0 && server.node.streams.streamCount == 0)
      #expect(client.node.nextDeadline == nil)
    }
  }

  @Test(arguments: VirtualNAT.Kind.allCases) func neighboursMeetInTheirNetworkWithoutProbes(kind: VirtualNAT.Kind) {
    let net = Testnet(seed: 1, count: 6)
    let nat = net.addNAT(kind)
    let (server, client) = (net.addTool(behind: nat, isServer: true), net.addTool(behind: nat, isServer: false))
    #expect(net.call(net.serve(server), from: client).connection?.peer.stream.path?.address == server.server)
    #expect(client.openedCount == 0 && server.openedCount == 0)
  }

  @Test func consistentNATsNeedOneRoundAndSurviveLosses() {
    let net = Testnet(seed: 2, count: 6)
    let key = net.serve(net.addTool(.portRestricted, isServer: true))
    let start = net.now
    #expect(net.reaches(key, from: net.addTool(.portRestricted, isServer: false)) && net.now - start < 400)
    net.loss = 10
    let count = (0..<20).count { _ in net.reaches(key, from: net.addTool(.portRestricted, isServer: false)) }
    #expect(count >= 19)
  }

  @Test(arguments: [false, true]) func randomNATShowsManyPorts(isServer: Bool) {
    let net = Testnet(seed: 3, count: 6)
    let server = net.addTool(isServer ? .random : .portRestricted, isServer: true)
    let client = net.addTool(isServer ? .portRestricted : .random, isServer: false)
    let key = net.serve(server)
    var ports: Set<UInt16> = []
    let host = (isServer ? server : client).nat?.host
    net.watch = { from, _, bytes in if bytes == [0], from.host == host { ports.insert(from.port) } }
    #expect(net.reaches(key, from: client))
    #expect(ports.count == 256)
  }

  @Test(arguments: [false, true]) func randomNATsTakeTurns(atServer: Bool) {
    let net = Testnet(seed: 4, count: 6)
    let servers = (0..<2).map { _ in net.addTool(.portRestricted, isServer: true) }
    let clients = (0..<2).map { _ in net.addTool(.random, isServer: false) }
    let keys = servers.map { net.serve($0) }
    let (key, client) = atServer ? (keys[0], clients[1]) : (keys[1], clients[0])
    let pair = net.keyPair()
    // One at a time, also while the first one is still at work.
    let task = net.act(clients[0]) { $0.connect(to: keys[0], keyPair: pair, now: $1) }
    #expect(net.run(for: 5000) { clients[0].node.isPunching(task) })
    net.drops = { $0 == [0] }
    #expect(net.call(key, from: client).error == .refused(.tryLater))
    net.act(clients[0]) { node, _ in node.cancel(task) }
    net.drops = { _ in false }
    net.run(for: 100)
    let end = net.now
    for _ in 1..<Prober.randomBurst { #expect(net.reaches(keys[0], from: clients[0])) }
    #expect(net.call(key, from: client).error == .refused(.tryLater))
    // Others need no turn.
    if atServer { #expect(net.reaches(key, from: net.addTool(.portRestricted, isServer: false))) }
    net.run(for: end + Prober.randomPause - net.now)
    #expect(net.reaches(key, from: client))
  }

  @Test func clientThatGivesUpFreesTheServer() {
    let net = Testnet(seed: 5, count: 6)
    let (server, client) = (net.addTool(.random, isServer: true), net.addTool(.portRestricted, isServer: false))
    let (key, pair) = (net.serve(server), net.keyPair())
    let task = net.act(client) { $0.connect(to: key, keyPair: pair, now: $1) }
    #expect(net.run(for: 5000) { client.node.isPunching(task) })
    #expect(server.sockets.count == 255)
    net.act(client) { node, _ in node.giveUp(task) }
    net.run(for: 100)
    #expect(client.failures[task] == .unreachable && server.sockets.isEmpty && client.sockets.isEmpty)
  }

  @Test func unusableNATIsTriedWithThreeMoreSockets() {
    let net = Testnet(seed: 6, count: 6)
    let key = net.serve(net.addTool(.random, isServer: true))
    let client = net.addTool(.random, isServer: false)
    #expect(net.call(key, from: client).error == .unreachable && client.openedCount == 4)

    // This NAT is consistent from its second socket on.
    let lucky = net.addTool(.random, isServer: false)
    net.watch = { _, _, _ in if lucky.openedCount == 2 { lucky.nat?.kind = .portRestricted } }
    #expect(net.reaches(key, from: lucky) && lucky.openedCount == 2)
  }

  @Test func serverThatPunchesNoHolesTakesNeighboursAndOpenClients() {
    let net = Testnet(seed: 7, count: 6)
    let nat = net.addNAT(.portRestricted)
    let key = net.serve(net.add(behind: nat))
    #expect(net.reaches(key, from: net.addTool(behind: nat, isServer: false)))
    #expect(net.reaches(key, from: net.add { $0.dht.publicAddress = $1 }))
    #expect(net.call(key, from: net.addTool(.portRestricted, isServer: false)).error == .unreachable)
  }

  @Test(arguments: [0, 1000, 2500, 4900] as [UInt64]) func serverIsBackSoonAfterItsNATForgotIt(phase: UInt64) {
    let net = Testnet(seed: 8, count: 8)
    let server = net.addTool(.portRestricted, isServer: true)
    let key = net.serve(server)
    net.run(for: 60_000 + phase)
    server.nat?.forget()
    net.run(for: 6000)
    #expect(net.reaches(key, from: net.addTool(.portRestricted, isServer: false)))
  }

  @Test(arguments: [0, 8000, 3_600_000] as [UInt64]) func serverIsFoundInANewNetwork(afterSleeping time: UInt64) {
    let net = Testnet(seed: 9, count: 6)
    let server = net.addTool(.random, isServer: true)
    let key = net.serve(server)
    net.run(for: 30_000)
    server.isDown = true
    net.run(for: time)
    let nat = net.addNAT(.portRestricted)
    (server.nat, server.isDown) = (nat, false)
    net.run(for: 12_000)
    #expect(net.reaches(key, from: net.addTool(.portRestricted, isServer: false)))
    #expect(server.node.reachability(of: key) == .consistentNAT(nat.host))
  }

  @Test func clientsConnectAtEveryMomentOfTwelveMinutes() {
    let net = Testnet(seed: 10, count: 6)
    let server = net.addTool(.portRestricted, isServer: true)
    let (key, client, pair) = (net.serve(server), net.addTool(.portRestricted, isServer: false), net.keyPair())
    for _ in 0..<720 {
      let task = net.act(client) { $0.connect(to: key, keyPair: pair, now: $1) }
      net.run(for: 1000)
      #expect(client.tasks[task]?.messages.count == 1)
      net.act(client) { _, _ in client.tasks[task]?.peer.stream.destroy() }
    }
  }

  @Test func serverKnowsWhatIsInTheWay() {
    let net = Testnet(seed: 11, count: 6)
    func found(_ server: Testnet.Member, after time: UInt64 = 5000) -> Reachability? {
      let key = net.serve(server)
      net.run(for: time)
      return server.node.reachability(of: key)
    }
    let open = net.addTool(nil, isServer: true)
    #expect(found(open, after: 100) == .open(open.server))
    let closed = net.addTool(behind: nil, isOpen: false, isServer: true)
    #expect(found(closed, after: 0) == .checking && found(closed) == .firewall(closed.server.host))
    let (cone, random) = (net.addNAT(.portRestricted), net.addNAT(.random))
    #expect(found(net.addTool(behind: cone, isServer: true)) == .consistentNAT(cone.host))
    #expect(found(net.addTool(behind: random, isServer: true)) == .randomNAT(random.host))

    closed.isOpen = true
    net.run(for: 61_000)
    #expect(found(closed) == .open(closed.server))
    for node in net.members.prefix(6) { node.isDown = true }
    #expect(found(net.addTool(nil, isServer: true)) == .notAnnounced)
  }

  @Test func nodeOnTheSameMachineProvesNothingAboutTheFirewall() {
    let net = Testnet(seed: 12, count: 1)
    let server = net.add(host: net.members[0].server.host, port: 49738) { settings, _ in
      settings.dht.isPersistent = false
    }
    let key = net.serve(server)
    net.run(for: 120_000)
    #expect(server.node.dht.isFirewalled && server.node.reachability(of: key) == .untested)
  }

  @Test func sameSeedGivesTheSameProbes() {
    func digest() -> UInt64 {
      let net = Testnet(seed: 13, count: 5)
      _ = net.call(net.serve(net.addTool(.random, isServer: true)), from: net.addTool(.portRestricted, isServer: false))
      return net.digest
    }
    #expect(digest() == digest())
  }
}
