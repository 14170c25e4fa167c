import Autobase
import CompactEncoding
import Hypercore
import JSON
import Registry
import RegistryNode
import TestSupport
import Testing

/// Writers are added, removed, added again, and replaced by others.
@Suite struct RotationTests {
  private func indexers(_ node: RegistryStore) throws -> Set<Fixed32> {
    Set(try node.node.base.status().indexers)
  }

  @Test func writersAreRemovedAndAddedAgain() throws {
    let cluster = try RegistryCluster(3)
    #expect(try indexers(cluster[1]).count == 3)
    #expect(try cluster[0].admin("remove-writer", cluster[2].name).status == 0)
    try cluster.settle()
    for node in cluster.nodes { #expect(try indexers(node) == [cluster[0].key, cluster[1].key]) }
    #expect(!cluster[2].node.base.isWritable)
    #expect(try cluster[2].admin("add-writer", cluster[2].name).status == 5)
    // Another node adds it again. It has already written, so it becomes an indexer at once.
    #expect(try cluster[1].admin("add-writer", cluster[2].name).status == 0)
    try cluster.settle()
    for node in cluster.nodes { #expect(try indexers(node).count == 3) }
    #expect(cluster[2].node.base.isWritable)
    let views = try cluster.nodes.map { try $0.node.status().viewKey }
    #expect(Set(views).count == 1)
  }

  @Test func lastIndexerCannotBeRemoved() throws {
    let cluster = try RegistryCluster(2)
    #expect(try cluster[0].admin("remove-writer", cluster[1].name).status == 0)
    try cluster.settle()
    let result = try cluster[0].admin("remove-writer", cluster[0].name)
    #expect(result.status == 5)
    #expect(result.messages.contains("last indexer"))
    let rotated = try cluster[0].admin("rotate", cluster[0].name, strangerKey, "--force")
    #expect(rotated.status == 5)
    #expect(rotated.messages.contains("last indexer"))
  }

  @Test func writerWithoutNodesIsWithdrawn() throws {
    let cluster = try RegistryCluster(1)
    let late = try cluster.join()
    #expect(try cluster[0].admin("add-writer", late.name).status == 0)
    let result = try cluster[0].admin("remove-writer", late.name)
    #expect(result.status == 0)
    #expect(result.messages.contains("the removed node has never written anything"))
    #expect(try cluster[0].admin("status").text.contains("withdrawn"))
    #expect(try cluster[0].admin("remove-writer", late.name).status == 5)
    // Under the rules of the base, it may still become an indexer when it writes, and must then be removed again.
    try cluster.settle()
    if try indexers(cluster[0]).contains(late.key) {
      #expect(try cluster[0].admin("remove-writer", late.name).status == 0)
      try cluster.settle()
    }
    #expect(try indexers(cluster[0]) == [cluster[0].key])
    #expect(try cluster[0].admin("add-writer", late.name).status == 0)
    try cluster.settle()
    #expect(try indexers(cluster[0]) == [cluster[0].key, late.key])
  }

  @Test func lostWriterIsReplaced() throws {
    let cluster = try RegistryCluster(3)
    try cluster[2].append(.putEntry(cluster.entry("before")))
    try cluster.settle()
    // The third writer is lost, together with a node that no other writer has seen.
    try cluster[2].append(.putEntry(cluster.entry("unseen")))
    let new = try cluster.join()
    let (lost, key) = (cluster[2], try cluster[0].node.status().viewKey)

    // No node is running that could say which writers are online. With --seen-within, recent blocks count instead.
    let blind = try cluster[0].admin("rotate", lost.name, new.name)
    #expect(blind.status == 5 && blind.messages.contains("only this node is known to be up"), "\(blind.messages)")
    #expect(blind.messages.contains("start this node") && blind.messages.contains("--seen-within 10m"))
    let dry = try cluster[0].admin("rotate", lost.name, new.name, "--seen-within", "10m", "--dry-run", "--json")
    #expect(dry.status == 0, "\(dry.messages)")
    let plan = try JSON(parsing: dry.output)
    #expect(plan["appended"] == false && plan["safe"] == true)
    let quorum = try #require(plan["quorum"]?.array)
    #expect(quorum.map { $0["phase"]?.string } == ["before", "during", "after"])
    #expect(quorum.map { $0["indexers"]?.array?.count } == [3, 2, 3])
    #expect(quorum.map { $0["needed"] } == [2, 2, 2])
    #expect(quorum[1]["up"]?.array?.count == 2)

    let before = cluster[0].node.base.local?.length ?? 0
    let result = try cluster[0].admin("rotate", lost.name, new.name, "--seen-within", "10m")
    #expect(result.status == 0, "\(result.messages)")
    #expect(result.text.contains("QUORUM") && !result.text.contains("Successfully"))
    #expect(result.text.contains("not in effect yet:\nno node runs on this store"), "\(result.text)")
    #expect(cluster[0].node.base.local?.length == before + 2, "one batch of two operations")
    let again = try JSON(parsing: cluster[0].admin("rotate", lost.name, new.name, "--json").output)
    #expect(again["appended"] == false && again["final"] == false)
    #expect(try cluster[0].admin("rotate", lost.name, new.name).text.contains("not final yet"))
    try cluster.settle([0, 1, 3])
    #expect(try cluster[0].admin("rotate", lost.name, new.name).text.contains("has already taken the place"))
    for node in [cluster[0], cluster[1], new] {
      #expect(try indexers(node) == [cluster[0].key, cluster[1].key, new.key])
      #expect(try node.node.view.get("before") != nil)
    }
    #expect(try cluster[0].node.status().viewKey != key)
    // Later nodes of the lost writer have no effect.
    let length = try cluster[0].node.status().viewLength
    try cluster.settle()
    #expect(try cluster[0].node.view.get("unseen") == nil)
    #expect(try cluster[0].node.status().viewLength == length)
    #expect(!lost.node.base.isWritable)
  }

  @Test func unsafeRotationsAreRefused() throws {
    let cluster = try RegistryCluster(3)
    // The other writers have sent nothing for a day.
    for node in cluster.nodes[1...] {
      try cluster[0].store.sql(
        "UPDATE areas SET timestamp = timestamp - 86400000 WHERE core = (SELECT id FROM cores WHERE key = x'\(node.key)')"
      )
    }
    for arguments in [["--dry-run"], [], ["--json"]] {
      let result = try cluster[0].store.run(
        "registry-admin", ["rotate", cluster[2].name, strangerKey, "--seen-within", "10m"] + arguments)
      #expect(result.status == 5, "\(arguments)")
      #expect(result.messages.contains("2 of 3 indexers, but only 1 is known to be up"), "\(result.messages)")
    }
    #expect(
      try cluster[0].admin("rotate", cluster[2].name, strangerKey, "--seen-within", "10m", "--dry-run").text
        .contains("(seen 24 h ago)"))
    #expect(try cluster[0].node.base.members().count == 3)
    #expect(
      try cluster[0].admin("rotate", cluster[2].name, strangerKey, "--seen-within", "2d", "--dry-run").status == 0)
    let forced = try cluster[0].admin("rotate", cluster[2].name, strangerKey, "--force")
    #expect(forced.status == 0 && forced.text.contains("not in effect yet"), "\(forced.text)")
    // An unfinished rotation has no effect yet: without votes, the members have not changed.
    #expect(try indexers(cluster[0]).contains(cluster[2].key))
    let again = try cluster[0].admin("rotate", cluster[1].name, "b" + strangerKey.dropFirst(), "--dry-run")
    #expect(again.status == 5)
    #expect(again.messages.contains("in progress"), "\(again.messages)")
  }

  /// Entries wait for votes, and the other writers have been silent for a while.
  @Test func silentWritersCountAsOffline() throws {
    let cluster = try RegistryCluster(3)
    try cluster[0].append(.putEntry(cluster.entry("waiting")))
    let arguments = ["rotate", cluster[2].name, strangerKey, "--dry-run", "--seen-within", "10m"]
    // A time in the future counts as now, however long the command takes to start.
    try cluster[0].store.sql("UPDATE areas SET timestamp = timestamp + 3600000")
    #expect(try cluster[0].store.run("registry-admin", arguments).status == 0, "just now")
    try cluster[0].store.sql("UPDATE areas SET timestamp = timestamp - 3620000")
    for node in cluster.nodes[1...] {
      try cluster[0].store.sql(
        "UPDATE areas SET timestamp = timestamp - 9000 WHERE core = (SELECT id FROM cores WHERE key = x'\(node.key)')")
    }
    let result = try cluster[0].store.run("registry-admin", arguments)
    #expect(result.status == 5 && result.messages.contains("1 is known to be up"), "\(result.messages)")
  }

  @Test func rotationOfTwoIndexersNeedsBoth() throws {
    let cluster = try RegistryCluster(2)
    try cluster[0].store.sql(
      "UPDATE areas SET timestamp = 1 WHERE core = (SELECT id FROM cores WHERE key = x'\(cluster[1].key)')")
    let result = try cluster[0].admin("rotate", cluster[1].name, strangerKey)
    #expect(result.status == 5)
    #expect(result.messages.contains("2 of 2 indexers"))
  }

  @Test func invalidRotationsAreRefused() throws {
    let cluster = try RegistryCluster(2)
    let stranger = try cluster.join()
    for (lost, new, status) in [
      (cluster[1].name, cluster[1].name, 2 as Int32), (stranger.name, strangerKey, 5),
      (cluster[1].name, cluster[0].name, 5), ("abc", strangerKey, 2),
    ] {
      let result = try cluster[0].admin("rotate", lost, new)
      #expect(result.status == status, "\(lost) \(new): \(result.messages)")
      #expect(!result.messages.isEmpty)
    }
    #expect(try stranger.admin("rotate", cluster[1].name, stranger.name).status == 5)
    #expect(try cluster[0].node.base.members().count == 2)
  }
}

extension RegistryCluster {
  func entry(_ name: String) -> Entry { Entry(name: name, driveKey: nodes[0].key, type: "text") }
}
