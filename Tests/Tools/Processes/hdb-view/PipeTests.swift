import Autobase
import CompactEncoding
import Corestore
import Glibc
import HypercoreCrypto
import JSON
import Registry
import RegistryNode
import TestSupport
import Testing

/// The live pipe and the apply program, beside a node whose order, members and schema change.
@Suite struct PipeTests {
  @Test(arguments: [false, true]) func livePipeKeepsACopy(isShop: Bool) throws {
    let story = try Story(isShop: isShop)
    let copy = Store()
    let pipe = "hc-log cat -f --oplog --writers | ab-linearize order --stdin --live | tee order | hdb-view apply"
    func start() throws -> RunningCommand {
      var command = try story.ann.store.command("hc-log", [], environment: ["HYPERTOOLS_SYNC": "normal"])
      (command.program, command.arguments) = ("/bin/bash", ["-c", "\(pipe) --store \(copy.path)"])
      command.environment["PATH"] = "\(Command.toolFolder):/usr/bin:/bin"
      return try command.start()
    }
    var running: RunningCommand? = try start()
    var (step, truncations) = (0, 0)
    try story.tell {
      step += 1
      // Kills all three.
      if step % 7 == 0 { running = nil }
      if running == nil { running = try start() }
      let order = try places(story.ann.store.run("ab-linearize", ["order"]).lines)
      var live = (nodes: [String](), final: UInt64(0), truncations: 0)
      try eventually("the order of step \(step)") {
        let text = String(decoding: (try? readFile(story.ann.store.folder.file("order"))) ?? [], as: UTF8.self)
        guard text.hasSuffix("\n") else { return false }
        live = try places(text.split(separator: "\n").map(String.init))
        return live.nodes == order.nodes && live.final == order.final
      }
      truncations += live.truncations
      let hash = try story.ann.node.base.view(RegistryView.name).treeHash.description
      try eventually("the view of step \(step)") { try copy.run("hdb-view", ["info", "--json"]).text.contains(hash) }
    }
    #expect(truncations > 0)
    let history = try story.ann.view("history", "--json").lines
    #expect(try copy.run("hdb-view", ["history", "--json"]).lines == history)
    #expect(Set(try history.map { try JSON(parsing: $0)["writer"]?.string }).count == 3)
    // Few of the states to return to are left.
    let states = "SELECT count(*) FROM local WHERE length(key) = 8"
    try eventually("old states are dropped") {
      Int(try Command("sqlite3", [copy.database, states]).run().lines[0]) ?? 9 < 3
    }
    withExtendedLifetime(running) {}
  }

  @Test(arguments: [false, true]) func programMakesTheViewsOfANode(isShop: Bool) throws {
    let story = try Story(isShop: isShop)
    let mirror = Store()
    let base = story.ann.node.base
    try story.tell {
      let writers = try base.writers().filter { try story.ann.node.store.has(key: $0) }
      let followed = try mirror.shell(
        """
        hc-log export --store \(story.ann.store.path) \(writers.map(\.description).joined(separator: " ")) | hc-log import >&2 &&
        ab-linearize follow --base \(base.key) --once --apply 'hdb-view apply --answer' >&2 &&
        ab-linearize status --namespace base --json --hex
        """)
      try #require(followed.status == 0, "\(followed.messages)")
      // The key of the system view stands for the indexers, and for all blocks before their last change.
      let views = try JSON(parsing: followed.text)["views"]?.array ?? []
      #expect(
        views.last?["key"]?.string == base.systemKey.description && views.last?["length"]?.unsigned == base.length)
      let info = try mirror.run("hdb-view", ["info", "--view", "base/db-view", "--json"])
      #expect(try info.text.contains(base.view(RegistryView.name).treeHash.description), "\(info.messages)")
    }
  }

  /// The log entries that remain of a stream, how many of them are final, and the number of truncations.
  private func places(_ lines: [String]) throws -> (nodes: [String], final: UInt64, truncations: Int) {
    var (nodes, final, truncations) = ([String](), UInt64(0), 0)
    for record in try lines.map({ try JSON(parsing: $0) }) {
      switch record["type"]?.string {
      case "node":
        nodes.append("\(record["core"] ?? .null):\(try record.number("seq"))")
        if record["indexed"] == true { final = UInt64(nodes.count) }
      case "truncate":
        nodes.removeSubrange(Int(try record.number("length"))...)
        truncations += 1
      case "order": final = try record.number("indexedLength")
      default: break
      }
    }
    return (nodes, final, truncations)
  }
}

/// Three nodes that write without having seen each other, join, lose a vote, leave, and lose their quorum.
private final class Story {
  let ann: RegistryStore
  private let bob: RegistryStore
  private let cid: RegistryStore
  private var count = 0

  init(isShop: Bool) throws {
    ann = try RegistryStore(founding: isShop ? Self.shop() : nil)
    bob = try RegistryStore(seed: 2, of: ann)
    cid = try RegistryStore(seed: 3, of: ann)
  }

  /// - Parameter check: called whenever something has happened at the first node.
  func tell(_ check: () throws -> Void) throws {
    let (b, c) = (try #require(bob.node.localKey), try #require(cid.node.localKey))
    try write(ann)
    try check()
    for operation in [DatabaseOperation.addWriter(b.bytes), .addPlainWriter(c.bytes)] {
      try append(operation, at: ann)
      try settle([ann, bob, cid])
      try check()
    }
    for late in [[bob, cid], [cid, bob]] {
      for node in [ann, bob, cid] { try write(node) }
      try check()
      for node in late {
        try receive(node, at: ann)
        try check()
      }
      try settle([ann, bob, cid])
    }
    let old = try ann.node.records.definition()
    if !old.isRegistry {
      try append(.setSchema(parent: old.hash, text: Self.shop(after: old).text), at: ann)
      try append(.reindex, at: ann)
    }
    try append(.addWriter(c.bytes), at: ann)
    try append(.addPlainWriter(b.bytes), at: ann)
    try settle([ann, bob, cid])
    try check()
    try write(bob)
    try append(.removeWriter(b.bytes), at: ann)
    try settle([ann, cid])
    try receive(bob, at: ann)
    try check()
    try write(ann)
    try check()
    let system = ann.node.base.systemKey
    try ann.node.base.append([try #require(try ann.node.replacement(without: [c])).encoded()])
    #expect(ann.node.base.systemKey != system)
    try check()
    try write(ann)
    try check()
  }

  /// Puts a new record, and tries to be the first with one that others put, too.
  private func write(_ node: RegistryStore) throws {
    count += 1
    let definition = try node.node.records.definition()
    let collection = definition.collections[0]
    func record(_ id: Int) throws -> Value {
      if definition.isRegistry { return RegistryStore.entry(id, version: count).value }
      return try collection.record(["id": .integer(Int64(id)), "customer": .string("c\(count)"), "item": "tea"])
    }
    try append(.change(Change(.put, collection, record(count))), at: node)
    try append(.write([Change(.put, collection, record(100 + (count + 1) / 3), if: .absent)]), at: node)
  }

  private func append(_ operation: DatabaseOperation, at node: RegistryStore) throws {
    try node.node.base.append([operation.encoded()])
  }

  private func receive(_ other: RegistryStore, at node: RegistryStore) throws {
    if node !== other { try node.receive(from: other) }
  }

  private func settle(_ nodes: [RegistryStore]) throws {
    for _ in 0..<5 {
      for node in nodes {
        for other in nodes { try receive(other, at: node) }
        if node.node.base.isPendingIndexer || node.node.base.needsAck() { try node.node.base.appendAck() }
      }
    }
    for node in nodes { for other in nodes { try receive(other, at: node) } }
  }

  /// - Parameter old: the definition that gets another index.
  private static func shop(after old: Definition? = nil) throws -> Definition {
    var json = try #require(try JSON(parsing: readFile("\(checkout)/examples/shop.json")).object)
    let index: JSON = ["name": "order-by-item", "collection": "@shop/order", "key": ["item"]]
    if old != nil { json["indexes"] = .array((json["indexes"]?.array ?? []) + [index]) }
    return try Definition(Description(.object(json), name: "shop.json"), after: old)
  }
}
