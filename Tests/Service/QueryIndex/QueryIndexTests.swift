import CompactEncoding
import Corestore
import Database
import Glibc
import HyperDB
import Hyperbee
import Hypercore
import JSON
import TestSupport
import Testing

@testable import QueryIndex

/// A view that grows, is reordered and signed, with an indexer that is killed and whose files are damaged.
private final class World {
  private static let text = """
    {"namespace": "shop",
     "types": [{"name": "item", "fields": [
       {"name": "shelf", "type": "uint", "required": true}, {"name": "name", "type": "string", "required": true},
       {"name": "code", "type": "uint", "required": true}, {"name": "colour", "type": "string"},
       {"name": "notes", "type": "string", "array": true}]}],
     "collections": [{"name": "item", "schema": "@shop/item", "key": ["shelf", "name"]},
                     {"name": "offer", "schema": "@shop/item", "key": ["name"]}],
     "indexes": [{"name": "by-colour", "collection": "@shop/item", "key": ["colour"]},
                 {"name": "by-code", "collection": "@shop/item", "key": ["code"], "unique": true}]}
    """
  private static let words = ["red", "Green", "ÉTÉ", "été", "a\u{0}b", "x\"y", "17", "rare"]

  var random: SeededGenerator
  let folder = TemporaryDirectory()
  let definition: Definition
  let log: Hypercore
  let view: DatabaseView
  var indexer: IndexBuilder
  var tip = IndexTip()
  private let store: Corestore
  /// The lengths at which a transaction has ended; the first one is signed.
  private(set) var ends: [UInt64] = [0]
  private var code = 0
  /// The changes that the view's bee has handed over. Some are of a line that the view has left since.
  private var applied: [AppliedChanges] = []

  init(seed: UInt64) throws {
    random = SeededGenerator(seed: seed)
    definition = try Definition(Description(JSON(parsing: Self.text), name: "shop.json"), after: nil)
    store = try Corestore.inMemory(primaryKey: Fixed32())
    log = try store.get(name: "view")
    view = DatabaseView(log, initial: definition)
    indexer = IndexBuilder(folder: folder.path)
    restart()
  }

  private func number(_ end: Int) -> Int { Int.random(in: 0..<end, using: &random) }
  private func word() -> String { Self.words[number(Self.words.count - (number(20) == 0 ? 0 : 1))] }

  func restart() {
    indexer = IndexBuilder(folder: folder.path)
    (indexer.minimumBlockCount, indexer.maximumBatchByteCount) = (5, 40_000)
  }

  func write(count: Int? = nil, size: Int? = nil) throws {
    for _ in 0..<(count ?? number(24)) {
      let (collection, database) = (definition.collections[number(8) / 7], try view.database())
      code += 1
      let padding = String(repeating: "-", count: size ?? number(400))
      let record = try collection.record([
        "shelf": .integer(Int64(number(4))), "name": .string("n\(number(120))"), "code": .integer(Int64(code)),
        "colour": number(5) == 0 ? .null : .string(word()), "notes": [.string(word()), .string(padding)],
      ])
      try number(5) == 0 ? database.delete(collection.fullName, record) : database.insert(collection.fullName, record)
      try database.flush()
      ends.append(log.length)
    }
  }

  func sign() throws {
    ends.removeFirst(number(ends.count))
    guard let list = view.bee.takeChanges(before: ends[0], minimumCount: 3) else { return }
    applied = applied.suffix(5) + [AppliedChanges(list, treeHash: try log.treeHash(at: list.blocks.upperBound))]
  }

  func reorder() throws {
    ends.removeLast(number(ends.count))
    try log.truncate(to: ends[ends.count - 1])
  }

  /// As after a forced replacement of the indexers.
  func leaveTheSignedLine() throws {
    ends = [0]
    try log.truncate(to: 0)
  }

  func index(steps: Int) throws {
    for _ in 0..<steps {
      let hasWorked = try indexer.step(log, to: ends[0], definition, applied: applied) { try log.treeHash(at: $0) }
      guard hasWorked else { return }
    }
  }

  /// Writes some records, and returns their changes.
  func writeAndTake() throws -> AppliedChanges {
    #expect(view.bee.takeChanges(before: .max, minimumCount: 1) == nil)
    try write(count: 40)
    let list = try #require(view.bee.takeChanges(before: .max, minimumCount: 1))
    return AppliedChanges(list, treeHash: try log.treeHash(at: log.length))
  }

  /// Indexes the whole log, signed or not.
  func indexAll(with changes: AppliedChanges) throws {
    indexer.minimumBlockCount = 1
    while try indexer.step(log, to: log.length, definition, applied: [changes], treeHash: { try log.treeHash(at: $0) })
    {}
  }

  /// What a crash or a user leaves of a file.
  func damage() throws {
    guard let blocks = indexer.index.runs.randomElement(using: &random)?.origin.blocks else { return }
    let path = folder.file("\(blocks.lowerBound)-\(blocks.upperBound)")
    guard var bytes = try? readFile(path) else { return }
    unlink(path)
    guard number(3) > 0 else { return }
    if number(2) == 0 { bytes.removeLast(1 + number(bytes.count)) } else { bytes[number(bytes.count)] ^= 1 }
    try folder.write("\(blocks.lowerBound)-\(blocks.upperBound)", bytes)
  }

  /// - Returns: whether the index could answer.
  func compare() throws -> Bool {
    let length = ends[number(2) == 0 ? ends.count - 1 : number(ends.count)]
    guard let index = try tip.complete(indexer.index, to: length, of: view, treeHash: { try log.treeHash(at: $0) })
    else { return false }
    let collection = definition.collections[number(8) / 7]
    var request = JSONObject([
      ("limit", .integer(Int64([1, 7, 1_000][number(3)]))), ("reverse", .bool(number(2) == 0)),
    ])
    var bound: (World) -> JSON = { ["name": .string("n\($0.number(120))")] }
    switch collection.indexes.isEmpty ? -1 : number(3) {
    case 0: bound = { $0.number(2) == 0 ? ["shelf": 1] : ["shelf": .integer(Int64($0.number(4))), "name": "n50"] }
    case 1: (request["index"], bound) = ("by-colour", { ["colour": .string($0.word())] })
    case 2: (request["index"], bound) = ("by-code", { ["code": .integer(Int64($0.number($0.code + 1)))] })
    default: break
    }
    for names in [["gt", "gte"], ["lt", "lte"]] where number(3) == 0 { request[names[number(2)]] = bound(self) }
    let query = try #require(try Query(.object(request), of: collection).plans.first).range
    let search = try TextSearch(["", word(), word() + " " + word().lowercased(), "rare", "nothing"][number(5)])
    let filter: ((Value) -> Bool)? = number(3) == 0 ? { $0["shelf"].unsigned != 2 } : nil
    let checkCount = search == nil && number(3) == 0 ? 5 : Int.max
    let database = try #require(try view.at(length)).database()
    func isWanted(_ record: Value) -> Bool { filter?(record) != false && search?.matches(record) != false }

    var (scan, work) = (RecordScan(query, maximumCheckCount: checkCount), Int.max)
    let expected = try #require(try scan.advance(in: database, work: &work, where: isWanted))
    let page = try index.page(query, of: definition, search: search, maximumCheckCount: checkCount, where: filter)
    let isSame = try [0x5b] + page.records + [0x5d] == expected.json(for: query)["records"]?.utf8()
    #expect(isSame && page.last == expected.last, "\(request): \(page.count), not \(expected.records.count)")
    let counted = try index.page(
      query, of: definition, search: search, onlyCounts: true, maximumCheckCount: .max, where: filter)
    let all = try database.find(query.index?.fullName ?? collection.fullName, query.bounds).collect()
    #expect(counted.count == all.count(where: isWanted) && counted.last == nil, "\(request)")
    try compareCall(index, database, collection)
    return true
  }

  private func compareCall(_ index: QueryIndex, _ database: HyperDB, _ collection: RecordCollection) throws {
    let conditions = (0..<number(3)).map { _ -> JSON in
      let sign = JSON.string(["=", "!=", "<", "<=", ">", ">="][number(6)])
      return [
        ["shelf", sign, .integer(Int64(number(4)))], ["name", sign, .string("n\(number(120))")],
        ["colour", sign, .string(word())], ["code", sign, .integer(Int64(number(code + 1)))],
      ][number(4)]
    }
    var request = JSONObject([
      ("where", .array(conditions)), ("limit", 40), ("reverse", .bool(number(2) == 0)),
      ("search", number(4) == 0 ? .string(word()) : .null),
      ("sort", number(4) == 0 ? .array(["name", "code"]) : .null),
    ])
    let whole = try Query(.object(request), of: collection).plans[0]
    var (wanted, found) = (try whole.range.records(in: database).collect().filter(whole.query.wants), [JSON]())
    let onlyCounts = !whole.sortsInMemory && number(3) == 0
    guard IndexScan.suits(whole, onlyCounts: onlyCounts) else { return }
    if whole.sortsInMemory {
      wanted.sort { a, b in
        let place = { (record: Value) in (record["name"].string ?? "", record["code"].unsigned ?? 0) }
        return (place(a) < place(b)) != whole.query.reverse
      }
    }
    repeat {
      let plan = try Query(.object(request), of: collection).plans[0]
      var (scan, reply) = (IndexScan(plan, in: index, of: definition, onlyCounts: onlyCounts), [UInt8]?.none)
      scan.partChunkCount = 1
      while reply == nil {
        var work = 1
        reply = try scan.advance(work: &work)?.bytes()
      }
      let json = try JSON(parsing: reply ?? [])
      if onlyCounts { return #expect(json["count"]?.integer == Int64(wanted.count), "\(request)") }
      (found, request["after"]) = (found + (json["records"]?.array ?? []), json["next"])
    } while request["after"] != nil
    #expect(try found.map { $0.text() } == wanted.map { try collection.json($0).text() }, "\(request)")
  }
}

@Suite struct QueryIndexTests {
  @Test(arguments: 1...2 as ClosedRange<UInt64>)
  func answersAreThoseOfTheBee(seed: UInt64) throws {
    let world = try World(seed: seed)
    var answeredCount = 0
    for round in 0..<50 {
      try world.write()
      switch Int.random(in: 0..<10, using: &world.random) {
      case 0, 1: try world.reorder()
      case 2: world.restart()
      case 3:
        try world.damage()
        if round % 2 == 0 { world.restart() }
      default: try world.sign()
      }
      if round == 8 { try world.leaveTheSignedLine() }
      try world.index(steps: Int.random(in: 0..<8, using: &world.random))
      for _ in 0..<4 where try world.compare() { answeredCount += 1 }
    }
    #expect(answeredCount > 60)
    try world.index(steps: .max)
    #expect(world.indexer.index.length + 5 > world.ends[0] && world.indexer.index.runs.count < 8)
  }

  @Test func appliedChangesAreNotReadAgain() throws {
    let world = try World(seed: 1)
    let changes = try world.writeAndTake()
    try world.log.clear(changes.list.blocks)
    try world.indexAll(with: changes)
    #expect(world.indexer.index.length == world.log.length)
  }

  @Test func appliedChangesOfAnotherLineAreIgnored() throws {
    let world = try World(seed: 1)
    let lost = try world.writeAndTake()
    try world.leaveTheSignedLine()
    while world.log.length < lost.list.blocks.upperBound { try world.write() }
    try world.indexAll(with: lost)
    let query = RecordRange(world.definition.collections[0])
    let page = try world.indexer.index.page(
      query, of: world.definition, search: nil, maximumCheckCount: .max, where: nil)
    var scan = RecordScan(query)
    var work = Int.max
    let expected = try #require(try scan.advance(in: world.view.database(), work: &work) { _ in true })
    #expect(try [0x5b] + page.records + [0x5d] == expected.json(for: query)["records"]?.utf8())
  }

  @Test func aCountByAbbreviatedKeysSeesLaterChanges() throws {
    let world = try World(seed: 1)
    let (collection, database) = (world.definition.collections[1], try world.view.database())
    func change(_ numbers: some Sequence<Int>, shelf: Int?) throws {
      for number in numbers {
        let record = try collection.record([
          "name": .string("n\(1_000 + number)"), "shelf": .integer(Int64(shelf ?? 0)), "code": 0,
          "notes": [.string(String(repeating: "-", count: 1_000))],
        ])
        try shelf == nil
          ? database.delete(collection.fullName, record) : database.insert(collection.fullName, record)
      }
      try database.flush()
      while try world.indexer.step(
        world.log, to: world.log.length, world.definition, treeHash: { try world.log.treeHash(at: $0) })
      {}
    }
    func count() throws -> JSON? {
      let plan = try Query(["where": "shelf>0"], of: collection).plans[0]
      var (scan, work) = (IndexScan(plan, in: world.indexer.index, of: world.definition, onlyCounts: true), Int.max)
      scan.partChunkCount = 2
      return try scan.advance(work: &work).flatMap { try JSON(parsing: $0.bytes())["count"] }
    }
    (world.indexer.minimumBlockCount, world.indexer.maximumBatchByteCount) = (1, .max)
    try change(0..<200, shelf: 1)
    #expect(try count() == 200)
    try change([50, 120], shelf: nil)
    try change([90], shelf: 0)
    #expect(try count() == 197 && world.indexer.index.runs.count > 1)
  }

  @Test func anAbbreviatedKeyNeverContradictsItsRecord() throws {
    let texts: [JSON] = ["", "a", "a\u{0}", "abcdefg", "abcdefg\u{0}", "abcdefgh", "abcdefgi", "b", "é"]
    let values: KeyValuePairs<String, [JSON]> = [
      "string?": texts, "string": texts, "float64?": [-1e300, -1.5, -0.0, 0, 1e-300, 2, 1e300], "int": [-3, 0, 7],
      "date?": [-5, 0, "2012-01-31"], "bool?": [false, true], "buffer?": ["", "00", "ffffffffffffffff"],
      "json?": [1, "a"],
    ]
    for (type, values) in values {
      let fields: JSON = [["name": "id", "type": "uint", "required": true], ["name": "x", "type": .string(type)]]
      let description: JSON = [
        "namespace": "t", "types": [["name": "t", "fields": fields]],
        "collections": [["name": "t", "schema": "@t/t", "key": ["id"]]],
      ]
      let collection = try Definition(Description(description, name: ""), after: nil).collections[0]
      var decidedCount = 0
      for value in values + [.null] {
        let record = try collection.record(["id": 1, "x": value])
        for (other, comparison) in (values + [.null]).flatMap({ other in
          Criterion.Comparison.allCases.map { (other, $0) }
        }) {
          let condition = try collection.condition(collection.field("x"), comparison, other)
          guard
            let verdict = RowPrefilter(nil, [condition], of: collection)?.verdict(
              AbbreviatedKey.all(of: record, in: collection)[...])
          else { continue }
          #expect(verdict == condition.holds(for: record), "\(type): \(value) \(comparison) \(other)")
          decidedCount += 1
        }
      }
      #expect(decidedCount > (type == "json?" ? 0 : 5 * values.count * values.count), "\(type)")
    }
  }

  @Test func largeRecordsEndAPage() throws {
    let world = try World(seed: 1)
    try world.write(count: 14, size: 100_000)
    while world.ends.count > 2 { try world.sign() }
    try world.index(steps: .max)
    let query = RecordRange(world.definition.collections[0])
    let page = try world.indexer.index.page(
      query, of: world.definition, search: nil, maximumCheckCount: .max, where: nil)
    #expect(page.count == RecordScan.maximumPageSize / 100_000 + 1 && page.last != nil)
  }

  @Test func aFileThatShrinksWhileItIsOpenIsNoticedAndMadeAnew() throws {
    let world = try World(seed: 1)
    while world.ends[0] < 300 {
      try world.write()
      try world.sign()
    }
    try world.index(steps: .max)
    let (index, query) = (world.indexer.index, RecordRange(world.definition.collections[0]))
    func count(_ index: QueryIndex) throws -> Int {
      try index.page(query, of: world.definition, search: nil, onlyCounts: true, maximumCheckCount: .max, where: nil)
        .count
    }
    let before = try count(index)
    for run in index.runs {
      truncate(world.folder.file("\(run.origin.blocks.lowerBound)-\(run.origin.blocks.upperBound)"), 9)
    }
    #expect(throws: Run.Damage.self) { try count(index) }
    try world.index(steps: .max)
    #expect(try count(world.indexer.index) == before && before > 0)
  }
}
