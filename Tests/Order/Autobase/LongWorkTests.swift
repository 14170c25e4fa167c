import Corestore
import Testing

@testable import Autobase

/// Steps that a base leaves to a worker or undoes, while a change of the members is not final.
@Suite struct LongWorkTests {
  private static let limit = 5

  private func cluster() throws -> StoreCluster {
    var cluster = try StoreCluster(3)
    for node in 1...2 {
      try cluster.bases[0].append(cluster.addition(of: node))
      try cluster.settle([0, 1, 2])
    }
    return cluster
  }

  private func appendMany(at node: Int, in cluster: StoreCluster) throws {
    for index in 0..<2 * Self.limit { try cluster.bases[node].append(cluster.value("\(index)")) }
  }

  /// Lets a worker do what the step of node 0 leaves, and expects that the node needs no second one.
  ///
  /// - Returns: whether the node has kept the worker's tip.
  private func delegate(in cluster: StoreCluster, _ step: (Autobase) throws -> Void) throws -> Bool {
    let base = cluster.bases[0]
    base.delegation = .above(Self.limit)
    let work = try #require(throws: LongWork.self) { try step(base) }
    let worker = try Autobase(cluster.stores[0], RecordedApplication(), key: base.key)
    base.resume(after: try worker.perform(work))
    base.delegation = .above(Self.limit)
    try base.advance()
    return if case .never = exchange(&base.delegation, with: .never) { false } else { true }
  }

  /// A view that begins in such a tip is listed only by the key of a future core, so the node applies the tip itself.
  @Test(arguments: [true, false]) func aTipThatEndsWithARemovalIsKept(hasFinalValue: Bool) throws {
    var cluster = try cluster()
    if hasFinalValue { try cluster.bases[0].append(cluster.value("final")) }
    try cluster.settle([0, 1, 2])
    try appendMany(at: 1, in: cluster)
    try cluster.bases[1].append(cluster.removal(of: 2))
    try cluster.download(0, from: [1])
    #expect(try delegate(in: cluster) { try $0.advance() } == hasFinalValue)
    #expect(cluster.bases[0].info == cluster.bases[1].info)
    try cluster.settle([0, 1])
    #expect(cluster.bases[0].activeIndexerCount == 2 && cluster.bases[0].systemKey == cluster.bases[1].systemKey)
  }

  /// The entries after the removal are applied again in a later round of the step that votes.
  @Test func aVoteThatMakesARemovalFinalGoesToTheWorker() throws {
    var cluster = try cluster()
    try cluster.bases[0].append(cluster.removal(of: 2))
    try cluster.download(1, from: [0])
    try cluster.bases[1].appendAck()
    try appendMany(at: 0, in: cluster)
    try cluster.download(0, from: [1])
    try cluster.bases[0].advance()
    #expect(try delegate(in: cluster) { try $0.appendAck() })
    #expect(cluster.bases[0].activeIndexerCount == 2 && cluster.bases[0].openValueCount == 2 * Self.limit)
  }

  @Test func aChangeOfMembersThatCausesLongWorkIsNotDelegated() throws {
    var cluster = try StoreCluster(1)
    var base = cluster.bases[0]
    try cluster.add(seed: 2)
    try base.append(cluster.addition(of: 1, isIndexer: false))
    try cluster.settle([0, 1])
    let cores = base.wantedCores
    try base.append(cluster.removal(of: 1))
    try appendMany(at: 1, in: cluster)
    try cluster.download(0, from: [1], cores: cores)
    // After a restart, the node does not read the log of a removed writer.
    base = try Autobase(cluster.stores[0], RecordedApplication(), key: base.key)
    base.delegation = .above(Self.limit)
    try base.append(cluster.addition(of: 1, isIndexer: false))
    #expect(try base.view("view").length == UInt64(2 * Self.limit))
  }

  /// A view without blocks must not keep the key that it had under the change that is undone.
  @Test(arguments: [0, 1]) func anUndoneRemovalLeavesNoTrace(remover: Int) throws {
    var cluster = try cluster()
    try cluster.bases[remover].append(Array(#"{"idle":true}"#.utf8))
    try cluster.bases[remover].append(cluster.removal(of: 2))
    try cluster.bases[1 - remover].append(cluster.value("first"))
    for node in 0...1 { try cluster.download(node, from: [0, 1]) }
    for node in 0...1 { try cluster.bases[node].advance() }
    #expect(try cluster.bases[0].system.view.storedBlocks() == cluster.bases[1].system.view.storedBlocks())
  }
}
