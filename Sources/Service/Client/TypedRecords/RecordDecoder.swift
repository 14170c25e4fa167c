import ByteCoding
import CompactEncoding
import FoundationEssentials
import HypercoreCrypto
import Hyperschema
import JSON

/// Reads a `Decodable` value from the JSON that a node gives.
struct RecordDecoder: Decoder {
  let codingPath: [any CodingKey]
  var userInfo: [CodingUserInfoKey: Any] { [:] }
  private let json: JSON
  private let shape: Shape

  init(_ json: JSON, as shape: Shape, at path: [any CodingKey] = []) {
    (self.json, self.shape, codingPath) = (json, shape, path)
  }

  private func misfit(_ wanted: String) -> RecordError {
    RecordError(
      "expected \(wanted), found \(json.isNull ? "no value" : String(json.text().prefix(100)))", at: codingPath)
  }

  func container<Key: CodingKey>(keyedBy type: Key.Type) throws -> KeyedDecodingContainer<Key> {
    var found = json.object
    switch shape {
    case .map, .free: if json.isNull { found = JSONObject() }
    case .structure(let fields, _):
      // An empty text is stored as none, and must not look like a misspelt name.
      for field in fields where found?[field.name] == nil { found?[field.name] = .some(.null) }
    default: break
    }
    guard let object = found else { throw misfit("an object") }
    return KeyedDecodingContainer(Members(object: object, shape: shape, codingPath: codingPath))
  }

  func unkeyedContainer() throws -> any UnkeyedDecodingContainer {
    guard let items = json.isNull ? [] : json.array else { throw misfit("an array") }
    return Items(items: items, shape: shape.item, codingPath: codingPath)
  }

  func singleValueContainer() -> any SingleValueDecodingContainer { self }

  private struct Members<Key: CodingKey>: KeyedDecodingContainerProtocol {
    let object: JSONObject
    let shape: Shape
    let codingPath: [any CodingKey]
    var allKeys: [Key] {
      object.compactMap { name, value in
        if case .structure = shape, value.isNull { nil } else { Key(stringValue: name) }
      }
    }

    private func member(_ key: any CodingKey) throws -> RecordDecoder {
      if let json = object[key.stringValue] {
        return RecordDecoder(json, as: shape.member(key.stringValue), at: codingPath + [key])
      }
      throw RecordError(
        "there is no such field; the fields are: \(object.keys.joined(separator: ", "))", at: codingPath + [key])
    }

    func contains(_ key: Key) -> Bool { object[key.stringValue] != nil }
    func decodeNil(forKey key: Key) throws -> Bool { try member(key).decodeNil() }
    func decode<Value: Decodable>(_ type: Value.Type, forKey key: Key) throws -> Value { try member(key).decode(type) }
    // The protocol has its own functions for these two, which throw.
    func decode(_ type: Int128.Type, forKey key: Key) throws -> Int128 { try member(key).decode(any: type) }
    func decode(_ type: UInt128.Type, forKey key: Key) throws -> UInt128 { try member(key).decode(any: type) }
    func nestedContainer<Inner: CodingKey>(
      keyedBy type: Inner.Type, forKey key: Key
    ) throws -> KeyedDecodingContainer<Inner> {
      try member(key).container(keyedBy: type)
    }
    func nestedUnkeyedContainer(forKey key: Key) throws -> any UnkeyedDecodingContainer {
      try member(key).unkeyedContainer()
    }
    func superDecoder() throws -> any Decoder { try member(PathKey(stringValue: "super")) }
    func superDecoder(forKey key: Key) throws -> any Decoder { try member(key) }
  }

  private struct Items: UnkeyedDecodingContainer {
    let items: [JSON]
    let shape: Shape
    let codingPath: [any CodingKey]
    var currentIndex = 0
    var count: Int? { items.count }
    var isAtEnd: Bool { currentIndex == items.count }

    private mutating func next() throws -> RecordDecoder {
      guard !isAtEnd else { throw RecordError("expected more than \(items.count) items", at: codingPath) }
      defer { currentIndex += 1 }
      return RecordDecoder(items[currentIndex], as: shape, at: codingPath + [PathKey(intValue: currentIndex)])
    }

    mutating func decodeNil() throws -> Bool { try !isAtEnd && items[currentIndex].isNull && next().decodeNil() }
    mutating func decode<Value: Decodable>(_ type: Value.Type) throws -> Value { try next().decode(type) }
    mutating func nestedContainer<Key: CodingKey>(keyedBy type: Key.Type) throws -> KeyedDecodingContainer<Key> {
      try next().container(keyedBy: type)
    }
    mutating func nestedUnkeyedContainer() throws -> any UnkeyedDecodingContainer { try next().unkeyedContainer() }
    mutating func superDecoder() throws -> any Decoder { try next() }
  }
}

extension RecordDecoder: SingleValueDecodingContainer {
  func decodeNil() -> Bool {
    // An enum that has no value reads as 0.
    if case .enumeration = shape, json == 0, nameOfCase == nil { return true }
    return json.isNull
  }

  func decode<Value: Decodable>(_ type: Value.Type) throws -> Value {
    let found: Any?
    // An optional field does not store 0 and false, also not as JSON.
    let isNone = json.isNull && shape.isFree
    if type == String.self {
      found = json.isNull ? "" : json.string ?? nameOfCase
    } else if type == Bool.self {
      found = isNone ? false : json.bool
    } else if type == Double.self {
      found = isNone ? 0 : json.double
    } else if type == Float.self {
      found = (isNone ? 0 : json.double).map { Float($0) }
    } else if type == [UInt8].self, let text = json.string {
      found = bytes(text)
    } else if type == Data.self, let text = json.string {
      found = (shape.primitive == .base64 ? Base64.decode(text) : bytes(text)).map { Data($0) }
    } else if type == Date.self, try shape.countsMilliseconds(at: codingPath) {
      found = (json.double ?? json.string.flatMap { Double($0) }).map { Date(timeIntervalSince1970: $0 / 1000) }
    } else if type == URL.self, json.object == nil {
      found = json.string.flatMap { URL(string: $0) }
    } else if type == Decimal.self, json.object == nil {
      // `Decimal` would take the digits at the start of any text.
      let text = json.string ?? json.text()
      found = text.allSatisfy("0123456789+-.eE".contains) && Double(text) != nil ? Decimal(string: text) : nil
    } else if let integer = type as? any FixedWidthInteger.Type {
      // Big integers come as text.
      let text = isNone ? "0" : json.integer.map { "\($0)" } ?? json.exactNumber ?? json.string
      found = text.flatMap { integer.init(decimal: $0) }
    } else {
      let value = try Value(from: self)
      guard let number = json.double, Date(within: value, encodedAs: number) != nil,
        try shape.countsMilliseconds(at: codingPath)
      else { return value }
      let seconds = try decode(any: Date.self).timeIntervalSinceReferenceDate
      return try Value(from: RecordDecoder(.double(seconds), as: .free, at: codingPath))
    }
    guard let value = found as? Value else { throw misfit("\(type)") }
    return value
  }

  private func decode<Value: Decodable>(any type: Value.Type) throws -> Value { try decode(type) }

  private func bytes(_ text: String) -> [UInt8]? { Hex.decode(text) ?? (try? KeyIdentifier.decode(text))?.bytes }

  /// A node takes the name of an enum's case, but gives its number.
  private var nameOfCase: String? {
    guard case .enumeration(let cases) = shape else { return nil }
    return cases.first { JSON($0.value) == json }?.key
  }
}

extension FixedWidthInteger {
  fileprivate init?(decimal text: String) { self.init(text, radix: 10) }
}
