import ByteCoding
import JSON
import TestSupport
import Testing

/// All members that `--json` prints are documented on the manual pages.
@Suite struct ManualMemberTests {
  private func expectNamed(_ result: Command.Result, on page: String, _ command: String) throws {
    #expect(result.status == 0 && !result.lines.isEmpty, "\(command): \(result.messages)")
    let text = String(decoding: try readFile("\(checkout)/man/\(page)"), as: UTF8.self)
    let words = Set(
      text.split(separator: "\n").filter { $0.hasPrefix(".Li ") || $0.contains(" Li ") }
        .flatMap { $0.split(separator: " ") })
    var names: Set<String> = []
    for line in result.lines { collect(try JSON(parsing: line), into: &names) }
    for name in names.sorted() where !words.contains(Substring(name)) {
      Issue.record("\(page) does not tell of \(name), which \(command) prints")
    }
  }

  private func collect(_ value: JSON, into names: inout Set<String>) {
    for item in value.array ?? [] { collect(item, into: &names) }
    for (name, value) in value.object ?? JSONObject() {
      names.insert(name)
      collect(value, into: &names)
    }
  }

  @Test func logMembersAreDocumented() throws {
    let store = try Store.withLog(["one", "two"])
    _ = try store.founded()
    let archive = store.folder.file("archive")
    for arguments in [
      ["create", "more"], ["ls"], ["info", "events"], ["info", "registry/local"], ["verify"], ["proof", "events", "0"],
      ["truncate", "--dry-run", "events", "1"], ["clear", "--dry-run", "events", "0"], ["clear", "--damaged"],
      ["export", "--output", archive, "events"], ["import", "--dry-run", archive],
    ] {
      let result = try store.run("hc-log", arguments + ["--json"])
      try expectNamed(result, on: "hc-log.1", "hc-log " + arguments.joined(separator: " "))
    }
    try expectNamed(store.log("append", "--json", "events", input: Array("three\n".utf8)), on: "hc-log.1", "append")
  }

  @Test func driveMembersAreDocumented() throws {
    let store = Store()
    _ = try store.shell("mkdir source && echo content >source/file")
    for arguments in [
      ["create", "drive"], ["import", "source", "drive"], ["ls"], ["ls", "drive"], ["info", "drive"],
      ["diff", "drive", "1"], ["get", "drive", "--output", "copy"], ["free", "drive"],
    ] {
      let result = try store.run("hc-drive", arguments + ["--json"])
      try expectNamed(result, on: "hc-drive.1", "hc-drive " + arguments.joined(separator: " "))
    }
  }

  @Test func orderMembersAreDocumented() throws {
    let registry = try RegistryStore()
    try registry.fill(3)
    let key = try #require(registry.store.log("info", "--json", "registry/local").records[0]["key"]?.string)
    for arguments in [
      ["status"], ["graph", "--values"], ["graph", "--fold", "--limit", "1"], ["clock"], ["explain", "\(key):2"],
      ["explain", "--causal", "\(key):2"],
    ] {
      let result = try registry.store.run("ab-linearize", arguments + ["--json"])
      try expectNamed(result, on: "ab-linearize.1", "ab-linearize " + arguments.joined(separator: " "))
    }
  }

  @Test func registryMembersAreDocumented() throws {
    let registry = try RegistryStore()
    try registry.fill(3)
    let file = registry.store.folder.file("backup")
    for arguments in [
      ["init"], ["status"], ["doctor"], ["backup", file], ["restore", "--dry-run", file, "--store", file + ".new"],
    ] {
      let result = try registry.store.run("registry-admin", arguments + ["--json"])
      try expectNamed(result, on: "registry-admin.1", "registry-admin " + arguments.joined(separator: " "))
    }
    for arguments in [["info"], ["count"], ["scan", "--raw"]] {
      let result = try registry.store.run("hdb-view", arguments + ["--json"])
      try expectNamed(result, on: "hdb-view.1", "hdb-view " + arguments.joined(separator: " "))
    }
  }

  @Test func callMembersAreDocumented() throws {
    let store = try Store.withRegistry()
    let server = try Server(store)
    for (arguments, page) in [
      (["--ping"], "rpc-call.1"), (["status"], "rpc-call.1"), (["node-status"], "rpc-serve.1"),
    ] {
      let result = try store.run(
        "rpc-call", ["--json", "--identity", Tester.identity, "--server", server.name] + arguments)
      try expectNamed(result, on: page, "rpc-call " + arguments.joined(separator: " "))
    }
    try server.stop()
  }

  @Test func dhtMembersAreDocumented() async throws {
    let node = try DHTProcess()
    let server = try await Announcer(dht: node.address)
    for arguments in [["ping", node.address], ["find", "--dht", node.address, server.key.description]] {
      try expectNamed(
        dhtNode(arguments + ["--json"]), on: "dht-node.1", "dht-node " + arguments.joined(separator: " "))
    }
    await server.stop()
    try node.stop()
  }
}
