import CompactEncoding
import Corestore
import Hypercore
import HypercoreCrypto
import JSON
import Registry
import TestSupport
import Testing

/// `ab-linearize order`, `graph` and `explain` with stores that do not hold a base from its beginning.
@Suite(.timeLimit(.minutes(5))) struct FastForwardedOrderTests {
  /// The output and messages of a command for a node's store.
  private func run(_ node: ClusterNode, _ arguments: String...) throws -> Command.Result {
    try node.store.run("ab-linearize", arguments)
  }

  private func graph(_ node: ClusterNode) throws -> [JSON] {
    let result = try run(node, "graph", "--json", "--hex")
    #expect(result.status == 0, "\(result.messages)")
    return try result.lines.map { try JSON(parsing: $0) }
  }

  private func name(_ node: JSON) throws -> String {
    "\(try node.at("node").text("core")):\(try node.at("node").number("length"))"
  }

  /// Expects that a graph equals the end of another one, except for votes for nodes before its start.
  private func expectEnd(_ part: [JSON], of whole: [JSON]) throws {
    let names = Set(try part.map(name))
    for (row, expected) in zip(part, whole.suffix(part.count)) {
      let name = try name(expected)
      for member in ["node", "indexed", "batch", "valueLength", "vote", "merge", "decided", "yields", "heads"] {
        #expect(row[member] == expected[member], "\(member) of \(name)")
      }
      let votes = try expected.list("votesFor").filter { names.contains(try self.name(["node": $0])) }
      #expect(try row.list("votesFor") == votes)
    }
  }

  @Test func lateNodeStartsWithTheSignedState() async throws {
    // The late node follows without being a member.
    let a = try ClusterNode()
    #expect(try a.admin("privacy", "public").status == 0)
    let base = try await a.status().baseKey
    let b = try ClusterNode(bootstrap: base, peers: [a])
    try await Cluster.add(b, at: a)
    // A late node still gets some 25 log entries from before its state, and the number of votes varies.
    for index in 0..<60 { try await (index % 2 == 0 ? a : b).put("early \(index)") }
    try await Cluster.expectEqualViews([a, b])
    let c = try ClusterNode(bootstrap: base, peers: [a])
    try await c.waitForMessage("fast-forward: skipping ahead in the system log from length")
    for index in 0..<6 {
      try await (index % 2 == 0 ? a : b).put("late \(index)")
      // If the late node fell behind by all these writes, it would skip them, too.
      try await Cluster.expectEqualViews([a, b, c])
    }
    // Without the other indexer, no more nodes become final.
    try b.crash()
    // The last votes of the lost node come before the entry. What is left are the third node and this test.
    try await a.wait("the end of the connection") { $0.peers == 2 }
    try await a.put("open")
    let length = try await a.status().viewLength
    try await c.wait("the open entry") { $0.viewLength == length }
    try a.stop()
    try c.stop()

    let (whole, part) = (try graph(a), try graph(c))
    #expect(part.count > 6 && part.count < whole.count - 20)
    try expectEnd(part, of: whole)
    #expect(part.contains { $0["indexed"] == true } && part.last?["indexed"] == false)
    #expect(part.enumerated().allSatisfy { $1["index"] == .integer(Int64($0)) })
    let warning =
      "the order omits the oldest writes, because this store lacks them; "
      + "place numbers count only the log entries that were ordered after the system log reached the length "
    let drawn = try run(c, "graph")
    #expect(drawn.status == 0 && drawn.messages.contains(warning), "\(drawn.messages)")
    #expect(drawn.messages.split(separator: "\n").count == 1)
    #expect(try !run(a, "graph").messages.contains(warning))

    let ordered = try run(c, "order")
    #expect(ordered.status == 0 && ordered.messages.contains(warning), "\(ordered.messages)")
    let nodes = try ordered.lines.map { try JSON(parsing: $0) }.filter { $0["type"] == "node" }
    #expect(nodes.count == part.count)
    for (record, row) in zip(nodes, part) {
      #expect(record["index"] == row["index"] && record["indexed"] == row["indexed"])
      #expect(try record.number("seq") + 1 == row.at("node").number("length"))
    }
    let complete = try run(a, "order").lines.map { try JSON(parsing: $0) }.filter { $0["type"] == "node" }
    #expect(nodes.map { $0["block"] } == complete.suffix(nodes.count).map { $0["block"] })

    for row in [part[0], part[part.count / 2], part[part.count - 1]] {
      let explained = try run(c, "explain", "--json", try name(row))
      #expect(explained.status == 0, "\(explained.messages)")
      let explanation = try JSON(parsing: explained.text)
      #expect(explanation["index"] == row["index"] && explanation["indexed"] == row["indexed"])
      let other = try JSON(parsing: run(a, "explain", "--json", try name(row)).text)
      for member in ["decided", "through", "seenBy", "poll", "wait"] { #expect(explanation[member] == other[member]) }
    }
    #expect(
      try run(c, "explain", try name(part[0])).text.contains("final, and older than the part of the order shown here"))
    for arguments in [["explain"], ["graph", "--around"]] {
      let refused = try c.store.run("ab-linearize", arguments + [try name(whole[3])])
      #expect(
        refused.status == 1
          && refused.messages.contains("it is final, but this store lacks that older part of the order"))
    }
  }

  @Test func orderWorksWithMissingBlocks() async throws {
    let a = try ClusterNode()
    let b = try ClusterNode(bootstrap: try await a.status().baseKey, peers: [a])
    try await Cluster.add(b, at: a)
    for index in 0..<16 {
      try await (index % 2 == 0 ? a : b).put("entry \(index)")
      // From time to time, everything becomes final and is signed.
      if index % 3 == 0 { try await Cluster.expectEqualViews([a, b]) }
    }
    try await Cluster.expectEqualViews([a, b])
    let other = try await b.localKey()
    try a.stop()
    try b.stop()
    let whole = try graph(a)
    let opened = try Corestore(directory: a.store.path, options: StoreOptions())
    let log = try opened.get(key: other)
    let missing = log.length / 2
    try log.clear(missing..<missing + 1)
    let part = try graph(a)
    let gap = try #require(
      whole.firstIndex { (try? name($0)) == "\(other):\(missing + 1)" })
    let lost = whole.count - gap - part.count
    #expect((1..<16).contains(lost) && part.count > 5, "\(lost) of \(whole.count) from \(gap) on")
    try expectEnd(part, of: whole)
    let named = try run(a, "order", KeyIdentifier.encode(other))
    #expect(named.status == 3 && named.messages.contains("block \(missing) of"), "\(named.messages)")
    let drawn = try run(a, "graph", "--input", "registry/local", "--input", KeyIdentifier.encode(other))
    #expect(drawn.status == 1, "\(drawn.messages)")
    #expect(
      drawn.messages.contains("or the later entries of that log, because block \(missing) is not stored here"),
      "\(drawn.messages)")
    let explained = try run(
      a, "explain", "--input", "registry/local", "--input", KeyIdentifier.encode(other), "\(other):\(missing + 2)")
    #expect(explained.status == 3, "\(explained.messages)")
  }
}
