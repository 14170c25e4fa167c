import CompactEncoding
import HTTP
import HypercoreCrypto
import Hyperschema
import JSON
import Registry
import SchemaJSON

/// A collection as a path shows it: how its keys and records are read from addresses and bodies.
struct RecordForm: Sendable {
  let collection: RecordCollection
  let types: SchemaTypes
  /// The path of the list.
  let path: String
  /// Whether it has the released form of `/entries`; see ``EntryPaths``.
  var isEntries = false

  /// The fields that a parameter can name, with their types: those with a single value, and those of indexes.
  var fields: [(path: String, type: String)] {
    let plain = (types.structure(collection.type)?.fields ?? []).filter {
      $0.array != true && $0.record != true && types.structure($0.type) == nil
    }
    var found = plain.map { (path: $0.name, type: $0.type) }
    for field in collection.indexes.flatMap(\.key) where !found.contains(where: { $0.path.isExactly(field.path) }) {
      found.append((field.path, field.type))
    }
    return found
  }

  /// What a text in an address stands for: itself if the type takes it, otherwise a number, true or false.
  func json(_ text: String, as type: String) -> JSON {
    guard (try? types.value(.string(text), type, isStrict: true)) == nil,
      let parsed = try? JSON(parsingExactly: Array(text.utf8)), parsed.double != nil || parsed.bool != nil
    else { return .string(text) }
    return parsed
  }

  /// - Parameter segments: one text for each field of the key.
  func key(_ segments: [String]) throws(FormError) -> Value {
    try collection.key(.object(JSONObject(zip(collection.key, segments).map { ($0.path, json($1, as: $0.type)) })))
  }

  /// Reads the body of a request, which need not repeat the key.
  func record(_ request: HTTPRequest, key: Value) throws -> Value {
    guard var object = try JSONBody.parse(request, isFlat: isEntries).object else {
      throw Refusal.badRequest("\(isEntries ? "an entry" : "a record") is a JSON object")
    }
    let named = try collection.keyJSON(key)
    for field in collection.key where object[field.path] == nil { object[field.path] = named[field.path] }
    let record = try collection.record(.object(object))
    // Values are compared, since keys and members of enums have several spellings.
    for field in collection.key where field.value(in: record) != field.value(in: key) {
      throw Refusal.badRequest(
        "the body has the \(field.path) \(object[field.path] ?? .null), the address \(named[field.path] ?? .null)")
    }
    return record
  }

  /// The tag of a record depends on its content alone.
  func tag(_ record: Value) throws -> String { "\"\(ViewState.hash(Blake2b.hash(try collection.bytes(record))))\"" }

  /// A record in messages: `order 17`.
  func name(_ key: Value) -> String {
    let json = try? collection.keyJSON(key)
    let parts = collection.key.compactMap { json?[$0.path] }.map { $0.string ?? $0.text() }
    return "\(collection.name) \(parts.joined(separator: "/"))"
  }

  var missingCode: String { isEntries ? "NO_SUCH_ENTRY" : "NO_SUCH_RECORD" }
}
