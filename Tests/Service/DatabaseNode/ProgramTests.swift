import ByteCoding
import DatabaseNode
import FoundationEssentials
import HypercoreCrypto
import JSON
import ProtomuxRPC
import RegistryCalls
import RegistryClient
import Synchronization
import TestSupport
import Testing
import Transport

/// What a program meets over the years: types that lack fields, new versions, failures, and other members.
@Suite struct ProgramTests {
  typealias Item = DatabaseNodeTests.Item
  typealias Part = DatabaseNodeTests.Part
  struct Label: Codable, Equatable { var label: String }
  /// Of an earlier version of the program.
  struct OldItem: Codable, Equatable { var id: UInt, owner: String, note: String?, parts: [Label] }

  private let folder = TemporaryDirectory()
  private let writer = KeyPair.random()
  private let full = Item(
    id: 1, owner: "ann", note: "n", count: 3, parts: [Part(size: 1, label: "a"), Part(size: 2, label: "b")], big: 9)

  private func start(
    _ name: String = "a", schema: String? = DatabaseNodeTests.schema(), join: String? = nil, migrates: Bool = false
  ) async throws -> DatabaseNode {
    var configuration = DatabaseNode.Configuration(directory: folder.path + "/" + name, schema: schema, join: join)
    (configuration.listen, configuration.writers) = ([.tcp(host: "127.0.0.1", port: 0)], [writer.publicKey])
    (configuration.name, configuration.migrates) = (name, migrates)
    configuration.operations["move@1"] = OperationHandler { (_: Label, _) in [] }
    return try await DatabaseNode.start(configuration)
  }

  private func door(_ node: DatabaseNode, isClient: Bool) async throws -> any DatabaseAccess {
    isClient ? try await RegistryClient.connect(to: node.addresses[0], keyPair: writer) : node
  }

  private func failure(_ body: () async throws -> Void) async -> RPCError? {
    await #expect(throws: RPCError.self) { try await body() }
  }

  @Test(arguments: [false, true]) func aRegistryTakesTypedRecords(isClient: Bool) async throws {
    struct Model: Codable, Equatable { var name: String, driveKey: Data, type: String, description: String? }
    let node = try await start(schema: nil)
    let database = try await door(node, isClient: isClient)
    let models = try await database.collection("entry", of: Model.self)
    // The length of the name makes the JSON of its key look like a binary request.
    let name = String(repeating: "n", count: 113)
    let model = Model(
      name: name, driveKey: Data(repeating: 7, count: 32), type: "gguf",
      description: String(repeating: "small ", count: 14))
    try await models.once("a").put(model, wait: .signed)
    #expect(try await models.reading(.fresh).get(["name": name]) == model)
    #expect(try await models.update(["name": name]) { $0.type = "onnx" }.type == "onnx")
    try await models.once("a").put(model, wait: .signed)
    #expect(try await models.list().reduce(into: []) { $0.append($1.type) } == ["onnx"])
    #expect(try await database.call("list-entries", json: ["search": "small"])["entries"]?.array?.count == 1)
    #expect(try await database.call("fresh/list-entries", json: ["count": ["type": "gguf"]]) == ["count": 0])
    #expect(try await database.call("status", json: [:])["writable"] == true)
    #expect(await failure { _ = try await models.get(["nam": name]) }?.description.contains("no field nam") == true)
    try await models.delete(["name": name], wait: .signed)
    #expect(try await models.get(["name": name]) == nil)
    await node.stop()
  }

  @Test(arguments: [false, true]) func anOperationReplies(isClient: Bool) async throws {
    struct Counter: Codable { var name: String, value: Int }
    let schema = """
      {"namespace": "t", "collections": [{"name": "counter", "schema": "@t/counter", "key": ["name"]}],
       "types": [{"name": "counter", "fields": [
         {"name": "name", "type": "string", "required": true}, {"name": "value", "type": "int"}]}],
       "operations": [{"name": "next", "requestType": "string", "replyType": "uint", "program": {"name": "p", "version": 1}}]}
      """
    var configuration = DatabaseNode.Configuration(directory: folder.path + "/a", schema: schema)
    (configuration.listen, configuration.writers) = ([.tcp(host: "127.0.0.1", port: 0)], [writer.publicKey])
    configuration.operations["p@1"] = OperationHandler(replying: { (name: String, records) in
      let value = try records.get(["name": name], in: "counter", as: Counter.self)?.value ?? 0
      return ([.put(Counter(name: name, value: value + 1), in: "counter")], name == "bad" ? -1 : value)
    })
    let node = try await DatabaseNode.start(configuration)
    let database = try await door(node, isClient: isClient)
    var replies: [Int] = []
    for key in ["a", "b", "a"] {
      replies.append(try await database.once(key).perform("next", "n", returning: Int.self))
    }
    #expect(try await replies + [database.perform("next", "n", returning: Int.self)] == [0, 1, 0, 2])
    #expect(
      await failure { _ = try await database.perform("next", "bad", returning: Int.self) }?.cause?.code == "BAD_ANSWER")
    await #expect(throws: RecordError.self) { try await database.perform("put-counter", "n", returning: Int.self) }
    await node.stop()
  }

  @Test func aBinaryMethodRefusesJSON() async throws {
    let node = try await start(schema: nil)
    let client = try await RegistryClient.connect(to: node.addresses[0], keyPair: writer)
    let text = "{\"name\":\"\(String(repeating: "A small model, ", count: 40))\"}"
    for method in ["put-entry", "ensure-entry", "rename-entry", "delete-entry", "get-entry"] {
      for blank in ["", " ", "\n"] {
        let error = await failure { _ = try await client.connection.call(method, Array((blank + text).utf8)) }
        #expect(error?.description == "DECODING_ERROR: The request is JSON, but this method requires a binary request")
      }
    }
    #expect(try await client.list().entries.isEmpty)
    // Its length is the byte of a tab.
    #expect(try await client.get("{\"id\":17}") == nil)
    await node.stop()
  }

  @Test func anotherDatabaseMayHaveEntries() async throws {
    let node = try await start(
      schema: DatabaseNodeTests.schema().replacing(
        "{\"name\": \"item\", \"schema", with: "{\"name\": \"entry\", \"schema"
      ).replacing("\"collection\": \"@shop/item", with: "\"collection\": \"@shop/entry"))
    let client = try await RegistryClient.connect(to: node.addresses[0], keyPair: writer)
    try await client.call("put-entry", json: ["id": 1, "owner": "ann", "big": 0])
    #expect(try await client.collection("entry", of: Item.self).get(["id": 1]) == Item(id: 1, owner: "ann"))
    await node.stop()
  }

  @Test(arguments: [false, true]) func aTypeThatLacksFieldsKeepsThem(isClient: Bool) async throws {
    let node = try await start()
    let database = try await door(node, isClient: isClient)
    let (items, olds) = (
      try await database.collection("item", of: Item.self), try await database.collection("item", of: OldItem.self)
    )
    try await items.put(full)
    let old = try #require(try await olds.get(["id": 1]))
    try await items.update(["id": 1]) { $0.count = 4 }
    let new = OldItem(id: 1, owner: "bob", note: nil, parts: [Label(label: "b"), Label(label: "a"), Label(label: "c")])
    let replays = Atomic(0)
    for _ in 1...2 {
      try await olds.once("k") { replays.add(1, ordering: .relaxed) }.put(new, if: .unchanged(old), wait: .signed)
      try await items.update(["id": 1]) { $0.count += 1 }
    }
    #expect(replays.load(ordering: .relaxed) == 1)
    var wanted = Item(id: 1, owner: "bob", count: 6, parts: full.parts.reversed() + [Part(size: 0, label: "c")], big: 9)
    #expect(try await items.get(["id": 1]) == wanted)

    #expect(await failure { try await olds.put(new, if: .unchanged(old)) }?.kind == .conditionFailed)
    await #expect(throws: RecordError.self) { try await olds.update(["id": 1]) { $0.parts[1].label = "z" } }
    let changed = try await olds.update(["id": 1]) { $0.parts.remove(at: 1) }
    wanted.parts.remove(at: 1)
    #expect(try await items.get(["id": 1]) == wanted)
    #expect(await failure { try await olds.update(["id": 2]) { _ in } }?.cause?.code == "NO_SUCH_RECORD")
    await #expect(throws: RecordError.self) { try await olds.once("k").update(["id": 1]) { _ in } }
    try await olds.reading(.signed).delete(["id": 1], if: .unchanged(changed), wait: .signed)
    #expect(try await items.get(["id": 1]) == nil)
    await node.stop()
  }

  @Test(arguments: [WriteWait.auto, .stored]) func aPlainPutKeepsTheFieldsThatItsTypeLacks(wait: WriteWait) async throws
  {
    struct Note: Encodable { var id: UInt, owner: String, note: String? }
    let node = try await start()
    let database = try await door(node, isClient: true)
    let (items, olds) = (
      try await database.collection("item", of: Item.self), try await database.collection("item", of: OldItem.self)
    )
    try await items.put(full)
    try await olds.put(OldItem(id: 1, owner: "bob", note: nil, parts: [Label(label: "b")]), wait: wait)
    var wanted = Item(id: 1, owner: "bob", count: 3, parts: [full.parts[1]], big: 9)
    #expect(try await items.get(["id": 1]) == wanted)
    try await database.write([.put(Note(id: 1, owner: "eve", note: "x"), in: "item")], wait: wait)
    try await database.write([.put(Note(id: 1, owner: "cy", note: nil), in: "item")], wait: wait)
    wanted.owner = "cy"
    #expect(try await items.get(["id": 1]) == wanted)
    let old = OldItem(id: 1, owner: "cy", note: nil, parts: [Label(label: "b")])
    #expect(try await olds.put(old, returning: Item.self) == wanted)
    await #expect(throws: RecordError.self) {
      try await olds.put(OldItem(id: 1, owner: "cy", note: nil, parts: [Label(label: "z")]), wait: wait)
    }
    // A new record has no stored value for the required field that the type lacks.
    await #expect(throws: RPCError.self) {
      try await olds.put(OldItem(id: 2, owner: "new", note: nil, parts: []), wait: wait)
    }
    await node.stop()
  }

  @Test func aPlainPutLosesNoSumThatOthersAddMeanwhile() async throws {
    let node = try await start()
    let (items, olds) = (
      try await node.collection("item", of: Item.self), try await node.collection("item", of: OldItem.self)
    )
    try await items.put(Item(id: 1, owner: "ann"))
    let adding = Task { for _ in 1...30 { try await items.patch(["id": 1], add: ["count": 1]) } }
    for round in 1...30 { try await olds.put(OldItem(id: 1, owner: "\(round)", note: nil, parts: [])) }
    try await adding.value
    #expect(try await items.get(["id": 1]) == Item(id: 1, owner: "30", count: 30))
    await node.stop()
  }

  private static let orders = """
    {"namespace": "s", "collections": [{"name": "order", "schema": "@s/order", "key": ["id"]}], "types": [
      {"name": "state", "enum": ["open", "paid"]},
      {"name": "line", "fields": [{"name": "item", "type": "string"}, {"name": "count", "type": "uint"}, {"name": "price", "type": "uint"}]},
      {"name": "order", "fields": [{"name": "id", "type": "uint", "required": true}, {"name": "at", "type": "date"},
        {"name": "state", "type": "@s/state"}, {"name": "extra", "type": "json"}, {"name": "lines", "type": "@s/line", "array": true}]}]}
    """

  @Test func fieldsThatItemsLackStayWithTheirItems() async throws {
    struct Line: Codable, Hashable { var item: String, count: Int }
    struct Listed: Codable { var id: Int, lines: [Line] }
    struct Bag: Codable { var id: Int, lines: Set<Line> }
    let node = try await start(schema: Self.orders)
    try await node.call(
      "put-order", json: ["id": 1, "lines": [["item": "a", "price": 100], ["item": "b", "price": 200]]])
    let orders = try await node.collection("order", of: Listed.self)
    try await orders.update(["id": 1]) {
      $0.lines = [Line(item: "b", count: 2), Line(item: "c", count: 3), Line(item: "a", count: 1)]
    }
    await #expect(throws: RecordError.self) { try await orders.update(["id": 1]) { $0.lines[2].item = "z" } }
    await #expect(throws: RecordError.self) {
      try await node.collection("order", of: Bag.self).update(["id": 1]) { $0.lines.insert(Line(item: "d", count: 1)) }
    }
    let lines = try await node.call("get-order", json: ["id": 1])["lines"]?.array ?? []
    #expect(lines.map { $0["price"] } == [200, 0, 100] && lines.map { $0["count"] } == [2, 3, 1])
    await node.stop()
  }

  /// It lets its value code itself.
  @propertyWrapper struct Wrapper<Value: Codable & Equatable & Sendable>: Codable, Equatable {
    var wrappedValue: Value
    init(wrappedValue: Value) { self.wrappedValue = wrappedValue }
    init(from decoder: any Decoder) throws { wrappedValue = try Value(from: decoder) }
    func encode(to encoder: any Encoder) throws { try wrappedValue.encode(to: encoder) }
  }

  @Test func wrappedDatesAndValuesThatAreNotStoredComeBack() async throws {
    enum State: String, Codable { case open, paid }
    struct Order: Codable, Equatable {
      var id = 1, extra = 0
      @Wrapper var at = Date(timeIntervalSince1970: 1_700_000_000)
      var state: State?
    }
    let node = try await start(schema: Self.orders)
    let orders = try await node.collection("order", of: Order.self)
    try await orders.put(Order(extra: 7))
    #expect(try await node.call("get-order", json: ["id": 1])["at"] == 1_700_000_000_000)
    await #expect(throws: RPCError.self) { try await orders.put(Order()) }
    _ = try await node.call("put-order", json: ["id": 1, "at": 1_700_000_000_000])
    #expect(try await orders.get(["id": 1]) == Order())
    await node.stop()
  }

  @Test func noUpdateIsLost() async throws {
    let first = try await start()
    let second = try await start("b", join: first.invite())
    try await first.collection("item", of: Item.self).put(full, wait: .signed)
    try await withThrowingTaskGroup(of: Item.self) { group in
      for node in [first, second, first, second, first, second] {
        group.addTask { try await node.collection("item", of: Item.self).update(["id": 1]) { $0.count += 1 } }
      }
      try await group.waitForAll()
    }
    #expect(try await second.collection("item", of: Item.self).reading(.fresh).get(["id": 1])?.count == 9)
    await second.stop()
    await first.stop()
  }

  @Test(arguments: [false, true]) func aLoneNodeTellsOfTheRefusalThatItExpects(isClient: Bool) async throws {
    let first = try await start()
    let second = try await start("b", join: first.invite())
    for _ in 1...2 { try await second.collection("item", of: Item.self).put(full, wait: .signed) }
    let items = try await door(first, isClient: isClient).collection("item", of: Item.self)
    #expect(try await items.reading(.fresh).get(["id": 1])?.count == 3)
    await second.stop()
    let refusals = Atomic(0)
    for (amount, expected) in [(2, 0), (400, 1)] {
      let sales = items.once("sale", onReplay: {}, onExpectedRefusal: { refusals.add(1, ordering: .relaxed) })
      let ticket = try await sales.patch(
        ["id": 1], add: ["count": -Double(amount)], if: [.gte("count", amount)], wait: .stored)
      #expect(ticket.object?.keys == ["writer", "length"])
      #expect(refusals.load(ordering: .relaxed) == expected)
    }
    #expect(try await items.reading(.local).get(["id": 1])?.count == 1)
    await first.stop()
  }

  @Test func datesOfEarlierProgramsStayWhereAFieldTookThem() async throws {
    struct Timed: Codable, Equatable { var size: Date }
    struct Holder: Codable, Equatable { var id: UInt = 1, owner = "", big = 0, count: Date, parts: [Timed] }
    let node = try await start()
    let date = Date(timeIntervalSince1970: 1_700_000_000.5)
    let holder = Holder(count: date, parts: [Timed(size: date)])
    try await node.write([.put(holder, in: "item")])
    let json = try await node.call("get-item", json: ["id": 1])
    #expect(json["count"] == 1_700_000_000_500 && json["parts"]?[0]?["size"] == 721_692_800.5)
    #expect(try await node.collection("item", of: Holder.self).get(["id": 1]) == holder)
    await node.stop()
  }

  @Test(arguments: [false, true]) func listsAreCountedAndLimited(isClient: Bool) async throws {
    let node = try await start()
    try await node.write((0..<2_500).map { .put(Item(id: $0, owner: $0 % 5 == 0 ? "ann" : "bob"), in: "item") })
    let items = try await door(node, isClient: isClient).collection("item", of: Item.self)
    #expect(try await items.list().count() == 2_500)
    #expect(try await items.list(index: "by-owner", eq: ["owner": "ann"]).count() == 500)
    #expect(try await items.list(gt: ["id": 9_000]).count() == 0)
    for count in [0, 3, 100, 130] {
      let list = items.list(reverse: true).limit(count)
      #expect(try await list.reduce(into: []) { $0.append($1.id) } == (0..<UInt(count)).map { 2_499 - $0 })
      #expect(try await list.count() == count)
    }
    await node.stop()
  }

  @Test(arguments: [false, true]) func writesMergeSwapAndReturnTheirRecords(isClient: Bool) async throws {
    struct Job: Codable, Equatable { var id: String? = nil, tries = 0, state: [String: Int] }
    let node = try await start(
      schema: """
        {"namespace": "q", "collections": [{"name": "job", "schema": "@q/job", "key": ["id"]}], "types": [{"name": "job", "fields": [
          {"name": "id", "type": "string", "required": true, "fill": "id"}, {"name": "tries", "type": "uint"}, {"name": "state", "type": "json"}]}]}
        """)
    let jobs = try await door(node, isClient: isClient).collection("job", of: Job.self)
    let job = try await jobs.once("new").put(Job(state: ["a": 1]), returning: Job.self)
    let key: RecordKey = ["id": try #require(job.id)]
    for _ in 1...2 {
      #expect(try await jobs.once("try").patch(key, add: ["tries": 1], returning: Job.self).tries == 1)
      try await jobs.patch(key, add: ["tries": 10])
    }
    #expect(try await jobs.once("new").put(Job(state: ["a": 1]), returning: Job.self) == job)
    try await jobs.patch(key, set: ["state": ["b": 2, "c": 3]], if: [.eq("state", job.state)])
    #expect(await failure { try await jobs.merge(key, [:], if: [.eq("state", job.state)]) }?.kind == .conditionFailed)
    let merged = try await jobs.merge(key, ["state": ["b": .null, "d": 4]], if: [.gt("tries", 1)], returning: Job.self)
    #expect(merged == Job(id: job.id, tries: 21, state: ["c": 3, "d": 4]))
    await node.stop()
  }

  @Test(arguments: [false, true]) func optionalsAreKeptFilteredAndPatched(isClient: Bool) async throws {
    struct Day: Codable, Equatable { var day: Date, low: Double?, note: String? }
    let node = try await start(
      schema: """
        {"namespace": "w", "collections": [{"name": "day", "schema": "@w/day", "key": ["day"]}], "types": [{"name": "day", "fields": [
          {"name": "day", "type": "date", "required": true}, {"name": "low", "type": "float64?"}, {"name": "note", "type": "string?"}]}]}
        """)
    let all = [nil, 0, -12, -10.5].enumerated().map {
      Day(day: Date(timeIntervalSince1970: Double($0)), low: $1, note: "")
    }
    let days = try await door(node, isClient: isClient).collection("day", of: Day.self)
    for day in all { try await days.put(day) }
    func found(_ list: Records<Day>.List) async throws -> [Day] { try await list.reduce(into: []) { $0.append($1) } }
    #expect(try await found(days.list()) == all)
    #expect(try await found(days.list(reverse: true).where(.lt("low", -10)).sorted(by: "low")) == [all[3], all[2]])
    #expect(try await found(days.list().where(.missing("low"))) == [all[0]])
    #expect(try await days.list().where(.gt("day", all[1].day)).explain()["readsAll"] == false)
    let key: RecordKey = ["day": all[1].day]
    try await days.patch(key, clear: ["note"], add: ["low": -1.5], if: [.gte("low", 0)], wait: .signed)
    #expect(
      await failure { try await days.patch(key, set: ["note": "x"], if: [.gte("low", 0)]) }?.kind == .conditionFailed)
    #expect(try await days.get(key) == Day(day: all[1].day, low: -1.5, note: nil))
    await node.stop()
  }

  @Test(arguments: [false, true]) func changesGoOnFromAPosition(isClient: Bool) async throws {
    func texts(_ changes: Records<Item>.Changes, _ count: Int) async throws -> [(text: String, position: String)] {
      try await changes.prefix(count).reduce(into: []) { all, change in
        switch change.kind {
        case .put(let item): all.append((item.owner, change.position))
        case .delete(let key): all.append((key.text(), change.position))
        case .reset: all.append(("reset", change.position))
        }
      }
    }
    let node = try await start()
    let items = try await door(node, isClient: isClient).collection("item", of: Item.self)
    try await items.put(Item(id: 1, owner: "ann"), wait: .signed)
    let changes = try await items.changes()
    async let live = texts(changes, 3)
    try await items.put(Item(id: 2, owner: "bob"), wait: .signed)
    try await items.delete(["id": 1])
    try await items.put(Item(id: 2, owner: "eve"))
    let seen = try await live
    #expect(seen.map(\.text) == ["bob", "{\"id\":1}", "eve"])
    #expect(try await texts(items.changes(after: seen[0].position), 2).map(\.text) == ["{\"id\":1}", "eve"])
    #expect(try await items.list().at(changes.position).reduce(into: []) { $0.append($1.owner) } == ["ann"])
    #expect(await failure { _ = try await texts(changes.keys(startingWith: "1"), 1) }?.kind == .fault)
    #expect(try await texts(items.changes(after: "0"), 2).map(\.text) == ["ann", "bob"])
    #expect(try await texts(items.changes(after: "5-00000000"), 2).map(\.text) == ["reset", "ann"])
    #expect(await failure { _ = try await texts(items.changes(after: "x"), 1) }?.kind == .fault)
    let rest = Task { try await texts(items.changes(after: seen[2].position), 1) }
    await node.stop()
    #expect(await failure { _ = try await rest.value }?.kind == .unavailable)
  }

  @Test(arguments: [false, true]) func aCancelledTaskEndsAtOnce(isClient: Bool) async throws {
    let (first, schema) = (try await start(), DatabaseNodeTests.schema())
    let second = try await start("b", schema: schema, join: first.invite())
    try await eventually("two indexers") { try await first.members().count(where: \.isIndexer) == 2 }
    let items = try await door(first, isClient: isClient).collection("item", of: Item.self)
    try await items.put(full, wait: .signed)
    let changes = try await items.changes()
    await second.stop()

    let unsent = Task {
      withUnsafeCurrentTask { $0?.cancel() }
      await #expect(throws: CancellationError.self) { try await items.put(Item(id: 2, owner: "")) }
      await #expect(throws: CancellationError.self) { for try await _ in items.list() {} }
    }
    _ = await unsent.value
    let waits = [
      Task { _ = try await items.put(Item(id: 3, owner: ""), wait: .signed) },
      Task { for try await change in changes { Issue.record("\(change) is not signed") } },
    ]
    try await eventually("the write") { try await items.reading(.local).get(["id": 3]) != nil }
    for task in waits {
      task.cancel()
      await #expect(throws: CancellationError.self) { try await task.value }
    }
    #expect(try await items.reading(.local).get(["id": 2]) == nil)
    await first.stop()
  }

  @Test func theNextVersionChangesTheSchema() async throws {
    struct NewItem: Codable, Equatable { var id: UInt, seen: Date? }
    let next = DatabaseNodeTests.schema(more: #", {"name": "seen", "type": "date"}"#).replacing(
      #""indexes": [{"name": "by-owner", "collection": "@shop/item", "key": ["owner"]}"#,
      with: #""indexes": [{"name": "by-owner", "collection": "@shop/item", "key": ["owner"]},"#
        + #"{"name": "by-note", "collection": "@shop/item", "key": ["note"]}"#)
    let old = try await start()
    let items = try await old.collection("item", of: Item.self)
    let early = try await old.collection("item", of: NewItem.self)
    try await old.write((1...600).map { .put(Item(id: $0, owner: "ann", note: "n"), in: "item") }, wait: .signed)
    let new = try await start("b", schema: next, join: old.invite(), migrates: true)
    let news = try await new.collection("item", of: NewItem.self)
    #expect(try await news.list(index: "by-note", eq: ["note": "n"]).count() == 600)

    let date = Date(timeIntervalSince1970: 1_700_000_000)
    try await news.update(["id": 1]) { $0.seen = date }
    try await items.update(["id": 1]) { $0.owner = "bob" }
    #expect(try await early.get(["id": 1])?.seen == date)
    await old.stop()
    try await start(migrates: true).stop()
    await new.stop()
    let narrower = next.replacing("\"date\"", with: "\"uint\"")
    let error = await #expect(throws: DatabaseNode.StartError.self) {
      try await start("b", schema: narrower, migrates: true)
    }
    #expect(error?.description.contains("seen") == true)
  }

  @Test func aNewOperationWaitsForItsHandlerAtAllMembers() async throws {
    let next = DatabaseNodeTests.schema().replacing(#""version": 1}"#, with: #""version": 2}"#)
    func upgraded(_ name: String, join: String? = nil, migrates: Bool) async throws -> DatabaseNode {
      var configuration = DatabaseNode.Configuration(directory: folder.path + "/" + name, schema: next, join: join)
      (configuration.listen, configuration.name) = ([.tcp(host: "127.0.0.1", port: 0)], name)
      configuration.operations["move@2"] = OperationHandler { (_: Label, _) in [] }
      configuration.migrates = migrates
      return try await DatabaseNode.start(configuration)
    }
    let old = try await start()
    let token = try await old.invite()
    let error = await #expect(throws: DatabaseNode.StartError.self) {
      try await upgraded("b", join: token, migrates: true)
    }
    #expect(error?.description.hasSuffix("a lacks move@2") == true)
    await old.stop()
  }

  @Test func membersAreInvitedListedAndRemoved() async throws {
    let first = try await start()
    let second = try await start("b", join: first.invite(votes: false))
    try await eventually("its card") { try await first.members().allSatisfy { $0.isUp && $0.name != nil } }
    let client = try await door(first, isClient: true)
    let members = try await client.members().sorted { $0.name ?? "" < $1.name ?? "" }
    #expect(members.map(\.name) == ["a", "b"] && members.map(\.isIndexer) == [true, false])
    let health = try await client.health()
    #expect(health.isReady && health.problems.isEmpty)
    #expect(await failure { try await client.removeMember(members[1].key) }?.cause?.code == "NOT_AUTHORIZED")
    #expect(await failure { try await first.removeMember(members[0].key) }?.cause?.code == "LAST_INDEXER")
    #expect(await failure { _ = try await first.invite(lifetime: .zero) }?.kind == .fault)
    try await first.removeMember(members[1].key, wait: .signed)
    #expect(try await first.members() == [members[0]])
    await second.stop()
    await first.stop()

    let hidden = try await DatabaseNode.start(.init(directory: folder.path + "/hidden"))
    #expect(await failure { _ = try await hidden.invite() }?.description.hasSuffix("listen on a TCP address") == true)
    await hidden.stop()
  }
}
