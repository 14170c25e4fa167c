import ByteCoding
import TestSupport
import Testing

@testable import DHTRPC

/// Searches and what is stored at their end.
@Suite struct QueryTests {
  let target = Fixed32(repeating: 0x11)

  private func query(startingAt numbers: ClosedRange<UInt32>) -> Query {
    var options = QueryOptions()
    options.startNodes = numbers.map { Stranger($0).address }
    var query = Query(target: target, own: Node.address.nodeID, options: options) { _ in true }
    if query.missingNodes != nil { query.add(table: [], bootstrap: []) }
    return query
  }

  private func reply(of node: DHTAddress, error: UInt64 = 0, closerNodes: [DHTAddress] = []) -> DHTReply {
    let message = DHTResponse(
      transaction: 0, to: Node.address, id: node.nodeID, closerNodes: closerNodes, error: error)
    return DHTReply(message, from: node)
  }

  @Test func slowNodesWidenTheQueryAndAreNotWaitedFor() {
    var query = query(startingAt: 1...19)
    // A twentieth and more nodes come with the first answer.
    var asked: [DHTAddress] = []
    func ask() { while let node = query.next() { asked.append(node) } }
    ask()
    #expect(asked.count == 10)
    for _ in 0..<3 { query.slowed() }
    ask()
    #expect(asked.count == 13)
    let slow = asked[..<3]
    var answered = 3
    query.answered(reply(of: asked[3], closerNodes: (20...23).map { Stranger($0).address }), wasSlow: false)
    answered += 1
    while answered < asked.count || query.next() != nil {
      ask()
      guard answered < asked.count else { break }
      query.answered(reply(of: asked[answered]), wasSlow: false)
      answered += 1
      ask()
    }
    #expect(asked.count == 23)
    #expect(query.isDone)
    #expect(query.result.closest.count == 20)
    #expect(!query.result.closest.contains { slow.contains($0.from) })
  }

  @Test func errorRepliesHelpOnAndAreNotShown() throws {
    var node = Node.make { $0.bootstrapNodes = [Stranger(1).address] }
    let task = node.query(DHTCommand(3), target: target, now: 0)
    try Stranger(1).answer(&node, node.takeDatagrams()[0], closerNodes: [Stranger(2).address], error: 1)
    #expect(node.takeEvents().isEmpty)
    let next = node.takeDatagrams()
    #expect(next.map(\.to) == [Stranger(2).address])
    try Stranger(2).answer(&node, next[0], value: [5])
    let events = node.takeEvents()
    guard case .queryReply(task, let reply) = events.first, case .queryEnded(task, .success(let result)) = events.last
    else {
      throw VectorError("\(events)")
    }
    #expect(reply.message.value == [5])
    #expect(result.closest == [reply] && result.answerCount == 2)
  }

  @Test func queryCanBeLimitedToGivenNodes() throws {
    var node = Node.make { $0.bootstrapNodes = [Stranger(9).address] }
    var options = QueryOptions()
    options.startNodes = [Stranger(1).address, Stranger(2).address]
    options.asksOnlyStartNodes = true
    node.query(DHTCommand(3), target: target, options: options, now: 0)
    let sent = node.takeDatagrams()
    #expect(sent.map(\.to) == options.startNodes)
    for (stranger, datagram) in zip([Stranger(1), Stranger(2)], sent) {
      try stranger.answer(&node, datagram, closerNodes: [Stranger(3).address])
    }
    #expect(node.takeDatagrams().isEmpty)
    #expect(node.takeEvents().last?.endedTask != nil)

    // Without the limit they are only the first ones.
    options.asksOnlyStartNodes = false
    node.query(DHTCommand(3), target: target, options: options, now: 0)
    #expect(node.takeDatagrams().map(\.to) == [1, 2, 9].map { Stranger($0).address })
  }

  @Test func commitFailsWhenNobodyTakesIt() throws {
    var node = Node.make()
    func commit(_ closest: [DHTReply]) -> DHTTask {
      node.commit(DHTCommand(8), target: target, to: closest, now: 0) { _ in [1] }
    }
    let nobody = commit([])
    #expect(node.takeEvents() == [.commitEnded(nobody, .failure(.noNodes))])
    let noToken = commit([reply(of: Stranger(1).address)])
    #expect(node.takeEvents() == [.commitEnded(noToken, .failure(.noTokens))])

    var replies = (1...2).map { reply(of: Stranger($0).address) }
    replies = replies.map { reply in
      var message = reply.message
      message.token = Fixed32(repeating: 9)
      return DHTReply(message, from: reply.from)
    }
    let refused = commit(replies)
    let sent = node.takeDatagrams()
    #expect(
      try sent.map { try DHTRequest(decoding: $0.bytes).token } == [Fixed32(repeating: 9), Fixed32(repeating: 9)])
    try Stranger(1).answer(&node, sent[0], error: 17)
    #expect(node.takeEvents().isEmpty)
    _ = node.run(to: 10_000)
    #expect(node.takeEvents() == [.commitEnded(refused, .failure(.refused(17)))])

    let taken = commit(replies)
    let others = node.takeDatagrams()
    try Stranger(1).answer(&node, others[0], error: 17, now: 10_000)
    try Stranger(2).answer(&node, others[1], now: 10_000)
    guard case .commitEnded(taken, .success(let accepted))? = node.takeEvents().first else {
      throw VectorError("not taken")
    }
    #expect(accepted.map(\.from) == [Stranger(2).address])
  }

  @Test func thoseWhoNamedADeadNodeAreToldFiftyTimesATick() throws {
    var net = Testnet(seed: 3, count: 15)
    let dead = net.members[7].server
    net.members[7].isDown = true
    for number in net.members.indices { net.members[number].sent = [] }
    net.act(10) { $0.query(DHTCommand(99), target: dead.nodeID, now: $1) }
    // The others answer the unknown command, so that the query goes through.
    net.answersCommands = true
    #expect(net.run(for: 20_000) { $0.members[10].events.contains { $0.endedTask != nil } })
    net.run(for: 1000)
    let hints = try net.members[10].sent!.map { ($0.datagram.to, try DHTRequest(decoding: $0.datagram.bytes)) }
      .filter { $0.1.command == .downHint }
    #expect(!hints.isEmpty)
    #expect(hints.allSatisfy { $0.1.value == dead.encoded() })
    #expect(Set(hints.map(\.0)).count == hints.count)

    // The nodes that got the hint have pinged the node, and removed it from their tables.
    net.run(for: 5000)
    for (to, _) in hints {
      let told = try #require(net.members.first { $0.server == to })
      #expect(!told.node.nodes.contains(dead))
    }

    var counters = TickCounters(using: &net.generator)
    var told = 0
    for _ in 0..<60 where counters.mayHint() { told += 1 }
    #expect(told == 50)
    _ = counters.advance(to: 5000)
    let mayTellAgain = counters.mayHint()
    #expect(mayTellAgain)
  }
}
