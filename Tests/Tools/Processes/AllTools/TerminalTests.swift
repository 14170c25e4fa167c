import CompactEncoding
import HypercoreCrypto
import JSON
import Registry
import RegistryNode
import TestSupport
import Testing

/// Untrusted text on a terminal and in a pipe: names of logs, values, errors of peers.
@Suite struct TerminalTests {
  /// A control sequence introducer, a bidirectional mark, and a zero-width space.
  private static let foreign = "a\u{9b}2J\u{202e}\u{200b}b"
  private static let spelled = #"\u009b2J\u202e\u200bb"#

  /// Runs a command line on a terminal without colours.
  private func terminal(_ store: Store, _ line: String) throws -> String {
    try store.shell(
      "export SHELL=/bin/sh TERM=dumb COLUMNS=200; script -qec \"$(cat <<'END'\n\(line)\nEND\n)\" /dev/null </dev/null"
    )
    .text
  }

  private func isSafe(_ text: String) -> Bool {
    !text.unicodeScalars.contains { scalar in
      scalar.value < 32 && !"\r\n\t".unicodeScalars.contains(scalar) || (127..<160).contains(scalar.value)
        || [0x200b, 0x202e].contains(scalar.value)
    }
  }

  @Test func storedTextCannotControlTheTerminal() throws {
    let registry = try RegistryStore()
    let entry = Entry(
      name: Self.foreign, driveKey: RegistryStore.entry(0).driveKey, type: "text\nfake", description: Self.foreign)
    try registry.append(.putEntry(entry))
    let store = registry.store
    let name = Self.foreign + "\nfake"
    #expect(try store.log("create", name).status == 0)
    #expect(try store.log("append", "--whole", name, input: Array("x\u{202e}y".utf8)).status == 0)
    let lines = [
      "hdb-view get '\(Self.foreign)'", "hdb-view get --json '\(Self.foreign)'", "hdb-view find --type 'text\nfake'",
      "hdb-view scan", "hdb-view scan --json", "hdb-view scan --raw", "hdb-view history", "hdb-view diff 0",
      "hc-log ls", "hc-log ls --json", "hc-log info '\(name)'", "hc-log cat '\(name)'", "hc-log cat --json '\(name)'",
      "hc-log verify --json", "hc-log info 'no\(name)'", "hc-log cat --oplog registry/local", "registry-admin status",
      "registry-admin doctor --quick", "ab-linearize order --text", "ab-linearize graph --values",
      "ab-linearize status",
      "ab-linearize explain \(KeyIdentifier.encode(try #require(registry.node.localKey))):1",
    ]
    for line in lines {
      let shown = try terminal(store, line)
      #expect(!shown.isEmpty && isSafe(shown), "\(line): \(shown.debugDescription)")
    }
    // JSON keeps its value on a terminal, and a pipe gets the original text.
    let object = try JSON(parsing: terminal(store, "hdb-view get --json '\(Self.foreign)'"))
    #expect(object["description"]?.string == Self.foreign)
    #expect(try registry.view("get", "--json", Self.foreign).text.contains(Self.foreign))
    #expect(try store.log("cat", name).text == "x\u{202e}y\n")
    let names = try store.log("ls", "--json").lines.compactMap { try JSON(parsing: $0)["name"]?.string }
    #expect(names.contains(name))
    // A name cannot fake another line.
    #expect(try store.log("ls").lines.allSatisfy { !$0.hasPrefix("fake") })
    #expect(try terminal(store, "hc-log ls").split(separator: "\r\n").allSatisfy { !$0.hasPrefix("fake") })
  }

  @Test func textFromAServerCannotControlTheTerminal() throws {
    let server = try RpcServer()
    let store = Store()
    let key = KeyIdentifier.encode(Fixed32())
    let entry = #"{"name":"x","driveKey":"\#(key)","type":"\#(Self.foreign)"}"#
    #expect(try server.call("put-entry", entry).status == 0)
    let call = "rpc-call --timeout 2m --server '\(server.name)'"
    for line in [
      "\(call) get-entry '{\"name\":\"x\"}'", "\(call) --json get-entry '{\"name\":\"x\"}'", "\(call) list-entries",
      "echo '{\"name\":\"x\"}' | \(call) --batch get-entry", "printf '\(Self.foreign)' | \(call) --raw echo",
    ] {
      let shown = try terminal(store, line)
      #expect(
        isSafe(shown) && (shown.contains(Self.spelled) || line.contains("--raw")), "\(line): \(shown.debugDescription)")
    }
    // The server repeats the name of an unknown method.
    #expect(isSafe(try terminal(store, "\(call) 'no\(Self.foreign)'")))
    #expect(try server.call("get-entry", "{\"name\":\"x\"}").text.contains(Self.foreign))
  }

  @Test func tablesFitEightyColumns() throws {
    let registry = try RegistryStore()
    let (key, text) = (RegistryStore.entry(0).driveKey, String(repeating: "some words ", count: 30))
    try registry.append(.putEntry(Entry(name: "owner/model", driveKey: key, type: "text", description: text)))
    for line in [
      "hdb-view scan", "hdb-view get owner/model", "hdb-view history", "hdb-view diff 0", "hc-log ls",
      "registry-admin status", "registry-admin doctor --quick", "ab-linearize status",
    ] {
      let shown = try terminal(registry.store, "stty cols 80; \(line)")
      // A path is never broken, and can have any length.
      let lines = shown.split(whereSeparator: \.isNewline).filter { !$0.contains(registry.store.folder.path) }
      #expect(lines.count > 1 && lines.allSatisfy { $0.count <= 80 }, "\(line): \(shown)")
      guard line.hasPrefix("hdb-view") else { continue }
      // The history gives each change one line, and has the whole values only on request.
      let whole = try line == "hdb-view history" ? terminal(registry.store, "stty cols 80; \(line) --full") : shown
      #expect(whole.contains(KeyIdentifier.encode(key)), "\(line)")
    }
  }
}
