/// A type of the compact encoding that has a name and no parameters.
///
/// The raw value is its name in the reference.
public enum Primitive: String, Sendable, Hashable, CaseIterable {
  /// Unsigned integers, of variable length or fixed width.
  case uint, uint8, uint16, uint24, uint32, uint40, uint48, uint56, uint64
  /// Signed integers in zig-zag form over the unsigned type of the same width.
  case int, int8, int16, int24, int32, int40, int48, int56, int64
  /// Unsigned integers, big endian.
  case uint32be, uint64be
  /// Integers that may exceed 2^53 − 1: 64 bits wide, or of any size.
  case biguint64, bigint64, biguint, bigint
  /// An integer whose encoded bytes sort in the order of the numbers.
  case lexint
  /// IEEE 754 numbers.
  case float32, float64
  /// One byte, 1 or 0.
  case bool
  /// Bytes after their length. `optionalBuffer` writes null and an empty buffer alike, and reads both as null.
  case buffer, optionalBuffer
  /// UTF-8 text after its byte length.
  case string, utf8
  /// Bytes that a text spells, after their length.
  case ascii, hex, base64, ucs2, utf16le
  /// Bytes of a fixed length.
  case fixed32, fixed64
  /// All bytes up to the end of the input.
  case raw
  /// A value that takes no bytes.
  case none
  /// Milliseconds since 1970-01-01 UTC, as `int`.
  case date
  /// JSON text: after its byte length, up to the end of the input, and after its byte length with a newline at the end.
  case json
  case rawJSON = "raw.json"
  case ndjson
  /// A port number.
  case port
  /// IP addresses as text.
  case ipv4, ipv6, ip
  /// IP addresses with a port: objects with `host` and `port`, and when read also `family`.
  case ipv4Address, ipv6Address, ipAddress
  /// Numbers of a fixed width after their count.
  case uint8array, uint16array, uint32array, int8array, int16array, int32array, float32array, float64array
  /// Pairs of texts after their count.
  case stringRecord
  /// A tag for the kind of the value, then the value.
  case any
}

extension Primitive {
  /// Size in bytes of a fixed-width integer; nil for every other type.
  @inlinable
  var integerWidth: Int? {
    switch self {
    case .uint8, .int8: 1
    case .uint16, .int16, .port: 2
    case .uint24, .int24: 3
    case .uint32, .int32: 4
    case .uint40, .int40: 5
    case .uint48, .int48: 6
    case .uint56, .int56: 7
    case .uint64, .int64: 8
    default: nil
    }
  }

  /// The fewest bytes that a value of the type takes.
  public var minimumSize: Int {
    switch self {
    case .none, .raw, .rawJSON: 0
    case .fixed32: 32
    case .fixed64: 64
    case .float32, .uint32be, .ipv4: 4
    case .float64, .uint64be, .biguint64, .bigint64: 8
    case .ip: 5
    case .ipv6: 16
    case .ipv4Address: 6
    case .ipv6Address: 18
    case .ipAddress: 7
    default: integerWidth ?? 1
    }
  }

  /// The value that a reader uses for a field of this type that is missing.
  public var absent: Value {
    switch self {
    case .uint, .uint8, .uint16, .uint24, .uint32, .uint40, .uint48, .uint56, .uint64, .int, .int8, .int16, .int24,
      .int32, .int40, .int48, .int56, .int64, .uint32be, .uint64be, .float32, .float64, .lexint, .port, .biguint64,
      .bigint64, .biguint, .bigint:
      .integer(0)
    case .bool: .bool(false)
    default: .null
    }
  }
}
