import CompactEncoding
public import JSON

/// The codec named `binary`: bytes stay as they are.
public struct BinaryCodec: BeeCodec, Sendable {
  public init() {}
  /// Returns the bytes unchanged.
  public func encode(_ value: [UInt8]) -> [UInt8] { value }
  /// Returns the bytes unchanged.
  public func decode(_ bytes: [UInt8]) -> [UInt8] { bytes }
}

/// Text in one of the encodings `utf-8`, `ascii`, `hex`, `base64`, `utf16le` (also named `ucs2`).
public enum TextCodec: String, BeeCodec, Sendable, CaseIterable {
  /// UTF-8. Ill-formed bytes are decoded as U+FFFD.
  case utf8 = "utf-8"
  /// The low byte of every UTF-16 code unit. Decoding ignores the high bit of each byte.
  case ascii
  /// Bytes written as text in hex. Encoding ends at the first pair that is not hex.
  case hex
  /// Bytes written as text in base 64. Encoding skips other characters.
  case base64
  /// UTF-16, little endian.
  case utf16le

  /// The codec with that name or alias; nil when there is none.
  public init?(name: String) {
    switch name {
    case "utf8": self = .utf8
    case "ucs2", "ucs-2", "utf-16le": self = .utf16le
    default: self.init(rawValue: name)
    }
  }

  /// The bytes of a text. The cases say what happens to text that does not fit.
  public func encode(_ value: String) -> [UInt8] {
    switch self {
    case .utf8: Array(value.utf8)
    case .ascii: TextEncoding.ascii(value)
    case .hex: hexPrefix(value)
    case .base64: Base64.decode(skippingOthers: value)
    case .utf16le: TextEncoding.utf16(value)
    }
  }

  /// The text of the bytes.
  public func decode(_ bytes: [UInt8]) -> String {
    switch self {
    case .utf8: String(decoding: bytes, as: UTF8.self)
    case .ascii: TextEncoding.ascii(decoding: bytes)
    case .hex: Hex.encode(bytes)
    case .base64: Base64.encode(bytes)
    case .utf16le: TextEncoding.utf16(decoding: bytes)
    }
  }

  private func hexPrefix(_ text: String) -> [UInt8] {
    let digits = text.utf8.prefix { Hex.decode(String(decoding: [$0, 0x30], as: UTF8.self)) != nil }
    return Hex.decode(String(decoding: digits.prefix(digits.count & ~1), as: UTF8.self)) ?? []
  }
}

/// JSON text without spaces; `ndjson` adds a line feed. Null is stored as "no value".
public struct JSONCodec: BeeCodec, Sendable {
  private let isLine: Bool

  /// Makes the codec `ndjson` when `isLine` is true, otherwise `json`.
  public init(isLine: Bool = false) { self.isLine = isLine }

  /// The value as one line of JSON text.
  public func encode(_ value: JSON) -> [UInt8] { value.utf8() + (isLine ? [0x0a] : []) }

  /// Parses JSON text.
  ///
  /// - Throws: `JSONError` when the bytes are not valid JSON.
  public func decode(_ bytes: [UInt8]) throws -> JSON { try JSON(parsing: bytes) }

  public func isAbsent(_ value: JSON) -> Bool { value.isNull }
}
