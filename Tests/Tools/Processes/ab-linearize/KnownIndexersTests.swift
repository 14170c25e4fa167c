import Autobase
import CompactEncoding
import HypercoreCrypto
import JSON
import Registry
import RegistryNode
import TestSupport
import Testing

/// The indexers of a base whose oplogs are piped: found if the logs tell them, and never guessed.
@Suite struct KnownIndexersTests {
  /// Nodes of one registry, all of them indexers. The first one has written `open` entries that the others have not
  /// seen.
  private func registry(_ count: Int, open: Int) throws -> [RegistryStore] {
    let first = try RegistryStore()
    var nodes = [first]
    try first.fill(5)
    for seed in 2..<UInt8(count + 1) {
      let node = try RegistryStore(seed: seed, of: first)
      let key = try #require(node.node.localKey)
      try first.append(.addWriter(WriterKey(key)))
      nodes.append(node)
      for _ in 0..<3 {
        for node in nodes {
          for other in nodes where other !== node { try node.receive(from: other) }
          try node.node.base.appendAck()
        }
      }
    }
    // All nodes exchange their logs once, then the first one continues alone.
    for other in nodes.dropFirst() { try first.receive(from: other) }
    for number in 0..<open { try first.append(.putEntry(RegistryStore.entry(500 + number))) }
    return nodes
  }

  private func oplogs(_ node: RegistryStore) throws -> [UInt8] {
    let members = try node.node.base.members().map { KeyIdentifier.encode($0.key) }
    return try node.store.run("hc-log", ["cat", "--oplog"] + members).output
  }

  private func nodes(_ result: Command.Result) throws -> [JSON] {
    #expect(result.status == 0, "\(result.messages)")
    return try result.lines.map { try JSON(parsing: $0) }.filter { $0["type"] == "node" }
  }

  @Test(arguments: [1, 3]) func oplogsOfARegistryRevealItsIndexers(count: Int) throws {
    let node = try registry(count, open: 5)[0]
    let input = try oplogs(node)
    let stored = try nodes(node.store.run("ab-linearize", ["order"]))
    let piped = try nodes(Store().run("ab-linearize", ["order", "--stdin"], input: input))
    #expect(piped == stored)
    let open = stored.count { $0["indexed"] == false }
    #expect(count == 1 ? open == 0 : open >= 5, "\(open) open nodes")
    // `graph` and `explain` find the same indexers.
    let last = try #require(stored.last)
    let name = try "\(last.text("core")):\(last.number("seq") + 1)"
    for verb in [["graph"], ["explain", name]] {
      let arguments = verb + ["--json"]
      let own = try node.store.run("ab-linearize", arguments)
      let other = try Store().run("ab-linearize", arguments + ["--stdin"], input: input)
      #expect(own.status == 0 && other.lines == own.lines, "\(other.messages)")
    }
    let told = try JSON(parsing: node.store.run("ab-linearize", ["status", "--json"]).text)
    let found = try JSON(parsing: Store().run("ab-linearize", ["status", "--json", "--stdin"], input: input).text)
    for member in ["base", "indexers", "majority", "tipLength", "heads", "votes", "polls", "waits", "views"] {
      #expect(found[member] == told[member], "\(member)")
    }
  }

  /// A wrong key or a missing log may prevent a majority permanently.
  @Test func indexerWithoutALogIsReported() throws {
    let node = try registry(1, open: 2)[0]
    let input = try oplogs(node)
    let own = KeyIdentifier.encode(try #require(node.node.localKey))
    let stranger = KeyIdentifier.encode(Fixed32())
    for verb in [["order", "--text"], ["graph"]] {
      let arguments = verb + ["--stdin", "--indexer", own]
      let known = try Store().run("ab-linearize", arguments + ["--indexer", own], input: input)
      #expect(known.status == 0 && known.messages == "")
      let other = try Store().run("ab-linearize", arguments + ["--indexer", stranger], input: input)
      #expect(other.status == 0 && other.messages.contains("warning: --indexer \(stranger): "), "\(other.messages)")
    }
  }

  /// An archive of the whole store has the system core, which lists the indexers of any base.
  @Test func systemCoreRevealsTheIndexers() throws {
    let node = try registry(3, open: 4)[0]
    let members = try node.node.base.members().map { KeyIdentifier.encode($0.key) }
    _ = try node.store.log("export", "-o", "all")
    let picks = members.flatMap { ["--input", $0] }
    let stored = try nodes(node.store.run("ab-linearize", ["order"]))
    for source in [["--archive", "all"], []] {
      let found = try nodes(node.store.run("ab-linearize", ["order"] + source + picks))
      #expect(found.map { $0["indexed"] } == stored.map { $0["indexed"] })
    }
  }

  /// Other applications change their members with operations that this program does not know.
  @Test func unknownIndexersAreNotGuessed() throws {
    var counts = (known: 0, unknown: 0)
    for scenario in try Vectors.load("03-runs-7.28.1").list("scenarios") {
      guard try scenario.at("encryptionKey").isNull else { continue }
      var lines: [String] = []
      for peer in try scenario.list("final") {
        for (seq, block) in try peer.at("oplog").list("blocks").enumerated() {
          let core = JSON.string(try peer.text("localKey"))
          let record: JSON = ["type": "block", "core": core, "seq": .integer(Int64(seq)), "value": block]
          lines.append(record.text())
        }
      }
      lines.append("{\"type\":\"end\",\"records\":\(lines.count)}")
      let input = Array(lines.joined(separator: "\n").utf8)
      let indexers = try scenario.list("final")[0].at("system").list("indexers")
      let order = try Store().run("ab-linearize", ["order", "--stdin"], input: input)
      let records = try order.lines.map { try JSON(parsing: $0) }.filter { $0["type"] == "node" }
      let final = records.filter { $0["indexed"] == true }
      let name = try scenario.text("name")
      if records.allSatisfy({ $0["indexersKnown"] == nil }) {
        counts.known += 1
        #expect(indexers.count == 1 && !final.isEmpty, "\(name)")
        #expect(try indexers[0].text("key") == scenario.text("baseKey"))
        continue
      }
      counts.unknown += 1
      #expect(final.isEmpty && order.messages.contains("do not say who the indexers of their base are"), "\(name)")
      guard counts.unknown == 1 else { continue }
      let node = "\(try records[0].text("core")):1"
      let explained = try JSON(
        parsing: Store().run("ab-linearize", ["explain", "--json", "--stdin", node], input: input).text)
      #expect(explained["indexed"] == false && explained["indexersKnown"] == false && explained["poll"]?.isNull == true)
      let text = try Store().run("ab-linearize", ["explain", "--stdin", node], input: input).text
      #expect(text.contains("not known") && !text.contains(" of 1 for"))
      let status = try Store().run("ab-linearize", ["status", "--check", "--json", "--stdin"], input: input)
      #expect(status.status == 1)
      #expect(try JSON(parsing: status.text).list("waits").contains { $0["for"] == "indexers" })
      // The user can name the indexers.
      let named = try Store().run(
        "ab-linearize", ["order", "--stdin"] + indexers.flatMap { ["--indexer", try $0.text("key")] }, input: input)
      #expect(named.text.contains("\"indexed\":true"), "\(name)")
    }
    #expect(counts.known > 0 && counts.unknown > 0)
  }
}
