import ByteCoding
import CompactEncoding
import FoundationEssentials
import Hyperschema
import JSON
import SchemaJSON

/// Writes an `Encodable` value as the JSON that a node takes.
///
/// Members are sorted by their names, and so are sets: their order is another one in each process, and all members of a database
/// must get the same bytes from an operation.
final class RecordEncoder: Encoder {
  let codingPath: [any CodingKey]
  var userInfo: [CodingUserInfoKey: Any] { [:] }
  enum Content {
    case value(JSON)
    case items([RecordEncoder])
    case members([String: RecordEncoder])
  }
  private(set) var content = Content.members([:])
  /// The optional members that the value has, and that are nil.
  private(set) var omitted: [String] = []
  let shape: Shape

  private init(_ shape: Shape, at path: [any CodingKey]) { (self.shape, codingPath) = (shape, path) }

  convenience init(_ value: any Encodable, as shape: Shape) throws {
    self.init(shape, at: [])
    try encode(value)
  }

  convenience init(_ key: RecordKey, as shape: Shape) throws {
    self.init(shape, at: [])
    for (name, value) in key { try member(PathKey(stringValue: name)).encode(value) }
  }

  var json: JSON {
    switch content {
    case .value(let value): value
    case .items(let items): .array(items.map(\.json))
    case .members(let members):
      .object(JSONObject(members.sorted { $0.key.utf8.lexicographicallyPrecedes($1.key.utf8) }.map { ($0, $1.json) }))
    }
  }

  private func member(_ key: any CodingKey) -> RecordEncoder {
    guard case .members(var members) = exchange(&content, with: .members([:])) else { return member(key) }
    let member = members[key.stringValue] ?? RecordEncoder(shape.member(key.stringValue), at: codingPath + [key])
    members[key.stringValue] = member
    content = .members(members)
    return member
  }

  private func item() -> RecordEncoder {
    guard case .items(var items) = exchange(&content, with: .items([])) else { return item() }
    defer { content = .items(items) }
    items.append(RecordEncoder(shape.item, at: codingPath + [PathKey(intValue: items.count)]))
    return items[items.count - 1]
  }

  func container<Key: CodingKey>(keyedBy type: Key.Type) -> KeyedEncodingContainer<Key> {
    KeyedEncodingContainer(Members(parent: self))
  }

  func unkeyedContainer() -> any UnkeyedEncodingContainer {
    if case .items = content {} else { content = .items([]) }
    return Items(parent: self)
  }

  func singleValueContainer() -> any SingleValueEncodingContainer { self }

  private struct Members<Key: CodingKey>: KeyedEncodingContainerProtocol {
    let parent: RecordEncoder
    var codingPath: [any CodingKey] { parent.codingPath }

    func encodeNil(forKey key: Key) { parent.member(key).encodeNil() }
    func encode(_ value: some Encodable, forKey key: Key) throws { try parent.member(key).encode(value) }
    // The protocol has its own functions for these two, which throw.
    func encode(_ value: Int128, forKey key: Key) throws { try parent.member(key).encode(any: value) }
    func encode(_ value: UInt128, forKey key: Key) throws { try parent.member(key).encode(any: value) }
    // The protocol's own functions would not tell a member that is nil from one that the type lacks.
    func encodeIfPresent(_ value: Bool?, forKey key: Key) throws { try encode(optional: value, key) }
    func encodeIfPresent(_ value: String?, forKey key: Key) throws { try encode(optional: value, key) }
    func encodeIfPresent(_ value: Double?, forKey key: Key) throws { try encode(optional: value, key) }
    func encodeIfPresent(_ value: Float?, forKey key: Key) throws { try encode(optional: value, key) }
    func encodeIfPresent(_ value: Int?, forKey key: Key) throws { try encode(optional: value, key) }
    func encodeIfPresent(_ value: Int8?, forKey key: Key) throws { try encode(optional: value, key) }
    func encodeIfPresent(_ value: Int16?, forKey key: Key) throws { try encode(optional: value, key) }
    func encodeIfPresent(_ value: Int32?, forKey key: Key) throws { try encode(optional: value, key) }
    func encodeIfPresent(_ value: Int64?, forKey key: Key) throws { try encode(optional: value, key) }
    func encodeIfPresent(_ value: Int128?, forKey key: Key) throws { try encode(optional: value, key) }
    func encodeIfPresent(_ value: UInt?, forKey key: Key) throws { try encode(optional: value, key) }
    func encodeIfPresent(_ value: UInt8?, forKey key: Key) throws { try encode(optional: value, key) }
    func encodeIfPresent(_ value: UInt16?, forKey key: Key) throws { try encode(optional: value, key) }
    func encodeIfPresent(_ value: UInt32?, forKey key: Key) throws { try encode(optional: value, key) }
    func encodeIfPresent(_ value: UInt64?, forKey key: Key) throws { try encode(optional: value, key) }
    func encodeIfPresent(_ value: UInt128?, forKey key: Key) throws { try encode(optional: value, key) }
    func encodeIfPresent(_ value: (some Encodable)?, forKey key: Key) throws { try encode(optional: value, key) }
    private func encode(optional value: (some Encodable)?, _ key: Key) throws {
      if let value { try parent.member(key).encode(any: value) } else { parent.omitted.append(key.stringValue) }
    }
    func nestedContainer<Inner: CodingKey>(keyedBy type: Inner.Type, forKey key: Key) -> KeyedEncodingContainer<Inner> {
      parent.member(key).container(keyedBy: type)
    }
    func nestedUnkeyedContainer(forKey key: Key) -> any UnkeyedEncodingContainer {
      parent.member(key).unkeyedContainer()
    }
    func superEncoder() -> any Encoder { parent.member(PathKey(stringValue: "super")) }
    func superEncoder(forKey key: Key) -> any Encoder { parent.member(key) }
  }

  private struct Items: UnkeyedEncodingContainer {
    let parent: RecordEncoder
    var codingPath: [any CodingKey] { parent.codingPath }
    var count: Int { if case .items(let items) = parent.content { items.count } else { 0 } }

    func encodeNil() { parent.item().encodeNil() }
    func encode(_ value: some Encodable) throws { try parent.item().encode(value) }
    func nestedContainer<Key: CodingKey>(keyedBy type: Key.Type) -> KeyedEncodingContainer<Key> {
      parent.item().container(keyedBy: type)
    }
    func nestedUnkeyedContainer() -> any UnkeyedEncodingContainer { parent.item().unkeyedContainer() }
    func superEncoder() -> any Encoder { parent.item() }
  }
}

extension RecordEncoder: SingleValueEncodingContainer {
  func encodeNil() { content = .value(.null) }

  func encode<Value: Encodable>(_ value: Value) throws {
    if let json = try simple(value) { return content = .value(json) }
    try value.encode(to: self)
    if case .value(.double(let number)) = content, let date = Date(within: value, encodedAs: number) {
      return content = .value(try simple(date) ?? .double(number))
    }
    guard case .items(let items) = content, let width = (Value.self as? any Unordered.Type)?.width else { return }
    let groups = stride(from: 0, to: items.count, by: width).map { items[$0...].prefix(width).map(\.json) }
    let sorted = groups.map { ($0[0].utf8(), $0) }.sorted { $0.0.lexicographicallyPrecedes($1.0) }
    content = .value(.array(sorted.flatMap(\.1)))
  }

  private func encode(any value: some Encodable) throws { try encode(value) }

  /// Nil for a value that encodes itself. A cast of the value would also take an empty array of anything for bytes.
  private func simple<Value>(_ value: Value) throws -> JSON? {
    func finite(_ number: Double) throws(RecordError) -> Double {
      guard number.isFinite else { throw RecordError("\(number) is not a finite number", at: codingPath) }
      return number
    }
    if Value.self == [UInt8].self, !shape.isList, let bytes = value as? [UInt8] { return .string(Hex.encode(bytes)) }
    switch value {
    case let text as String: return .string(text)
    case let flag as Bool: return .bool(flag)
    case let number as any BinaryInteger: return try JSON(parsingExactly: Array(number.description.utf8))
    case let number as Double: return .double(try finite(number))
    case let number as Float: return .double(try finite(Double(number)))
    case _ where shape.isFree: return nil
    case let date as Date where try shape.countsMilliseconds(at: codingPath):
      let milliseconds = (try finite(date.timeIntervalSince1970) * 1000).rounded()
      guard let time = Int64(exactly: milliseconds) else { return .double(milliseconds) }
      return shape.primitive == .date ? DateText.request(for: time) : .integer(time)
    case let data as Data where !shape.isList:
      return .string(shape.primitive == .base64 ? Base64.encode(Array(data)) : Hex.encode(Array(data)))
    case let url as URL: return .string(url.absoluteString)
    case let number as Decimal:
      try shape.requireKnown(at: codingPath)
      if number.isNaN { _ = try finite(.nan) }
      return shape.isNumber ? try JSON(parsingExactly: Array(number.description.utf8)) : .string(number.description)
    default: return nil
    }
  }
}

/// A collection that encodes itself as a list, in an order of chance.
private protocol Unordered {
  /// How many items of the list belong together.
  static var width: Int { get }
}

extension Set: Unordered { fileprivate static var width: Int { 1 } }
extension Dictionary: Unordered { fileprivate static var width: Int { 2 } }

/// A name or a place in the path of a value.
struct PathKey: CodingKey {
  let stringValue: String
  var intValue: Int? { Int(stringValue) }

  init(stringValue: String) { self.stringValue = stringValue }
  init(intValue: Int) { stringValue = "\(intValue)" }
}
