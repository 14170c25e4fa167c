import ByteCoding
import CompactEncoding
import Conflicts
import JSON
import Registry
import ToolKit

/// The record that arguments name.
struct NamedRecord {
  let definition: Definition
  let collection: RecordCollection
  let key: Value
  let json: JSON
  private let target: [UInt8]

  /// - Parameter words: a value or a JSON object; or the collection, and `VALUE` or `FIELD=VALUE` for each field.
  init(_ words: [String], collection name: String?, in definition: Definition) throws {
    var words = words
    let all = definition.collections
    let name = name ?? (words.count > 1 ? words.removeFirst() : nil)
    guard
      let collection = name.map(definition.collection) ?? (all.count == 1 || definition.isRegistry ? all.first : nil)
    else {
      throw ToolError(
        .usage,
        name.map { "there is no collection \(SafeText.message($0))" }
          ?? "there are several collections: name one with --collection",
        hint: "the collections are: \(all.map(\.name).joined(separator: ", "))")
    }
    (self.definition, self.collection) = (definition, collection)
    do {
      json = try collection.key(in: Self.fields(words, collection))
      key = try collection.key(json)
    } catch {
      let fields = collection.key.map { "\($0.path) (\($0.type))" }.joined(separator: ", ")
      throw ToolError(
        .usage, "--record: \(error)", hint: "the key of the collection \(collection.name) consists of \(fields)")
    }
    target = try Change(.delete, collection, key).target()
  }

  private static func fields(_ words: [String], _ collection: RecordCollection) throws -> JSON {
    if words.count == 1, words[0].hasPrefix("{") { return try JSON(parsing: words[0]) }
    guard words.count == collection.key.count else {
      throw FormError("expected \(counted(collection.key.count, "value")) for the record's key, but got \(words.count)")
    }
    func setting(_ path: ArraySlice<Substring>, of old: JSON?, to value: JSON) -> JSON {
      guard let name = path.first.map(String.init) else { return value }
      var object = old?.object ?? JSONObject()
      object[name] = setting(path.dropFirst(), of: object[name], to: value)
      return .object(object)
    }
    var unnamed = words.filter { word in !collection.key.contains { word.hasPrefix($0.path + "=") } }[...]
    return try collection.key.reduce(JSON.null) { json, field in
      let named = words.first { $0.hasPrefix(field.path + "=") }.map { String($0.dropFirst(field.path.count + 1)) }
      guard let text = named ?? unnamed.popFirst() else {
        throw FormError("no value was given for the key field \(field.path)")
      }
      return setting(field.path.split(separator: ".")[...], of: json, to: collection.json(text, for: field))
    }
  }

  var text: String { "\(collection.name) \(json.text())" }

  func change(in write: LoggedWrite) -> Change? { write.changes?.first { (try? $0.target()) == target } }

  /// An operation without its changes of other records, which are only counted.
  func operation(of write: LoggedWrite) -> ShownOperation? {
    guard let (name, request) = definition.shown(write.message) else { return nil }
    guard let count = write.changes?.count, count > 1, let own = try? change(in: write)?.json(),
      var part = request.object
    else { return ShownOperation(name: name, request: request, definition: definition) }
    (part["changes"], part["otherChanges"]) = ([own], .integer(Int64(count - 1)))
    return ShownOperation(name: name, request: .object(part), definition: definition)
  }

  /// Whether an operation is about this record. For a program, that is taken to be so if its request has the key's
  /// values. A number may be any amount, so it counts only under a name like that of its field or collection.
  func isNamed(by write: LoggedWrite) -> Bool {
    func values(_ json: JSON, _ name: String = "") -> [(name: String, value: JSON)] {
      json.array?.flatMap { values($0, name) } ?? json.object?.flatMap { values($1, $0.lowercased()) } ?? [(name, json)]
    }
    switch write.operation {
    case .program(let program, let request):
      let given = values((try? definition.json(request, of: program)) ?? .null)
      return values(json).allSatisfy { field, value in
        let namesakes = given.filter { $0.name == field || $0.name.hasPrefix(collection.name) }
        return (namesakes.isEmpty && value.string != nil ? given : namesakes).contains { $0.value == value }
      }
    case .model(let operation):
      return collection.isEntries && [.moveRefs, .renameModel, .undelete, .showMain].contains(operation.kind)
        && operation.names.containsExactly(key["name"].string ?? "")
    default: return change(in: write) != nil
    }
  }

  /// The record at a length of the view; null if there is none.
  func value(in view: DatabaseView, at length: UInt64) throws -> JSON {
    guard let collection = try view.definition().collection(collection.fullName) else { return .null }
    return try view.signed(length).get(collection, key).map { try collection.json($0) } ?? .null
  }
}
