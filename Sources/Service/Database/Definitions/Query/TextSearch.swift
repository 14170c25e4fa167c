import CMemmem
package import CompactEncoding

/// Finds records in whose texts and whole numbers every word of a text occurs, whatever its case.
package struct TextSearch: Sendable {
  /// The search text is too long, or has too many words.
  package struct Excess: Error, CustomStringConvertible { package let description: String }

  package let words: [[UInt8]]

  /// Limits the cost of a search, since each word is looked for in each record.
  private static let maximumWordCount = 32

  /// Nil for a text without words, which all records match.
  package init?(_ text: String) throws(Excess) {
    guard text.utf8.count <= RecordCollection.maximumKeySize else {
      throw Excess(
        description: "the search text has \(text.utf8.count) bytes, but the limit is \(RecordCollection.maximumKeySize)"
      )
    }
    words = text.split(whereSeparator: \.isWhitespace).map { Self.folded(Array($0.utf8)) }
    guard words.count <= Self.maximumWordCount else {
      throw Excess(description: "the search text has \(words.count) words, but the limit is \(Self.maximumWordCount)")
    }
    if words.isEmpty { return nil }
  }

  package func matches(_ record: Value) -> Bool { occurs(in: Self.text(of: record)[...]) }

  /// What is searched in a record. It ends with a line feed, so no word reaches from one such text into the next.
  package static func text(of record: Value) -> [UInt8] {
    var all: [UInt8] = []
    all.reserveCapacity(256)
    add(record, to: &all)
    return folded(all)
  }

  package func occurs(in text: ArraySlice<UInt8>) -> Bool {
    text.withUnsafeBytes { text in
      words.allSatisfy { $0.count <= text.count && bytes_contain(text.baseAddress, text.count, $0, $0.count) }
    }
  }

  private static func add(_ value: Value, to text: inout [UInt8]) {
    switch value {
    case .string(let part): text += part.utf8
    case .integer(let number): text += String(number).utf8
    case .array(let items): for item in items { add(item, to: &text) }
    case .object(let record): for member in record.values { add(member, to: &text) }
    default: return
    }
    text.append(0x0a)
  }

  private static func folded(_ text: consuming [UInt8]) -> [UInt8] {
    var bytes = text
    guard bytes.allSatisfy({ $0 < 0x80 }) else {
      return Array(String(decoding: bytes, as: UTF8.self).lowercased().utf8)
    }
    for index in bytes.indices where (0x41...0x5a).contains(bytes[index]) { bytes[index] |= 0x20 }
    return bytes
  }
}
