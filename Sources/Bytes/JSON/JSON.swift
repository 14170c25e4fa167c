import ByteCoding

/// # JSON
///
/// A JSON value that keeps the order of object members (RFC 8259, ECMA-404).
///
/// Order matters: schema files must match those of other builders byte for byte, and records keep their members in
/// insertion order on the wire. The writer produces the bytes of `JSON.stringify`: no spaces, members in order, `/` not
/// escaped, control characters as `\b \f \n \r \t` or `\u00xx`. Lone surrogates cannot occur. With an indentation of
/// two spaces it matches `JSON.stringify(value, null, 2)`.
///
/// The parser takes UTF-8, bounds nesting at ``JSON/maximumDepth`` and refuses everything RFC 8259 does not allow:
/// trailing commas, comments, leading zeros, unescaped control characters, unpaired surrogates, ill-formed UTF-8, text
/// after the value. A repeated member keeps its first place and takes the last value; names are equal only when their
/// bytes are. A number that does not fit a 64-bit integer becomes the nearest double, unless the text is parsed with
/// ``init(parsingExactly:)``.
public enum JSON: Sendable, Hashable {
  case null
  /// `true` or `false`.
  case bool(Bool)
  /// A number without fraction or exponent that fits in a signed 64-bit integer.
  case integer(Int64)
  /// Any other number.
  case double(Double)
  /// Text.
  case string(String)
  /// Values in order.
  case array([JSON])
  /// Members in order.
  case object(JSONObject)

  /// The deepest nesting of arrays and objects that the parser accepts.
  public static let maximumDepth = 256
}

extension JSON {
  /// The member named `key` if this is an object that has it, else nil.
  public subscript(key: String) -> JSON? {
    if case .object(let object) = self { object[key] } else { nil }
  }

  /// The item at `index` if this is an array that has it, else nil.
  public subscript(index: Int) -> JSON? {
    if case .array(let items) = self, items.indices.contains(index) { items[index] } else { nil }
  }

  public var string: String? { if case .string(let text) = self { text } else { nil } }
  public var array: [JSON]? { if case .array(let items) = self { items } else { nil } }
  /// The members, if this is an object.
  public var object: JSONObject? { if case .object(let object) = self, object.number == nil { object } else { nil } }
  /// The value, if this is a boolean.
  public var bool: Bool? { if case .bool(let value) = self { value } else { nil } }
  public var isNull: Bool { if case .null = self { true } else { false } }

  /// The text of a number that neither number case can hold; see ``init(parsingExactly:)``.
  package var exactNumber: String? { if case .object(let object) = self { object.number } else { nil } }

  /// The number, if it is an integer that fits in 64 bits. It may be stored as a double.
  public var integer: Int64? {
    switch self {
    case .integer(let value): value
    case .double(let value): Int64(exactly: value)
    default: nil
    }
  }

  /// The number, if it is a non-negative integer.
  public var unsigned: UInt64? {
    switch self {
    case .integer(let value): UInt64(exactly: value)
    case .double(let value): UInt64(exactly: value)
    case .object(let object): object.number.flatMap { UInt64($0) }
    default: nil
    }
  }

  /// The number, or the nearest double to it.
  public var double: Double? {
    switch self {
    case .integer(let value): Double(value)
    case .double(let value): value
    case .object(let object): object.number.flatMap { Double($0) }.flatMap { $0.isFinite ? $0 : nil }
    default: nil
    }
  }
}

extension JSON {
  /// Compares values of one kind by content and texts by their bytes.
  public static func == (a: JSON, b: JSON) -> Bool {
    switch (a, b) {
    case (.null, .null): true
    case (.bool(let a), .bool(let b)): a == b
    case (.integer(let a), .integer(let b)): a == b
    case (.double(let a), .double(let b)): a == b
    case (.string(let a), .string(let b)): a.isExactly(b)
    case (.array(let a), .array(let b)): a == b
    case (.object(let a), .object(let b)): a == b
    default: false
    }
  }
}

extension JSON: ExpressibleByStringLiteral, ExpressibleByBooleanLiteral, ExpressibleByIntegerLiteral,
  ExpressibleByFloatLiteral, ExpressibleByArrayLiteral, ExpressibleByDictionaryLiteral, ExpressibleByNilLiteral
{
  public init(stringLiteral value: String) { self = .string(value) }
  public init(booleanLiteral value: Bool) { self = .bool(value) }
  public init(integerLiteral value: Int64) { self = .integer(value) }
  public init(floatLiteral value: Double) { self = .double(value) }
  public init(arrayLiteral elements: JSON...) { self = .array(elements) }
  public init(dictionaryLiteral elements: (String, JSON)...) { self = .object(JSONObject(elements)) }
  public init(nilLiteral: ()) { self = .null }
}
