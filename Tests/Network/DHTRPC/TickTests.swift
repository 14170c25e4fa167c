import ByteCoding
import TestSupport
import Testing

@testable import DHTRPC

/// The regular tasks of a node.
@Suite struct TickTests {
  private static let minute: UInt64 = 60_000

  /// Strangers whose ids all differ from the node's in the first bit, so that they share a bucket.
  private static func sharingABucket(_ count: Int) -> [Stranger] {
    let strangers = (1...200).map { Stranger($0) }
    return Array(
      strangers.filter { Distance($0.address.nodeID, Node.address.nodeID).commonBits == 0 }.prefix(count))
  }

  private static func full() -> (DHTNode, [Stranger]) {
    var node = Node.make()
    node.start(now: 0)
    let strangers = sharingABucket(24)
    for stranger in strangers.prefix(20) { _ = stranger.ask(&node, .ping, showsID: true) }
    // After two minutes none of them was heard just now.
    for time in stride(from: 5000, through: 2 * minute, by: 5000) {
      node.advance(to: time)
      for datagram in node.takeDatagrams() {
        if let stranger = strangers.first(where: { $0.address == datagram.to }) {
          try? stranger.answer(&node, datagram, now: time)
        }
      }
    }
    _ = node.takeDatagrams()
    return (node, strangers)
  }

  @Test func silentNodeLosesItsPlaceAfterFourPings() throws {
    var (node, strangers) = Self.full()
    let start = 2 * Self.minute
    #expect(node.nodes.count == 20)
    _ = strangers[20].ask(&node, .ping, showsID: true, now: start)
    let pings = node.run(from: start, to: start + 3999).filter { $0.datagram.to != strangers[20].address }
    let oldest = try #require(pings.first).datagram.to
    #expect(pings.filter { $0.datagram.to == oldest }.count == 3)
    #expect(node.nodes.contains(oldest) && !node.nodes.contains(strangers[20].address))
    _ = node.run(from: start + 3999, to: start + 4000)
    #expect(!node.nodes.contains(oldest) && node.nodes.contains(strangers[20].address))
  }

  @Test func answeringNodeKeepsItsPlace() throws {
    var (node, strangers) = Self.full()
    let start = 2 * Self.minute
    let answers = strangers[20].ask(&node, .ping, showsID: true, now: start)
    let ping = try #require(answers.first { $0.to != strangers[20].address })
    let oldest = try #require(strangers.first { $0.address == ping.to })
    try oldest.answer(&node, ping, now: start)
    #expect(node.nodes.contains(oldest.address) && !node.nodes.contains(strangers[20].address))
    #expect(node.runningReplacements == 0)
  }

  @Test func knownNodeIsRefreshedAndPingsNobody() throws {
    var (node, strangers) = Self.full()
    let last = try #require(node.nodes.last)
    let known = try #require(strangers.first { $0.address == last })
    #expect(known.ask(&node, .ping, showsID: true, now: 2 * Self.minute).map(\.to) == [last])
    #expect(node.nodes.first == last && node.nodes.count == 20)
  }

  @Test func nodeWithoutOthersIsReadyAndKeepsItsTicks() {
    var alone = Node.make()
    alone.start(now: 0)
    #expect(alone.takeEvents() == [.ready])
    #expect(alone.nextDeadline == 5000)

    var silent = Node.make { $0.bootstrapNodes = [Stranger(1).address, Stranger(2).address] }
    silent.start(now: 0)
    _ = silent.run(to: 6000)
    #expect(silent.isReady)
    _ = silent.run(from: 6000, to: 10 * Self.minute)
    #expect(silent.nextDeadline != nil)
    #expect(silent.health == .offline)
    // The bootstrap nodes are asked again and again, so the node finds them when they come back.
    #expect(silent.run(from: 10 * Self.minute, to: 20 * Self.minute).contains { $0.datagram.to == Stranger(1).address })
  }

  @Test func onlyAnUndecidedNodeBecomesPersistentByItself() {
    var net = Testnet(seed: 5, count: 10)
    let open = net.add()
    let firewalled = net.add(isOpen: false)
    let ephemeral = net.add { settings, _ in settings.isPersistent = false }
    net.run(for: 1000)
    #expect(!net.members[open].node.isFirewalled)
    #expect(net.members[open].node.publicAddress == net.members[open].server)
    #expect(net.members[firewalled].node.isFirewalled)
    #expect(net.members[firewalled].node.publicAddress == nil)
    #expect(net.members[firewalled].node.observedAddress == net.members[firewalled].client)
    #expect(!net.members[ephemeral].node.isFirewalled)
    // An answer that cannot get through does not speak against the node that sent it.
    net.run(for: 5000)
    #expect(net.members[firewalled].node.nodes.count == 10)
    let numbers = [open, firewalled, ephemeral]
    #expect(numbers.allSatisfy { net.members[$0].node.id == nil })

    net.run(for: 21 * Self.minute)
    #expect(numbers.map { net.members[$0].node.id } == [net.members[open].server.nodeID, nil, nil])
    let known = net.members[1].node.nodes
    #expect(known.contains(net.members[open].server) && !known.contains(net.members[ephemeral].server))

    // After sleep it does not rely on that.
    for number in [open, 3] { net.sleep(number) }
    net.run(for: 30 * Self.minute)
    for number in [open, 3] { net.wake(number) }
    #expect(net.members[open].node.id == nil)
    #expect(net.members[3].node.id == net.members[3].server.nodeID)
    #expect(net.members[open].events.contains(.wokeUp))
    net.run(for: 20_000)
    #expect(net.members[open].node.publicAddress == net.members[open].server)
  }

  @Test func nodeInANewNetworkLearnsItsNewAddress() {
    var net = Testnet(seed: 6, count: 12)
    net.sleep(4)
    net.run(for: Self.minute)
    net.move(4, to: IPv4Address(bits: 11 << 24 | 1))
    net.wake(4)
    #expect(net.run(for: Self.minute) { $0.members[4].node.id == $0.members[4].server.nodeID })
    net.run(for: Self.minute)
    #expect(net.members.count { $0.node.nodes.contains(net.members[4].server) } > 5)

    // Without sleep it takes longer: each node says only every half an hour where it sees this one.
    net.move(5, to: IPv4Address(bits: 11 << 24 | 2))
    #expect(net.run(for: 120 * Self.minute) { $0.members[5].node.id == $0.members[5].server.nodeID })
  }

  /// The first node of a network, if it was not given its address, learns it from nodes that ask it.
  @Test func firstNodeLearnsItsAddressFromRequests() {
    var net = Testnet(seed: 8)
    for _ in 0..<4 {
      net.add { settings, _ in
        settings.isPersistent = true
        settings.isFirewalled = false
      }
      net.run(for: 200)
    }
    #expect(net.members[0].node.publicAddress == net.members[0].server)
    #expect(net.run(for: Self.minute) { $0.members[0].node.id == $0.members[0].server.nodeID })
  }

  /// Anyone can send requests in the name of others.
  @Test func requestsDoNotOverruleAnswers() throws {
    let lie = DHTAddress(host: IPv4Address(bits: 11 << 24 | 1), port: Node.address.port)
    var node = Node.make {
      $0.publicAddress = nil
      $0.isFirewalled = false
    }
    node.request(.ping, to: Stranger(1).address, now: 0)
    try Stranger(1).answer(&node, node.takeDatagrams()[0])
    for number in 2...40 {
      let request = DHTRequest(
        transaction: 1, to: lie, id: Stranger(UInt32(number)).address.nodeID, command: .ping)
      node.receive(request.encoded(), from: Stranger(UInt32(number)).address, on: .server, now: 0)
    }
    #expect(node.publicAddress == Node.address)
  }

  @Test func newNetworkIsNoticedAtOnceWhenTold() {
    var net = Testnet(seed: 11, count: 10)
    net.move(4, to: IPv4Address(bits: 11 << 24 | 3))
    net.act(4) { $0.networkChanged(now: $1) }
    #expect(net.run(for: 10_000) { $0.members[4].node.id == $0.members[4].server.nodeID })
  }

  @Test func nodesThatStartTogetherActApart() {
    var random = SeededGenerator(seed: 1)
    let counters = (0..<200).map { _ in TickCounters(using: &random) }
    let refreshes = counters.map { counters in
      var counters = counters
      return (1...).first { _ in counters.isRefreshDue() } ?? 0
    }
    #expect(refreshes.min() == 30 && refreshes.max() == 60)
    #expect(Set(counters.map { $0.number % 8 }).count == 8)
  }

  @Test func nothingIsSentUnlessNodesAreNamed() {
    var node = DHTNode(DHTSettings(serverPort: 49737), generator: SeededGenerator(seed: 1), now: 0)
    node.start(now: 0)
    #expect(node.run(to: 60 * Self.minute).isEmpty)
  }

  @Test func filterAddsToTheBuiltInOne() throws {
    let refused = Stranger(5)
    var node = Node.make {
      $0.bootstrapNodes = [Stranger(1).address]
      $0.accepts = { $0 != refused.address }
    }
    node.query(.findNode, target: Fixed32(), now: 0)
    let unreachable = [(0, 80), (10 << 24 | 9, 0), (224 << 24 | 251, 5353), (0xffff_ffff, 9)]
      .map { DHTAddress(host: IPv4Address(bits: $0.0), port: $0.1) }
    try Stranger(1).answer(
      &node, node.takeDatagrams()[0], closerNodes: unreachable + [refused.address, Stranger(2).address])
    #expect(node.takeDatagrams().map(\.to) == [Stranger(2).address])
    _ = refused.ask(&node, .ping, showsID: true)
    #expect(node.nodes == [Stranger(1).address])
  }

  @Test func healthFollowsTheAnswers() {
    var meter = HealthMeter()
    func ticks(_ count: Int, answers: Int, misses: Int) -> DHTHealth {
      for _ in 0..<count {
        for _ in 0..<answers { meter.answered() }
        for _ in 0..<misses { meter.missed() }
        _ = meter.tick()
      }
      return meter.health
    }
    #expect(ticks(10, answers: 0, misses: 3) == .online)
    #expect(ticks(3, answers: 4, misses: 5) == .online)
    #expect(ticks(1, answers: 4, misses: 5) == .degraded)
    #expect(ticks(3, answers: 5, misses: 5) == .degraded)
    #expect(ticks(1, answers: 5, misses: 5) == .online)
    #expect(ticks(1, answers: 0, misses: 4) == .offline)
    #expect(ticks(9, answers: 0, misses: 0) == .offline)
    #expect(ticks(1, answers: 1, misses: 9) == .online)
  }
}
