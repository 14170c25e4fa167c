import Autobase
import CompactEncoding
import Corestore
import Glibc
import Hypercore
import Registry
import RegistryNode
import Replication
import TestDisk
import TestSupport
import Testing

/// A node joins an idle cluster while another process has the lock of its store now and then. No write comes to wake it.
@Suite struct BusyStoreTests {
  /// - Parameter isLocked: is asked with the number of each attempt to take the lock.
  @discardableResult
  private func join(
    inStages: Bool, addedAfter delay: UInt64 = 0, _ comment: Comment, isLocked: @escaping (Int) -> Bool
  ) throws -> (attemptCount: Int, hasFastForwarded: Bool) {
    let cluster = MemoryCluster(seed: 1)
    let founder = try cluster.add()
    for number in 0..<12 { try founder.put("entry \(number)") }
    founder.driver.committed(at: cluster.now)

    let (directory, disk) = (TemporaryDirectory(), TestDisk("busy"))
    var options = StoreOptions(busyTimeoutMilliseconds: 0)
    options.fileSystem = disk.name
    func open() throws -> Corestore { try Corestore(directory: directory.path, options: options) }
    try RegistryNode(open(), bootstrap: founder.node.base.key).base.setCheckpoint(founder.node.base.systemKey)
    let joiner = try inStages ? cluster.addStages(in: directory.path, open: open) : cluster.add(open())

    var count = 0
    disk.isLocked = {
      count += 1
      return isLocked(count)
    }
    cluster.latencyMilliseconds = 5
    cluster.connect(0, 1)
    try cluster.run(delay)
    try founder.node.base.append(RegistryOperation.addWriter(WriterKey(try #require(joiner.node.localKey))).encoded())
    founder.driver.committed(at: cluster.now)
    func hasJoined() throws -> Bool {
      try founder.node.base.activeIndexerCount == 2 && founder.status().signedLength == founder.status().viewLength
    }
    let end = cluster.now + 60_000
    while try !hasJoined(), cluster.now < end { try cluster.run(100) }
    disk.isLocked = { false }
    #expect(try hasJoined(), comment)
    try cluster.run(4_000)
    for driver in joiner.drivers {
      #expect(driver.problem == nil, comment)
      #expect(driver.node.base.obstacle == nil, comment)
    }
    try cluster.stop(1)
    return (count, joiner.drivers.contains { $0.node.base.fastForwardCount > 0 })
  }

  @Test(arguments: isLong ? [true, false] : [true]) func theLockIsHeldAtEachStep(inStages: Bool) throws {
    let (count, hasFastForwarded) = try join(inStages: inStages, "never locked") { _ in false }
    #expect(count > 10 && hasFastForwarded)
    for step in 1...count { try join(inStages: inStages, "attempt \(step)") { $0 == step } }
  }

  @Test(arguments: [true, false]) func aNewCardIsStoredOnceTheLockIsFree(inStages: Bool) throws {
    let cluster = MemoryCluster(seed: 2)
    let (directory, disk) = (TemporaryDirectory(), TestDisk("busy"))
    var options = StoreOptions(busyTimeoutMilliseconds: 0)
    options.fileSystem = disk.name
    func open() throws -> Corestore { try Corestore(directory: directory.path, options: options) }
    let key = try cluster.add(cards: false).node.base.key
    _ = try RegistryNode(open(), bootstrap: key)
    let joiner = try inStages ? cluster.addStages(in: directory.path, open: open) : cluster.add(open())
    cluster.connect(0, 1)
    try cluster.run(3_000)

    // The logs have arrived, so only the card is new.
    cluster.members[0].hasCards = true
    disk.isLocked = { true }
    cluster.connect(0, 1)
    try cluster.run(100)
    #expect(try joiner.node.card(of: key) == nil)
    disk.isLocked = { false }
    try cluster.run(100)
    #expect(try joiner.node.card(of: key) != nil)
    try cluster.stop(1)
  }

  @Test(arguments: [true, false]) func theLockIsHeldOften(inStages: Bool) throws {
    for seed in isLong ? 0..<200 : 0..<8 as Range<UInt64> {
      var random = SeededGenerator(seed: seed)
      try join(inStages: inStages, addedAfter: [0, 0, 50, 3_000][Int(seed % 4)], "seed \(seed)") { _ in
        random.next() % 4 == 0
      }
    }
  }
}

private let isLong = getenv("HYPERTOOLS_LONG") != nil
