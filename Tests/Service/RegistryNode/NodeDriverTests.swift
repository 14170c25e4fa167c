import Autobase
import CompactEncoding
import Corestore
import Hypercore
import Registry
import RegistryNode
import Replication
import TestSupport
import Testing

@Suite struct NodeDriverTests {
  private final class FullDisk: MemoryStorageDisk {
    var isFull = false
    var isDurable: Bool { true }
    func makeDurable() {}
    func willCommit(_ commit: MemoryStorage.Commit) throws { if isFull { throw StoreError.diskFull(path: "disk") } }
  }

  /// After a failure of the store, the node waits before it tries again, and then continues normally.
  @Test func failingStoreIsTriedAgain() throws {
    let (storage, disk) = (MemoryStorage(), FullDisk())
    storage.disk = disk
    let store = try Corestore(storage: storage, secrets: MemorySecrets(), primaryKey: Fixed32())
    let node = try RegistryNode(store)
    var settings = NodeDriver.Settings()
    settings.acknowledging.intervalMilliseconds = 10
    let driver = NodeDriver(
      node, replicator: StoreReplicator(store: store), settings: settings, generator: SeededGenerator(seed: 1))
    driver.start(at: 0)
    disk.isFull = true
    let length = node.base.local?.length ?? 0
    var now: UInt64 = 100
    try node.base.enqueue([1])
    driver.follow(at: now)
    #expect(driver.problem != nil)
    for _ in 0..<10 {
      #expect(driver.problem != nil)
      let deadline = try #require(driver.nextDeadline)
      #expect(deadline > now)
      // Meanwhile, the status shows the stored length.
      #expect(try node.base.status().writers.first?.length == length)
      now = deadline
      driver.expire(at: now)
      try node.base.enqueue([1])
      driver.follow(at: now)
    }
    #expect(now >= 10_000)
    disk.isFull = false
    // A store that has failed again and again must work for three seconds.
    let end = now + 4_000
    while let deadline = driver.nextDeadline, deadline <= end {
      now = max(now, deadline)
      driver.expire(at: now)
    }
    #expect(driver.problem == nil)
  }

  /// A node that started from a state of other nodes may lack the records of writers. Its status is still available
  /// without them, and the error names the missing block.
  @Test func statusWorksWithoutMembers() throws {
    let store = try Corestore.inMemory(primaryKey: Fixed32())
    let node = try RegistryNode(store)
    var generator = SeededGenerator(seed: 4)
    for _ in 0..<40 {
      let key = try #require(Fixed32(generator.bytes(32)))
      try node.base.append(RegistryOperation.addWriter(WriterKey(key)).encoded())
    }
    #expect(try node.status().writers?.count == 41)
    let system = try #require(try node.base.status().views.last?.key)
    var failure: RegistryNodeError?
    var index: UInt64 = 10
    while failure == nil, index < 60 {
      try store.get(key: system).clear(index..<index + 1)
      try node.base.reload()
      // If a record that the node needs at its start is missing, it starts from the beginning.
      try node.base.advance()
      do { _ = try node.members() } catch { failure = error as? RegistryNodeError }
      index += 1
    }
    guard case .membersUnknown(let block, _) = failure else {
      Issue.record("\(failure.map { "\($0)" } ?? "nothing") instead of missing members")
      return
    }
    #expect(block < index)
    let status = try node.status()
    #expect(status.writers == nil)
    #expect(try status.viewKey == node.base.view(RegistryView.name).key)
    // The writer to remove may be a member: the call can be answered once the list is here.
    let service = RegistryService(node, rights: RegistryRights(unnamedWriters: .all, administrators: [Fixed32()]))
    let removal = RegistryService.Call(
      caller: Fixed32(), method: "remove-writer", value: WriterKey(Fixed32()).encoded())
    guard case .failure(.missingBlock(let text)) = service.respond(to: [removal])[0] else {
      Issue.record("it was not to be decided")
      return
    }
    #expect(text.contains("lists the members"))
  }

  /// If a node voted before it had all blocks, every node would have to apply everything after that position again.
  @Test func nodeVotesAfterCatchingUp() throws {
    let cluster = MemoryCluster(seed: 21)
    let (founder, other) = (try cluster.add(), try cluster.add())
    cluster.connect(0, 1)
    let key = try #require(other.node.localKey)
    try founder.node.base.append(RegistryOperation.addWriter(WriterKey(key)).encoded())
    founder.driver.committed(at: cluster.now)
    #expect(try cluster.run { other.node.base.isIndexer && founder.node.base.info.indexers.count == 2 })
    try cluster.run(5_000)
    try cluster.isolate(1)
    for batch in 0..<40 {
      try founder.node.base.append(
        (0..<100).map { number in
          RegistryOperation.putEntry(Entry(name: "\(batch)-\(number)", driveKey: Fixed32(), type: "text")).encoded()
        })
    }
    let before = other.node.base.local?.length ?? 0
    cluster.latencyMilliseconds = 40
    cluster.connect(0, 1)
    while try other.node.view.get("39-99") == nil { try cluster.run(10) }
    let votes = (other.node.base.local?.length ?? 0) - before
    // One vote when little is missing, and one for the rest.
    #expect(votes <= 2)
    #expect(try cluster.run { try founder.node.status().signedLength == founder.node.status().viewLength })
  }
}
