import CompactEncoding
import HyperDB
import Hypercore
import Hyperschema
import JSON
import Testing

/// A collection of a versioned type, whose versions have their key field in different places.
@Suite struct VersionedCollectionTests {
  private static let schema = """
    {"version": 1, "schema": [
      {"name": "item-v1", "namespace": "shop", "compact": false, "flagsPosition": 2, "fields": [
        {"name": "id", "required": true, "type": "string", "version": 1},
        {"name": "title", "required": true, "type": "string", "version": 1},
        {"name": "size", "type": "uint", "version": 1}, {"name": "owner", "type": "fixed32", "version": 1}]},
      {"name": "item-v2", "namespace": "shop", "compact": false, "flagsPosition": 2, "fields": [
        {"name": "name", "required": true, "type": "string", "version": 1},
        {"name": "id", "required": true, "type": "string", "version": 1},
        {"name": "owner", "type": "fixed32", "version": 1},
        {"name": "tags", "array": true, "type": "string", "version": 1}]},
      {"name": "item", "namespace": "shop", "versions": [
        {"type": "@shop/item-v1", "map": "upgrade", "version": 1}, {"type": "@shop/item-v2", "map": null, "version": 2}]}]}
    """

  /// What hyperdb 6.8 writes for the changes of `init`.
  private static let blocks = [
    "0a086879706572626565",
    "0a00120b01006f6c640001006100011a050000610001",
    "0a060a040a020201120500006100011a29000101036f6c6403030101010101010101010101010101010101010101010101010101010101010101",
    "0a00120b01006e65770001006200011a050000620001",
    "0a080a060a0402040301120500006200011a2b000102036e6577030202020202020202020202020202020202020202020202020202020202020202010178",
    "0a00120c0100676f6e650001006300011a050000630001",
    "0a0a0a080a06020406050301120500006300011a0900010204676f6e6500",
    "0a00120c0100676f6e65000100630001",
    "0a080a060a040204030112050000630001",
  ]

  private let log = MemoryLog()
  private let database: HyperDB

  init() throws {
    let options = SchemaOptions(maps: ["upgrade": { ["version": 2, "name": $0["title"]] }])
    let schema = try Schema(JSON(parsing: Self.schema), options: options)
    var builder = DatabaseBuilder(schema: schema)
    try builder.registerCollection(["name": "items", "schema": "@shop/item", "key": ["id"]], in: "shop")
    try builder.registerIndex(["name": "by-name", "collection": "@shop/items", "key": ["name"]], in: "shop")
    database = HyperDB(log, try DatabaseSchema(builder.build(), schema: schema))
    let records: [Value] = [
      [
        "version": 1, "id": "a", "title": "old", "name": "old", "size": 3,
        "owner": .bytes(.init(repeating: 1, count: 32)),
      ],
      ["version": 2, "id": "b", "name": "new", "owner": .bytes(.init(repeating: 2, count: 32)), "tags": ["x"]],
      ["id": "c", "name": "gone"],
    ]
    for record in records {
      try database.insert("@shop/items", record, isStrict: true)
      try database.flush()
    }
    try database.delete("@shop/items", ["id": "c"])
    try database.flush()
  }

  @Test func writesTheBlocksOfTheReference() { #expect(log.blocks.map { Hex.encode($0) } == Self.blocks) }

  @Test func olderRecordsAreMappedAndGetTheirKey() throws {
    let record = try #require(try database.get("@shop/items", ["id": "a"]))
    #expect(record["version"].unsigned == 2 && record["name"].string == "old" && record["id"].string == "a")
  }

  @Test func indexForgetsAnOlderRecord() throws {
    try database.insert("@shop/items", ["id": "a", "name": "again"])
    try database.flush()
    #expect(try database.find("@shop/by-name").collect().map { $0["name"].string } == ["again", "new"])
  }
}
