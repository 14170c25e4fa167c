import CompactEncoding
import HypercoreCrypto
import JSON
import Registry
import TestSupport
import Testing

/// A node is lost permanently, and a new one replaces it while the others run.
@Suite struct LossTests {
  private func text(_ key: Fixed32) -> String { KeyIdentifier.encode(key) }

  /// After a node has started from a signed state, waits until it also has all blocks of that state.
  private func synced(_ node: ClusterNode) throws {
    let result = try node.admin("status", "--wait-synced", "--timeout", "100s")
    #expect(result.status == 0, "\(result.messages)")
  }

  /// Waits until a node knows that the lost one is silent and that the others are up.
  private func waitUntilSafe(toReplace lost: Fixed32, by new: Fixed32, at node: ClusterNode) throws {
    try eventually("the replacement is safe") {
      let dry = try node.admin("rotate", text(lost), text(new), "--dry-run", "--json")
      return try dry.status == 0 && JSON(parsing: dry.output)["safe"] == true
    }
  }

  @Test func lostNodeIsReplaced() async throws {
    let cluster = try await Cluster.make()
    let (a, b, c) = (cluster.a, cluster.b, cluster.c)
    for (index, node) in cluster.nodes.enumerated() { try await node.put("before \(index)") }
    try await Cluster.expectEqualViews(cluster.nodes)
    let lost = try await c.localKey()
    try c.crash()

    let d = try ClusterNode(bootstrap: try await a.status().baseKey, peers: [a, b])
    let new = try await d.localKey()
    try waitUntilSafe(toReplace: lost, by: new, at: a)
    #expect(try await a.status().writers?.contains { $0.key == new } == false)
    let result = try a.admin("rotate", text(lost), text(new))
    #expect(result.status == 0, "\(result.messages)")
    try await d.waitForMessage("I have become an indexer to the autobase")
    for node in [a, b, d] {
      try await node.wait("the new three indexers") { status in
        let indexers = Set((status.writers ?? []).filter(\.isIndexer).map(\.key))
        return indexers.count == 3 && indexers.contains(new) && !indexers.contains(lost)
      }
    }
    try synced(d)
    try await d.put("at the new one")
    try await Cluster.expectEqualViews([a, b, d])
    for index in 0..<3 { #expect(try await d.get("before \(index)") != nil) }
    let settled = try a.admin("status", "--wait-synced", "--wait-indexed", "--timeout", "100s")
    #expect(settled.status == 0, "\(settled.messages)")

    // The lost node comes back. It learns that it was removed, cannot write entries, and changes nothing.
    try c.start(peers: [a, b])
    try await c.waitForMessage("it was removed from the cluster")
    let before = try await a.status()
    await #expect(throws: (any Error).self) { try await c.put("too late") }
    try await Cluster.expectEqualViews([a, b, d])
    let after = try await a.status()
    #expect(after.viewLength == before.viewLength && after.viewKey == before.viewKey)
  }

  @Test func backupBecomesANewNode() async throws {
    let cluster = try await Cluster.make()
    let (a, b, c) = (cluster.a, cluster.b, cluster.c)
    for i in 0..<5 { try await b.put("before \(i)") }
    let file = b.store.folder.file("node.backup")
    let made = try b.admin("backup", "--json", file)
    #expect(made.status == 0, "\(made.messages)")
    #expect(try JSON(parsing: made.output)["verified"] == true)
    // The other nodes have seen these entries, which the backup lacks. If the node reused its log after the restore, it
    // would fork it.
    for i in 0..<5 { try await b.put("after \(i)") }
    try await Cluster.expectEqualViews(cluster.nodes)
    let lost = try await b.localKey()
    try b.crash()

    let d = try ClusterNode(restoring: file, peers: [a, c])
    let new = try await d.localKey()
    #expect(new != lost)
    try waitUntilSafe(toReplace: lost, by: new, at: a)
    let result = try a.admin("rotate", text(lost), text(new))
    #expect(result.status == 0, "\(result.messages)")
    try await d.waitForMessage("I have become an indexer to the autobase")
    for node in [a, c, d] { try await node.wait("three indexers") { $0.indexerCount == 3 } }
    try synced(d)
    try await d.put("at the restored one")
    try await Cluster.expectEqualViews([a, c, d])
    for i in 0..<5 {
      #expect(try await d.get("before \(i)") != nil)
      #expect(try await d.get("after \(i)") != nil)
    }
    #expect(try d.store.log("verify").status == 0)
  }
}
