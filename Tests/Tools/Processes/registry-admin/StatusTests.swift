import Glibc
import JSON
import Registry
import TestSupport
import Testing

/// The output of `registry-admin status` for a node in a cluster, and its options to wait.
@Suite struct StatusTests {
  @Test func statusListsEveryLogAndWriter() throws {
    let cluster = try RegistryCluster(3)
    try cluster[0].append(.putEntry(cluster.entry("one")))
    try cluster.settle()
    let status = try cluster[0].store.status()
    #expect(status["indexed"] == true && status["waits"] == [])
    #expect(status["peers"] == .null, "no node is running")
    let logs = try #require(status["logs"]?.array)
    #expect(logs.filter { $0["role"] == "local" }.count == 1)
    #expect(logs.filter { $0["role"] == "writer" }.count == 2)
    let roles = Set(logs.compactMap { $0["role"]?.string })
    #expect(roles.isSuperset(of: [RegistryView.name, "_system"]))
    for log in logs {
      #expect(log["percent"] == 100 && log["remoteLength"] == .null && log["frozen"] == false)
      #expect(log["length"] == log["contiguousLength"])
    }
    for writer in try #require(status["writers"]?.array) {
      let seen = writer["lastSeen"]?.unsigned ?? 0
      #expect(writer["up"] == .null && seen > 0, "no node runs that could tell")
    }
    // A time in the future counts as now, however long the command takes to start.
    try cluster[0].store.sql("UPDATE areas SET timestamp = timestamp + 3600000")
    let text = try cluster[0].admin("status").text
    for word in ["SEEN", "VOTE", "none open", "LOG", "SIGNED", "just now", "writer"] {
      #expect(text.contains(word), "\(word)")
    }
  }

  @Test func missingVotesAreNamed() throws {
    let cluster = try RegistryCluster(3)
    try cluster[0].append(.putEntry(cluster.entry("alone")))
    let status = try cluster[0].store.status()
    #expect(status["indexed"] == false)
    let wait = try #require(status["waits"]?.array?.first { $0["reason"] == "votes" })
    let awaited = Set(wait["from"]?.array?.compactMap(\.string) ?? [])
    #expect(awaited == [cluster[1].name, cluster[2].name])
    #expect(wait["needed"] == 1)
    let missing = status["votes"]?.array?.map { Set($0["missing"]?.array?.compactMap(\.string) ?? []) } ?? []
    #expect(!missing.isEmpty && missing.allSatisfy { $0.isSubset(of: awaited) })
    #expect(try cluster[0].admin("status").text.contains("missing"))

    let late = try cluster[0].admin("status", "--wait-indexed", "--timeout", "300ms")
    #expect(late.status == 3 && late.text.isEmpty)
    #expect(late.messages.contains("timed out after 300ms: the node has not finished indexing and signing"))
    #expect(late.messages.contains("hint: the node waits for votes from 1 of: "), "\(late.messages)")
    #expect(try cluster[0].admin("status", "--wait-synced", "--timeout", "10m").status == 0, "all is here")

    // The wait ends as soon as the others have voted.
    let waiting = try cluster[0].store.command(
      "registry-admin", ["status", "--wait-indexed", "--wait-synced", "--json", "--timeout", "10m"]
    ).start()
    usleep(100_000)
    try cluster.settle()
    let result = try waiting.finish()
    #expect(result.status == 0, "\(result.messages)")
    #expect(try JSON(parsing: result.output)["indexed"] == true)
  }

  @Test func nodeWithoutTheBootstrapLogIsNotSynced() throws {
    let cluster = try RegistryCluster(1)
    let late = try cluster.join()
    let result = try late.admin("status", "--wait-synced", "--timeout", "100ms")
    #expect(result.status == 3)
    #expect(
      result.messages.contains("not synced")
        && result.messages.contains("the log of the node that created the registry"))
    // The environment can set the timeout, as for every tool.
    let time = ["HYPERTOOLS_TIMEOUT": "150ms"]
    let set = try late.store.run("registry-admin", ["status", "--wait-synced"], environment: time)
    #expect(
      set.status == 3 && set.messages.contains("timed out after 150ms: the node has not synced"), "\(set.messages)")
    #expect(try late.store.run("ab-linearize", ["status", "--wait-indexed"], environment: time).status == 3)
    try cluster.settle()
    #expect(try late.admin("status", "--wait-synced", "--timeout", "10m").status == 0)
  }

  @Test func runningNodeReportsItsPeers() throws {
    let cluster = try RegistryCluster(2)
    let stores = cluster.nodes.map(\.store)
    let first = try Server(stores[0], ["--sync", "normal", "--name", "alone"])
    let lonely = try stores[0].status()
    let reasons = lonely["waits"]?.array?.compactMap { $0["reason"]?.string } ?? []
    #expect(reasons.contains("peer"))
    #expect(lonely["synced"] == false && lonely["peers"] == [])
    #expect(lonely["name"] == "alone", "no other node has heard of it yet")
    let told = try JSON(parsing: rpcCall(["--server", first.name, "node-status"]).output)
    #expect(told["waiting"] == lonely["waits"], "the node and the command say the same")
    #expect(try stores[0].admin("doctor", "--quick").text.contains("warn  registry  waits for a peer"))
    let second = try Server(stores[1], ["--sync", "normal", "--peer", first.name])
    for store in stores {
      let result = try store.admin("status", "--wait-synced", "--wait-indexed", "--json", "--timeout", "10m")
      #expect(result.status == 0, "\(result.messages)")
      let status = try JSON(parsing: result.output)
      #expect(status["running"] == true && status["synced"] == true)
      try eventually("the peer has the same length") {
        let log = try #require(try store.status()["logs"]?.array?.first { $0["role"] == "writer" })
        return log["peers"] == 1 && log["remoteLength"] == log["length"]
      }
    }
    #expect(try stores[1].status()["peers"]?[0]?["connected"] == true)
    // An entry from one node soon appears on the other.
    try cluster[0].append(.putEntry(cluster.entry("over the wire")))
    for store in stores { try eventually("the entry arrives") { try store.status()["entries"] == 1 } }
    #expect(try stores[1].admin("status", "--wait-indexed", "--timeout", "10m").status == 0)
    // After the first node has stopped, the second one reports it.
    try first.stop()
    #expect(access(stores[0].path + "/node.status", F_OK) != 0)
    try eventually("the peer is missed") {
      try stores[1].status()["waits"]?.array?.contains { $0["reason"] == "peer" } == true
    }
    try second.stop()
  }
}
