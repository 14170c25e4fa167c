import Autobase
import CompactEncoding
import Corestore
import HypercoreCrypto
import JSON
import Registry
import RegistryNode
import TestSupport
import Testing

/// Encrypted bases, and stores that hold only copies of a base's logs.
@Suite struct EncryptedBaseTests {
  private struct Run {
    let name: String
    let baseKey: String
    let encryptionKey: String
    /// The blocks of all writers as a stream.
    let input: [UInt8]
    let count: Int
  }

  private func recordedRuns() throws -> [Run] {
    try Vectors.load("03-runs-7.28.1").list("scenarios").compactMap { scenario in
      guard try !scenario.at("encryptionKey").isNull else { return nil }
      var lines: [String] = []
      for peer in try scenario.list("final") {
        for (seq, block) in try peer.at("oplog").list("blocks").enumerated() {
          let record: JSON = [
            "type": "block", "core": .string(try peer.text("localKey")), "seq": .integer(Int64(seq)), "value": block,
          ]
          lines.append(record.text())
        }
      }
      let end: JSON = ["type": "end", "records": .integer(Int64(lines.count))]
      return Run(
        name: try scenario.text("name"), baseKey: try scenario.text("baseKey"),
        encryptionKey: try scenario.text("encryptionKey"),
        input: Array((lines + [end.text()]).joined(separator: "\n").utf8), count: lines.count)
    }
  }

  private func nodes(_ result: Command.Result) throws -> [JSON] {
    try result.lines.map { try JSON(parsing: $0) }.filter { $0["type"] == "node" }
  }

  @Test func recordedRunsAreOrderedWithTheirKey() throws {
    let runs = try recordedRuns()
    #expect(!runs.isEmpty)
    for run in runs {
      let store = Store()
      // The file format of an editor on Windows.
      try store.folder.write("key", Array("\u{feff}\(run.encryptionKey)\r\n".utf8))
      let order = ["order", "--stdin", "--indexer", run.baseKey]
      let result = try store.run(
        "ab-linearize", order + ["--base", run.baseKey, "--encryption-key", "key"], input: run.input)
      // Anchors belong to a log that is not in the input, so nodes after one are reported and left out.
      #expect(result.status == 0 || result.messages.contains("waits for node"), "\(run.name): \(result.messages)")
      let nodes = try nodes(result)
      #expect(result.status == 1 || nodes.count == run.count, "\(run.name)")
      #expect(try nodes.contains { try !$0.at("value").isNull }, "\(run.name)")

      let closed = try store.run("ab-linearize", order, input: run.input)
      #expect(closed.status == 6 && closed.messages.contains("encrypted"), "\(run.name): \(closed.messages)")
    }
  }

  /// A store with a base of three values, and another one with copies of its logs.
  private func copiedBase(_ options: [String] = []) throws -> (original: Store, copy: Store, key: String) {
    let (original, copy) = (Store(), Store())
    try original.folder.write("key", Array(String(repeating: "5a", count: 32).utf8))
    try copy.folder.write("key", Array(String(repeating: "5a", count: 32).utf8))
    let follow = ["follow", "--init", "--once", "--append", "--json"] + options
    let followed = try original.run("ab-linearize", follow, input: Array("one\ntwo\nthree\n".utf8))
    #expect(followed.status == 0, "\(followed.messages)")
    let archive = copy.folder.file("all.hca")
    #expect(try original.log("export", "-o", archive).status == 0)
    #expect(try copy.log("import", archive).status == 0)
    return (original, copy, try JSON(parsing: followed.lines[0]).text("base"))
  }

  @Test(arguments: [[], ["--encryption-key", "key"]]) func copiedLogsReadLikeTheBase(_ options: [String]) throws {
    let (original, copy, key) = try copiedBase(options)
    // The store with the base remembers the key.
    let expected = try nodes(original.run("ab-linearize", ["order", "--namespace", "base"]))
    #expect(expected.count == 4)
    #expect(try nodes(copy.run("ab-linearize", ["order", "--base", key] + options)) == expected)
    for verb in ["read", "view"] {
      let values = try copy.run("ab-linearize", [verb, "--text", "--base", key] + options)
      #expect(values.lines.map { $0.split(separator: " ").last } == ["one", "two", "three"], "\(values.messages)")
    }
    let status = try copy.run("ab-linearize", ["status", "--check", "--json", "--base", key] + options)
    #expect(status.status == 0, "\(status.messages)")
    #expect(try JSON(parsing: status.text)["encrypted"] == .bool(!options.isEmpty))
  }

  /// A password manager writes the key into a pipe, which can be read once.
  @Test func keyMayComeThroughAPipe() throws {
    let (original, copy, key) = try copiedBase(["--encryption-key", "key"])
    let expected = try nodes(original.run("ab-linearize", ["order", "--namespace", "base"]))
    for logs in ["--base \(key)", "--base \(key) --input \(key)"] {
      let result = try copy.shell("ab-linearize order \(logs) --encryption-key <(cat key)")
      #expect(try nodes(result) == expected, "\(result.messages)")
    }
    let kept = try original.shell("ab-linearize order --namespace base --encryption-key <(cat key)")
    #expect(try nodes(kept) == expected, "\(kept.messages)")
  }

  @Test func missingAndWrongKeysAreReported() throws {
    let (_, copy, key) = try copiedBase(["--encryption-key", "key"])
    try copy.folder.write("other", Array(String(repeating: "5b", count: 32).utf8))
    try copy.folder.write("none", Array("no key".utf8))
    for verb in ["order", "graph", "status", "read"] {
      let closed = try copy.run("ab-linearize", [verb, "--base", key])
      #expect(closed.status == 6 && closed.messages.contains("--encryption-key FILE"), "\(closed.messages)")
    }
    let other = try copy.run("ab-linearize", ["order", "--base", key, "--encryption-key", "other"])
    #expect(other.status == 6 && other.messages.contains("belongs to another base"), "\(other.messages)")
    let none = try copy.run("ab-linearize", ["order", "--base", key, "--encryption-key", "none"])
    #expect(none.status == 2 && none.messages.contains("holds no encryption key"), "\(none.messages)")
    let missing = try copy.run("ab-linearize", ["order", "--base", String(repeating: "ab", count: 32)])
    #expect(missing.status == 1 && missing.messages.contains("is not stored here"), "\(missing.messages)")
  }

  /// The first byte of an encrypted block is random, and may look like the version of a message.
  @Test func everyFirstByteOfAnEncryptedLogLeadsToTheKey() throws {
    var generator = SeededGenerator(seed: 3)
    for first: UInt8 in [0, 1, 2, 3, 13, 15, 16, 48, 252, 253, 254, 255] {
      let store = try Store.withLog([])
      let block = [first] + (0..<60).map { _ in UInt8.random(in: 0...255, using: &generator) }
      #expect(try store.log("append", "--whole", "events", input: block).status == 0)
      let closed = try store.run("ab-linearize", ["order", "events"])
      #expect(closed.status == 6 && closed.messages.contains("--encryption-key FILE"), "\(first): \(closed.messages)")
    }
  }

  @Test func encryptedDatabaseIsReadWithItsKey() throws {
    let (original, copy) = (Store(), Store())
    let secret = try #require(Fixed32([UInt8](repeating: 0x5a, count: 32)))
    _ = try Autobase(
      Corestore(directory: original.path).namespace("registry"), RegistryApplication(), encryptionKey: secret)
    let registry = try RegistryStore(in: original)
    try registry.fill(3)
    #expect(registry.node.base.encryptionKey == secret)
    let expected = try original.run("hdb-view", ["scan", "--json"])
    #expect(expected.lines.count == 3, "\(expected.messages) \(expected.text)")

    let archive = copy.folder.file("all.hca")
    _ = try original.log("export", "-o", archive)
    _ = try copy.log("import", archive)
    try copy.folder.write("key", Array(KeyIdentifier.encode(secret).utf8))
    let view = try KeyIdentifier.encode(registry.node.base.view(RegistryView.name).key)
    let base = KeyIdentifier.encode(registry.node.base.key)
    let opened = try copy.run(
      "hdb-view", ["scan", "--json", "--view", view, "--base", base, "--encryption-key", "key"])
    #expect(opened.lines == expected.lines, "\(opened.messages)")
    let closed = try copy.run("hdb-view", ["scan", "--view", view])
    #expect(closed.status == 6 && closed.messages.contains("--encryption-key"), "\(closed.messages)")
  }

  @Test func baseKeepsItsEncryption() throws {
    let store = Store()
    try store.folder.write("key", Array(String(repeating: "5a", count: 32).utf8))
    try store.folder.write("other", Array(String(repeating: "5b", count: 32).utf8))
    func follow(_ options: String...) throws -> Command.Result {
      try store.run("ab-linearize", ["follow", "--init", "--once", "--append"] + options, input: Array("one\n".utf8))
    }
    #expect(try follow("--namespace", "plain").status == 0)
    #expect(try follow("--namespace", "plain", "--encryption-key", "key").messages.contains("is not encrypted"))
    #expect(try follow("--namespace", "plain").status == 0)
    #expect(try follow("--namespace", "secret", "--encryption-key", "key").status == 0)
    #expect(try follow("--namespace", "secret", "--encryption-key", "other").status == 5)
    #expect(try follow("--namespace", "secret").status == 0)
  }

  @Test func newerFormatVersionEndsFollow() throws {
    let (writer, reader) = (Store(), Store())
    _ = try writer.log("create", "events")
    _ = try writer.log("append", "events", input: [3, 0, 1, 0, 0, 10])
    let archive = reader.folder.file("events.hca")
    _ = try writer.log("export", "-o", archive, "events")
    _ = try reader.log("import", archive)
    let key = try JSON(parsing: writer.log("info", "--json", "events").text).text("key")
    for options in [["--once"], []] {
      let result = try reader.run("ab-linearize", ["follow", "--base", key] + options)
      #expect(result.status == 6 && result.messages.contains("of version 3"), "\(result.status): \(result.messages)")
    }
  }
}
