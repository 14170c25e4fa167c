public import ByteCoding
import HypercoreCrypto
public import JSON

/// Takes the members of a JSON object one by one, checking their types. The unknown members remain.
public struct StreamMembers: Sendable {
  private var object: JSONObject

  init(_ object: JSONObject) {
    self.object = object
    self.object["type"] = Optional.none
  }

  public var rest: JSONObject { object }

  /// Takes a member; nil when it is missing or `null`.
  public mutating func take(_ name: String) -> JSON? {
    guard let value = object[name] else { return nil }
    object[name] = Optional.none
    return value.isNull ? Optional.none : value
  }

  public mutating func number(_ name: String) throws(StreamError) -> UInt64 {
    guard let value = try optionalNumber(name) else { throw .member(name, expected: "an integer of at least 0") }
    return value
  }

  public mutating func optionalNumber(_ name: String) throws(StreamError) -> UInt64? {
    guard let value = take(name) else { return nil }
    guard let number = value.unsigned, number <= maximumSafeInteger else {
      throw .member(name, expected: "an integer of at least 0")
    }
    return number
  }

  public mutating func key(_ name: String) throws(StreamError) -> Fixed32 {
    guard let key = try optionalKey(name) else { throw .member(name, expected: "a key") }
    return key
  }

  public mutating func optionalKey(_ name: String) throws(StreamError) -> Fixed32? {
    guard let value = take(name) else { return nil }
    return try StreamMembers.key(value, name)
  }

  public mutating func bytes(_ name: String) throws(StreamError) -> [UInt8] {
    guard let bytes = try optionalBytes(name) else { throw .member(name, expected: "bytes in hex") }
    return bytes
  }

  public mutating func optionalBytes(_ name: String) throws(StreamError) -> [UInt8]? {
    guard let value = take(name) else { return nil }
    guard let bytes = value.string.flatMap({ Hex.decode($0) }) else { throw .member(name, expected: "bytes in hex") }
    return bytes
  }

  public mutating func optionalHash(_ name: String) throws(StreamError) -> Fixed32? {
    guard let bytes = try optionalBytes(name) else { return nil }
    guard let hash = Fixed32(bytes) else { throw .member(name, expected: "32 bytes in hex") }
    return hash
  }

  public mutating func optionalText(_ name: String) throws(StreamError) -> String? {
    guard let value = take(name) else { return nil }
    guard let text = value.string else { throw .member(name, expected: "a string") }
    return text
  }

  public mutating func flag(_ name: String) throws(StreamError) -> Bool? {
    guard let value = take(name) else { return nil }
    guard let flag = value.bool else { throw .member(name, expected: "true or false") }
    return flag
  }

  static func key(_ value: JSON, _ name: String) throws(StreamError) -> Fixed32 {
    guard let text = value.string, let key = try? KeyIdentifier.decode(text) else {
      throw .member(name, expected: "a key")
    }
    return key
  }
}

extension JSONObject {
  mutating func set(_ name: String, _ value: UInt64?) {
    if let value { self[name] = .integer(Int64(clamping: value)) }
  }
  mutating func set(key name: String, _ value: Fixed32?) {
    if let value { self[name] = .string(KeyIdentifier.encode(value)) }
  }
  mutating func set(bytes name: String, _ value: [UInt8]?) {
    if let value { self[name] = .string(Hex.encode(value)) }
  }
}
