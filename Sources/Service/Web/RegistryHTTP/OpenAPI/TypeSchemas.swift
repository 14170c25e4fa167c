import CompactEncoding
import Hyperschema
import JSON
import Registry
import SchemaJSON

/// The JSON Schemas of the forms that `SchemaTypes` reads and writes.
struct TypeSchemas {
  /// A request may spell a value in several ways, and may have null for a missing one. An answer has one spelling.
  enum Direction { case request, answer }

  let components: Components
  let direction: Direction
  private let types: SchemaTypes
  /// Sets the subjects of these types apart from those of the database, which may have the same names.
  private let scope: String

  private static let callTypes = SchemaTypes(RegistrySpecification.callSchema)

  /// The types of the database.
  init(_ direction: Direction, _ components: Components) {
    (self.direction, self.components, types, scope) = (direction, components, components.definition.types, "")
  }

  /// The types of a built-in method whose request or reply has this type.
  init(_ direction: Direction, _ components: Components, ofCallType type: String) {
    let isShared = components.definition.isRegistry && RegistrySpecification.schema.types[type] != nil
    (self.direction, self.components) = (direction, components)
    (types, scope) = isShared ? (components.definition.types, "") : (Self.callTypes, "calls/")
  }

  func schema(_ type: String) -> JSON {
    let subject = scope + type + (direction == .request ? " input" : "")
    switch types.kind(of: type) {
    case nil: return primitive(type)
    case .alias(let target, _): return schema(target)
    case .enumeration(let keys): return enumeration(keys, subject: scope + type)
    case .array(let element): return components.named(subject) { JSONSchema.array(item(element)) }
    case .record(_, let value): return components.named(subject) { JSONSchema.map(item(value)) }
    case .structure(let structure): return components.named(subject) { object(structure.fields) }
    // No database has such types.
    case .external, .versioned: return JSONSchema.anything
    }
  }

  /// - Parameter optional: the required fields that may be left out all the same.
  func object(_ fields: [FieldDefinition], optional: [String] = []) -> JSON {
    let members = fields.map { ($0.name, schema($0)) }
    let required = fields.filter { $0.required == true && !optional.containsExactly($0.name) }
    guard direction == .answer else { return JSONSchema.closedObject(members, required: required.map(\.name)) }
    // An answer leaves out a member whose value is null.
    return JSONSchema.object(members, required: required.filter { $0.array == true || !mayBeNull($0.type) }.map(\.name))
  }

  func schema(_ field: FieldDefinition) -> JSON {
    let value = field.array == true ? JSONSchema.array(item(field.type)) : schema(field.type)
    return direction == .request && field.required != true ? JSONSchema.orNull(value) : value
  }

  /// A value in a path or a query, where everything is text and nothing is nested.
  func parameter(_ type: String) -> JSON {
    if case .alias(let target, _)? = types.kind(of: type) { return parameter(target) }
    if case .enumeration? = types.kind(of: type) { return schema(type) }
    guard types.isPrimitive(type), case let plain = primitive(type) else { return JSONSchema.text }
    return plain["anyOf"] != .none || !["array", nil].contains(plain["type"]?.string) ? plain : JSONSchema.text
  }

  private func item(_ type: String) -> JSON {
    direction == .answer && mayBeNull(type) ? JSONSchema.orNull(schema(type)) : schema(type)
  }

  private func mayBeNull(_ type: String) -> Bool {
    if case .alias(let target, _)? = types.kind(of: type) { return mayBeNull(target) }
    return types.isPrimitive(type)
      && [.optionalBuffer, .json, .rawJSON, .ndjson, .any].contains(Primitive(rawValue: type))
  }

  private func enumeration(_ definition: EnumDefinition, subject: String) -> JSON {
    let keys = definition.keys.map(\.key)
    guard definition.strings != true else { return components.named(subject) { JSONSchema.choice(keys) } }
    // An optional field without a value reads as 0.
    let number = JSONSchema.integer(0...Int64(clamping: definition.offset) + Int64(keys.count) - 1)
      .described(keys.enumerated().map { "\(definition.offset + $0): \($1)" }.joined(separator: ", "))
    return direction == .answer
      ? number : JSONSchema.either([components.named(subject) { JSONSchema.choice(keys) }, number])
  }

  // MARK: Built-in types

  private static let zBase32 = "[13-9a-km-uw-z]{51}[yo]"

  /// A key of 32 bytes.
  static func key(_ direction: Direction) -> JSON {
    JSONSchema.text(matching: zBase32 + (direction == .request ? "|[0-9a-fA-F]{64}" : ""))
  }

  private static func hex(byteCount: Int?) -> JSON {
    JSONSchema.text(matching: byteCount.map { "[0-9a-fA-F]{\(2 * $0)}" } ?? "([0-9a-fA-F]{2})*")
  }

  /// No integer has more than the 53 bits that JavaScript members compute with.
  private static func integer(bits: Int, isSigned: Bool) -> JSON {
    let count = Int64(1) << min(bits, 53)
    return JSONSchema.integer(isSigned ? -count / 2...count / 2 - 1 : 0...count - 1)
  }

  private func primitive(_ type: String) -> JSON {
    let bits = Int(type.filter(\.isNumber)) ?? 64
    guard let primitive = Primitive(rawValue: type) else {
      // What remains are the short fixed buffers, and the fields of one to seven bits.
      return shortFixedSize(ofType: type).map { Self.hex(byteCount: $0) } ?? Self.integer(bits: bits, isSigned: false)
    }
    switch primitive {
    case .uint, .uint8, .uint16, .uint24, .uint32, .uint40, .uint48, .uint56, .uint64, .uint32be, .uint64be:
      return Self.integer(bits: bits, isSigned: false)
    case .int, .int8, .int16, .int24, .int32, .int40, .int48, .int56, .int64:
      return Self.integer(bits: bits, isSigned: true)
    case .lexint: return Self.integer(bits: 32, isSigned: false)
    case .port: return Self.integer(bits: 16, isSigned: false)
    case .uint8array, .uint16array, .uint32array: return JSONSchema.array(Self.integer(bits: bits, isSigned: false))
    case .int8array, .int16array, .int32array: return JSONSchema.array(Self.integer(bits: bits, isSigned: true))
    case .float32, .float64: return JSONSchema.number
    case .float32array, .float64array: return JSONSchema.array(JSONSchema.number)
    case .biguint64, .biguint, .bigint64, .bigint:
      let digits = JSONSchema.text(matching: type.hasPrefix("bigint") ? "-?[0-9]+" : "[0-9]+")
      // An optional field without a value reads as the number 0.
      return JSONSchema.either([digits, direction == .answer ? JSONSchema.integer(0...0) : ["type": "integer"]])
    case .bool: return JSONSchema.flag
    case .string, .utf8, .ucs2, .utf16le, .ascii, .hex, .base64, .ip, .ipv4, .ipv6: return JSONSchema.text
    case .fixed32: return Self.key(direction)
    case .fixed64: return Self.hex(byteCount: 64)
    case .buffer, .optionalBuffer, .raw:
      return direction == .answer
        ? Self.hex(byteCount: nil) : JSONSchema.text(matching: "([0-9a-fA-F]{2})*|" + Self.zBase32)
    case .date:
      let time = Self.integer(bits: 64, isSigned: true).described("Milliseconds since 1970.")
      let text = JSONSchema.text.described("A date such as 2012-01-31 or 2012-01-31T08:00:00+01:00.")
      return direction == .answer ? time : JSONSchema.either([time, text])
    case .ipv4Address, .ipv6Address, .ipAddress:
      let members = [("host", JSONSchema.text), ("port", self.primitive("port")), ("family", JSONSchema.count)]
      return components.named("host and port") { JSONSchema.object(members, required: ["host", "port"]) }
    case .stringRecord: return components.named("text map") { JSONSchema.map(JSONSchema.text) }
    case .json, .rawJSON, .ndjson, .any, .none: return JSONSchema.anything
    }
  }
}
