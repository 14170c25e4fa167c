import Autobase
import CompactEncoding
import Corestore
import Glibc
import Hypercore
import Registry
import RegistryNode
import TestSupport
import Testing

/// A node lost its database but not its secrets. It has written before, and must not write different blocks at the same
/// positions.
@Suite struct LostDatabaseTests {
  private let folder = TemporaryDirectory()
  private var path: String { folder.file("store") }

  /// A cluster whose nodes have all written; one of them has its store in the folder.
  private func cluster(directory: Int, count: Int = 3) throws -> MemoryCluster {
    let cluster = MemoryCluster(seed: 5)
    for number in 0..<count { try cluster.add(number == directory ? Corestore(directory: path) : nil) }
    cluster.connectAll()
    for number in 1..<count {
      let key = try #require(cluster.members[number].node.localKey)
      try cluster.members[0].node.base.append(RegistryOperation.addWriter(WriterKey(key)).encoded())
      cluster.members[0].driver.committed(at: cluster.now)
      #expect(try cluster.run { cluster.members[number].node.base.isIndexer })
    }
    for (number, member) in cluster.members.enumerated() {
      for i in 0..<4 { try member.put("\(number) \(i)") }
      member.driver.committed(at: cluster.now)
    }
    try cluster.run(2_000)
    return cluster
  }

  private func loseDatabase() { for name in ["", "-wal", "-shm"] { unlink("\(path)/store.db\(name)") } }

  /// - Parameter isJoining: whether the node is given the key of the registry; the founder can do without it.
  @Test(arguments: [(0, false), (0, true), (1, true)]) func nodeContinuesItsLog(number: Int, isJoining: Bool) throws {
    let cluster = try cluster(directory: number)
    let (key, length) = (cluster.members[number].node.localKey, cluster.members[number].node.base.local?.length ?? 0)
    #expect(length > 4)
    try cluster.stop(number)
    loseDatabase()

    if !isJoining { _ = try RegistryNode(Corestore(directory: path)) }
    try cluster.restart(number, Corestore(directory: path))
    let member = cluster.members[number]
    #expect(member.node.localKey == key && member.node.base.local?.length == 0)
    #expect(member.node.base.isRecovering)
    #expect(throws: AutobaseError.notWritable) { try member.put("too early") }
    #expect(try cluster.run { member.node.base.isWritable })
    #expect(member.node.base.local?.length ?? 0 >= length)
    try member.put("afterwards")
    member.driver.committed(at: cluster.now)
    #expect(
      try cluster.run { try cluster.members.allSatisfy { try $0.node.view.get("afterwards") != nil } })
    for other in cluster.members {
      for i in 0..<4 { #expect(try other.node.view.get("\(number) \(i)") != nil) }
      for log in try other.node.store.cores() { #expect(!log.isFrozen) }
    }
  }

  /// The node's signatures return with its log, so the view is signed again without a new node.
  @Test func viewIsSignedAgain() throws {
    let cluster = try cluster(directory: 1, count: 2)
    func isSigned() throws -> Bool {
      let view = try #require(try cluster.members[1].node.base.status().views.first)
      return view.length > 4 && view.signedLength == view.length
    }
    #expect(try isSigned())
    try cluster.stop(1)
    loseDatabase()
    try cluster.restart(1, Corestore(directory: path))
    #expect(try cluster.run { try cluster.members[1].node.base.isWritable || isSigned() })
    #expect(try isSigned())
  }

  /// If the key of the lost store never wrote, the node joins like any other after its peers have confirmed this.
  @Test func keyWithoutALogCanJoin() throws {
    do { _ = try Corestore(directory: path) }
    loseDatabase()
    let cluster = MemoryCluster(seed: 6)
    try cluster.add()
    let member = try cluster.add(Corestore(directory: path))
    cluster.connectAll()
    #expect(member.node.base.isRecovering)
    let key = try #require(member.node.localKey)
    try cluster.members[0].node.base.append(RegistryOperation.addWriter(WriterKey(key)).encoded())
    cluster.members[0].driver.committed(at: cluster.now)
    #expect(try cluster.run { member.node.base.isIndexer })
    try member.put("first")
    member.driver.committed(at: cluster.now)
    #expect(try cluster.run { try cluster.members[0].node.view.get("first") != nil })
  }

  /// The database is replaced by an old copy of itself.
  @Test func oldCopyOfTheDatabaseIsDetected() throws {
    let cluster = try cluster(directory: 1)
    let old = folder.file("old")
    let (before, length) = try write(at: cluster.members[1], in: cluster, copy: old)
    #expect(length >= before + 3)
    try cluster.stop(1)
    #expect(access(path + "/store.db-wal", F_OK) != 0)

    #expect(try Command("cp", [old, path + "/store.db"]).run().status == 0)
    try cluster.restart(1, Corestore(directory: path))
    let member = cluster.members[1]
    #expect(member.node.base.isRecovering && member.node.base.local?.length == before)
    #expect(try cluster.run { member.node.base.isWritable })
    #expect(member.node.base.local?.length ?? 0 >= length)
    // A complete log needs no further confirmation.
    #expect(try !RegistryNode(Corestore(directory: path)).base.isRecovering)
  }

  /// Copies the database and then writes more; returns the length of the node's log before and after.
  private func write(
    at member: MemoryCluster.Member, in cluster: MemoryCluster, copy: String
  ) throws -> (before: UInt64, after: UInt64) {
    try Snapshot(of: member.node.store, to: copy).finish()
    let before = member.node.base.local?.length ?? 0
    for i in 0..<3 { try member.put("later \(i)") }
    member.driver.committed(at: cluster.now)
    try cluster.run(2_000)
    try member.node.store.makeDurable()
    member.node.noteLength()
    return (before, member.node.base.local?.length ?? 0)
  }

  /// Until the node has received the end of its log, it writes nothing, and its status says why.
  @Test func nodeWaitsWithoutPeers() throws {
    do { try RegistryNode(Corestore(directory: path)).base.append([1]) }
    loseDatabase()
    let cluster = MemoryCluster(seed: 7)
    let member = try cluster.add(Corestore(directory: path))
    try cluster.run(600_000)
    #expect(try member.node.base.status().obstacle == .recovering(length: 0))
    #expect(!member.node.base.isWritable && member.node.base.local?.length == 0)
  }
}
