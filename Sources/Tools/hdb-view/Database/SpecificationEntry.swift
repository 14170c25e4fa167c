import CompactEncoding
import HyperDB
import JSON
import ToolKit

struct SpecificationEntry {
  /// A field of a key, with its path in the record and its type. The path is nil when a map function returned the value
  /// itself.
  struct KeyField {
    var path: String?
    var type: String
  }

  /// A key field with the value that the user gave.
  typealias Term = (field: KeyField, value: Value)

  let definition: DatabaseEntry
  /// The collection itself, or the collection of the index.
  let collection: DatabaseEntry
  /// The key fields. For an index, they include the primary key at the end of its key.
  let key: [KeyField]
  private let types: FieldTypes

  init(_ definition: DatabaseEntry, _ specification: Specification) {
    self.definition = definition
    types = specification.types
    let owner = definition.index.flatMap { specification.database.definition[$0.collection] } ?? definition
    collection = owner
    let structure = owner.collection?.schema ?? ""
    let types = types
    func fields(_ paths: [String]) -> [KeyField] {
      paths.map { KeyField(path: $0, type: types.type(at: $0, in: structure) ?? "string") }
    }
    let primary = fields(owner.collection?.key ?? [])
    switch definition.index?.key {
    case nil: key = primary
    case .fields(let paths)?: key = fields(paths) + (definition.index?.unique == true ? [] : primary)
    case .mapped(let type, _)?: key = types.keyFields(ofMapped: type)
    }
  }

  var name: String { definition.fullName }
  var structure: String { collection.collection?.schema ?? "" }

  /// Parses `terms` to key fields, and appends them to `start` in the order of the key.
  ///
  /// A term is `field=value`, or only the value of the next field.
  func tuple(_ start: [Term], _ terms: [String]) throws -> [Term] {
    var given: [(name: String?, text: String)] = []
    for term in terms {
      if let sign = term.firstIndex(of: "="), key.contains(where: { $0.path?.isExactly(String(term[..<sign])) == true })
      {
        given.append((String(term[..<sign]), String(term[term.index(after: sign)...])))
      } else {
        given.append((nil, term))
      }
    }
    var result = start
    while !given.isEmpty {
      guard result.count < key.count else {
        throw misfit("too many values for the key of \(name): the value \(given[0].text) is extra")
      }
      let field = key[result.count]
      guard
        let next = given.firstIndex(where: {
          $0.name == nil || $0.name.map { ExactText($0) } == field.path.map { ExactText($0) }
        })
      else {
        throw misfit(
          "a value is missing for \(field.path ?? "an earlier field"): to give one field of the "
            + "key of \(name), you must also give all the key fields before it")
      }
      result.append((field, try types.value(given.remove(at: next).text, field.type, field.path ?? name)))
    }
    return result
  }

  /// Makes a partial record, or a single value, from key fields.
  func query(_ terms: [Term]) -> Value {
    if terms.count == 1, terms[0].field.path == nil { return terms[0].value }
    var object = JSONPath()
    for term in terms { object.set(term.value, at: term.field.path ?? "") }
    return object.value
  }

  /// Parses a primary key: its value, or a JSON object with its fields.
  func primaryKey(_ text: String) throws -> Value {
    guard text.utf8.first == UInt8(ascii: "{") else { return try primaryKey(terms: [text]) }
    let json: JSON
    do { json = try JSON(parsing: text) } catch {
      throw ToolError(.usage, "the record's key is not valid JSON: \(error)")
    }
    return try primaryKey(json)
  }

  /// The possible primary keys for a text, the most likely one first. A text such as `field=value` may itself be a
  /// value.
  func primaryKeys(_ text: String) throws -> [Value] {
    let named = try primaryKey(text)
    guard text.utf8.first != UInt8(ascii: "{"), text.utf8.contains(UInt8(ascii: "=")), key.count == 1,
      let value = try? types.value(text, key[0].type, name)
    else { return [named] }
    let whole = query([(key[0], value)])
    return whole == named ? [named] : [whole, named]
  }

  func primaryKey(terms: [String]) throws -> Value {
    let tuple = try tuple([], terms)
    if tuple.count == key.count { return query(tuple) }
    throw misfit("expected \(counted(key.count, "value")) for the record's key, but got \(tuple.count)")
  }

  private func primaryKey(_ json: JSON) throws -> Value {
    var object = JSONPath()
    for field in key {
      let path = field.path ?? ""
      let found = path.split(separator: ".").reduce(Optional(json)) { $0?[String($1)] }
      guard let found else { throw misfit("no value was given for the key field \(path)") }
      object.set(try types.value(found, field.type, path), at: path)
    }
    return object.value
  }

  private func misfit(_ text: String) -> ToolError {
    let fields = key.map { "\($0.path ?? "value") (\($0.type))" }.joined(separator: ", ")
    return ToolError(.usage, text, hint: "the key of \(name) consists of \(fields)")
  }
}

/// Makes an object from values at dotted paths.
struct JSONPath {
  private(set) var value = Value.object([])

  mutating func set(_ new: Value, at path: String) {
    value = Self.insert(new, path.split(separator: ".").map(String.init)[...], value)
  }

  private static func insert(_ new: Value, _ path: ArraySlice<String>, _ old: Value) -> Value {
    guard let name = path.first else { return new }
    var record = old.record ?? Record(members: [])
    record[name] = insert(new, path.dropFirst(), record[name])
    return .object(record)
  }
}
