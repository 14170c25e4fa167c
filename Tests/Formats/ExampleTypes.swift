import CompactEncoding
import JSON
import TestSupport

/// The types with which the examples of the pages are checked: for each type, the bytes that the modules make of a
/// value.
enum ExampleTypes {
  typealias Encoder = @Sendable (JSON) throws -> [UInt8]

  static let all = hashes.merging(logs) { $1 }.merging(wire) { $1 }.merging(oplogs) { $1 }.merging(classic) { $1 }
    .merging(databases) { $1 }.merging(drives) { $1 }.merging(dht) { $1 }.merging(hyperDHT) { $1 }
    .merging(members) { $1 }

  /// The bytes of a value of that type. The type is one of ``all``, one of the registry's, which begins with `@`, or
  /// one of the compact encoding, as `array(uint)`.
  static func encode(_ type: String, _ value: JSON) throws -> [UInt8] {
    if let encoder = all[type] { return try encoder(value) }
    if type.hasPrefix("@") { return try registryType(type, value) }
    guard let codec = Codec(type) else { throw VectorError("no example has the type \(type)") }
    let bytes = try codec.encode(try Value(example: value))
    guard try codec.encode(codec.decode(bytes)) == bytes else { throw VectorError("\(type) is not read as written") }
    return bytes
  }

  /// The bytes of a message, which must be read as it was written.
  static func coded<T: CompactEncodable & CompactDecodable & Equatable>(_ message: T) throws -> [UInt8] {
    let bytes = message.encoded()
    guard try T(decoding: bytes) == message else { throw VectorError("\(message) is not read as written") }
    return bytes
  }
}

extension Value {
  /// The value of an example; a text in the notation of bytes is bytes.
  init(example json: JSON) throws {
    self = try Value(vector: json.expandingBytes { ["$hex": .string(Hex.encode($0))] })
  }
}

extension JSON {
  /// The bytes that the member `key` is.
  func bytes(_ key: String) throws -> [UInt8] { try at(key).bytes() }
  /// The 32 bytes that the member `key` is.
  func key(_ name: String) throws -> Fixed32 { try at(name).key() }
  /// The bytes that this text is.
  func bytes() throws -> [UInt8] {
    guard let string else { throw VectorError("no bytes: \(text())") }
    return try ByteNotation.decode(string)
  }
  /// The 32 bytes that this text is.
  func key() throws -> Fixed32 {
    guard let key = Fixed32(try bytes()) else { throw VectorError("not 32 bytes: \(text())") }
    return key
  }
}
