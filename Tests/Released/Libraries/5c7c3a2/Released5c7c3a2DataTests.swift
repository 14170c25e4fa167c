import CompactEncoding
import HyperDB
import Hyperbee
import Hypercore
import Hyperdispatch
import Hyperschema
import IndexEncoder
import JSON
import Registry
import Testing

/// Trees, schemas and databases, as programs of 5c7c3a2 use them.
@Suite struct Released5c7c3a2DataTests {
  private let log = MemoryLog()
  private let schema: Schema
  private let database: HyperDB

  init() throws {
    var types = SchemaBuilder()
    try types.register([
      "name": "note",
      "fields": [["name": "id", "type": "uint", "required": true], ["name": "tag", "type": "string"]],
    ])
    schema = try Schema(types.build())
    var collections = DatabaseBuilder(schema: schema)
    try collections.registerCollection(["name": "notes", "schema": "note", "key": ["id"]])
    try collections.registerIndex(["name": "by-tag", "collection": "notes", "key": ["tag"]])
    database = HyperDB(log, try DatabaseSchema(collections.build(), schema: schema))
  }

  private func ids(_ database: HyperDB, in name: String = "notes", at version: UInt64? = nil) throws -> [Value] {
    try database.find(name, at: version).collect().map { $0["id"] }
  }

  @Test func keysOfIndexesSortAsTheirValues() throws {
    let encoder = IndexEncoder([.uint, .string], prefix: 1)
    let key = try encoder.encode([.uint(300), .string("a\0")])
    #expect(Hex.encode(key) == "01fc012c006100020001")
    #expect(try encoder.decode(key) == [.uint(300), .string("a\0")])
    #expect(try encoder.encode([.uint(9), .string("z")]).lexicographicallyPrecedes(key))
    #expect(throws: IndexError.self) { try encoder.decode(key.dropLast()) }
  }

  @Test func beesKeepKeysInOrderWithTheirHistory() throws {
    let bee = Hyperbee(log)
    for key: UInt8 in [3, 1, 2] { try bee.put([key], [key, key]) }
    #expect(try bee.version == 4 && bee.get([1])?.value == [1, 1] && bee.get([4]) == nil)
    #expect(try !bee.put([1], [9]) { _, _ in false })
    #expect(try bee.delete([3]) && !bee.delete([3]))
    #expect(try bee.range(reverse: true).collect().map(\.key) == [[2], [1]])
    #expect(try bee.at(4).range(KeyRange(gt: [1], lte: [3])).collect().map(\.key) == [[2], [3]])
    #expect(try bee.history().collect().count == 4 && bee.diff(2).collect().count == 3)
    #expect(throws: BeeError.readOnly) { try bee.checkout(2).put([5], nil) }
    let batch = try bee.batch()
    try batch.put([7], nil)
    #expect(try batch.get([7]) != nil && bee.get([7]) == nil)
    try batch.flush()
    #expect(throws: BeeError.batchClosed) { try batch.put([8], nil) }
    try bee.sub("s").put([1], [2])
    #expect(try bee.get([0x73, 0, 1])?.value == [2] && bee.count() == 4)
  }

  @Test func structsAndOperationsAreEncoded() throws {
    #expect(try schema.encode("note", ["id": 5, "tag": "x", "unknown": 1]) == [5, 1, 1, 0x78])
    #expect(try schema.encode("note", ["id": 5, "tag": ""]) == [5, 0])
    #expect(try schema.decode("note", [5, 0]) == ["id": 5, "tag": .null])
    #expect(throws: EncodingError.self) { try schema.encode("note", ["tag": "x"]) }
    #expect(throws: SchemaError.self) { try schema.encoding("nothing") }
    var changed = SchemaBuilder(schema.definition)
    #expect(throws: SchemaError.self) {
      try changed.register(["name": "note", "fields": [["name": "id", "type": "string", "required": true]]])
      _ = try changed.build()
    }
    var operations = try DispatchBuilder(schema: schema)
    for name in ["@app/put", "@app/delete"] { try operations.register(name, requestType: "note") }
    let dispatch = try Dispatch(operations.build(), schema: schema)
    #expect(try dispatch.encode("@app/delete", ["id": 5]) == [1, 5, 0])
    #expect(try dispatch.decode([1, 5, 0]).value["id"] == 5)
    #expect(throws: DispatchError.self) { try dispatch.decode([2]) }
  }

  @Test func membersThatTheSchemaLacksAreDropped() throws {
    try database.insert("notes", ["id": 1, "tag": "a", "unknown": "dropped"])
    try database.flush()
    let transaction = try database.transaction()
    try transaction.insert("notes", ["id": 2, "unknown": "dropped"])
    try transaction.flush()
    #expect(try database.find("notes").collect() == [["id": 1, "tag": "a"], ["id": 2, "tag": .null]])
    try database.insert("notes", ["id": 1, "tag": "a", "unknown": "other"])
    #expect(!database.hasUpdates)
  }

  @Test func queriesSeePendingChangesAndEarlierVersions() throws {
    for (id, tag): (Value, Value) in [(1, "b"), (2, "a")] { try database.insert("notes", ["id": id, "tag": tag]) }
    try database.flush()
    let version = log.length
    try database.delete("notes", ["id": 2])
    try database.insert("notes", ["id": 3, "tag": "a"])
    #expect(try ids(database, in: "by-tag") == [3, 1] && ids(database, at: version) == [1, 2])
    #expect(try database.count("by-tag", .exactly(["tag": "a"])) == 1 && database.get("notes", ["id": 2]) == nil)
    try database.flush()
    #expect(try database.changes().collect().map(\.kind) == [.insert, .insert, .insert, .delete])
  }

  @Test func overlappingTransactionsExcludeEachOther() throws {
    let (first, second) = (try database.transaction(), try database.transaction())
    try first.insert("notes", ["id": 1])
    try second.insert("notes", ["id": 2])
    try first.flush()
    #expect(throws: DatabaseError.changed) { try second.flush() }
    #expect(throws: DatabaseError.closed) { try first.get("notes", ["id": 1]) }
    #expect(try ids(database) == [1])
  }

  @Test func snapshotsStayAndFollowersFollow() throws {
    let follower = HyperDB(log, database.schema, autoUpdate: true)
    try follower.insert("notes", ["id": 9])
    try database.insert("notes", ["id": 1])
    try database.flush()
    #expect(try ids(follower) == [1] && !follower.hasUpdates)
    let snapshot = try database.snapshot()
    #expect(throws: DatabaseError.readOnly) { try snapshot.flush() }
    #expect(throws: DatabaseError.transactionNeedsMainInstance) { try snapshot.transaction() }
    try log.truncate(to: 0)
    #expect(throws: DatabaseError.truncated) { try ids(database) }
    database.update()
    #expect(try ids(snapshot) == [1] && ids(database) == [])
  }

  @Test func nothingToWriteWritesNothing() throws {
    try database.insert("notes", ["id": 1])
    try database.delete("notes", ["id": 1])
    try database.delete("nothing", ["id": 1])
    #expect(throws: DatabaseError.unknownCollection("nothing")) { try database.insert("nothing", ["id": 1]) }
    #expect(throws: IndexError.self) { try database.insert("notes", ["tag": "a"]) }
    #expect(throws: DatabaseError.self) { try database.insert("notes", "text") }
    try database.flush()
    #expect(log.length == 0)
  }

  @Test func registriesApplyOperationsAndIgnoreNonsense() throws {
    final class Host: RegistryHost {
      var indexers = [Fixed32()]
      func addIndexer(_ key: Fixed32) { indexers.append(key) }
      func removeWriter(_ key: Fixed32) { indexers.removeAll { $0 == key } }
      func isRemovable(_ key: Fixed32) -> Bool { indexers != [key] }
    }
    let (view, host) = (RegistryView(log), Host())
    var rule = RegistryApply()
    let entries = ["a", "b", "c"].map { Entry(name: $0, driveKey: Fixed32(), type: "t", owner: $0 == "a" ? "o" : nil) }
    let operations =
      entries.map(RegistryOperation.putEntry) + [.deleteEntry(EntryName("c")), .removeWriter(WriterKey(Fixed32()))]
    let outcomes = try (operations.map { $0.encoded() } + [[], [200]]).map { try rule.apply($0, to: view, host: host) }
    #expect(outcomes == [.applied, .applied, .applied, .applied, .notRemovable, .undecodable, .unknownOperation])
    #expect(try view.get("b") == entries[1] && view.get("c") == nil && view.get(driveKey: Fixed32()) == entries[0])
    #expect(try view.entries(ofOwner: "o") == [entries[0]] && view.count() == 2)
    let page = try view.list(ListRequest(type: "t", limit: 1))
    #expect(page.entries == [entries[0]] && page.next == "a")
    try view.database.insert("@registry/entry", ["name": "d", "driveKey": .fixed32(Fixed32()), "type": "t", "size": 1])
    #expect(try view.get("d")?.type == "t")
  }
}
