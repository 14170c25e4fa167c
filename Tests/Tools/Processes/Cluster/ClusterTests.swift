import CompactEncoding
import Glibc
import HypercoreCrypto
import JSON
import Registry
import TestSupport
import Testing
import Transport

/// Three nodes of a registry, each in its own process.
@Suite(.timeLimit(.minutes(5))) struct ClusterTests {
  @Test func writersAndAReaderShareTheView() async throws {
    let cluster = try await Cluster.make()
    let before = try await cluster.a.status()
    for (index, node) in cluster.nodes.enumerated() { try await node.put("from \(index)") }
    try await Cluster.expectEqualViews(cluster.nodes)
    for node in cluster.nodes {
      for index in 0..<3 { #expect(try await node.get("from \(index)") != nil) }
      let status = try await node.status()
      #expect(status.viewKey == before.viewKey)
      #expect(status.baseKey == before.baseKey)
      #expect(status.peers >= 2)
    }
    let key = KeyIdentifier.encode(before.viewKey)
    let reader = Store()
    func read(_ arguments: String...) throws -> Command.Result {
      let access = ["--view", key, "--peer", cluster.b.name, "--identity", Tester.identity]
      return try reader.run("hdb-view", arguments + access + ["--timeout", "100s"])
    }
    let found = try read("get", "-v", "from 1")
    #expect(found.status == 0, "\(found.messages)")
    #expect(found.text.contains("from 1"))
    #expect(found.messages.contains("fetched "))
    #expect(try read("get", "nobody").status == 1)
    #expect(try read("count").text == "3\n")
    #expect(try read("scan", "--json").lines.count == 3)
    #expect(try JSON(parsing: read("info", "--json").output)["view"]?.isNull == true)
    #expect(try read("find", "--json", "--type", "text").lines.count == 3)
    // A store given by name keeps the fetched blocks.
    let kept = try read("get", "-v", "from 2", "--store", reader.path)
    let again = try read("get", "-v", "from 2", "--store", reader.path)
    #expect(kept.status == 0 && again.status == 0)
    #expect(again.messages.contains("fetched 0 of"), "\(again.messages)")
  }

  @Test func nodeBecomesAWriter() async throws {
    let a = try ClusterNode()
    try await a.put("one")
    let b = try ClusterNode(bootstrap: try await a.status().baseKey, peers: [a])
    #expect(try a.admin("grant", "b", "--right", "read", "--key", KeyIdentifier.encode(b.serverKey)).status == 0)
    try await b.waitForEntries(["one"])
    let refused = try rpcCall([
      "--server", b.name, "put-entry",
      "{\"name\":\"x\",\"driveKey\":\"\(String(repeating: "ab", count: 32))\",\"type\":\"t\"}",
    ])
    #expect(refused.status == 5 && refused.messages.contains("Not writable"), "\(refused.status) \(refused.messages)")
    try await Cluster.add(b, at: a)
    // These lines follow the message that the node has become an indexer.
    for name in ["Local key: ", "Autobase key: ", "Database view key: ", "RPC server public key: "] {
      try await b.waitForMessage(name)
    }
    try await b.put("two")
    try await Cluster.expectEqualViews([a, b])
    try a.stop()
    try b.stop()
  }

  @Test func clusterWorksWithOneOfThreeDown() async throws {
    let cluster = try await Cluster.make()
    try cluster.c.crash()
    let before = try await cluster.a.status().signedLength
    try await cluster.a.put("one")
    try await cluster.b.put("two")
    for node in [cluster.a, cluster.b] {
      try await node.wait("two more signed entries") {
        $0.signedLength > before + 1 && $0.signedLength == $0.viewLength
      }
    }
    try cluster.restart(2)
    try await Cluster.expectEqualViews(cluster.nodes)
    #expect(try await cluster.c.get("two") != nil)
  }

  @Test func nothingIsSignedWithTwoOfThreeDown() async throws {
    let cluster = try await Cluster.make()
    try await Cluster.expectEqualViews(cluster.nodes)
    try cluster.b.crash()
    try cluster.c.crash()
    let before = try await cluster.a.status()
    try await cluster.a.put("one")
    #expect(try await cluster.a.get("one") != nil)
    try await Task.sleep(for: .milliseconds(200))
    let alone = try await cluster.a.status()
    #expect(alone.signedLength == before.signedLength)
    #expect(alone.viewLength > before.viewLength)
    try cluster.restart(1)
    for node in [cluster.a, cluster.b] {
      try await node.wait("the signed entry") { $0.signedLength >= alone.viewLength }
    }
    try cluster.restart(2)
    try await Cluster.expectEqualViews(cluster.nodes)
  }

  @Test func partitionHeals() async throws {
    let cluster = try await Cluster.make(isHasty: true)
    try cluster.c.crash()
    let links = try [cluster.a, cluster.b].map { try CuttableLink(to: $0.port.number) }
    let peers = zip([cluster.a, cluster.b], links).map { node, link in
      "\(KeyIdentifier.encode(node.serverKey))@127.0.0.1:\(link.port)"
    }
    try cluster.c.start(options: peers.flatMap { ["--peer", $0] })
    try await cluster.a.put("before")
    try await cluster.c.waitForMessage(": connected")
    try await Cluster.expectEqualViews(cluster.nodes)
    for link in links { link.cut() }
    let before = try await cluster.c.status()
    try await cluster.c.waitForMessage("connecting again")
    for i in 0..<5 {
      try await [cluster.a, cluster.b][i % 2].put("here \(i)")
      try await cluster.c.put("there \(i)")
    }
    try await cluster.a.wait("the majority") { $0.signedLength > before.signedLength }
    #expect(try await cluster.c.status().signedLength == before.signedLength)
    #expect(try await cluster.c.get("here 0") == nil)
    for link in links { link.heal() }
    try await Cluster.expectEqualViews(cluster.nodes)
    for node in cluster.nodes {
      for i in 0..<5 {
        #expect(try await node.get("here \(i)") != nil)
        #expect(try await node.get("there \(i)") != nil)
      }
    }
  }

  /// Kills one node after the other while entries are written.
  @Test(arguments: [getenv("HYPERTOOLS_LONG") == nil ? 3 : 60])
  func clusterSurvivesKillsUnderLoad(_ kills: Int) async throws {
    let cluster = try await Cluster.make()
    let count = kills * 60
    let servers = cluster.nodes.flatMap { ["--server", $0.name] }
    // A plain registry gets no ids by default, and without them a write is not sent again.
    let caller = try rpcCommand(servers + ["--once", "--retries", "100", "--timeout", "1000s", "--batch", "put-entry"])
      .start()
    let key = String(repeating: "ab", count: 32)
    for kill in 0..<kills {
      let lines = (kill * 60..<kill * 60 + 60).map { "{\"name\":\"e\($0)\",\"driveKey\":\"\(key)\",\"type\":\"t\"}\n" }
      try caller.send(Array(lines[..<50].joined().utf8))
      let victim = kill % 3
      try caller.wait { output, _ in output.split(separator: "\n").count >= kill * 60 + kill % 50 }
      // However fast the nodes are, some entries come too late for this one.
      cluster.nodes[victim].server?.process.suspend()
      try caller.send(Array(lines[50...].joined().utf8))
      try cluster.nodes[victim].crash()
      try cluster.restart(victim)
    }
    let result = try caller.finish()
    #expect(result.status == 0, "\(result.messages)")
    #expect(result.lines.count { $0.contains("\"ok\":true") } == count)
    try await Cluster.expectEqualViews(cluster.nodes)
    for node in cluster.nodes {
      for index in 0..<count { #expect(try await node.get("e\(index)") != nil) }
    }
  }
}
