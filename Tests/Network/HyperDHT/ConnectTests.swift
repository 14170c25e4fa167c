import ByteCoding
import DHTRPC
import HyperDHT
import HypercoreCrypto
import TestSupport
import Testing
import UDX

/// A server and clients in a private DHT.
struct ConnectTests {
  private let hello = Array("hello".utf8)

  @Test func clientFindsServerByItsKey() throws {
    let net = Testnet(seed: 1, count: 4)
    let server = net.add()
    let key = net.serve(server)
    #expect(server.announced == [key])
    // A node that was never started.
    let (connection, error) = net.call(key, from: net.add(starts: false))
    #expect(error == nil)
    #expect(connection?.messages == [hello])
    #expect(connection?.peer.outcome.remotePublicKey == key)
    let end = try #require(connection?.peer.stream)
    end.end()
    net.act(net.members[5]) { _, _ in }
    net.run(for: 1000)
    #expect(connection?.end == .some(nil) && server.connections.first?.end == .some(nil))
  }

  @Test func openClientIsReachedFirst() throws {
    let net = Testnet(seed: 2, count: 4)
    // Its own address is known to this server, too, and to the other one not.
    for server in [net.add(), net.add(isOpen: false)] {
      let key = net.serve(server)
      let client = net.add { $0.dht.publicAddress = $1 }
      let (connection, _) = net.call(key, from: client)
      #expect(connection?.messages == [hello])
      #expect(server.connections.first?.peer.stream.path?.address == client.server)
    }
  }

  @Test func peersInOneNetworkMeetThere() throws {
    let net = Testnet(seed: 3, count: 4)
    let host = IPv4Address(bits: 90 << 24 | 1)
    let server = net.add(host: host) { settings, _ in settings.dht.isPersistent = false }
    let key = net.serve(server)
    let (connection, _) = net.call(key, from: net.add(host: host, port: 50_001, starts: false))
    #expect(connection?.messages == [hello])
    #expect(connection?.peer.stream.path?.address == server.server)
  }

  @Test func errorsSayWhoDoesNotAnswer() throws {
    let net = Testnet(seed: 4, count: 4)
    let client = net.add(starts: false)
    #expect(net.call(net.keyPair().publicKey, from: client).error == .notFound)

    let refusing = net.serve(net.add()) { _ in false }
    #expect(net.call(refusing, from: client).error == .noAnswer)

    let behindNAT = net.serve(net.add(isOpen: false))
    #expect(net.call(behindNAT, from: net.add(isOpen: false, starts: false)).error == .unreachable)

    let server = net.add()
    let key = net.serve(server)
    server.isDown = true
    let start = net.now
    #expect(net.call(key, from: client).error == .noAnswer)
    #expect(net.now - start < 6000)

    for member in net.members where member !== client { member.isDown = true }
    #expect(net.call(key, from: client).error == .noNodes)
    // No curve has this point.
    #expect(net.call(Fixed32([UInt8](repeating: 0xff, count: 32))!, from: client).error == .notFound)
  }

  @Test func closedServerIsNotFound() throws {
    let net = Testnet(seed: 5, count: 6)
    let server = net.add()
    let key = net.serve(server)
    net.act(server) { $0.close(key, now: $1) }
    net.run(for: 10_000) { !server.closed.isEmpty }
    #expect(server.closed == [key])
    #expect(net.call(key, from: net.add(starts: false)).error == .notFound)
  }

  @Test func relaysOfBeforeAreEnough() throws {
    let net = Testnet(seed: 6, count: 6)
    let key = net.serve(net.add())
    let client = net.add(starts: false)
    let relays = try #require(net.call(key, from: client).connection?.peer.relays)
    #expect(!relays.isEmpty && relays.count <= 3)
    for member in net.members.prefix(6) where !relays.contains(member.server) { member.isDown = true }
    #expect(net.call(key, from: client).connection?.messages == [hello])
    // A new process that was given the relays, and knows no other node.
    let other = net.add(starts: false) { settings, _ in settings.dht.bootstrapNodes = [] }
    #expect(net.call(key, from: other, through: relays).connection?.messages == [hello])
  }

  @Test func serverIsAskedItselfAtItsAddress() throws {
    let net = Testnet(seed: 7, count: 1)
    let server = net.add()
    let key = net.serve(server)
    net.members[0].isDown = true
    let client = net.add(starts: false) { settings, _ in settings.dht.bootstrapNodes = [] }
    #expect(net.call(key, from: client, through: [server.server]).connection?.messages == [hello])
  }

  @Test(arguments: [0, 2_000, 20_000, 100_000, 107_000, 300_000] as [UInt64])
  func serverIsFoundAgainAfterItsNodesStartAnew(after time: UInt64) throws {
    let net = Testnet(seed: 8, count: 1)
    let key = net.serve(net.add())
    net.members[0].isDown = true
    net.run(for: time)
    net.restart(net.members[0])
    net.run(for: 9_000)
    #expect(net.call(key, from: net.add(starts: false)).connection?.messages == [hello])
  }

  @Test func serverIsFoundAgainAfterItsNATForgotIt() throws {
    let net = Testnet(seed: 9, count: 5)
    let server = net.add(isOpen: false)
    let key = net.serve(server)
    net.run(for: 60_000)
    net.forgetPort(of: server)
    net.run(for: 10_000)
    let client = net.add { $0.dht.publicAddress = $1 }
    #expect(net.call(key, from: client).connection?.messages == [hello])
  }

  @Test func handshakeIsTheSameForAllNodes() throws {
    let net = Testnet(seed: 10, count: 6)
    let server = net.add()
    let key = net.serve(server)
    let client = net.add(starts: false)
    var noises: Set<[UInt8]> = []
    var announced: Set<[UInt8]> = []
    var count = 0
    net.watch = { from, to, bytes in
      guard bytes.first == 3, let request = try? DHTRequest(decoding: bytes), !request.command.isBuiltIn,
        let value = request.value
      else { return }
      if from.host == client.server.host, let message = try? PeerHandshakeMessage(decoding: value) {
        noises.insert(message.noise)
        count += 1
      }
      if request.command == DHTCommand(.announce) { announced.insert(value) }
    }
    #expect(net.call(key, from: client).connection != nil)
    #expect(noises.count == 1 && count == 2)

    // Each node gets an announcement of its own, without addresses.
    net.run(for: 310_000)
    #expect(announced.count == 3)
    for value in announced { #expect(try AnnounceMessage(decoding: value).peer == PeerRecord(publicKey: key)) }
  }

  @Test(arguments: [(100, 0), (20, 20)]) func manyClientsAtOnce(count: Int, loss: Int) throws {
    let net = Testnet(seed: 11, count: 10)
    let server = net.add()
    let key = net.serve(server)
    let client = net.add()
    net.run(for: 5000)
    net.loss = loss
    let tasks = (0..<count).map { _ in
      let pair = net.keyPair()
      return net.act(client) { $0.connect(to: key, keyPair: pair, now: $1) }
    }
    net.run(for: 60_000) { tasks.allSatisfy { client.tasks[$0]?.messages.isEmpty == false } }
    #expect(client.failures.isEmpty)
    #expect(tasks.filter { client.tasks[$0]?.messages == [hello] }.count == count)
    #expect(Set(server.connections.map(\.peer.outcome.remotePublicKey)).count == count)
  }

  @Test func sameSeedGivesTheSameDatagrams() {
    func digest() -> UInt64 {
      let net = Testnet(seed: 12, count: 5)
      let keys = (0..<3).map { _ in net.serve(net.add()) }
      net.loss = 10
      for key in keys { _ = net.call(key, from: net.add(starts: false)) }
      net.run(for: 60_000)
      return net.digest
    }
    #expect(digest() == digest())
  }

  @Test func stoppedNodeEndsItsAttempts() throws {
    let net = Testnet(seed: 13, count: 3)
    let client = net.add()
    let pair = net.keyPair()
    let task = net.act(client) { $0.connect(to: pair.publicKey, keyPair: pair, now: $1) }
    net.act(client) { node, _ in node.stop() }
    #expect(client.failures[task] == .cancelled)
    #expect(client.node.streams.streamCount == 0 && client.node.nextDeadline == nil)
  }

  @Test func firstMessageTravelsWithTheHeaderAndTheClientIsNeverAnnounced() throws {
    let net = Testnet(seed: 14, count: 4)
    let key = net.serve(net.add())
    let client = net.add(starts: false)
    var (sizes, commands): ([Int], Set<DHTCommand>) = ([], [])
    net.watch = { from, _, bytes in
      guard from.host == client.server.host else { return }
      if let header = try? UDXHeader(decoding: bytes) {
        if header.flags.contains(.data) { sizes.append(bytes.count - UDXHeader.byteCount) }
      } else if let request = try? DHTRequest(decoding: bytes) {
        #expect(request.id == nil)
        commands.insert(request.command)
      }
    }
    #expect(net.call(key, from: client).connection?.messages == [hello])
    #expect(sizes == [3 + 32 + SecretStream.headerCount + 3 + hello.count + SecretStream.overhead])
    #expect(commands.subtracting([.ping]) == [DHTCommand(.findPeer), DHTCommand(.handshake)])
  }

  @Test func relaysArePublishedTogetherAndAskedAgainEvenAfterARoundWithoutAnswers() throws {
    let net = Testnet(seed: 15, count: 8)
    let (server, pair) = (net.add(isOpen: false), net.keyPair())
    func relays() -> [DHTAddress] { server.node.relayAddresses(of: pair.publicKey) }
    net.act(server) { _ = $0.listen(pair, now: $1) { _ in true } }
    #expect(net.run(for: 30_000) { !relays().isEmpty })
    let first = relays()
    #expect(first.count == 3 && !net.run(for: 310_000) { relays() != first })
    for node in net.members.prefix(8) { node.isDown = true }
    #expect(net.run(for: 70_000) { !server.notAnnounced.isEmpty })
    for node in net.members { node.isDown = false }
    #expect(net.run(for: 60_000) { relays() == first })
  }
}
