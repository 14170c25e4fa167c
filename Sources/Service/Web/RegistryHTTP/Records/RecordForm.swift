import CompactEncoding
import Corestore
import HTTP
import HypercoreCrypto
import JSON
import Registry
import SchemaJSON

/// A collection as a path shows it: how its keys and records are read from addresses and bodies.
struct RecordForm: Sendable {
  let collection: RecordCollection
  /// The path of the list.
  let path: String
  /// Whether it has the released form of `/entries`; see ``EntryPaths``.
  var isEntries = false
  /// For a list of `/entries`: the collection with the indexes that the operator has added.
  var extendedCollection: RecordCollection?

  /// - Parameter segments: one text for each field of the key.
  func key(_ segments: [String]) throws(FormError) -> Value {
    try collection.key(
      .object(JSONObject(zip(collection.key, segments).map { ($0.path, collection.json($1, for: $0)) })))
  }

  /// Reads the body of a request, which need not repeat the key.
  func change(_ kind: Change.Kind, _ request: HTTPRequest, key: Value) throws -> Change {
    guard var object = try JSONBody.parse(request, isFlat: isEntries).object else {
      throw Refusal.badRequest("\(isEntries ? "an entry" : "a record") must be a JSON object")
    }
    let named = try collection.keyJSON(key)
    for field in collection.key where object[field.path] == nil { object[field.path] = named[field.path] }
    let merges = kind == .patch && JSONBody.isMergePatch(request)
    let change = try Change(
      kind, merges ? collection.patch(merging: .object(object)) : .object(object), in: collection, Self.stamp)
    // Values are compared, since keys and members of enums have several spellings.
    for field in collection.key where field.value(in: change.value) != field.value(in: key) {
      throw Refusal.badRequest(
        "the key field \(field.path) is \(object[field.path] ?? .null) in the "
          + "body, but \(named[field.path] ?? .null) in the URL")
    }
    return change
  }

  static var stamp: Stamp { Stamp(at: SystemClock.milliseconds()) }

  /// The address of a record.
  func path(of record: Value) throws -> String {
    let json = try collection.keyJSON(record)
    return ([path] + collection.key.compactMap { json[$0.path] }.map { RequestTarget.encode($0.string ?? $0.text()) })
      .joined(separator: "/")
  }

  /// The ETag of a record, which depends on its content alone.
  func tag(_ record: Value) throws -> String { "\"\(ViewState.hash(Blake2b.hash(try collection.bytes(record))))\"" }

  /// A record in messages: `order 17`.
  func name(_ key: Value) -> String {
    let json = try? collection.keyJSON(key)
    let parts = collection.key.compactMap { json?[$0.path] }.map { $0.string ?? $0.text() }
    return "\(collection.name) \(parts.joined(separator: "/"))"
  }

  var missingCode: String { isEntries ? "NO_SUCH_ENTRY" : "NO_SUCH_RECORD" }
}
