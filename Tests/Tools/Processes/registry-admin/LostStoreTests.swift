import Glibc
import JSON
import TestSupport
import Testing

/// The store of a running node is moved or removed.
@Suite struct LostStoreTests {
  private func start(_ store: Store) throws -> (RunningCommand, String) {
    let node = try store.command("rpc-serve", ["--listen", "unix:" + store.folder.file("socket")]).start()
    try node.wait { _, errors in errors.hasPrefix("listening ") && errors.contains("\n") }
    return (node, String(decoding: node.errors, as: UTF8.self).split(separator: "\n")[0].dropFirst(10).description)
  }

  private func put(_ number: Int, _ server: String) throws -> Command.Result {
    let key = String(repeating: "ab", count: 32)
    return try rpcCall([
      "--server", server, "--retries", "0", "put-entry",
      "{\"name\":\"model \(number)\",\"driveKey\":\"\(key)\",\"type\":\"t\"}",
    ])
  }

  /// Whether a process has the store open.
  private func reads(_ process: RunningCommand) -> Bool {
    (0..<64).contains { descriptor in
      var name = [CChar](repeating: 0, count: 4096)
      let count = readlink("/proc/\(process.process)/fd/\(descriptor)", &name, name.count)
      return String(decoding: name.prefix(max(0, count)).map(UInt8.init(bitPattern:)), as: UTF8.self).hasSuffix("-shm")
    }
  }

  /// Without this check, a command that only waits for commits would never end.
  @Test func followersEnd() throws {
    let store = Store()
    #expect(try store.run("registry-admin", ["init"]).status == 0)
    #expect(try store.log("create", "events").status == 0)
    #expect(try store.log("append", "events", input: Array("one\n".utf8)).status == 0)
    let followers = try [
      store.command("hc-log", ["cat", "--follow", "events"]).start(),
      store.command("hdb-view", ["watch"]).start(),
    ]
    try followers[0].wait { output, _ in output == "one\n" }
    while !reads(followers[1]) { usleep(10_000) }
    // Another store replaces the old one.
    try #require(rename(store.path, store.folder.file("elsewhere")) == 0)
    #expect(try store.log("create", "events").status == 0)
    for follower in followers {
      let result = try follower.finish()
      #expect(result.status == 3, "\(result.messages)")
      #expect(result.messages.contains("moved, replaced or removed"))
    }
  }

  @Test(arguments: ["", "/store.db", "/store.db-wal"]) func callsFailUntilTheStoreIsBack(name: String) throws {
    let store = Store()
    #expect(try store.run("registry-admin", ["init"]).status == 0)
    let (node, server) = try start(store)
    #expect(try put(1, server).status == 0)
    let elsewhere = store.folder.file("elsewhere")
    try #require(rename(store.path + name, elsewhere) == 0)
    let refused = try put(2, server)
    #expect(refused.status == 3)
    #expect(refused.messages.contains("moved, replaced or removed"), "\(refused.messages)")
    // The running node reports the loss, and so does a command that finds the remains of its folder.
    try node.wait { _, errors in errors.contains("moved, replaced or removed") }
    let folder = name.isEmpty ? elsewhere : store.path
    let status = try store.run("registry-admin", ["status", "--storage", folder, "--json"])
    if name == "/store.db" {
      #expect(status.status == 3)
      #expect(
        status.messages.contains("the running node has lost its store: \(store.path)/store.db is not the file"),
        "\(status.messages)")
      #expect(status.messages.contains("hint: put it back, or restart all programs that use the store\n"))
    } else {
      let waits = try JSON(parsing: status.output)["waits"]?.array ?? []
      #expect(waits.contains { $0["reason"] == "store" }, "\(status.text)\(status.messages)")
    }
    // Opening the store has created files in place of the missing ones.
    if name == "/store.db-wal" { unlink(store.path + name) }
    try #require(rename(elsewhere, store.path + name) == 0)
    #expect(try put(3, server).status == 0)
    node.signal(SIGTERM)
    #expect(try node.finish().status == 0)
    let (again, sameServer) = try start(store)
    for (number, status) in [(1, 0), (2, 1), (3, 0)] as [(Int, Int32)] {
      let found = try rpcCall(["--server", sameServer, "get-entry", "{\"name\":\"model \(number)\"}"])
      #expect(found.status == status, "model \(number): \(found.text)\(found.messages)")
    }
    again.signal(SIGTERM)
    #expect(try again.finish().status == 0)
  }
}
