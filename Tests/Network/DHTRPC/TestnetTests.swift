import ByteCoding
import DHTRPC
import Testing

/// Whole networks in one process.
@Suite struct TestnetTests {
  @Test(arguments: [10, 100]) func nodesFindEachOther(count: Int) {
    var net = Testnet(seed: 7, count: count)
    for member in net.members {
      #expect(member.node.isReady)
      #expect(member.node.id == member.server.nodeID)
      #expect(member.node.publicAddress == member.server)
    }
    // A search from anywhere finds the closest of all.
    net.answersCommands = true
    for number in [1, count / 2, count - 1] {
      let target = net.members[0].server.nodeID
      net.act(number) { $0.query(DHTCommand(3), target: target, now: $1) }
      net.run(for: 10_000) { $0.members[number].events.last?.isQueryEnd ?? false }
      guard case .queryEnded(_, .success(let result))? = net.members[number].events.last else {
        Issue.record("node \(number) found no other node")
        continue
      }
      #expect(result.closest.first?.from == net.members[0].server)
      #expect(result.closest.count == min(count - 1, 20))
    }
  }

  @Test func sameSeedGivesTheSameDatagrams() {
    func run(seed: UInt64) -> (Int, UInt64) {
      var net = Testnet(seed: seed, count: 12)
      net.loss = 10
      net.members[3].isDown = true
      net.run(for: 120_000)
      return (net.datagramCount, net.digest)
    }
    let first = run(seed: 9)
    #expect(first.0 > 100)
    #expect(run(seed: 9) == first)
    #expect(run(seed: 10) != first)
  }
}

extension DHTEvent {
  fileprivate var isQueryEnd: Bool { if case .queryEnded = self { true } else { false } }
}
