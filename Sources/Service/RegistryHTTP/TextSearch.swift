import Registry
import RegistryNode

/// Finds entries in which every word of a text occurs, whatever its case: in the name, the type, the owner or the
/// description.
struct TextSearch: Sendable {
  private let words: [[UInt8]]

  /// Each word is looked for in each entry.
  private static let maximumWordCount = 32

  init(_ text: String) throws(Refusal) {
    try RegistryMethod.excess("search", text).map { reason throws(Refusal) in throw .badRequest(reason) }
    words = text.split(whereSeparator: \.isWhitespace).map { Self.folded(String($0)) }
    guard words.count <= Self.maximumWordCount else {
      throw .badRequest("search has \(words.count) words, more than \(Self.maximumWordCount)")
    }
  }

  func matches(_ entry: Entry) -> Bool {
    let text = Self.folded("\(entry.name)\n\(entry.type)\n\(entry.owner ?? "")\n\(entry.description ?? "")")
    return words.allSatisfy { Self.contains(text, $0) }
  }

  private static func folded(_ text: String) -> [UInt8] {
    var bytes = Array(text.utf8)
    guard bytes.allSatisfy({ $0 < 0x80 }) else { return Array(text.lowercased().utf8) }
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
