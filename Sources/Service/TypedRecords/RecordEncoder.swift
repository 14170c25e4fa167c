import ByteCoding
package import JSON

/// Writes an `Encodable` value as the JSON that a node takes. `[UInt8]` is hex.
///
/// Members are sorted by their names: those of a dictionary come in another order in each process, and all members of a database
/// must get the same bytes from an operation.
package final class RecordEncoder: Encoder {
  package let codingPath: [any CodingKey]
  package var userInfo: [CodingUserInfoKey: Any] { [:] }
  private enum Content {
    case value(JSON)
    case items([RecordEncoder])
    case members([String: RecordEncoder])
  }
  private var content = Content.members([:])

  private init(_ path: [any CodingKey] = []) { codingPath = path }

  package static func json(_ value: any Encodable) throws -> JSON {
    let encoder = RecordEncoder()
    try encoder.encode(value)
    return encoder.json
  }

  package static func json(_ key: RecordKey) throws -> JSON {
    let encoder = RecordEncoder()
    for (name, value) in key { try encoder.member(PathKey(stringValue: name)).encode(value) }
    return encoder.json
  }

  private var json: JSON {
    switch content {
    case .value(let value): value
    case .items(let items): .array(items.map(\.json))
    case .members(let members):
      .object(JSONObject(members.sorted { $0.key.utf8.lexicographicallyPrecedes($1.key.utf8) }.map { ($0, $1.json) }))
    }
  }

  private func member(_ key: any CodingKey) -> RecordEncoder {
    guard case .members(var members) = exchange(&content, with: .members([:])) else { return member(key) }
    let member = members[key.stringValue] ?? RecordEncoder(codingPath + [key])
    members[key.stringValue] = member
    content = .members(members)
    return member
  }

  private func item() -> RecordEncoder {
    guard case .items(var items) = exchange(&content, with: .items([])) else { return item() }
    defer { content = .items(items) }
    items.append(RecordEncoder(codingPath + [PathKey(intValue: items.count)]))
    return items[items.count - 1]
  }

  package func container<Key: CodingKey>(keyedBy type: Key.Type) -> KeyedEncodingContainer<Key> {
    KeyedEncodingContainer(Members(parent: self))
  }

  package func unkeyedContainer() -> any UnkeyedEncodingContainer {
    if case .items = content {} else { content = .items([]) }
    return Items(parent: self)
  }

  package func singleValueContainer() -> any SingleValueEncodingContainer { self }

  private struct Members<Key: CodingKey>: KeyedEncodingContainerProtocol {
    let parent: RecordEncoder
    var codingPath: [any CodingKey] { parent.codingPath }

    func encodeNil(forKey key: Key) { parent.member(key).encodeNil() }
    func encode(_ value: some Encodable, forKey key: Key) throws { try parent.member(key).encode(value) }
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
  package func encodeNil() { content = .value(.null) }

  package func encode<Value: Encodable>(_ value: Value) throws {
    // By the type: a cast of the value would also take an empty array of anything for bytes.
    if Value.self == [UInt8].self, let bytes = value as? [UInt8] {
      content = .value(.string(Hex.encode(bytes)))
    } else if let text = value as? String {
      content = .value(.string(text))
    } else if let flag = value as? Bool {
      content = .value(.bool(flag))
    } else if let number = value as? any BinaryInteger {
      content = .value(try JSON(parsingExactly: Array(number.description.utf8)))
    } else if let number = value as? Double ?? (value as? Float).map(Double.init) {
      guard number.isFinite else { throw RecordError("\(number) is not a finite number", at: codingPath) }
      content = .value(.double(number))
    } else {
      try value.encode(to: self)
    }
  }
}

/// A name or a place in the path of a value.
struct PathKey: CodingKey {
  let stringValue: String
  var intValue: Int? { Int(stringValue) }

  init(stringValue: String) { self.stringValue = stringValue }
  init(intValue: Int) { stringValue = "\(intValue)" }
}
