import Autobase
import CompactEncoding
import JSON
import Registry
import RegistryNode
import Testing

/// For what a running node needs an operator.
@Suite struct VerdictTests {
  /// Three connected indexers, of which those with `false` send no cards.
  private func indexers(seed: UInt64, cards: [Bool] = [true, true, true]) throws -> MemoryCluster {
    let cluster = MemoryCluster(seed: seed)
    for hasCards in cards { try cluster.add(cards: hasCards) }
    cluster.connectAll()
    for member in cluster.members[1...] {
      try cluster.members[0].node.base.append(
        RegistryOperation.addWriter(WriterKey(try #require(member.node.localKey))).encoded())
      cluster.members[0].driver.committed(at: cluster.now)
      #expect(try cluster.run { member.node.base.isIndexer })
    }
    try cluster.run(20_000)
    return cluster
  }

  private func put(_ name: String, _ cluster: MemoryCluster) throws {
    try cluster.members[0].put(name)
    cluster.members[0].driver.committed(at: cluster.now)
  }

  /// The reasons in the verdict of the first node. A command that asks the node must come to the same.
  private func reasons(_ cluster: MemoryCluster) throws -> [String] {
    let status = try cluster.members[0].driver.status(at: cluster.now)
    let told = try NodeStatus(cluster.members[0].node, live: LiveStatus(.object(status.object())))
    #expect(told.problems == status.problems)
    return status.problems.map(\.reason)
  }

  @Test func readerDoesNotHideALostQuorum() throws {
    let cluster = try indexers(seed: 1)
    try cluster.add()
    cluster.connect(0, 3)
    try cluster.run(5_000)
    #expect(try reasons(cluster) == [])
    try cluster.isolate(2)
    try cluster.run(15_000)
    #expect(try reasons(cluster) == ["silent"])
    try cluster.isolate(1)
    try cluster.run(15_000)
    #expect(try reasons(cluster) == ["silent", "silent", "quorum"])
    // A new connection is no news of the others.
    try cluster.isolate(3)
    cluster.connect(0, 3)
    try cluster.run(1_000)
    #expect(try reasons(cluster) == ["silent", "silent", "quorum"])
    cluster.connectAll()
    try cluster.run(5_000)
    #expect(try reasons(cluster) == [])
  }

  /// JavaScript nodes send no cards, so they are never silent.
  @Test func indexersWithoutCardsAreMissedByTheirVotes() throws {
    let cluster = try indexers(seed: 2, cards: [true, false, false])
    try cluster.add()
    cluster.connect(0, 3)
    try put("signed", cluster)
    try cluster.run(120_000)
    #expect(try reasons(cluster) == [])
    for number in [1, 2] { try cluster.isolate(number) }
    try put("open", cluster)
    try cluster.run(50_000)
    #expect(try reasons(cluster) == [])
    try put("one more", cluster)
    try cluster.run(11_000)
    #expect(try reasons(cluster) == ["quorum"])
    cluster.connect(0, 1)
    #expect(try cluster.run { try reasons(cluster) == [] })
  }

  @Test func standstillWithoutAKnownCauseIsAProblem() throws {
    let cluster = try indexers(seed: 4)
    var live = try cluster.members[0].driver.status(at: cluster.now).object()
    live["standstill"] = 60_000
    #expect(
      try NodeStatus(cluster.members[0].node, live: LiveStatus(.object(live))).problems.map(\.reason) == ["stalled"])
  }

  /// Later it is not, since a peer can say anything.
  @Test(arguments: ["local", RegistryView.name])
  func afterAStartOneSignOfLagIsEnough(role: String) throws {
    let cluster = MemoryCluster(seed: 6)
    let driver = try cluster.add().driver
    func isReady(announcing count: UInt64) throws -> Bool {
      var live = try #require(try driver.status(at: cluster.now).live)
      let index = try #require(live.logs.firstIndex { $0.role == role })
      live.logs[index].remoteLength = count
      return try driver.status(at: cluster.now, live: live, others: []).obstacles.isEmpty
    }
    try cluster.run(100)
    #expect(try isReady(announcing: 100) && !isReady(announcing: 12_000))
    try cluster.run(11_000)
    #expect(try isReady(announcing: 12_000))
  }

  @Test func memberThatKnowsLessIsANamedWait() throws {
    let cluster = try indexers(seed: 5, cards: [true, true, false])
    let waits = try cluster.members[0].driver.status(at: cluster.now).waits
    #expect(waits.map(\.reason) == ["member-in-doubt"] && waits.first?.keys.first == cluster.members[2].node.localKey)
    #expect(try reasons(cluster) == [])
  }

  /// The third node's cards do not pass the second one, so only its votes show that it is up.
  @Test func voteLastsNoLongerThanACard() throws {
    let cluster = try indexers(seed: 3, cards: [true, false, true])
    let key = cluster.members[2].node.localKey
    func presence() -> NodePresence? {
      cluster.members[0].driver.nodes(at: cluster.now).first { $0.key == key }?.presence
    }
    try cluster.isolate(2)
    cluster.connect(1, 2)
    try cluster.run(20_000)
    try put("question", cluster)
    try cluster.run(1_000)
    try cluster.members[2].put("answer")
    cluster.members[2].driver.committed(at: cluster.now)
    try cluster.run(1_000)
    #expect(presence() == .up)
    try cluster.isolate(2)
    try cluster.run(10_000)
    #expect(presence() == .silent)
  }
}
