import CompactEncoding
import HypercoreCrypto
import JSON
import Registry
import TestSupport
import Testing

/// Two of three nodes are lost, and the registry continues.
@Suite struct LostQuorumToolTests {
  private func names(_ nodes: [ClusterNode]) async throws -> [String] {
    var names: [String] = []
    for node in nodes { names.append(KeyIdentifier.encode(try await node.localKey())) }
    return names
  }

  private func recover(_ node: ClusterNode, _ arguments: [String]) throws -> Command.Result {
    try node.admin(["recover-quorum"] + arguments)
  }

  /// Repeats the command until the other indexers, which have just been lost, count as silent.
  private func recoverOnceSilent(_ node: ClusterNode, _ arguments: [String]) throws -> Command.Result {
    var result: Command.Result?
    try eventually("the lost indexers count as silent") {
      let next = try recover(node, arguments)
      result = next
      return next.status != 5 || !next.messages.contains(" up")
    }
    return try #require(result)
  }

  @Test func lastIndexerContinuesAlone() async throws {
    let cluster = try await Cluster.make()
    let (a, b, c) = (cluster.a, cluster.b, cluster.c)
    for (index, node) in cluster.nodes.enumerated() { try await node.put("before \(index)") }
    try await Cluster.expectEqualViews(cluster.nodes)
    let names = try await names(cluster.nodes)
    let old = try await a.status()

    // As long as enough indexers are online, the hint suggests `rotate` instead.
    try c.crash()
    try a.waitUntilSilent(1)
    let early = try recover(a, [names[2]])
    #expect(early.status == 5 && early.messages.contains("2 of 3 indexers are up"), "\(early.messages)")
    #expect(early.messages.contains("registry-admin rotate"))

    try b.crash()
    try await a.put("acknowledged by one")
    try a.waitUntilSilent(2)
    let unnamed = try recover(a, [])
    #expect(unnamed.status == 2 && unnamed.messages.contains("--dry-run"), "\(unnamed.messages)")
    // The command must name all lost indexers.
    let half = try recover(a, [names[1]])
    #expect(half.status == 5 && half.messages.contains(names[2]), "\(half.messages)")
    let dry = try recover(a, ["--dry-run"])
    #expect(dry.status == 0 && dry.text.contains("would continue without"), "\(dry.text)\(dry.messages)")
    #expect(dry.text.contains("all 4 entries") && dry.text.contains(KeyIdentifier.encode(old.viewKey)), "\(dry.text)")
    #expect(try await a.status().viewKey == old.viewKey)

    let result = try recoverOnceSilent(a, ["--json", names[1], names[2]])
    #expect(result.status == 0, "\(result.messages)")
    let told = try JSON(parsing: result.output)
    #expect(told["final"] == true && told["indexers"] == [.string(names[0])])
    let status = try await a.wait("the node decides alone") { $0.indexerCount == 1 && $0.signedLength == $0.viewLength }
    #expect(status.baseKey == old.baseKey && status.viewKey != old.viewKey)
    #expect(told["viewKey"] == .string(KeyIdentifier.encode(status.viewKey)))
    for name in ["before 0", "before 1", "before 2", "acknowledged by one"] { #expect(try await a.get(name) != nil) }
    let again = try recover(a, [names[1], names[2]])
    #expect(again.status == 0 && again.text.contains("already"), "\(again.text)\(again.messages)")

    // With new nodes, the registry can lose one again.
    let d = try ClusterNode(bootstrap: old.baseKey, peers: [a])
    try await Cluster.add(d, at: a)
    let e = try ClusterNode(bootstrap: old.baseKey, peers: [a, d])
    try await Cluster.add(e, at: a)
    try await e.put("at a new one")
    try await Cluster.expectEqualViews([a, d, e])

    // A node that seemed lost comes back with entries that it accepted meanwhile.
    try b.start()
    try await b.put("elsewhere")
    try b.stop()
    try b.start(peers: [a])
    for node in [a, b, d, e] { try await node.wait("one history") { $0.indexerCount == 3 } }
    try await b.put("back again")
    try await Cluster.expectEqualViews([a, b, d, e])
    try await d.waitForEntries(["elsewhere", "back again", "acknowledged by one"])
    let added = try a.admin("add-writer", names[1])
    #expect(added.status == 0, "\(added.messages)")
    for node in [a, b, d, e] { try await node.wait("four indexers") { $0.indexerCount == 4 } }
  }

  /// Both remaining nodes continue alone, since they cannot reach each other.
  @Test func separateHistoriesMerge() async throws {
    let cluster = try await Cluster.make(isHasty: true)
    let names = try await names(cluster.nodes)
    try cluster.c.crash()
    try cluster.b.crash()
    try cluster.b.start()
    for (node, lost) in [(cluster.a, [names[1], names[2]]), (cluster.b, [names[0], names[2]])] {
      let result = try recoverOnceSilent(node, lost)
      #expect(result.status == 0, "\(result.messages)")
      try await node.put("apart at \(node.name.prefix(6))")
    }
    let keys = [try await cluster.a.status().viewKey, try await cluster.b.status().viewKey]
    #expect(keys[0] != keys[1])
    try cluster.b.stop()
    try cluster.b.start(peers: [cluster.a])
    let both = [cluster.a, cluster.b]
    for node in both { try await node.waitForEntries(both.map { "apart at \($0.name.prefix(6))" }) }
    try await Cluster.expectEqualViews(both)
  }

  /// Without a running node, the command cannot know which indexers are online.
  @Test func recoveryNeedsARunningNode() async throws {
    let cluster = try await Cluster.make()
    let names = try await names(cluster.nodes)
    for node in cluster.nodes { try node.stop() }
    let result = try recover(cluster.a, [names[1], names[2]])
    #expect(result.status == 5 && result.messages.contains("start this node first"), "\(result.messages)")
    #expect(try recover(cluster.a, [names[0]]).status == 2)
    #expect(try recover(cluster.a, [strangerKey]).status == 5)
    #expect(try recover(cluster.a, ["--force", names[1], names[2]]).status == 0)
    #expect(try cluster.a.admin("status", "--json").text.contains("\"majority\":1"))
  }
}
