import Autobase
import CompactEncoding
import Corestore
import HypercoreCrypto
import JSON
import Registry
import RegistryNode
import TestSupport
import Testing

/// Encrypted bases that the JavaScript module or the library has written.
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
      #expect(result.status == 0 || result.messages.contains("depends on log entry"), "\(run.name): \(result.messages)")
      let nodes = try nodes(result)
      #expect(result.status == 1 || nodes.count == run.count, "\(run.name)")
      #expect(try nodes.contains { try !$0.at("value").isNull }, "\(run.name)")

      let closed = try store.run("ab-linearize", order, input: run.input)
      #expect(closed.status == 6 && closed.messages.contains("encrypted"), "\(run.name): \(closed.messages)")
    }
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
}
