import ByteCoding
import DatabaseNode
import Definitions
import FoundationEssentials
import HypercoreCrypto
import JSON
import RegistryClient
import TestSupport
import Testing
import Transport

/// The values of Swift programs, beside what the tools show.
@Suite struct SwiftValueTests {
  enum Colour: String, Codable, CaseIterable { case red, green, blue }
  enum Level: Int, Codable, CaseIterable { case low = 1, high }
  struct Visit: Codable, Equatable { var at: Date, link: URL }

  struct Sample: Codable, Equatable {
    var id: UUID
    var text: String, note: String?
    var flag: Bool
    var tiny: Int8, whole: Int, wide: UInt64, huge: Int128
    var single: Float, double: Double
    var date: Date, stamp: Date, maybe: Date?
    var data: Data, key: Data, bytes: [UInt8], levels: [UInt8]
    var link: URL
    var price: Decimal, rate: Decimal
    var colour: Colour, name: Colour, level: Level
    var tags: Set<String>
    var visits: [Visit]
    var scores: [String: Int]
    var extra: [String: [Int]]
  }

  static let schema: String = {
    let fields = """
      id:string! text:string! note:string flag:bool tiny:int8 whole:int wide:biguint64! huge:bigint! single:float32 \
      double:float64 date:date stamp:int maybe:date data:buffer key:fixed32 bytes:buffer levels:uint8* link:string \
      price:string rate:float64 colour:@s/colour name:@s/name level:@s/level tags:string* visits:@s/visit* scores:@s/scores \
      extra:json
      """
    let items = fields.split(separator: " ").map { field -> JSON in
      let parts = field.split { ":!*".contains($0) }.map { JSON.string(String($0)) }
      return [
        "name": parts[0], "type": parts[1], "required": .bool(field.last == "!"), "array": .bool(field.last == "*"),
      ]
    }
    let description: JSON = [
      "namespace": "s",
      "types": [
        ["name": "colour", "enum": ["red", "green", "blue"]],
        ["name": "name", "enum": ["red", "green", "blue"], "strings": true],
        ["name": "level", "enum": ["low", "high"]],
        ["name": "visit", "fields": [["name": "at", "type": "date"], ["name": "link", "type": "string"]]],
        ["name": "scores", "record": true, "key": "string", "value": "int"],
        ["name": "sample", "fields": .array(items)],
      ],
      "collections": [["name": "sample", "schema": "@s/sample", "key": ["id"]]],
    ]
    return description.text()
  }()

  /// A value, and the JSON that other programs know it by.
  private func sample(_ random: inout SeededGenerator) throws -> (Sample, JSON) {
    func pick<T>(_ choices: T...) -> T { choices.randomElement(using: &random)! }
    func number(_ limit: Int) -> Int { pick(0, limit, -limit, Int.random(in: -limit...limit, using: &random)) }
    func date(_ milliseconds: Int) -> Date { Date(timeIntervalSince1970: Double(milliseconds) / 1000) }
    func json(_ number: Int) -> JSON { .integer(Int64(number)) }
    let digits = Array(Hex.encode(random.bytes(16)).uppercased())
    let id = [0..<8, 8..<12, 12..<16, 16..<20, 20..<32].map { String(digits[$0]) }.joined(separator: "-")
    let (times, count) = ((0..<3).map { _ in number(4_000_000_000_000) }, pick(0, 1, 3))
    let (bytes, key) = (random.bytes(count), random.bytes(32))
    let (link, price) = (
      pick("https://example.com/a?b=c%20d#e", "file:///a", "b/c"), pick("0", "-19.99", "1234567890.123456789012")
    )
    let colour = Int.random(in: 0..<3, using: &random)
    let value = Sample(
      id: try #require(UUID(uuidString: id)), text: pick("", "é\u{301}\n\"{😀", "plain"), note: pick(nil, "n"),
      flag: pick(true, false), tiny: Int8(number(127)), whole: number(1 << 51), wide: pick(0, .max, random.next()),
      huge: pick(.min, .max, 7), single: pick(0, 0.1, -3e38), double: pick(0, 0.1, 1e-300, -1e300),
      date: date(times[0]),
      stamp: date(times[1]), maybe: pick(nil, date(times[2])), data: Data(bytes), key: Data(key), bytes: bytes,
      levels: bytes, link: try #require(URL(string: link)), price: try #require(Decimal(string: price)),
      rate: try #require(Decimal(string: "0.25")), colour: Colour.allCases[colour], name: Colour.allCases[colour],
      level: pick(.low, .high), tags: Set(["c", "a", "b"].prefix(count)),
      visits: times.prefix(count).map { Visit(at: date($0), link: URL(string: link)!) },
      scores: pick([:], ["a": -1, "b": 0]), extra: ["list": Array(times.prefix(count))])
    var shown: [(String, JSON)] = [("id", .string(id)), ("text", .string(value.text)), ("flag", .bool(value.flag))]
    shown += [("tiny", json(Int(value.tiny))), ("whole", json(value.whole)), ("wide", .string("\(value.wide)"))]
    shown += [("huge", .string("\(value.huge)")), ("single", .double(Double(value.single)))]
    shown += [("double", .double(value.double)), ("date", json(times[0])), ("stamp", json(times[1]))]
    shown += [("key", .string(KeyIdentifier.encode(try #require(Fixed32(key))))), ("link", .string(link))]
    shown += [("levels", .array(bytes.map { json(Int($0)) })), ("price", .string(price)), ("rate", 0.25)]
    shown += [
      ("colour", json(colour + 1)), ("name", .string(value.name.rawValue)), ("level", json(value.level.rawValue)),
    ]
    shown += [("tags", .array(value.tags.sorted().map { .string($0) }))]
    shown += [("visits", .array(times.prefix(count).map { ["at": json($0), "link": .string(link)] }))]
    shown += [("scores", value.scores.isEmpty ? [:] : ["a": -1, "b": 0])]
    shown += [("extra", ["list": .array(times.prefix(count).map(json))])]
    shown += [("data", .string(Hex.encode(bytes))), ("bytes", .string(Hex.encode(bytes)))]
    if value.note != nil { shown.append(("note", "n")) }
    if value.maybe != nil { shown.append(("maybe", json(times[2]))) }
    return (value, .object(JSONObject(shown)))
  }

  @Test func valuesOfEveryTypeComeOutAsTheyWentIn() async throws {
    let (folder, writer) = (TemporaryDirectory(), Tester.keyPair)
    var configuration = DatabaseNode.Configuration(directory: folder.path + "/store", schema: Self.schema)
    (configuration.listen, configuration.writers) = ([.tcp(host: "127.0.0.1", port: 0)], [writer.publicKey])
    let node = try await DatabaseNode.start(configuration)
    let client = try await RegistryClient.connect(to: node.addresses[0], keyPair: writer)
    let doors = [
      try await node.collection("sample", of: Sample.self), try await client.collection("sample", of: Sample.self),
    ]
    var (random, expected) = (SeededGenerator(seed: 64), [JSON]())
    for round in 0..<60 {
      let (value, json) = try sample(&random)
      try await doors[round % 2].put(value)
      #expect(try await doors[1 - round % 2].get(["id": value.id]) == value)
      try await doors[round % 2].put(value, if: .unchanged(value))
      expected.append(json)
    }
    let arguments = ["--server", "\(node.addresses[0])", "list-sample"]
    let shown = try JSON(parsing: rpcCall(arguments).output)["records"]?.array ?? []
    expected.sort { $0["id"]?.string ?? "" < $1["id"]?.string ?? "" }
    #expect(shown.count == expected.count)
    for (record, wanted) in zip(shown, expected) { #expect(record.sortedByName.text() == wanted.sortedByName.text()) }
    await node.stop()
    withExtendedLifetime(folder) {}
  }
}
