import Autobase
import CompactEncoding
import Corestore
import Hypercore
import JSON
import Registry
import Replication
import TestSupport
import Testing

@testable import ModelReplicas
@testable import NodeCore
@testable import RegistryNode

/// The number of entries that a node keeps beside its view.
@Suite struct EntryCountTests {
  private let drive = Fixed32([UInt8](repeating: 3, count: 32)) ?? Fixed32()

  @Test(arguments: [1, 2] as [UInt64])
  func keptCountFollowsChanges(seed: UInt64) throws {
    var random = SeededGenerator(seed: seed)
    let service = RegistryService(try RegistryNode(Corestore.inMemory()), rights: RegistryRights(unnamedWriters: .all))
    let node = service.node
    var counter = EntryCounter()
    (counter.interval, counter.sliceCount) = (1, 12)
    let log = try node.store.get(key: node.base.view(RegistryView.name).key)
    #expect(try node.entryCount() == 0)
    var names: Set<String> = []
    for round in 0..<40 {
      let calls = (0..<1 + random.next() % 8).map { _ in
        let name = "e\(random.next() % 60)"
        let isDelete = random.next() % 3 == 0
        if isDelete { names.remove(name) } else { names.insert(name) }
        return RegistryService.Call(
          caller: drive, method: isDelete ? "delete-entry" : "put-entry",
          value: isDelete
            ? EntryName(name).encoded() : Entry(name: name, driveKey: drive, type: "t\(random.next())").encoded())
      }
      for reply in service.respond(to: calls) { _ = try reply.get() }
      #expect(try node.entryCount() == names.count, "seed \(seed), round \(round)")
      if random.next() % 4 == 0, log.length > 0 {
        repeat { try counter.step(node) } while counter.isCounting
        #expect(try EntryCount(storedWith: log)?.count == names.count, "seed \(seed), round \(round)")
      }
    }
  }

  @Test func countFollowsReorders() throws {
    let cluster = try MemoryCluster(seed: 3, of: .registry, count: 3)
    for round in 0..<4 {
      try cluster.split()
      var known: [EntryCount] = []
      for (number, member) in cluster.members.enumerated() {
        let log = try member.node.viewLog()
        known.append(try EntryCount(count: member.node.view.count(), at: log.length, of: log))
        for name in ["shared \(round)", "own \(round) \(number)"] { try member.put(name) }
        member.driver.committed(at: cluster.now)
      }
      cluster.connectAll()
      try cluster.settle()
      for (member, known) in zip(cluster.members, known) {
        #expect(try EntryCount.count(in: member.node.records.database(), from: known) == known.count + 4)
      }
    }
  }

  /// A view that was fetched, or written by an older version, has no count and may be large.
  @Test func nodeCountsALargeRegistryInSlicesOnceItHasAllBlocks() throws {
    let service = RegistryService(try RegistryNode(Corestore.inMemory()), rights: RegistryRights(unnamedWriters: .all))
    let node = service.node
    let entries = (0..<5).map { Entry(name: "e\($0)", driveKey: drive, type: "t") }
    _ = service.respond(to: entries.map { .init(caller: drive, method: "put-entry", value: $0.encoded()) })
    let log = try node.store.get(key: node.base.view(RegistryView.name).key)
    #expect(try EntryCount(storedWith: log) == nil)
    let driver = NodeDriver(
      node, replicator: StoreReplicator(store: node.store), generator: SeededGenerator(seed: 1))
    let order = try #require(driver.order)
    (order.counter.interval, order.counter.sliceCount) = (1, 2)
    let proof = try log.proof(for: ProofRequest(block: .init(index: 2, nodes: 0)))
    try log.clear(2..<3)
    driver.start(at: 0)
    #expect(!order.counter.isCounting)
    try log.apply(proof)
    driver.committed(at: 0)
    #expect(try order.counter.isCounting && EntryCount(storedWith: log) == nil)
    while let time = driver.nextDeadline, time < 100 { driver.expire(at: time) }
    #expect(try EntryCount(storedWith: log)?.count == entries.count)
  }

  @Test func eachCollectionHasItsOwnCount() throws {
    let description = try Description(JSON(parsing: readFile("\(checkout)/examples/shop.json")), name: "shop.json")
    let node = try RegistryNode(
      Corestore.inMemory(), bootstrap: nil, founding: Definition(description, after: nil), programs: nil)
    let service = RegistryService(node, rights: RegistryRights(unnamedWriters: .all))
    var counter = EntryCounter()
    (counter.interval, counter.sliceCount) = (1, 2)
    let log = try node.viewLog()
    // The first round is counted in slices, and the second from what the first has stored.
    for (orders, stock, counts) in [(0..<7, 0..<3, [7, 3]), (7..<8, 0..<0, [8, 3])] {
      let calls =
        orders.map { ("put-order", #"{"id":\#($0),"customer":"ann","item":"tea"}"#) }
        + stock.map { ("put-stock", #"{"item":"\#($0)","count":1}"#) }
      for reply in service.respond(to: calls.map { .init(caller: drive, method: $0, value: Array($1.utf8)) }) {
        _ = try reply.get()
      }
      #expect(try node.recordCountsAtOnce().map(\.count) == counts)
      repeat { try counter.step(node) } while counter.isCounting
      #expect(try ["@shop/order", "@shop/stock"].map { try EntryCount(of: $0, storedWith: log)?.count } == counts)
    }
    #expect(try node.entryCount() == 11 && EntryCount(storedWith: log) == nil)
  }

  @Test func countOfOtherBlocksIsIgnored() throws {
    let store = try Corestore.inMemory()
    let (one, other) = (try store.get(name: "one"), try store.get(name: "other"))
    try one.append([[1], [2]])
    try other.append([[1], [3]])
    try EntryCount(count: 5, at: 2, of: one).store(with: one)
    #expect(try EntryCount(storedWith: one)?.count == 5)
    try other.setUserData("registry/count", one.userData("registry/count"))
    #expect(try EntryCount(storedWith: other) == nil)
    try one.truncate(to: 1)
    #expect(try EntryCount(storedWith: one) == nil)
  }
}
