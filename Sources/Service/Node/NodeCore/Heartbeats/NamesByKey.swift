package import ByteCoding
import HypercoreCrypto

/// The names of nodes, by the public keys of their logs and servers.
package struct NamesByKey: Sendable, Equatable {
  private var names: [Fixed32: String] = [:]

  package init() {}

  package mutating func add(_ name: String, for keys: [Fixed32]) { for key in keys { names[key] = name } }

  /// Adds the names after the keys in a text, as `KEY (name)`. Text between backticks stays unchanged, since it is a
  /// command that users may copy.
  package func beside(_ text: String) -> String {
    guard !names.isEmpty else { return text }
    let bytes = Array(text.utf8)
    var result: [UInt8] = []
    var (index, isCommand) = (0, false)
    while index < bytes.count {
      let end = bytes[index...].firstIndex { !Self.isKeyByte($0) } ?? bytes.count
      guard end > index else {
        if bytes[index] == UInt8(ascii: "`") { isCommand.toggle() }
        result.append(bytes[index])
        index += 1
        continue
      }
      var word = bytes[index..<end]
      let name = isCommand || word.count < 52 ? nil : self[String(decoding: word, as: UTF8.self)]
      // The address is part of the key: KEY@HOST:PORT.
      if name != nil, end < bytes.count, bytes[end] == UInt8(ascii: "@") {
        word = bytes[index..<Self.endOfAddress(bytes, from: end)]
      }
      result += word
      if let name { result += " (\(name))".utf8 }
      index = word.endIndex
    }
    return String(decoding: result, as: UTF8.self)
  }

  private subscript(text: String) -> String? { (try? KeyIdentifier.decode(text)).flatMap { names[$0] } }

  private static func isKeyByte(_ byte: UInt8) -> Bool {
    UInt8(ascii: "a")...UInt8(ascii: "z") ~= byte || UInt8(ascii: "0")...UInt8(ascii: "9") ~= byte
  }

  /// The end of an address, without the punctuation that follows it in the sentence.
  private static func endOfAddress(_ bytes: [UInt8], from start: Int) -> Int {
    var end = bytes[start...].firstIndex(of: UInt8(ascii: " ")) ?? bytes.count
    while end > start, ":,;.)".utf8.contains(bytes[end - 1]) { end -= 1 }
    return end
  }

  package mutating func add(_ card: NodeCard) { add(card.name.description, for: [card.writer, card.server]) }
}
