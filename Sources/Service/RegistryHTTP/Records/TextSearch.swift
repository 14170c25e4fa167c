import CompactEncoding
import Registry

/// Finds records in whose texts and whole numbers every word of a text occurs, whatever its case.
struct TextSearch: Sendable {
  private let words: [[UInt8]]

  /// Each word is looked for in each record.
  private static let maximumWordCount = 32

  init(_ text: String) throws(Refusal) {
    try RegistryMethod.excess("search", text).map { reason throws(Refusal) in throw .badRequest(reason) }
    words = text.split(whereSeparator: \.isWhitespace).map { Self.folded(Array($0.utf8)) }
    guard words.count <= Self.maximumWordCount else {
      throw .badRequest("search has \(words.count) words, more than \(Self.maximumWordCount)")
    }
  }

  func matches(_ record: Value) -> Bool {
    var all: [UInt8] = []
    all.reserveCapacity(256)
    Self.add(record, to: &all)
    let text = Self.folded(all)
    return words.allSatisfy { Self.contains(text, $0) }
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

  private static func contains(_ text: [UInt8], _ word: [UInt8]) -> Bool {
    guard let first = word.first, text.count >= word.count else { return word.isEmpty }
    return text.withUnsafeBufferPointer { text in
      word.withUnsafeBufferPointer { word in
        for start in 0...(text.count - word.count) where text[start] == first {
          if text[start..<start + word.count].elementsEqual(word) { return true }
        }
        return false
      }
    }
  }
}
