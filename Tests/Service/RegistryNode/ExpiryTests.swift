import Autobase
import CompactEncoding
import Corestore
import Hypercore
import Registry
import RegistryNode
import Testing

/// A version that no branch or tag has ever named goes when its publisher has given up.
@Suite struct ExpiryTests {
  private static let hour: UInt64 = 3_600_000

  /// - Parameter isAhead: whether the node's clock is days ahead of the publisher's from the start.
  @Test(arguments: [false, true]) func leftoversExpire(isAhead: Bool) throws {
    var skew = isAhead ? 100 * Self.hour : 0
    let cluster = MemoryCluster(seed: 1)
    let member = try cluster.add()
    member.node.store.context.clock = { [unowned cluster] in cluster.now + skew }
    let pin = ModelVersion.Pin(key: Fixed32(), fork: 0, length: 0, treeHash: Fixed32())
    let version = ModelVersion(list: pin, contents: pin, files: []).encoded()
    let id = VersionID(of: version)
    let operations: [ModelOperation] = [
      .putVersion(name: "left", version: version), .putVersion(name: "whole", version: version),
      .moveRefs(name: "whole", [.init("main", from: nil, to: id)]),
    ]
    try member.node.base.append(operations.map { $0.encoded() })
    member.driver.committed(at: cluster.now)
    func has(_ name: String) throws -> Bool { try VersionTable(member.node.records.bee).has(name) }
    try cluster.run(isAhead ? Self.hour - 60_000 : Self.hour + 60_000)
    #expect(try has("left"))
    skew += 23 * Self.hour
    try cluster.run(Self.hour / 5)
    #expect(try !has("left") && has("whole"))
  }
}
