import ByteCoding
import TestSupport
import Testing

@testable import DHTRPC

/// Requests, queries and commits end exactly once, whatever happens.
@Suite struct TaskTests {
  @Test(arguments: 1...5) func everyTaskEndsOnce(seed: UInt64) {
    var net = Testnet(seed: seed, count: 12)
    net.answersCommands = true
    net.loss = 30
    var random = SeededGenerator(seed: seed)
    var started: [DHTTask] = []
    net.members[5].events = []
    for _ in 0..<60 {
      let other = net.members[Int(random.next() % 12)].server
      let target = Fixed32.random(&random)
      switch random.next() % 6 {
      case 0: started.append(net.act(5) { $0.query(DHTCommand(3), target: target, now: $1) })
      case 1, 2:
        for _ in 0..<40 { started.append(net.act(5) { $0.request(DHTCommand(1), to: other, now: $1) }) }
      case 3:
        let closest = net.members[5].events.compactMap { event -> DHTReply? in
          if case .queryReply(_, let reply) = event { reply } else { nil }
        }
        started.append(
          net.act(5) { $0.commit(DHTCommand(4), target: target, to: closest.suffix(5), now: $1) { _ in [1] } })
      case 4: if let task = started.randomElement(using: &random) { net.act(5) { node, _ in node.cancel(task) } }
      default: net.run(for: random.next() % 1500)
      }
    }
    if seed % 2 == 0 { net.act(5) { node, _ in node.stop() } }
    net.run(for: 60_000)
    let ended = net.members[5].events.compactMap(\.endedTask)
    #expect(ended.count == started.count, "seed \(seed)")
    #expect(Set(ended) == Set(started), "seed \(seed)")
    let node = net.members[5].node
    #expect(node.queries.isEmpty && node.commits.isEmpty)
    #expect(node.runningHintChecks == 0 && node.runningReplacements == 0)
    #expect(node.requests.count == 0 || seed % 2 == 1)

    // Nothing comes after the end.
    var open = Set(started)
    for event in net.members[5].events {
      if case .queryReply(let task, _) = event { #expect(open.contains(task)) }
      if let task = event.endedTask { open.remove(task) }
    }
  }

  @Test func fullTableOfRequestsRefuses() {
    var node = Node.make()
    let count = RequestTable.capacity
    for number in 1...count { node.request(.ping, to: Stranger(UInt32(number)).address, now: 0) }
    #expect(node.takeEvents().isEmpty)
    let task = node.request(.ping, to: Stranger(1).address, now: 0)
    let query = node.query(.findNode, target: Fixed32(), now: 0)
    #expect(
      node.takeEvents() == [.requestEnded(task, .failure(.busy)), .queryEnded(query, .failure(.busy))])
    node.stop()
    #expect(node.takeEvents().count == count)
    #expect(node.takeDatagrams().isEmpty && node.nextDeadline == nil)
    // A stopped node is silent, and refuses at once.
    #expect(Stranger(1).ask(&node, .ping).isEmpty)
    let late = node.request(.ping, to: Stranger(1).address, now: 0)
    #expect(node.takeEvents() == [.requestEnded(late, .failure(.closed))])
  }
}

extension Fixed32 {
  static func random(_ generator: inout SeededGenerator) -> Fixed32 { Fixed32(generator.bytes(32))! }
}
