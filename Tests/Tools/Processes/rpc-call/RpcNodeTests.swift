import Glibc
import JSON
import TestSupport
import Testing

/// `rpc-call` with a registry's node.
@Suite struct RpcNodeTests {
  /// A store with a registry, and its running node.
  private struct Node {
    let store: Store
    let process: RunningCommand
    let server: String

    init(_ store: Store, _ options: String...) throws {
      self.store = store
      let arguments = ["--listen", "unix:" + store.folder.file("socket")] + options
      process = try store.command("rpc-serve", arguments).start()
      try process.wait { _, errors in errors.hasPrefix("listening ") && errors.contains("\n") }
      server = String(decoding: process.errors, as: UTF8.self).split(separator: "\n")[0].dropFirst(10).description
    }

    func call(_ arguments: String..., input: [UInt8] = []) throws -> Command.Result {
      try rpcCall(["--server", server] + arguments, input: input)
    }
  }

  private func registry() throws -> Store {
    let store = Store()
    #expect(try store.run("registry-admin", ["init"]).status == 0)
    return store
  }

  private func lines(_ names: some Sequence<Int>) -> [UInt8] {
    let key = String(repeating: "ab", count: 32)
    return Array(names.map { "{\"name\":\"model \($0)\",\"driveKey\":\"\(key)\",\"type\":\"t\"}\n" }.joined().utf8)
  }

  /// Sending the same table again in another encoding changes nothing.
  @Test func spreadsheetTableIsAccepted() throws {
    let node = try Node(registry())
    let key = String(repeating: "ab", count: 32)
    let table = "\u{feff}Our models;;\r\nDrive Key;Name;TYPE\r\n\(key);\"a; b\";text\r\n"
    let units = Array(table.utf16).flatMap { [UInt8(truncatingIfNeeded: $0), UInt8($0 >> 8)] }
    var lengths: Set<UInt64> = []
    for bytes in [Array(table.utf8), units] {
      #expect(try node.call("--batch", "ensure-entry", input: bytes).text == "{\"ok\":true,\"name\":\"a; b\"}\n")
      lengths.insert(try JSON(parsing: node.call("status").output)["viewLength"]?.unsigned ?? 0)
    }
    #expect(lengths.count == 1)
  }

  @Test func entryIsRenamed() throws {
    let node = try Node(registry())
    let key = String(repeating: "ab", count: 32)
    for name in ["a", "b"] {
      #expect(try node.call("put-entry", "{\"name\":\"\(name)\",\"type\":\"t\",\"driveKey\":\"\(key)\"}").status == 0)
    }
    let renamed = try node.call("rename-entry", "{\"name\":\"a\",\"newName\":\"c\"}")
    #expect(renamed.status == 0 && renamed.output.isEmpty, "\(renamed.messages)")
    #expect(try node.call("get-entry", "{\"name\":\"a\"}").status == 1)
    #expect(try JSON(parsing: node.call("--hex", "get-entry", "{\"name\":\"c\"}").output)["driveKey"]?.string == key)
    for (names, code) in [(("a", "d"), "NO_SUCH_ENTRY"), (("b", "c"), "NAME_TAKEN")] {
      let refused = try node.call("rename-entry", "{\"name\":\"\(names.0)\",\"newName\":\"\(names.1)\"}")
      #expect(refused.status == 5 && refused.messages.contains(code), "\(refused.messages)")
    }
    #expect(try node.call("rename-entry", "{\"name\":\"b\"}").status == 2)
  }

  @Test func allModelsAreStoredAndRead() throws {
    let models = try readFile("\(checkout)/examples/models.ndjson")
    let count = models.count { $0 == 0x0a }
    let node = try Node(registry())
    let acks = try node.call("--batch", "put-entry", input: models)
    #expect(acks.status == 0 && acks.lines.count == count)
    #expect(acks.lines.allSatisfy { $0.hasPrefix("{\"ok\":true,\"name\":") })
    let found = try node.call("--hex", "--batch", "get-entry", input: acks.output)
    #expect(found.status == 0 && found.lines.count == count)
    for (line, model) in zip(found.lines, models.split(separator: 0x0a)) {
      let model = try JSON(parsing: Array(model))
      let entry = try JSON(parsing: line)
      for (name, value) in model.object ?? JSONObject() where value != "" && !value.isNull {
        #expect(entry[name] == value)
      }
    }
    // Reads the same list page by page.
    var (after, listed) = ("", 0)
    while listed <= count {
      let page = try JSON(parsing: node.call("list-entries", "{\"limit\":1000,\"after\":\"\(after)\"}").output)
      listed += page["entries"]?.array?.count ?? 0
      guard let next = page["next"]?.string else { break }
      after = next
    }
    #expect(listed == count)
  }

  @Test func acknowledgedEntriesSurviveAKill() throws {
    let store = try registry()
    let first = try Node(store)
    let caller = try rpcCommand(["--server", first.server, "--retries", "0", "--batch", "put-entry"]).start()
    try caller.send(lines(0..<300))
    try caller.wait { output, _ in output.split(separator: "\n").count > 20 }
    first.process.signal(SIGKILL)
    // The lock is released when the process ends, which takes a moment.
    _ = try first.process.finish()
    let result = try caller.finish(input: lines(300..<5000))
    #expect(result.status == 3, "\(result.messages)")
    let acks = result.lines.filter { $0.contains("\"ok\":true") }
    #expect(acks.count >= 20)
    let second = try Node(store)
    let found = try second.call("--batch", "get-entry", input: Array(acks.joined(separator: "\n").utf8))
    #expect(found.status == 0 && found.lines.count == acks.count)
  }

  @Test func callerRetriesARestartedNode() throws {
    let store = try registry()
    let first = try Node(store)
    let caller = try rpcCommand([
      "--server", first.server, "--retries", "30", "--timeout", "30s", "--batch", "put-entry",
    ]).start()
    try caller.send(lines(0..<100))
    try caller.wait { output, _ in output.split(separator: "\n").count == 100 }
    first.process.signal(SIGKILL)
    _ = try first.process.finish()
    try caller.send(lines(100..<200))
    let second = try Node(store)
    let result = try caller.finish(input: lines(200..<300))
    #expect(result.status == 0, "\(result.messages)")
    #expect(result.lines == (0..<300).map { "{\"ok\":true,\"name\":\"model \($0)\"}" })
    #expect(try second.call("get-entry", "{\"name\":\"model 299\"}").status == 0)
  }

  @Test func rightsDependOnTheIdentity() throws {
    let store = try registry()
    let folder = TemporaryDirectory()
    let keys = try ["writer", "admin"].map { name in
      try rpcCall(["--make-identity", folder.file(name)]).lines[0]
    }
    let node = try Node(store, "--allow-write", keys[0], "--admin", keys[1])
    let put = ["put-entry", String(decoding: lines(0..<1).dropLast(), as: UTF8.self)]
    let add = ["add-writer", "{\"key\":\"\(keys[0])\"}"]
    for (identity, putStatus, addStatus) in [(nil, 5, 5), ("writer", 0, 5), ("admin", 0, 0)]
      as [(String?, Int32, Int32)]
    {
      let options = ["--server", node.server] + (identity.map { ["--identity", folder.file($0)] } ?? [])
      #expect(try rpcCall(options + put).status == putStatus)
      #expect(try rpcCall(options + add).status == addStatus)
      #expect(try rpcCall(options + ["status"]).status == 0)
    }
    let empty = try rpcCall([
      "--server", node.server, "--identity", folder.file("writer"), "put-entry",
      "{\"name\":\"\",\"driveKey\":\"\(keys[0])\",\"type\":\"t\"}",
    ])
    #expect(empty.status == 4 && empty.messages.contains("BAD_ENTRY"))
  }

  /// A server without a store; commands answer its methods.
  private func serve(
    _ commands: [String], in folder: TemporaryDirectory
  ) throws -> (process: RunningCommand, server: String) {
    let process = try Command(
      Command.tool("rpc-serve"),
      ["--key-file", folder.file("key"), "--listen", "unix:" + folder.file("socket")]
        + commands.flatMap { ["--exec", $0] },
      environment: ["HYPERTOOLS_STORE": "", "HOME": folder.path]
    ).start()
    try process.wait { _, errors in errors.hasPrefix("listening ") && errors.contains("\n") }
    return (process, String(String(decoding: process.errors, as: UTF8.self).split(separator: "\n")[0].dropFirst(10)))
  }

  @Test func commandsAnswerCalls() throws {
    let folder = TemporaryDirectory()
    let (process, server) = try serve(["upper=tr a-z A-Z", "fail=exit 3"], in: folder)
    let raw = try rpcCall(["--server", server, "--raw", "upper"], input: Array("hello".utf8))
    #expect(raw.status == 0 && raw.text == "HELLO")
    let batch = try rpcCall(
      ["--server", server, "--request", "raw", "--response", "raw", "--batch", "upper"],
      input: Array("\"6162\"\n\"63\"\n".utf8))
    #expect(batch.text == "{\"ok\":true,\"value\":\"4142\"}\n{\"ok\":true,\"value\":\"43\"}\n")
    let failed = try rpcCall(["--server", server, "--raw", "fail"])
    #expect(failed.status == 4 && failed.output.isEmpty)
    process.signal(SIGTERM)
    _ = try process.finish()
  }

  /// Numbers in JSON of other services keep all their digits.
  @Test func numbersKeepTheirDigits() throws {
    let folder = TemporaryDirectory()
    let (process, server) = try serve(["echo=cat", "length=wc -c"], in: folder)
    let text = #"{"id":18446744073709551615,"caf\#u{e9}":[1.5],"cafe\#u{301}":0.12345678901234567891}"#
    let json = ["--server", server, "--request", "json", "--response", "json"]
    #expect(try rpcCall(json + ["echo", text]).output == Array((text + "\n").utf8))
    let batch = try rpcCall(json + ["--batch", "echo"], input: Array(text.utf8))
    #expect(batch.output == Array(("{\"ok\":true," + text.dropFirst() + "\n").utf8))
    let number = try rpcCall(json + ["--batch", "echo"], input: Array("18446744073709551615".utf8))
    #expect(number.text == "{\"ok\":true,\"value\":18446744073709551615}\n", "\(number.messages)")
    // The same is true for JSON within a struct. Other number types refuse the value, or take the nearest number.
    let schema = """
      {"version":1,"schema":[{"name":"note","namespace":"x","compact":false,"flagsPosition":0,"fields":[
      {"name":"any","type":"json","version":1},{"name":"count","type":"uint","version":1},
      {"name":"real","type":"float64","version":1},{"name":"big","type":"biguint64","version":1}]}]}
      """
    _ = try folder.write("schema.json", Array(schema.utf8))
    let note = ["--server", server, "--schema", folder.path, "--request", "@x/note", "--response", "@x/note", "echo"]
    let members = #""any":{"id":18446744073709551615},"big":"#
    let answer = #"{"any":{"id":18446744073709551615},"count":0,"real":9007199254740992,"big":"18446744073709551615"}"#
    #expect(
      try rpcCall(note + ["{\(members)18446744073709551615,\"real\":9007199254740993}"]).text == answer + "\n")
    #expect(try rpcCall(note + [#"{"count":18446744073709551615}"#]).status == 2)
    // A request of type `none` has no bytes.
    let nothing = try rpcCall(["--server", server, "--request", "none", "--response", "raw", "length"])
    #expect(nothing.text == "\"300a\"\n", "\(nothing.messages)")
    process.signal(SIGTERM)
    _ = try process.finish()
  }
}
