import CompactEncoding
import HyperDB
import Hyperbee
import Hypercore
import Hyperschema
import IndexEncoder
import JSON
import Testing

@Suite struct HyperDBSessionTests {
  let log = MemoryLog()
  let database: HyperDB
  static let collection = "@registry/entry"

  init() throws { database = HyperDB(log, try Fixtures.registry()) }

  func entry(_ name: String, type: String = "t") -> Value {
    [
      "name": .string(name), "driveKey": .bytes([UInt8](repeating: 7, count: 32)), "type": .string(type),
    ]
  }

  func names(_ database: HyperDB, at version: UInt64? = nil) throws -> [String?] {
    try database.find(Self.collection, at: version).collect().map { $0["name"].string }
  }

  @Test func overlappingTransactionsExcludeEachOther() throws {
    let a = try database.transaction()
    let b = try database.transaction()
    try a.insert(Self.collection, entry("a"))
    try b.insert(Self.collection, entry("b"))
    try a.flush()
    #expect(throws: DatabaseError.changed) { try b.flush() }
    #expect(throws: DatabaseError.closed) { try a.get(Self.collection, ["name": "a"]) }
    #expect(try names(database) == ["a"])
    b.close()
    #expect(throws: DatabaseError.closed) { try b.flush() }
  }

  @Test func snapshotsDoNotChange() throws {
    try database.insert(Self.collection, entry("a"))
    let before = try database.snapshot()
    try database.flush()
    try database.insert(Self.collection, entry("b"))
    try database.flush()
    #expect(try names(before) == ["a"])
    #expect(throws: DatabaseError.readOnly) { try before.flush() }
    #expect(throws: DatabaseError.transactionNeedsMainInstance) { try before.transaction() }
    let stored = try database.snapshot()
    try log.truncate(to: 0)
    #expect(try names(stored) == ["a", "b"])
    #expect(throws: DatabaseError.truncated) { try names(database) }
    database.update()
    #expect(try names(database) == [])
  }

  @Test func earlierVersionsCanBeRead() throws {
    var versions: [UInt64] = []
    for name in ["a", "b", "c"] {
      versions.append(log.length)
      try database.insert(Self.collection, entry(name))
      try database.flush()
    }
    try database.insert(Self.collection, entry("pending"))
    #expect(try names(database, at: versions[2]) == ["a", "b"])
    #expect(try names(database, at: versions[0]) == [])
    #expect(try names(database) == ["a", "b", "c", "pending"])
  }

  @Test func updateDropsPendingChanges() throws {
    let follower = HyperDB(log, database.schema, autoUpdate: true)
    try follower.insert(Self.collection, entry("lost"))
    var calls = 0
    let watch = follower.watch { calls += 1 }
    try database.insert(Self.collection, entry("a"))
    try database.flush()
    #expect(try names(follower) == ["a"])
    #expect(calls == 1 && !follower.hasUpdates)
    let transaction = try follower.transaction()
    try transaction.insert(Self.collection, entry("b"))
    try transaction.flush()
    #expect(calls == 2)
    follower.unwatch(watch)
    try follower.insert(Self.collection, entry("c"))
    #expect(try follower.hasUpdate(Self.collection, ["name": "c"]))
    try follower.flush()
    #expect(calls == 2)
    #expect(try names(database) == ["a"])
    database.update()
    #expect(try names(database) == ["a", "b", "c"])
  }

  /// The call that can notice a foreign write before the flush, in an instance that follows its log.
  enum Look: CaseIterable {
    case nothing, get, find, insert, delete, snapshot, transaction
  }

  /// Whichever call notices a foreign write first, the flush reports the lost changes, exactly once.
  @Test(arguments: Look.allCases, [false, true])
  func flushReportsLostChangesOnce(look: Look, isDelete: Bool) throws {
    try database.insert(Self.collection, entry("old"))
    try database.flush()
    let follower = HyperDB(log, database.schema, autoUpdate: true)
    func change() throws {
      if isDelete {
        try follower.delete(Self.collection, ["name": "old"])
      } else {
        try follower.insert(Self.collection, entry("mine"))
      }
    }
    try change()
    try database.insert(Self.collection, entry("theirs"))
    try database.flush()
    switch look {
    case .nothing: break
    case .get: _ = try follower.get(Self.collection, ["name": "old"])
    case .find: _ = try follower.find(Self.collection)
    case .insert: try follower.insert(Self.collection, entry("second"))
    case .delete: try follower.delete(Self.collection, ["name": "theirs"])
    case .snapshot: _ = try follower.snapshot()
    case .transaction:
      let transaction = try follower.transaction()
      try transaction.insert(Self.collection, entry("other"))
      try transaction.flush()
    }
    #expect(throws: DatabaseError.changed) { try follower.flush() }
    try change()
    try follower.flush()
    let names = try names(follower)
    #expect(names.contains(isDelete ? "theirs" : "mine") && names.contains("old") == !isDelete)
    #expect(!names.contains("second"))
    try follower.flush()
  }

  /// After an explicit update, or an error of the flush, the caller knows of the lost changes, and no later flush
  /// reports them.
  @Test func explicitUpdateSilencesTheFlush() throws {
    let follower = HyperDB(log, database.schema, autoUpdate: true)
    for tells in [true, false] {
      try follower.insert(Self.collection, entry("mine"))
      try database.insert(Self.collection, entry("theirs \(tells)"))
      try database.flush()
      if tells { #expect(throws: DatabaseError.changed) { try follower.flush() } } else { follower.update() }
      #expect(try names(follower).count == (tells ? 1 : 2))
      try follower.flush()
    }
  }

  @Test func foreignLogIsNotWritten() throws {
    let other = MemoryLog([Array("a line".utf8)])
    let database = HyperDB(other, database.schema)
    try database.insert(Self.collection, entry("a"))
    #expect(throws: BeeError.self) { try database.flush() }
    #expect(other.length == 1)
  }

  @Test func emptyFlushWritesNothing() throws {
    try database.flush()
    try database.insert(Self.collection, entry("a"))
    try database.delete(Self.collection, ["name": "a"])
    try database.delete("@registry/nothing", ["name": "a"])
    try database.flush()
    #expect(log.length == 0)
    #expect(throws: DatabaseError.unknownCollection("@registry/nothing")) {
      try database.insert("@registry/nothing", entry("a"))
    }
    #expect(throws: EncodingError.self) { try database.insert(Self.collection, ["name": "a", "type": "t"]) }
    #expect(throws: DatabaseError.self) { try database.insert(Self.collection, "a") }
  }

  /// An index query gives the stored record where a pending change left the index key as it was.
  @Test func indexQueriesSeePendingChanges() throws {
    try database.insert(Self.collection, entry("a"))
    try database.insert(Self.collection, entry("b", type: "u"))
    try database.flush()
    var changed = try #require(entry("a").record)
    changed["description"] = "new"
    try database.insert(Self.collection, .object(changed))
    try database.insert(Self.collection, entry("b", type: "t"))
    try database.insert(Self.collection, entry("c"))
    let found = try database.find("@registry/entry-by-type", .exactly(["type": "t"])).collect()
    #expect(found.map { $0["name"] } == ["a", "b", "c"])
    #expect(found[0]["description"] == .null)
    #expect(try database.get(Self.collection, ["name": "a"])?["description"] == "new")
    #expect(try database.get("@registry/entry-by-type", ["type": "u", "name": "b"]) == nil)
    #expect(try database.count("@registry/entry-by-type", .exactly(["type": "u"])) == 0)
  }

  @Test func liveChangesContinue() throws {
    var changes = try database.changes(isLive: true)
    #expect(try changes.next() == nil)
    try database.insert(Self.collection, entry("a"))
    try database.flush()
    try database.delete(Self.collection, ["name": "a"])
    try database.flush()
    #expect(try changes.next()?.kind == .insert)
    let last = try changes.next()
    #expect(last?.kind == .delete && last?.value == ["name": "a"])
    #expect(try changes.next() == nil)
  }

  /// The version of a record can be kept in a field; then its collection can get indexes later.
  @Test func versionFieldKeepsOldRecordsReadable() throws {
    var structs = SchemaBuilder()
    try structs.register([
      "name": "p",
      "fields": [
        ["name": "id", "type": "uint", "required": true], ["name": "a", "type": "string"],
        ["name": "v", "type": "uint"],
      ],
    ])
    let schema = try Schema(structs.build())
    var builder = DatabaseBuilder(schema: schema)
    try builder.registerCollection(["name": "p", "schema": "p", "key": ["id"], "versionField": "v"])
    let first = builder.build()
    let old = HyperDB(log, try DatabaseSchema(first, schema: schema))
    try old.insert("p", ["id": 1, "a": "x"])
    try old.flush()
    var next = DatabaseBuilder(first, schema: schema)
    try next.registerIndex(["name": "by-a", "collection": "p", "key": ["a"]])
    let new = HyperDB(log, try DatabaseSchema(next.build(), schema: schema))
    #expect(try new.get("p", ["id": 1]) == ["id": 1, "a": "x", "v": 1])
    #expect(try new.count("by-a") == 0)
    try new.insert("p", ["id": 1, "a": "x"])
    try new.flush()
    #expect(try new.find("by-a").collect() == [["id": 1, "a": "x", "v": 2]])
  }

  @Test func unknownMembersAreIgnored() throws {
    let record: Value = ["name": "a", "driveKey": entry("a")["driveKey"], "type": "t", "colour": "red"]
    try database.write { try $0.insert(Self.collection, record) }
    let stored = try #require(try database.get(Self.collection, ["name": "a"]))
    #expect(stored["type"] == "t" && stored["colour"] == .undefined)
    // Neither differs from what is stored.
    try database.insert(Self.collection, record)
    try database.insert(Self.collection, entry("a"), isStrict: true)
    #expect(!database.hasUpdates)
  }

  /// A misspelt member would lose its value.
  @Test func strictInsertsRefuseUnknownMembers() throws {
    let record: Value = ["name": "a", "colour": "red"]
    #expect(throws: DatabaseError.fieldNotFound("\(Self.collection) has no field colour")) {
      try database.insert(Self.collection, record, isStrict: true)
    }
    #expect(!database.hasUpdates)
  }

  @Test func writeStoresAllChangesOrNone() throws {
    let count = try database.write { transaction in
      for name in ["a", "b"] { try transaction.insert(Self.collection, entry(name, type: "t")) }
      return try transaction.count(Self.collection)
    }
    #expect(count == 2)
    #expect(try database.count(Self.collection) == 2)
    struct Stop: Error {}
    let length = log.length
    #expect(throws: Stop.self) {
      try database.write { transaction in
        try transaction.delete(Self.collection, ["name": "a"])
        throw Stop()
      }
    }
    #expect(try log.length == length && database.count(Self.collection) == 2)
  }

  /// Stored bytes may come from any writer: reading ends with a result or an error.
  @Test func mangledBlocksNeverCrash() throws {
    for i in 0..<12 { try database.insert(Self.collection, entry("m\(i)", type: "t\(i % 3)")) }
    try database.flush()
    let blocks = log.blocks
    for block in 1..<blocks.count {
      for offset in blocks[block].indices {
        var mangled = blocks
        mangled[block][offset] ^= offset % 2 == 0 ? 0xff : 0x01
        let broken = HyperDB(MemoryLog(mangled), database.schema)
        _ = try? broken.find(Self.collection).collect()
        _ = try? broken.find("@registry/entry-by-owner", reverse: true).collect()
        _ = try? broken.get(Self.collection, ["name": "m3"])
        _ = try? broken.changes().collect()
        _ = try? broken.delete(Self.collection, ["name": "m5"])
        _ = try? broken.insert(Self.collection, entry("m6", type: "other"))
        _ = try? broken.flush()
      }
    }
  }

  @Test(arguments: [
    "{}", "[]", #"{"schema":[{"name":"a"}]}"#, #"{"schema":[{"name":"a","type":3}]}"#,
    #"{"schema":[{"name":"a","type":1,"indexes":["b"],"schema":"@registry/entry","key":["name"]}]}"#,
    #"{"schema":[{"name":"a","type":1,"indexes":[],"schema":"@registry/none","key":["name"]}]}"#,
    #"{"schema":[{"name":"a","type":1,"indexes":[],"schema":"@registry/entry","key":["none"]}]}"#,
    #"{"schema":[{"name":"a","type":1,"indexes":[],"schema":"@registry/entry","key":["name"],"trigger":"t"}]}"#,
    #"{"schema":[{"name":"a","type":2,"collection":"b","key":["name"]}]}"#,
    #"{"schema":[{"name":"a","type":2,"collection":"b","key":{"type":"string"}}]}"#,
    #"{"version":-1,"schema":[]}"#,
  ])
  func invalidDefinitionsAreRefused(text: String) throws {
    let json = try JSON(parsing: text)
    #expect(throws: DatabaseError.self) {
      try DatabaseSchema(DatabaseDefinition(json), schema: Fixtures.registrySchema())
    }
  }

  /// Fields, types and collections are different if their names only look the same.
  @Test func namesAreComparedByTheirBytes() throws {
    let names = ["caf\u{e9}", "cafe\u{301}"]
    var schema = SchemaBuilder()
    let fields: JSON = [
      ["name": .string(names[0]), "type": "string", "required": true],
      ["name": .string(names[1]), "type": "uint", "required": true],
    ]
    for name in names { try schema.register(["name": .string(name), "fields": fields], in: "x") }
    let types = try Schema(schema.build())
    var builder = DatabaseBuilder(schema: types)
    for name in names {
      try builder.registerCollection(
        ["name": .string(name), "schema": .string("@x/" + name), "key": [.string(names[0]), .string(names[1])]], in: "x"
      )
    }
    let database = HyperDB(MemoryLog(), try DatabaseSchema(builder.build(), schema: types))
    let transaction = try database.transaction()
    let records = names.indices.map { Value.object([(names[0], "k"), (names[1], .integer(Int64($0)))]) }
    for (name, record) in zip(names, records) { try transaction.insert("@x/" + name, record) }
    try transaction.flush()
    for (name, record) in zip(names, records) {
      #expect(try database.find("@x/" + name).collect() == [record])
      #expect(try database.get("@x/" + name, record) == record)
    }
  }
}
