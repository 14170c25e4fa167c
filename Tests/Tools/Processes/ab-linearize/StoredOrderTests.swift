import Autobase
import Corestore
import Hypercore
import JSON
import Registry
import RegistryNode
import TestSupport
import Testing

/// `ab-linearize order` on a node's store, whose blocks it reads while it writes.
@Suite struct StoredOrderTests {
  /// More than one transaction reads, and more than a pipe holds.
  private static let count = 3_000

  private func registry() throws -> RegistryStore {
    let registry = try RegistryStore()
    try registry.append((0..<Self.count).map { .deleteEntry(EntryName("model-\($0)")) })
    return registry
  }

  private func localLog(_ registry: RegistryStore) throws -> Hypercore {
    try registry.node.store.namespace(RegistryNode.namespace).get(name: "local")
  }

  private func order(_ registry: RegistryStore, change: () throws -> Void) throws -> Command.Result {
    try registry.store.command("ab-linearize", ["order"]).runPausing(for: change)
  }

  @Test func laterNodesAreLeftOut() throws {
    let registry = try registry()
    let expected = try registry.records().map { try JSON(parsing: String(decoding: $0, as: UTF8.self)) }
    let result = try order(registry) { try registry.fill(20) }
    #expect(result.status == 0, "\(result.messages)")
    let nodes = try result.lines.map { try JSON(parsing: $0) }.filter { $0["type"] == "node" }
    for member in ["index", "seq", "batch", "block"] {
      #expect(nodes.map { $0[member] } == expected.map { $0[member] }, "\(member)")
    }
  }

  @Test func truncatedLogEndsTheOrder() throws {
    let registry = try registry()
    let log = try localLog(registry)
    let result = try order(registry) { try log.truncate(to: 2_000) }
    #expect(result.status == 3)
    #expect(result.messages.contains("was truncated during the read"), "\(result.messages)")
    #expect(!result.text.contains("\"type\":\"end\""))
  }

  @Test func clearedBlockIsNamed() throws {
    let registry = try registry()
    let log = try localLog(registry)
    let result = try order(registry) { try log.clear(2_500..<2_501) }
    #expect(result.status == 3)
    #expect(result.messages.contains("block 2500 of "), "\(result.messages)")
    #expect(try result.lines.last.map { try JSON(parsing: $0)["seq"]?.unsigned } == 2_499)
  }
}
