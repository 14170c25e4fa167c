package import CompactEncoding
import HypercoreCrypto
package import Hyperschema
package import JSON

/// Converts values of a schema's types from and to JSON.
///
/// Some types have no form in JSON: a `fixed32` is a key in any of its forms, other bytes are hex, big integers are
/// decimal text, and a date is milliseconds since 1970, in input also a ``DateText``. Values of type `json` pass unchanged, including numbers of
/// any size. For other types, a number that the type cannot hold is refused. In input, the key of an enum may stand
/// for its number, and an optional field may be null. In output, members without a value are left out.
package struct SchemaTypes: Sendable {
  package let schema: Schema
  private let definitions: [ExactText: TypeDefinition]
  private let forms: [ExactText: StructForm]
  /// Whether the schema represents values of type `json` as text.
  private let hasJSONText: Bool

  /// Whether the values are for a database, whose members read `json` as JavaScript does.
  private let isStored: Bool

  /// Converts the values that a database stores. It refuses what it would have to round.
  package init(storing schema: Schema) { self.init(schema, isStored: true) }

  package init(_ schema: Schema) { self.init(schema, isStored: false) }

  private init(_ schema: Schema, isStored: Bool) {
    self.isStored = isStored
    // The schema may define its own type with this name.
    let isOwn = schema.definition.types.contains { $0.fullName == "json" }
    let other =
      isOwn || isStored
      ? nil : try? Schema(schema.definition.withJSONAsText, dialect: schema.dialect, options: schema.options)
    hasJSONText = other != nil
    self.schema = other ?? schema
    let definitions = Dictionary(schema.definition.types.map { (ExactText($0.fullName), $0) }) { first, _ in first }
    self.definitions = definitions
    forms = definitions.compactMapValues {
      guard isStored, case .structure(let structure) = $0.kind else { return nil }
      return StructForm(structure) { definitions[$0] != nil }
    }
  }

  package func encoding(_ type: String) throws(SchemaError) -> Encoding {
    try schema.encoding(isText(ofJSON: type) ? "string" : type)
  }

  private func isText(ofJSON type: String) -> Bool { hasJSONText && type == "json" }

  /// The fields of a struct, also through an alias; nil for any other type.
  package func structure(_ type: String) -> StructDefinition? {
    switch definitions[type]?.kind {
    case .structure(let structure): structure
    case .alias(let target, _): structure(target)
    default: nil
    }
  }

  package func kind(of type: String) -> TypeDefinition.Kind? { definitions[type]?.kind }

  /// Whether the schema does not define a type with this name itself.
  package func isPrimitive(_ type: String) -> Bool { definitions[type] == nil }

  package func isText(_ type: String) -> Bool {
    if case .alias(let target, _)? = definitions[type]?.kind { return isText(target) }
    if case .enumeration? = definitions[type]?.kind { return true }
    switch Primitive(rawValue: type) {
    case .fixed32, .fixed64, .buffer, .optionalBuffer, .raw, .string, .utf8, .ascii, .hex, .base64, .ucs2, .utf16le,
      .ip,
      .ipv4, .ipv6, .biguint64, .bigint64, .biguint, .bigint:
      return true
    default: return shortFixedSize(ofType: type) != nil
    }
  }

  // MARK: Reading

  /// Converts JSON to a value of a type.
  ///
  /// - Parameter isStrict: whether to refuse members that the type does not have, instead of ignoring them.
  package func value(_ json: JSON, _ type: String, isStrict: Bool) throws(FormError) -> Value {
    guard let definition = definitions[type] else { return try primitive(json, type, Primitive(rawValue: type)) }
    switch definition.kind {
    case .alias(let target, _): return try value(json, target, isStrict: isStrict)
    case .enumeration:
      guard let text = json.string, let keys = try? schema.enumeration(type) else { return Value(json) }
      guard let key = keys.first(where: { $0.key.isExactly(text) }) else {
        throw FormError("expected one of \(keys.map(\.key).joined(separator: ", ")), found \(text)")
      }
      return key.value
    case .array(let element): return try array(json, element, isStrict)
    case .record(_, let content): return try record(json, content, isStrict)
    case .external: return Value(json)
    case .versioned(let versions):
      let number = json["version"]?.unsigned
      let choice = number.flatMap { number in versions.first { UInt64(max(0, $0.version)) >= number } }
      guard let choice = choice ?? versions.last else { return Value(json) }
      var members = json
      // Unless the struct has such a field, a strict check would refuse `version`.
      if var object = json.object,
        schema.types.structure(choice.type)?.fields.contains(where: { $0.name == "version" }) != true
      {
        object["version"] = nil
        members = .object(object)
      }
      if let given = json["version"], !given.isNull, number == nil, members["version"] == nil {
        throw FormError("expected a number, found \(given.kind)").inside("version")
      }
      var value = try value(members, choice.type, isStrict: isStrict)
      if let number, case .object(var record) = value, record["version"] == .undefined {
        record["version"] = .unsigned(number)
        value = .object(record)
      }
      return value
    case .structure(let structure): return try fields(json, structure, isStrict)
    }
  }

  /// A value that is encoded like the strict one, and made faster: all records of a struct share one layout.
  package func valueToEncode(_ json: JSON, _ type: String) throws(FormError) -> Value {
    if let form = forms[type], let object = json.object, let record = try? record(object, form) {
      return .object(record)
    }
    return try value(json, type, isStrict: true)
  }

  /// Nil for an invalid object, whose fault ``fields(_:_:_:)`` names.
  private func record(_ object: JSONObject, _ form: StructForm) throws(FormError) -> Record? {
    var (values, next) = ([Value](repeating: .undefined, count: form.fields.count), 0)
    for (name, member) in object {
      let isInOrder = next < values.count && form.layout.names[next].isExactly(name)
      guard let place = isInOrder ? next : form.layout.position(of: name) else { return nil }
      next = place + 1
      if member.isNull { continue }
      values[place] =
        try form.primitives[place] == nil
        ? value(member, of: form.fields[place], true)
        : primitive(member, form.fields[place].type, form.primitives[place])
    }
    let isWhole = values.indices.allSatisfy { form.fields[$0].required != true || !values[$0].isAbsent }
    return isWhole ? Record(layout: form.layout, values: values) : nil
  }

  private func value(_ json: JSON, of field: FieldDefinition, _ isStrict: Bool) throws(FormError) -> Value {
    if let constant = field.constant {
      guard json == constant else { throw FormError("expected the constant \(constant), found \(json)") }
      return Value(constant)
    }
    if field.array == true { return try array(json, field.type, isStrict) }
    return try field.record == true ? record(json, field.type, isStrict) : value(json, field.type, isStrict: isStrict)
  }

  private func fields(_ json: JSON, _ structure: StructDefinition, _ isStrict: Bool) throws(FormError) -> Value {
    guard let object = json.object else { throw FormError("expected an object, found \(json.kind)") }
    if isStrict, let name = object.keys.first(where: { name in !structure.fields.contains { $0.name.isExactly(name) } })
    {
      let known = structure.fields.map(\.name).joined(separator: ", ")
      throw FormError("there is no field \(name); the fields are: \(known)")
    }
    var members: [(String, Value)] = []
    for field in structure.fields {
      guard let member = object[field.name], !member.isNull else {
        if field.required == true { throw FormError("the field \(field.name) is missing") }
        continue
      }
      // Like the reference implementation, leave out values that count as false in JavaScript.
      if isText(ofJSON: field.type), field.hasFlag, !Value(member).isTruthy { continue }
      do throws(FormError) {
        members.append((field.name, try value(member, of: field, isStrict)))
      } catch {
        throw error.inside(field.name)
      }
    }
    return .object(members)
  }

  private func array(_ json: JSON, _ element: String, _ isStrict: Bool) throws(FormError) -> Value {
    guard case .array(let items) = json else { throw FormError("expected an array, found \(json.kind)") }
    var values: [Value] = []
    for (index, item) in items.enumerated() {
      do throws(FormError) {
        values.append(try value(item, element, isStrict: isStrict))
      } catch {
        throw error.inside("[\(index)]")
      }
    }
    return .array(values)
  }

  private func record(_ json: JSON, _ content: String, _ isStrict: Bool) throws(FormError) -> Value {
    guard let object = json.object else { throw FormError("expected an object, found \(json.kind)") }
    var members: [(String, Value)] = []
    for (name, member) in object {
      do throws(FormError) {
        members.append((name, try value(member, content, isStrict: isStrict)))
      } catch {
        throw error.inside(name)
      }
    }
    return .object(members)
  }

  private func primitive(_ json: JSON, _ type: String, _ primitive: Primitive?) throws(FormError) -> Value {
    switch primitive ?? shortFixedSize(ofType: type).map({ _ in Primitive.raw }) {
    case .none?: return .null
    case .fixed32:
      guard let key = json.string.flatMap({ try? KeyIdentifier.decode($0) }) else {
        throw FormError("expected a key, found \(json.string ?? json.kind)")
      }
      return .fixed32(key)
    case .fixed64, .buffer, .optionalBuffer, .raw:
      guard let text = json.string, let bytes = Hex.decode(text) ?? (try? KeyIdentifier.decode(text))?.bytes else {
        throw FormError("expected bytes in hex, found \(json.string ?? json.kind)")
      }
      return .bytes(bytes)
    case .biguint64, .bigint64, .biguint, .bigint:
      guard
        let number = json.integer.map({ BigInteger($0) })
          ?? (json.exactNumber ?? json.string).flatMap({ BigInteger($0) })
      else {
        throw FormError("expected an integer, found \(json.string ?? json.kind)")
      }
      return .bigint(number)
    case .date:
      if let text = json.string { return .date(milliseconds: try DateText.parse(text)) }
      guard let number = json.integer else {
        throw FormError("expected a date, either as text or as whole milliseconds since 1970, found \(json.kind)")
      }
      return .date(milliseconds: number)
    case .bool:
      guard let value = json.bool else { throw FormError("expected true or false, found \(json.kind)") }
      return .bool(value)
    case .string, .utf8, .ascii, .hex, .base64, .ucs2, .utf16le, .ip, .ipv4, .ipv6:
      guard let text = json.string else { throw FormError("expected text, found \(json.kind)") }
      if isStored, primitive == .ascii, !text.utf8.allSatisfy({ $0 < 128 }) {
        throw FormError("expected ASCII, found \(text)")
      }
      return .string(text)
    case .json where isText(ofJSON: type): return .string(json.text())
    case .json, .rawJSON, .ndjson, .any:
      if isStored, let number = json.firstInexactNumber {
        throw FormError("the number \(number) cannot be stored without rounding; write it as a string instead")
      }
      return Value(json)
    default:
      guard json.double != nil || json.string == nil && json.bool == nil else {
        throw FormError("expected a number, found \(json.kind)")
      }
      // It would become NaN, which an optional field takes for no value.
      if json.exactNumber != nil, json.double?.isFinite != true { throw FormError("the number is too large") }
      if primitive == .int || primitive == .uint || primitive == .float64 { return Value(json) }
      if isStored, let number = (json.array ?? [json]).first(where: { !Self.fits($0, type) }) {
        throw FormError("the number \(number) does not fit into the type \(type)")
      }
      return Value(json)
    }
  }

  /// The encodings cut off what is too wide, as JavaScript does. In a key, that would name another record.
  private static func fits(_ json: JSON, _ type: String) -> Bool {
    guard let number = json.double else { return true }
    if type.hasPrefix("float32") { return Float(number).isFinite }
    guard let bits = type == "port" ? 16 : Int(type.filter(\.isNumber)), bits < 56, !type.hasPrefix("ip") else {
      return true
    }
    let lowest: Int64 = type.hasPrefix("int") ? -1 << (bits - 1) : 0
    return json.integer.map { $0 >= lowest && $0 < lowest + 1 << bits } ?? false
  }

  // MARK: Writing

  /// Converts a value of a type to JSON.
  ///
  /// - Throws: `DecodingError` when text that should be JSON is not.
  package func json(_ value: Value, _ type: String, keyText: (Fixed32) -> String) throws(DecodingError) -> JSON {
    guard let definition = definitions[type] else {
      if type == Primitive.fixed32.rawValue, let key = value.fixed32 { return .string(keyText(key)) }
      if isText(ofJSON: type), let text = value.string {
        do { return try JSON(parsingExactly: Array(text.utf8)) } catch { throw DecodingError.invalid("\(error)") }
      }
      return JSON(value)
    }
    switch definition.kind {
    case .alias(let target, _): return try json(value, target, keyText: keyText)
    case .enumeration, .external: return JSON(value)
    case .array(let element): return try array(value, element, keyText)
    case .record(_, let content): return try record(value, content, keyText)
    case .versioned(let versions):
      let number = value["version"].unsigned ?? 0
      let choice = versions.first { UInt64(max(0, $0.version)) >= number }
      guard let choice, var object = try json(value, choice.type, keyText: keyText).object else { return JSON(value) }
      object["version"] = .integer(Int64(clamping: number))
      return .object(object)
    case .structure(let structure):
      var object = JSONObject()
      for field in structure.fields {
        let member = value[field.name]
        guard !member.isAbsent else { continue }
        if let constant = field.constant {
          object[field.name] = constant
          continue
        }
        object[field.name] =
          field.array == true
          ? try array(member, field.type, keyText)
          : field.record == true
            ? try record(member, field.type, keyText) : try json(member, field.type, keyText: keyText)
      }
      return .object(object)
    }
  }

  private func array(_ value: Value, _ element: String, _ keyText: (Fixed32) -> String) throws(DecodingError) -> JSON {
    var items: [JSON] = []
    for item in value.array ?? [] { items.append(try json(item, element, keyText: keyText)) }
    return .array(items)
  }

  private func record(_ value: Value, _ content: String, _ keyText: (Fixed32) -> String) throws(DecodingError) -> JSON {
    var object = JSONObject()
    if let record = value.record {
      for (name, member) in record.members { object[name] = try json(member, content, keyText: keyText) }
    }
    return .object(object)
  }
}

extension JSON {
  /// A number in it that no double holds.
  fileprivate var firstInexactNumber: String? {
    if case .integer(let number) = self, number.magnitude > 1 << 53 { return "\(number)" }
    return exactNumber ?? (array ?? object?.map(\.value))?.lazy.compactMap(\.firstInexactNumber).first
  }

  fileprivate var kind: String {
    switch self {
    case .null: "null"
    case .bool: "a boolean"
    case .integer, .double: "a number"
    case .string: "text"
    case .array: "an array"
    case .object: exactNumber == nil ? "an object" : "a number"
    }
  }
}
