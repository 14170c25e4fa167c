import ByteCoding
import TestSupport
import Testing

@testable import DHTRPC

/// The memory and work that other nodes can cause is limited (docs/reference/formats/dht.md §10).
@Suite struct LimitTests {
  @Test func tableHasTwentyNodesInABucket() throws {
    var node = Node.make()
    for number in 1...3000 { _ = Stranger(UInt32(number)).ask(&node, .ping, showsID: true) }
    let buckets = Dictionary(grouping: node.nodes) { Distance($0.nodeID, Node.address.nodeID).commonBits }
    #expect(buckets.values.allSatisfy { $0.count <= 20 } && buckets[0]?.count == 20)
    #expect(node.nodes.count < 250)
    // An answer names no more than 20 of them.
    let answer = try #require(Stranger(1).ask(&node, .findNode, target: Fixed32()).first)
    #expect(try DHTResponse(decoding: answer.bytes).closerNodes.count == 20)
  }

  /// A liar names ever new nodes, which all belong to it and refuse every command.
  @Test func queryEnds() throws {
    var node = Node.make { $0.bootstrapNodes = [Stranger(1).address] }
    let task = node.query(DHTCommand(3), target: Fixed32(), now: 0)
    var (asked, named) = (0, UInt32(1))
    var now: UInt64 = 0
    while node.queries[task] != nil, asked < 2000 {
      let sent = node.takeDatagrams()
      if sent.isEmpty { now += 750 }
      node.advance(to: now)
      for datagram in sent {
        asked += 1
        // More than an honest node would name.
        let more = (1...40).map { Stranger(named + $0).address }
        named += 40
        let liar = Stranger(datagram.to.host.bits & 0xff_ffff)
        try liar.answer(&node, datagram, closerNodes: more, error: 1, now: now)
      }
    }
    #expect(asked == Query.limit)
    guard case .queryEnded(task, .success(let result))? = node.takeEvents().last else { throw VectorError("no end") }
    #expect(result.closest.isEmpty && result.answerCount == Query.limit)
  }

  @Test func hintsCauseTenChecksAtATime() throws {
    var node = Node.make()
    let strangers = (1...15).map { Stranger($0) }
    for stranger in strangers { _ = stranger.ask(&node, .ping, showsID: true) }
    func hint(_ number: Int, now: UInt64 = 0) -> [DHTAddress] {
      let value = Stranger(UInt32(number)).address.encoded()
      return Stranger(99).ask(&node, .downHint, value: value, now: now).map(\.to).filter { $0 != Stranger(99).address }
    }
    let checked = (1...15).flatMap { hint($0) }
    #expect(checked == (1...10).map { Stranger($0).address })
    // Nodes that do not answer leave the table, and there is room for other checks.
    _ = node.run(to: 4000)
    #expect(node.nodes.count == 5 && node.runningHintChecks == 0)
    #expect(hint(11, now: 4000) == [Stranger(11).address])
    #expect(hint(11, now: 4000) == [] && hint(99, now: 4000) == [])
  }

  @Test func delayedAnswersAreLimited() {
    var node = Node.make()
    for number in 1...1000 { _ = Stranger(UInt32(number)).ask(&node, .delayedPing, value: [0x10, 0x27, 0, 0]) }
    #expect(node.delayedAnswers.count == DHTNode.delayedAnswerLimit)
    #expect(node.run(to: 10_000).count == DHTNode.delayedAnswerLimit)
    #expect(node.nextDeadline == nil)
  }

  @Test func unprovenHostGetsLimitedAnswers() throws {
    var node = Node.make { $0.unprovenBytesPerSecond = 1 << 12 }
    for number in 1...200 { _ = Stranger(UInt32(number)).ask(&node, .ping, showsID: true) }
    let victim = Stranger(7000)
    func bytes(_ count: Int, token: Fixed32? = nil, now: UInt64) -> Int {
      (0..<count).reduce(0) { sum, _ in
        sum + victim.ask(&node, .findNode, target: Fixed32(), token: token, now: now).reduce(0) { $0 + $1.bytes.count }
      }
    }
    #expect((1 << 15...1 << 16).contains(bytes(600, now: 0)))
    #expect((1 << 12...1 << 13).contains(bytes(600, now: 1000)))
    // Others are not concerned, nor is the same host with a token.
    #expect(!Stranger(7001).ask(&node, .findNode, target: Fixed32(), now: 1000).isEmpty)
    #expect(bytes(1, token: node.tokens.token(for: victim.address.host), now: 1000) > 0)
    #expect(bytes(600, now: 60_000) > 1 << 15)
  }

  /// Small budgets fill up again even if they are asked for each millisecond.
  @Test func limiterCountsPartsOfAUnit() {
    var limiter = SourceLimiter(perSecond: 10, burst: 20, key: 5)
    let host = IPv4Address(bits: 1)
    var count = 0
    for now in 0..<10_000 where limiter.spend(1, host: host, now: UInt64(now)) { count += 1 }
    #expect((118...120).contains(count))
  }

  @Test func longDatagramsAreNotRead() {
    var node = Node.make()
    #expect(!Stranger(1).ask(&node, .ping, value: [UInt8](repeating: 1, count: 2000)).isEmpty)
    #expect(Stranger(1).ask(&node, .ping, value: [UInt8](repeating: 1, count: 2048)).isEmpty)
    let isOurs = node.receive([0xff, 1], from: Stranger(1).address, on: .server, now: 0)
    #expect(!isOurs)
  }
}
