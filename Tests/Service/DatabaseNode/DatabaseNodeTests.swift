import Autobase
import ByteCoding
import Corestore
import DatabaseNode
import HypercoreCrypto
import JSON
import ProtomuxRPC
import Registry
import RegistryClient
import RegistryNode
import Synchronization
import TestSupport
import Testing
import Transport

@Suite struct DatabaseNodeTests {
  struct Part: Codable, Equatable {
    var size: Double
    var label: String
  }

  struct Item: Codable, Equatable {
    var id: UInt
    var owner: String
    var note = ""
    var count = 0
    var data: [UInt8]?
    var tags: [String] = []
    var parts: [Part] = []
    var big: UInt64 = 0
  }

  struct Move: Codable { var id: UInt, by: Int }

  static func schema(_ namespace: String = "shop", more: String = "") -> String {
    """
    {"namespace": "\(namespace)",
     "types": [
      {"name": "part", "fields": [{"name": "size", "type": "float64"}, {"name": "label", "type": "string"}]},
      {"name": "item", "fields": [
        {"name": "id", "type": "uint", "required": true}, {"name": "owner", "type": "string", "required": true},
        {"name": "note", "type": "string"}, {"name": "count", "type": "int"}, {"name": "data", "type": "buffer"},
        {"name": "tags", "type": "string", "array": true}, {"name": "parts", "type": "@\(namespace)/part", "array": true},
        {"name": "big", "type": "biguint64", "required": true}\(more)]},
      {"name": "move", "fields": [
        {"name": "id", "type": "uint", "required": true}, {"name": "by", "type": "int", "required": true}]}],
     "collections": [{"name": "item", "schema": "@\(namespace)/item", "key": ["id"]}],
     "indexes": [{"name": "by-owner", "collection": "@\(namespace)/item", "key": ["owner"]}],
     "operations": [{"name": "move", "requestType": "@\(namespace)/move", "program": {"name": "move", "version": 1}}]}
    """
  }

  let folder = TemporaryDirectory()
  var configuration: DatabaseNode.Configuration

  init() {
    configuration = DatabaseNode.Configuration(directory: folder.path + "/store", schema: Self.schema())
    configuration.operations["move@1"] = OperationHandler { (move: Move, records) in
      guard var item = try records.get(["id": move.id], in: "item", as: Item.self) else { throw CancellationError() }
      item.count += move.by
      guard item.count >= 0 else { throw OperationRefusal("too few") }
      return [.put(item, in: "item")]
    }
  }

  private func code(_ body: () async throws -> Void) async -> String? {
    await #expect(throws: RPCError.self) { try await body() }?.cause?.code
  }

  @Test func recordsComeBackAfterARestart() async throws {
    let full = Item(
      id: 2, owner: "é", note: "n", count: -3, data: [0, 255], tags: ["", "b"], parts: [Part(size: 0.5, label: "")],
      big: .max)
    var node = try await DatabaseNode.start(configuration)
    let before = try await node.collection("item", of: Item.self)
    try await before.put(Item(id: 1, owner: ""))
    try await before.put(full, wait: .signed)
    await node.stop()
    #expect(await code { _ = try await before.get(["id": 1]) } == "STOPPING")

    node = try await DatabaseNode.start(configuration)
    let items = try await node.collection("item", of: Item.self)
    #expect(try await items.get(["id": 1]) == Item(id: 1, owner: ""))
    #expect(try await items.get(["id": 2]) == full)
    try await items.delete(["id": 2])
    #expect(try await items.get(["id": 2]) == nil)
    await node.stop()
  }

  @Test mutating func aClientListsPagesAndWritesWithConditions() async throws {
    let writer = KeyPair.random()
    (configuration.listen, configuration.writers) = ([.tcp(host: "127.0.0.1", port: 0)], [writer.publicKey])
    let node = try await DatabaseNode.start(configuration)
    let client = try await RegistryClient.connect(to: node.addresses[0], keyPair: writer)
    let items = try await client.collection("item", of: Item.self)
    let all = (0..<250).map { Item(id: $0, owner: $0 % 2 == 0 ? "ann" : "bob") }
    try await client.write(all.map { .put($0, in: "item") }, wait: .signed)
    #expect(try await items.list().reduce(into: []) { $0.append($1) } == all)
    let anns = items.list(index: "by-owner", eq: ["owner": "ann"], reverse: true)
    #expect(try await anns.reduce(into: []) { $0.append($1) } == all.filter { $0.owner == "ann" }.reversed())
    #expect(try await items.list(gt: ["id": 3], lte: ["id": 5]).reduce(into: []) { $0.append($1.id) } == [4, 5])
    // Later pages show the state of the first one.
    var listed: [Item] = []
    for try await item in items.list().limit(249) {
      if listed.isEmpty { try await items.delete(["id": 200]) }
      listed.append(item)
    }
    #expect(listed == all.dropLast())
    #expect(try await items.list().count() == 249)

    #expect(await code { try await items.put(all[0], if: .absent) } == "CONDITION_FAILED")
    try await items.put(Item(id: 0, owner: "eve"), if: .unchanged(all[0]), wait: .signed)
    #expect(await code { try await items.delete(["id": 0], if: .unchanged(all[0])) } == "CONDITION_FAILED")

    let stranger = try await RegistryClient.connect(to: node.addresses[0])
    #expect(await code { try await stranger.collection("item", of: Item.self).put(all[0]) } == "NOT_AUTHORIZED")
    await node.stop()
  }

  @Test mutating func writesWithAKeyCountOnceAtEitherDoor() async throws {
    let writer = KeyPair.random()
    (configuration.listen, configuration.writers) = ([.tcp(host: "127.0.0.1", port: 0)], [writer.publicKey])
    let node = try await DatabaseNode.start(configuration)
    let client = try await RegistryClient.connect(to: node.addresses[0], keyPair: writer)
    let items = try await client.collection("item", of: Item.self)
    try await items.once("a").put(Item(id: 1, owner: "ann"), if: .absent, wait: .signed)
    try await items.once("a").put(Item(id: 1, owner: "ann"), if: .absent, wait: .signed)
    try await node.once("b").perform("move", Move(id: 1, by: 2))
    try await client.once("b").perform("move", Move(id: 1, by: 2), wait: .signed)
    try await client.once("b").call("move", json: ["by": 2, "id": 1])
    try await client.once("c").reading(.fresh).perform("move", Move(id: 1, by: 2))
    #expect(try await items.reading(.fresh).get(["id": 1])?.count == 4)
    let signed = try await node.reading(.signed).collection("item", of: Item.self)
    #expect(try await signed.list().reduce(into: []) { $0.append($1.count) } == [4])
    #expect(await code { try await node.once("d").perform("move", Move(id: 1, by: -9)) } == "REFUSED")
    let replays = Atomic(0)
    let note: @Sendable () -> Void = { replays.add(1, ordering: .relaxed) }
    #expect(try await items.once("a", onReplay: note).put(Item(id: 1, owner: "ann"), if: .absent, wait: .signed).isNull)
    #expect(try await client.once("b", onReplay: note).call("move", json: ["by": 2, "id": 1]).isNull)
    #expect(await code { try await node.once("d", onReplay: note).perform("move", Move(id: 1, by: -9)) } == "REFUSED")
    try await node.once("e", onReplay: note).perform("move", Move(id: 1, by: 2), wait: .signed)
    #expect(replays.load(ordering: .relaxed) == 3)
    await node.stop()
  }

  @Test func aTypeThatDoesNotFitNamesTheField() async throws {
    struct Misspelt: Codable { var id: UInt, onwer: String }
    struct Narrow: Codable { var id: UInt, count: UInt8 }
    let node = try await DatabaseNode.start(configuration)
    try await node.collection("item", of: Item.self).put(Item(id: 1, owner: "ann", count: 300))
    let (misspelt, narrow) = (
      try await node.collection("item", of: Misspelt.self), try await node.collection("item", of: Narrow.self)
    )
    #expect(await #expect(throws: RecordError.self) { try await misspelt.get(["id": 1]) }?.field == "onwer")
    #expect(await #expect(throws: RecordError.self) { try await narrow.get(["id": 1]) }?.field == "count")
    let refusal = await #expect(throws: RPCError.self) { try await misspelt.put(Misspelt(id: 2, onwer: "")) }
    #expect(refusal?.cause?.message.contains("there is no field onwer") == true)
    await #expect(throws: RecordError.self) { try await node.collection("items", of: Item.self) }
    await node.stop()
  }

  @Test func aClosureCarriesOutAnOperation() async throws {
    let node = try await DatabaseNode.start(configuration)
    let items = try await node.collection("item", of: Item.self)
    try await items.put(Item(id: 1, owner: "ann"))
    try await withThrowingTaskGroup(of: JSON.self) { group in
      for _ in 0..<20 { group.addTask { try await node.perform("move", Move(id: 1, by: 2), wait: .signed) } }
      try await group.waitForAll()
    }
    for (move, end) in [(Move(id: 1, by: -41), "too few"), (Move(id: 2, by: 1), "CancellationError()")] {
      let refusal = await #expect(throws: RPCError.self) { try await node.perform("move", move) }
      #expect(refusal?.cause?.code == "REFUSED" && refusal?.cause?.message.hasSuffix(end) == true)
    }
    #expect(try await items.get(["id": 1])?.count == 40)
    await node.stop()
  }

  @Test mutating func aStoreKeepsItsSchemaAndItsPrivacy() async throws {
    (configuration.listen, configuration.isPublic) = ([.tcp(host: "127.0.0.1", port: 0)], false)
    try await DatabaseNode.start(configuration).stop()
    configuration.isPublic = true
    for schema in [Self.schema("other"), Self.schema(more: #", {"name": "new", "type": "uint"}"#)] {
      var other = configuration
      other.schema = schema
      await #expect(throws: DatabaseNode.StartError.self) { try await DatabaseNode.start(other) }
    }
    let node = try await DatabaseNode.start(configuration)
    let stranger = try await RegistryClient.connect(to: node.addresses[0])
    #expect(await code { try await stranger.call("describe") } == "NOT_AUTHORIZED")
    await node.stop()
  }

  private func isPrivate(_ node: DatabaseNode) async throws -> Bool {
    try await node.call("node-status")["private"] == true
  }

  @Test(arguments: [false, true]) mutating func aNodeThatJoinsTakesTheSettingOfItsDatabase(isPublic: Bool) async throws
  {
    (configuration.listen, configuration.isPublic) = ([.tcp(host: "127.0.0.1", port: 0)], isPublic)
    let first = try await DatabaseNode.start(configuration)
    var other = configuration
    (other.directory, other.join) = (folder.path + "/other", try await first.invite(votes: false))
    other.isPublic = !isPublic
    let second = try await DatabaseNode.start(other)
    #expect(try await isPrivate(first) == !isPublic)
    #expect(try await isPrivate(second) == !isPublic)
    await second.stop()
    await first.stop()
  }

  @Test mutating func aNodeHasItsNameDialsItsPeersAndSaysSo() async throws {
    let lines = Lines()
    (configuration.listen, configuration.name) = ([.tcp(host: "127.0.0.1", port: 0)], "first")
    configuration.isPublic = true
    let first = try await DatabaseNode.start(configuration)
    try await first.collection("item", of: Item.self).put(Item(id: 1, owner: "ann"), wait: .signed)
    var other = DatabaseNode.Configuration(directory: folder.path + "/other")
    let base = try RegistryNode.baseKey(
      in: Corestore(directory: configuration.directory, options: StoreOptions(isReadOnly: true)))
    _ = try RegistryNode(Corestore(directory: other.directory), bootstrap: base)
    other.name = "no name\n"
    await #expect(throws: DatabaseNode.StartError.self) { try await DatabaseNode.start(other) }

    (other.peers, other.name) = (first.addresses, "second")
    other.onMessage = { line in lines.all.withLock { $0.append(line) } }
    let second = try await DatabaseNode.start(other)
    try await eventually("the record") { (try? await second.call("get-item", json: ["id": 1]))?["owner"] == "ann" }
    try await eventually("the name") { try await first.call("node-status").text().contains("\"second\"") }
    #expect(lines.all.withLock { $0.contains { $0.hasPrefix("peer \(first.addresses[0]): connected") } })
    await second.stop()
    await first.stop()
  }

  private final class Lines: Sendable { let all = Mutex([String]()) }
}
