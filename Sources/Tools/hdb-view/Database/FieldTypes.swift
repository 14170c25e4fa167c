import CompactEncoding
import HypercoreCrypto
import Hyperschema
import JSON
import SchemaJSON
import ToolKit

/// Uses the types of a schema to parse values from the command line and to print those of records.
struct FieldTypes {
  let schema: Schema
  private let types: [ExactText: TypeDefinition]

  init(_ schema: Schema) {
    self.schema = schema
    types = Dictionary(schema.definition.types.map { (ExactText($0.fullName), $0) }) { first, _ in first }
  }

  /// The fields of a struct, or of the latest version of a versioned type; empty for any other type.
  func fields(of name: String) -> [FieldDefinition] { schema.types.structure(name)?.fields ?? [] }

  /// The names of all members that values of a type can have, those of older versions included.
  func members(of name: String) -> [String] { schema.types.members(of: name) }

  func type(at path: String, in structure: String) -> String? {
    var type = structure
    for name in path.split(separator: ".") {
      guard let field = fields(of: type).first(where: { $0.name.isExactly(String(name)) }) else { return nil }
      type = field.type
    }
    return type
  }

  /// The key fields in the result of a map function.
  func keyFields(ofMapped type: JSON) -> [SpecificationEntry.KeyField] {
    if let name = type.string {
      let fields = fields(of: name)
      if fields.isEmpty { return [SpecificationEntry.KeyField(path: nil, type: name)] }
      return fields.map { SpecificationEntry.KeyField(path: $0.name, type: $0.type) }
    }
    return (type["fields"]?.array ?? []).map {
      SpecificationEntry.KeyField(path: $0["name"]?.string, type: $0["type"]?.string ?? "string")
    }
  }

  /// Resolves aliases: the name of a primitive or of a type that is not an alias.
  private func target(_ name: String) -> String { schema.types.target(of: name) }

  // MARK: Reading

  func value(_ text: String, _ type: String, _ name: String) throws -> Value {
    let type = target(type)
    if type == "bool" {
      if let value = ["true": true, "false": false][text] { return .bool(value) }
      throw misfit(text, "true or false", name)
    }
    if type == "date", !DateText.looksLikeYear(text), let time = Int64(text) { return .date(milliseconds: time) }
    if type.hasPrefix("float") {
      guard let number = Double(text), number.isFinite else { throw misfit(text, "a number", name) }
      return .number(type == "float32" ? Double(Float(number)) : number)
    }
    if Self.isNumber(type) {
      guard let number = Int64(text) else { throw misfit(text, "a number", name) }
      return .integer(number)
    }
    return try value(.string(text), type, name)
  }

  func value(_ json: JSON, _ type: String, _ name: String) throws -> Value {
    let type = target(type)
    switch type {
    case "fixed32":
      guard let key = json.string.flatMap({ try? KeyIdentifier.decode($0) }) else {
        throw misfit(json.string ?? json.text(), "a key", name)
      }
      return .fixed32(key)
    case "date":
      do { return .date(milliseconds: try json.integer ?? DateText.parse(json.string ?? json.text())) } catch {
        throw ToolError(.usage, "\(name): \(error)")
      }
    case "fixed8", "fixed16", "fixed24", "fixed64", "buffer":
      guard let bytes = json.string.flatMap({ Hex.decode($0) }) else {
        throw misfit(json.string ?? json.text(), "bytes in hex", name)
      }
      return .bytes(bytes)
    default: break
    }
    guard case .enumeration(let keys)? = types[type]?.kind, let text = json.string else { return Value(json) }
    guard let found = try schema.enumeration(type).first(where: { $0.key.isExactly(text) }) else {
      throw misfit(text, keys.keys.map(\.key).joined(separator: " or "), name)
    }
    return found.value
  }

  static func isNumber(_ type: String) -> Bool {
    type == "uint" || type == "int" || type == "port" || type == "lexint"
      || ["uint", "int"].contains { type.hasPrefix($0) && UInt8(type.dropFirst($0.count)) != nil }
  }

  private func misfit(_ text: String, _ expected: String, _ name: String) -> ToolError {
    ToolError(.usage, "the value of \(name) must be \(expected), not \(text)")
  }

  // MARK: Printing

  /// Converts a value to JSON. A fixed32 is written as a key in the chosen format, other bytes in hex. Without --json,
  /// a date is written as text.
  func json(_ value: Value, _ type: String, _ options: OutputOptions) -> JSON {
    let type = target(type)
    if type == "fixed32", let key = value.fixed32 { return .string(options.text(key)) }
    if type == "date", !options.json, let text = JSON(value).integer.flatMap(DateText.text) { return .string(text) }
    switch types[type]?.kind {
    case .array(let element)?:
      guard let items = value.array else { break }
      return .array(items.map { json($0, element, options) })
    case .record(_, let element)?:
      guard let record = value.record else { break }
      return .object(JSONObject(record.members.map { ($0, json($1, element, options)) }))
    case .versioned(let versions)?:
      let number = value["version"].unsigned ?? 0
      guard let choice = versions.first(where: { UInt64(max(0, $0.version)) >= number }) ?? versions.last else { break }
      return json(value, choice.type, options)
    case .structure(let structure)?:
      guard let record = value.record else { break }
      let fields = Dictionary(structure.fields.map { (ExactText($0.name), $0) }) { first, _ in first }
      var object = JSONObject()
      for (name, value) in record.members where value != .undefined {
        object[name] = fields[name].map { json(value, $0, options) } ?? JSON(value)
      }
      return .object(object)
    default: break
    }
    return JSON(value)
  }

  func json(_ value: Value, _ field: FieldDefinition, _ options: OutputOptions) -> JSON {
    if field.array == true, let items = value.array { return .array(items.map { json($0, field.type, options) }) }
    if field.record == true, let record = value.record {
      return .object(JSONObject(record.members.map { ($0, json($1, field.type, options)) }))
    }
    return json(value, field.type, options)
  }
}
