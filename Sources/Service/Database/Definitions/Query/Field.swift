package import CompactEncoding
import Hyperschema
package import JSON
import SchemaJSON

extension RecordCollection {
  /// A field with a single value.
  package struct Field: Sendable, Equatable {
    /// The name, with dots for a field inside others.
    package let path: String
    package let type: String
    /// The type behind any aliases; nil for one of the schema.
    let primitive: Primitive?
    /// The default of a missing value: 0, false or empty; null for a nullable field.
    private let blank: Value
    let mayBeNone: Bool
    private let first: String
    private let below: [String]

    /// Limits the nesting of fields, since a type can contain itself.
    private static let maximumDepth = 3

    init(_ path: String, _ field: FieldDefinition, _ types: TypeTable) {
      let (names, target) = (path.split(separator: ".").map(String.init), types.target(of: field.type))
      (self.path, type, first, below) = (path, field.type, names.first ?? path, Array(names.dropFirst()))
      primitive = types[target] == nil ? Primitive(rawValue: target) : nil
      switch primitive {
      case _ where field.isNullable: blank = .null
      case .string, .utf8, .ascii, .hex, .base64: blank = .string("")
      case .buffer, .fixed32, .fixed64: blank = .bytes([])
      case .bool: blank = .bool(false)
      default:
        let isNumbered = if case .enumeration(let keys)? = types[target]?.kind { keys.strings != true } else { false }
        blank = isNumbered || types[target] == nil && Self.isNumber(target) ? .integer(0) : .null
      }
      mayBeNone = blank.isAbsent && field.required != true
    }

    static func all(in type: String, _ types: TypeTable, below names: [String] = []) -> [Field] {
      (types.structure(type)?.fields ?? []).filter { $0.array != true && $0.record != true }.flatMap { field in
        let path = names + [field.name]
        guard types.structure(field.type) != nil else { return [Field(path.joined(separator: "."), field, types)] }
        return path.count < maximumDepth ? all(in: field.type, types, below: path) : []
      }
    }

    static func isNumber(_ type: String) -> Bool {
      ["int", "uint", "float", "lexint", "port"].contains(where: type.hasPrefix) && !type.hasSuffix("array")
    }

    var takesAnyJSON: Bool { [.json, .rawJSON, .ndjson, .any].contains(primitive) }

    package static func == (a: Field, b: Field) -> Bool { a.path.isExactly(b.path) }

    package var holdsStrings: Bool { [.string, .utf8, .ascii].contains(primitive) }

    /// Refuses to compare a date with a number that does not seem to count milliseconds.
    func requireExactBound(_ json: JSON) throws(FormError) {
      guard primitive == .date, let number = json.integer else { return }
      do { try DateText.requireMilliseconds(number) } catch { throw error.inside(path) }
    }

    package func value(in record: Value) -> Value { below.reduce(record[first]) { $0[$1] } }

    /// The value as queries compare it: a missing one becomes the default of the field.
    func normal(_ value: Value) -> Value { value.isAbsent ? blank : value }
  }

  /// The value that a field has after this JSON was stored in it.
  func value(_ json: JSON, of field: Field) throws(FormError) -> Value {
    do { return json.isNull ? .null : try types.stored(json, field.type).value } catch {
      throw error.inside(field.path)
    }
  }

  /// What a text stands for, in an address or an argument: itself if the type takes it, otherwise a number, true or false.
  package func json(_ text: String, for field: Field) -> JSON {
    guard field.primitive != .date || !DateText.looksLikeYear(text),
      (try? types.value(.string(text), field.type, isStrict: true)) == nil,
      let parsed = try? JSON(parsingExactly: Array(text.utf8)), parsed.double != nil || parsed.bool != nil
    else { return .string(text) }
    return parsed
  }
}

/// Some fields of a record, with their values.
package typealias FieldValues = [(field: RecordCollection.Field, value: Value)]

extension Value {
  /// A record with only these fields.
  init(_ values: FieldValues) { self = Self.nested(values.map { ($0.field.path.split(separator: "."), $0.value) }) }

  private static func nested(_ values: [(path: [Substring], value: Value)]) -> Value {
    if let first = values.first, first.path.isEmpty { return first.value }
    return .object(
      Dictionary(grouping: values) { ExactText(String($0.path[0])) }.map { name, group in
        (name.text, nested(group.map { (Array($0.path.dropFirst()), $0.value) }))
      })
  }

  /// Compares like `memcmp`, in the order of keys: missing values first, numbers and dates by size, texts by their
  /// bytes.
  func order(_ other: Value) -> Int {
    func sign(_ a: some Sequence<UInt8>, _ b: some Sequence<UInt8>) -> Int {
      a.lexicographicallyPrecedes(b) ? -1 : b.lexicographicallyPrecedes(a) ? 1 : 0
    }
    if let a = magnitude, let b = other.magnitude { return a < b ? -1 : a > b ? 1 : 0 }
    switch (self, other) {
    case (.string(let a), .string(let b)): return sign(a.utf8, b.utf8)
    case (.bytes(let a), .bytes(let b)): return sign(a, b)
    case _ where isAbsent || other.isAbsent: return (isAbsent ? 0 : 1) - (other.isAbsent ? 0 : 1)
    case (.bigint(let a), .bigint(let b)):
      let (x, y) = ("\(a)".utf8, "\(b)".utf8)
      let size = x.count == y.count ? sign(x, y) : x.count - y.count
      return a.isNegative != b.isNegative ? (a.isNegative ? -1 : 1) : a.isNegative ? -size : size
    default:
      // In `json`, numbers come before all else.
      if magnitude != nil || other.magnitude != nil { return magnitude == nil ? 1 : -1 }
      return self == other ? 0 : sign(JSON(self).utf8(), JSON(other).utf8())
    }
  }
}
