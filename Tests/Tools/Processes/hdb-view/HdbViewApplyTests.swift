import Autobase
import CompactEncoding
import Glibc
import JSON
import Registry
import RegistryNode
import TestSupport
import Testing

@Suite struct HdbViewApplyTests {
  /// A registry with every kind of node and operation.
  private func registry(_ count: Int = 40) throws -> RegistryStore {
    let registry = try RegistryStore()
    try registry.fill(count)
    try registry.append(.deleteEntry(EntryName("model-0003")), .putEntry(RegistryStore.entry(4, version: 2)))
    try registry.append(.addWriter(WriterKey(RegistryStore.entry(1).driveKey)), .putEntry(RegistryStore.entry(5)))
    try registry.node.base.append([[99, 9], [1, 0xff]])
    if let local = registry.node.localKey { try registry.append(.removeWriter(WriterKey(local))) }
    try registry.append(.putEntry(RegistryStore.entry(count)))
    return registry
  }

  private func info(_ store: Store) throws -> JSON {
    let result = try store.run("hdb-view", ["info", "--json"])
    #expect(result.status == 0, "\(result.messages)")
    return try JSON(parsing: result.text)
  }

  private func apply(_ records: [[UInt8]], to store: Store, _ arguments: String...) throws -> Command.Result {
    try store.run("hdb-view", ["apply", "--sync", "normal"] + arguments, input: RegistryStore.stream(records))
  }

  /// The positions after the last node of each atomic batch.
  private func ends(_ records: [[UInt8]]) throws -> [Int] {
    try records.indices.filter { try JSON(parsing: records[$0]).number("batch") == 1 }.map { $0 + 1 }
  }

  private func expectSame(_ a: JSON, _ b: JSON) {
    for member in ["length", "treeHash", "entries"] { #expect(a[member] == b[member], "\(member)") }
  }

  @Test func appliedViewEqualsTheNodesView() throws {
    let registry = try registry()
    let elsewhere = Store()
    let applied = try apply(registry.records(), to: elsewhere, "--json")
    #expect(applied.status == 0, "\(applied.messages)")
    #expect(applied.messages.contains("ignored 1 operation: the type of operation is unknown"))
    let own = try info(registry.store)
    try expectSame(own, info(elsewhere))
    #expect(try JSON(parsing: applied.lines[0])["treeHash"] == own["treeHash"])
    #expect(try elsewhere.log("verify").status == 0)
  }

  @Test func applyingAgainChangesNothing() throws {
    let registry = try registry()
    let elsewhere = Store()
    let records = try registry.records(tip: 10)
    // The input may end after any atomic batch.
    for end in try ends(records).filter({ $0 % 3 == 0 }) + [records.count] {
      #expect(try apply(Array(records[..<end]), to: elsewhere).status == 0)
    }
    let again = try apply(records, to: elsewhere)
    #expect(again.messages.contains("applied 0 of \(records.count) log entries"))
    try expectSame(info(registry.store), info(elsewhere))
    // New nodes alone are enough when the earlier ones were applied.
    try registry.fill(5, from: 50)
    #expect(try apply(Array(registry.records()[records.count...]), to: elsewhere).status == 0)
    try expectSame(info(registry.store), info(elsewhere))
  }

  @Test func changedOrderReplacesTheEnd() throws {
    let first = try registry(20)
    let second = try registry(31)
    let elsewhere = Store()
    for registry in [first, second, first] {
      let applied = try apply(registry.records(), to: elsewhere)
      #expect(applied.status == 0, "\(applied.messages)")
      try expectSame(info(registry.store), info(elsewhere))
    }
    // A truncate record in the stream goes back into the part that was not final.
    let records = try second.records(tip: 1000)
    let cut = try ends(records)[5]
    let truncation = Array("{\"type\":\"truncate\",\"length\":\(cut)}\n".utf8)
    #expect(try apply(records + [truncation] + records[cut...], to: elsewhere, "--log", "other").status == 0)
    try expectSame(
      info(second.store), JSON(parsing: elsewhere.run("hdb-view", ["info", "--json", "--view", "other"]).text))
  }

  /// Blocks removed by another command are written again, even if the log's length is unchanged.
  @Test func damagedViewIsRebuilt() throws {
    let registry = try registry(30)
    let records = try registry.records()
    let elsewhere = Store()
    #expect(try apply(records, to: elsewhere).status == 0)
    for damage in [["truncate", "db-view", "50"], ["truncate", "db-view", "0"], ["clear", "db-view", "20..30"]] {
      #expect(try elsewhere.run("hc-log", damage).status == 0)
      // The last part of the order is not enough for that.
      #expect(try apply(Array(records[10...]), to: elsewhere).status == 2)
      let applied = try apply(records, to: elsewhere)
      #expect(
        applied.status == 0 && applied.messages.contains("rebuilding the view from the start"), "\(applied.messages)")
      try expectSame(info(registry.store), info(elsewhere))
      #expect(try elsewhere.log("cat", "db-view").status == 0)
      #expect(try apply(records, to: elsewhere).messages.contains("applied 0 of \(records.count) log entries"))
    }
    // Blocks that another program appended are not removed without a warning.
    let length = try #require(info(elsewhere)["length"]?.unsigned)
    for kept in [length, length - 1] {
      #expect(try elsewhere.log("truncate", "db-view", "\(kept)").status == 0)
      #expect(try elsewhere.log("append", "db-view", input: Array("mine\n".utf8)).status == 0)
      let refused = try apply(records, to: elsewhere)
      #expect(refused.status == 5 && refused.messages.contains("`hc-log truncate db-view 0"), "\(refused.messages)")
    }
    #expect(try elsewhere.log("truncate", "db-view", "0").status == 0)
    #expect(try apply(records, to: elsewhere).status == 0)
    try expectSame(info(registry.store), info(elsewhere))
  }

  @Test func recordsBeforeAGapAreWritten() throws {
    let registry = try registry(600)
    let elsewhere = Store()
    #expect(try apply(registry.records(), to: elsewhere).status == 0)
    let history = try elsewhere.run("hdb-view", ["history", "--json"]).lines
    let gap = try JSON(parsing: history[580]).number("seq")
    #expect(try elsewhere.log("clear", "db-view", "\(gap)").status == 0)
    let cut = try elsewhere.run("hdb-view", ["history", "--json"])
    #expect(cut.status == 3 && cut.lines == Array(history[..<580]), "\(cut.lines.count)")
    #expect(cut.messages.contains("cannot read the records, because block \(gap) of the view is not stored here"))
    for flags in [[], ["--json"]] {
      let scan = try elsewhere.run("hdb-view", ["scan"] + flags)
      #expect(scan.status == 3 && scan.lines.count > 100)
    }
  }

  @Test func entriesOfAnIncompleteViewAreNotKnown() throws {
    let registry = try registry(100)
    let elsewhere = Store()
    #expect(try apply(registry.records(), to: elsewhere).status == 0)
    let whole = try info(elsewhere)
    let length = try #require(whole["length"]?.unsigned)
    #expect(whole["entries"]?.unsigned == 100)
    #expect(try elsewhere.log("clear", "db-view", "1..\(length - 1)").status == 0)
    let cut = try info(elsewhere)
    #expect(cut["entries"] == .null && cut["treeHash"] == whole["treeHash"] && cut["length"] == whole["length"])
    #expect(
      try elsewhere.run("hdb-view", ["info"]).text.contains(
        "entries        not known: blocks of the view are missing\n"))
  }

  @Test func twoWritersAgreeOnTheTip() throws {
    let (ann, bob) = try pair()
    // Both have seen these nodes, but neither has signed them yet.
    try ann.fill(9)
    try bob.fill(12, from: 100)
    let own = try info(ann.store)
    #expect(try #require(own["signedLength"]?.unsigned) < #require(own["length"]?.unsigned))
    try ann.append(.putEntry(RegistryStore.entry(3, version: 2)))
    #expect(try ann.view("get", "model-0003", "--at", "signed").status == 1)
    #expect(try ann.view("get", "model-0003").status == 0)
    let elsewhere = Store()
    func compare() throws {
      let order = try ann.store.run("ab-linearize", ["order"])
      #expect(order.status == 0, "\(order.messages)")
      let applied = try elsewhere.run("hdb-view", ["apply", "--sync", "normal"], input: order.output)
      #expect(applied.status == 0, "\(applied.messages)")
      try expectSame(info(ann.store), info(elsewhere))
    }
    try compare()
    for _ in 0..<3 {
      try ann.receive(from: bob)
      try compare()
      try bob.receive(from: ann)
      try bob.node.base.appendAck()
      try ann.node.base.appendAck()
    }
    // Nodes of a removed writer stay in the order, but have no effect.
    if let key = bob.node.localKey { try ann.append(.removeWriter(WriterKey(key))) }
    try bob.fill(5, from: 200)
    for _ in 0..<3 {
      try ann.receive(from: bob)
      try ann.node.base.appendAck()
      try compare()
    }
  }

  @Test func watchReportsChangesOfTheOrder() throws {
    let (ann, bob) = try pair()
    let watch = try ann.store.command("hdb-view", ["watch", "--json", "--at", "0", "--consistency", "local"]).start()
    try ann.fill(5)
    try watch.wait { output, _ in output.contains("model-0004") }
    try bob.fill(8, from: 100)
    try ann.receive(from: bob)
    let history = try ann.view("history", "--json").lines
    #expect(history.contains { $0.contains("model-0107") })
    try watch.wait { output, _ in (try? replayed(output)) == history }
    watch.signal(SIGTERM)
    #expect(try replayed(watch.finish().text) == history)
  }

  /// The changes that remain of the output of `watch` after its truncations.
  private func replayed(_ output: String) throws -> [String] {
    var told: [UInt64: JSON] = [:]
    for line in output.split(separator: "\n") {
      let change = try JSON(parsing: String(line))
      if change["op"] == "truncate" {
        let length = try change.number("length")
        told = told.filter { $0.key < length }
      } else {
        told[try change.number("seq")] = change
      }
    }
    return told.sorted { $0.key < $1.key }.map { $0.value.text() }
  }

  /// A scan either prints one state of the view, or reports that the order has changed.
  @Test func scanPrintsOneState() throws {
    let (ann, bob) = try pair()
    try ann.append((0..<1_500).map { .putEntry(RegistryStore.entry($0)) })
    let before = try ann.view("scan", "--json").lines
    let scan = try ann.store.command("hdb-view", ["scan", "--json"]).start()
    try scan.wait { output, _ in !output.isEmpty }
    // The smaller key comes first, so with two writers the order of one node must change.
    try bob.append((0..<1_500).map { .putEntry(RegistryStore.entry($0, version: 2)) })
    try ann.receive(from: bob)
    try ann.append([.putEntry(RegistryStore.entry(7, version: 2))])
    let result = try scan.finish()
    #expect(result.lines == Array(before.prefix(result.lines.count)))
    if result.status == 0 {
      #expect(result.lines.count == before.count)
    } else {
      #expect(result.status == 3, "\(result.messages)")
    }
  }

  /// Two nodes of one registry, both indexers.
  private func pair() throws -> (RegistryStore, RegistryStore) {
    let ann = try RegistryStore()
    let bob = try RegistryStore(seed: 2, of: ann)
    if let key = bob.node.localKey { try ann.append(.addWriter(WriterKey(key))) }
    try bob.receive(from: ann)
    try bob.node.base.appendAck()
    try ann.receive(from: bob)
    try ann.node.base.appendAck()
    try bob.receive(from: ann)
    try bob.node.base.appendAck()
    try ann.receive(from: bob)
    return (ann, bob)
  }

  @Test func invalidOrdersAreRefusedAndChangeNothing() throws {
    let registry = try registry(20)
    let records = try registry.records()
    let elsewhere = Store()
    #expect(try apply(records, to: elsewhere).status == 0)
    let before = try info(elsewhere)
    let stream = RegistryStore.stream(records)
    func run(_ input: [UInt8]) throws -> Int32 { try elsewhere.run("hdb-view", ["apply"], input: input).status }
    #expect(try run([]) == 4)
    // The stream is cut off within its last line, and before it.
    #expect(try run(Array(stream.dropLast(5))) == 4)
    #expect(try run(Array(stream.dropLast(30))) == 4)
    #expect(try run(records.flatMap { $0 }) == 4)
    #expect(try run(RegistryStore.stream(records + records)) == 2)
    #expect(try run(Array("nonsense\n".utf8)) == 2)
    #expect(try run(RegistryStore.stream(Array(records[5...]))) == 2)
    let block = Array("{\"type\":\"block\",\"core\":\"\(registry.node.base.key)\",\"seq\":0,\"value\":\"00\"}\n".utf8)
    #expect(try run(RegistryStore.stream([block])) == 2)
    try expectSame(before, info(elsewhere))
    _ = try elsewhere.log("create", "events")
    _ = try elsewhere.log("append", "events", input: [0x61, 0x0a])
    #expect(try apply(records, to: elsewhere, "--log", "events").status == 5)
  }
}
