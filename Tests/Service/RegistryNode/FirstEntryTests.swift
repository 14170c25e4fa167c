import Autobase
import CompactEncoding
import Hypercore
import JSON
import Registry
import RegistryNode
import Testing

/// The first log entry of a new indexer gives it its vote.
@Suite struct FirstEntryTests {
  @Test func aWriteWaitsUntilTheViewIsChecked() throws {
    let cluster = try MemoryCluster(seed: 45, of: Bank.definition(), count: 1)
    // So many that the next node skips them, and must check them afterwards.
    for id in 0..<100 { cluster.call(at: 0, "put-account", Bank.account(id)) }
    let new = try cluster.add()
    try cluster.append(.addWriter(#require(new.node.localKey).bytes), at: 0)
    try cluster.run(1_000)
    cluster.latencyMilliseconds = 100
    cluster.connect(0, 1)
    try #require(try cluster.run { new.node.base.withholdsFirstNode && (try? new.blocks()) != nil })

    let service = RegistryService(new.node, rights: RegistryRights(unnamedWriters: .all))
    let put = RegistryService.Call(right: .write, method: "put-account", value: Bank.account(100).utf8())
    let wait = RegistryFailure.missingBlock(
      "The node is still downloading or checking the view, and can vote only after that")
    #expect(service.respond(to: [put]) == [.failure(wait)])
    #expect(new.node.base.local?.length == 0)

    try #require(try cluster.run { !new.node.base.withholdsFirstNode })
    _ = try service.respond(to: [put])[0].get()
    new.driver.committed(at: cluster.now)
    try cluster.settle()
    #expect(new.node.base.isIndexer)
    #expect(cluster.call(at: 0, "get-account", ["id": 100]) == Bank.account(100))
  }
}
