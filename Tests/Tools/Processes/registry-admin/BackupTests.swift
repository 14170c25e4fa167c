import Autobase
import CompactEncoding
import Glibc
import Hypercore
import JSON
import Registry
import RegistryNode
import TestSupport
import Testing

/// `registry-admin backup` and `restore`.
@Suite struct BackupTests {
  private func cluster() throws -> RegistryCluster {
    let cluster = try RegistryCluster(2)
    for i in 0..<5 { try cluster[i % 2].append(.putEntry(cluster.entry("entry \(i)"))) }
    try cluster.settle()
    return cluster
  }

  @Test func backupIsRestoredAsAnotherNode() throws {
    let cluster = try cluster()
    let store = cluster[1].store
    let file = store.folder.file("node.backup")
    let made = try JSON(parsing: store.admin("backup", "--json", file).output)
    #expect(made["verified"] == true && made["secrets"] == false)
    #expect(made["localKey"]?.string == cluster[1].name)
    #expect(made["file"]?.string == file)
    // The old node continues for a while, and is then lost.
    try cluster[1].append(.putEntry(cluster.entry("later")))

    for (number, arguments) in [[], ["--as-writer"]].enumerated() {
      let target = store.folder.file("restored \(number)")
      let dry = try store.run("registry-admin", ["restore", "--storage", target, "--dry-run", file] + arguments)
      #expect(dry.status == 0 && dry.text.contains("the backup is intact"), "\(dry.messages)")
      #expect(access(target, F_OK) != 0)
      let result = try store.run("registry-admin", ["restore", "--storage", target, file] + arguments)
      #expect(result.status == 0, "\(result.messages)")
      let status = try JSON(parsing: store.run("registry-admin", ["status", "--storage", target, "--json"]).output)
      let local = try #require(status["localKey"]?.string)
      #expect(local != cluster[1].name)
      #expect(status["writable"] == false && status["entries"] == 5)
      #expect(status["waits"]?[0]?["reason"] == "membership")
      let rotation = "`registry-admin rotate \(cluster[1].name) \(local)`"
      #expect(result.messages.contains(rotation) == !arguments.isEmpty)
      // The status uses the same words.
      #expect(status["waits"]?[0]?["text"]?.string?.contains(rotation) == !arguments.isEmpty)
      #expect(try store.run("registry-admin", ["doctor", "--storage", target]).status == 0)
      #expect(try store.run("hdb-view", ["get", "--store", target, "entry 3"]).status == 0)
      #expect(try store.run("registry-admin", ["add-writer", "--storage", target, strangerKey]).status == 5)
      // A restore never overwrites a store.
      let again = try store.run("registry-admin", ["restore", "--storage", target, file])
      #expect(again.status == 5 && again.messages.contains("not empty"))
    }
  }

  @Test func restoredNodeReplacesTheLostOne() throws {
    let cluster = try RegistryCluster(3)
    try cluster[2].append(.putEntry(cluster.entry("before")))
    try cluster.settle()
    let store = cluster[2].store
    let file = store.folder.file("node.backup")
    // The entry names a drive that the store lacks.
    #expect(try store.admin("backup", file).status == 3)
    // A node of the lost writer that no other node has seen.
    try cluster[2].append(.putEntry(cluster.entry("unseen")))
    let new = Store()
    let result = try new.admin("restore", "--as-writer", "--json", file)
    #expect(result.status == 0, "\(result.messages)")
    let key = try #require(try JSON(parsing: result.output)["localKey"]?.string)
    let rotated = try cluster[0].admin("rotate", cluster[2].name, key, "--seen-within", "10m")
    #expect(rotated.status == 0, "\(rotated.messages)")
    let node = try cluster.join(new)
    try cluster.settle([0, 1, 3])
    for member in [cluster[0], cluster[1], node] {
      let indexers = try member.node.base.status().indexers
      #expect(indexers.contains(node.key) && !indexers.contains(cluster[2].key) && indexers.count == 3)
    }
    try node.append(.putEntry(cluster.entry("after")))
    try cluster.settle()
    for name in ["before", "after"] { #expect(try cluster[0].node.view.get(name) != nil) }
    #expect(try cluster[0].node.view.get("unseen") == nil)
    #expect(try node.node.status().viewKey == cluster[0].node.status().viewKey)
  }

  @Test func resurrectNeedsSecretsForceAndTheLength() throws {
    let cluster = try cluster()
    let store = cluster[1].store
    let (plain, secret) = (store.folder.file("plain"), store.folder.file("secret"))
    #expect(try store.admin("backup", "--force", plain).status == 0)
    #expect(try store.admin("backup", "--force", "--with-secrets", secret).status == 0)
    var info = stat()
    #expect(stat(secret, &info) == 0 && info.st_mode & 0o777 == 0o600)
    let piped = try store.admin("backup", "--with-secrets", "-")
    #expect(piped.status == 5 && piped.output.isEmpty)
    let length = cluster[1].node.base.local?.length ?? 0
    let target = store.folder.file("restored")
    func restore(_ arguments: String...) throws -> Command.Result {
      try store.run("registry-admin", ["restore", "--storage", target] + arguments)
    }
    for arguments in [
      ["--resurrect", plain, "--beyond", "0", "--force"], ["--resurrect", secret],
      ["--resurrect", "--force", secret], ["--resurrect", "--beyond", "\(length)", secret],
      ["--resurrect", "--force", "--beyond", "\(length + 1)", secret],
    ] {
      let result = try store.run("registry-admin", ["restore", "--storage", target] + arguments)
      #expect(result.status == 5, "\(arguments)")
      #expect(result.messages.contains("hint: "), "\(result.messages)")
      #expect(access(target, F_OK) != 0)
    }
    for arguments in [["--force"], ["--beyond", "3"], ["--as-writer", "--resurrect"]] {
      #expect(try store.run("registry-admin", ["restore", "--storage", target, plain] + arguments).status == 2)
    }
    let result = try restore("--resurrect", "--force", "--beyond", "\(length)", secret)
    #expect(result.status == 0, "\(result.messages)")
    let status = try JSON(parsing: store.run("registry-admin", ["status", "--storage", target, "--json"]).output)
    #expect(status["localKey"]?.string == cluster[1].name && status["writable"] == true)
    #expect(stat(target + "/secrets/seed", &info) == 0 && info.st_mode & 0o777 == 0o600)
  }

  /// A backup or restore that is killed at any moment leaves a complete result or none.
  @Test func killsLeaveAllOrNothing() throws {
    let store = Store()
    _ = try store.founded()
    let trial = store.folder.file("trial")
    let backups = try store.command("registry-admin", ["backup", trial]).moments(8)
    let restores = try store.command("registry-admin", ["restore", "--storage", trial + ".store", trial]).moments(8)
    for number in 0..<8 {
      let file = store.folder.file("backup \(number)")
      try store.command("registry-admin", ["backup", file]).runKilled(after: backups[number])
      let isThere = access(file, F_OK) == 0
      let target = store.folder.file("restored \(number)")
      if !isThere { #expect(try store.admin("backup", file).status == 0) }
      try store.command("registry-admin", ["restore", "--storage", target, file]).runKilled(after: restores[number])
      if access(target, F_OK) != 0 { #expect(try store.admin("restore", "--storage", target, file).status == 0) }
      #expect(try store.admin("doctor", "--quick", "--storage", target).status == 0)
      #expect(try JSON(parsing: store.admin("status", "--json", "--storage", target).output)["running"] == false)
    }
    #expect(try store.admin("doctor").status == 0)
  }
}
