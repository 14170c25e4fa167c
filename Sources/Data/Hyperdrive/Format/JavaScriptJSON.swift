import JSON

extension JSON {
  /// Parses JSON as `JSON.stringify` writes it. JavaScript's texts may have one half of a surrogate pair, written as
  /// `\ud83d`; it becomes U+FFFD, as it does in UTF-8.
  init(parsingJavaScript bytes: [UInt8]) throws(JSONError) {
    guard bytes.contains(UInt8(ascii: "\\")) else {
      self = try JSON(parsing: bytes)
      return
    }
    self = try JSON(parsing: JSON.replacingHalfSurrogates(bytes))
  }

  private static func replacingHalfSurrogates(_ bytes: [UInt8]) -> [UInt8] {
    var result: [UInt8] = []
    result.reserveCapacity(bytes.count)
    var index = 0
    while index < bytes.count {
      guard bytes[index] == UInt8(ascii: "\\") else {
        result.append(bytes[index])
        index += 1
        continue
      }
      let isPair = isHigh(unit(bytes, at: index)) && isLow(unit(bytes, at: index + 6))
      let isHalf = !isPair && (isHigh(unit(bytes, at: index)) || isLow(unit(bytes, at: index)))
      if isHalf {
        result.append(contentsOf: "\\ufffd".utf8)
        index += 6
      } else {
        // An escaped backslash does not begin the next escape.
        let end = min(index + (isPair ? 12 : 2), bytes.count)
        result.append(contentsOf: bytes[index..<end])
        index = end
      }
    }
    return result
  }

  private static func isHigh(_ unit: UInt16?) -> Bool { unit.map { 0xd800..<0xdc00 ~= $0 } ?? false }
  private static func isLow(_ unit: UInt16?) -> Bool { unit.map { 0xdc00..<0xe000 ~= $0 } ?? false }

  /// The code unit that `\uxxxx` at a place stands for.
  private static func unit(_ bytes: [UInt8], at index: Int) -> UInt16? {
    guard index + 6 <= bytes.count, bytes[index] == UInt8(ascii: "\\"), bytes[index + 1] == UInt8(ascii: "u") else {
      return nil
    }
    return UInt16(String(decoding: bytes[index + 2..<index + 6], as: UTF8.self), radix: 16)
  }

  /// The value with the members of each object in the order in which JavaScript keeps them: first the names that are
  /// indexes of an array, by number, then the others as they were given.
  var inPropertyOrder: JSON {
    switch self {
    case .array(let items): return .array(items.map(\.inPropertyOrder))
    case .object:
      guard let object else { return self }
      let members = object.map { (key: $0.key, value: $0.value.inPropertyOrder, index: Self.arrayIndex($0.key)) }
      let indexed = members.filter { $0.index != nil }.sorted { $0.index ?? 0 < $1.index ?? 0 }
      return .object(JSONObject((indexed + members.filter { $0.index == nil }).map { ($0.key, $0.value) }))
    default: return self
    }
  }

  private static func arrayIndex(_ name: String) -> UInt32? {
    guard name.utf8.allSatisfy({ UInt8(ascii: "0")...UInt8(ascii: "9") ~= $0 }), let index = UInt32(name) else {
      return nil
    }
    return index < .max && (index == 0 ? name.utf8.count == 1 : name.utf8.first != UInt8(ascii: "0")) ? index : nil
  }
}
