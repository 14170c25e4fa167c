package import ByteCoding

/// The part of a card that says where a node is reached, and whom it lets in (docs/reference/formats/members.md).
package struct Contact: Sendable, Hashable {
  package static let maximumAddressCount = 8

  /// The node's addresses, each as `HOST:PORT`.
  package var addresses: [String] = []
  /// The key with which tools on the node's store fetch logs.
  package var tools = Fixed32()
  package var privacy = Privacy()

  package init() {}

  /// Whether a card may carry this text as an address. It must be safe to print in a terminal, and must not be a socket
  /// path, since other nodes connect to it.
  package static func carries(_ text: String) -> Bool {
    text.utf8.count <= 128 && !text.hasPrefix("unix:")
      && text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || ".-_:[]%".contains($0)) }
  }
}

extension Contact: CompactCodable {
  package func encode(into writer: inout Writer) {
    writer.texts(addresses)
    writer.fixed32(tools)
    writer.value(privacy)
  }

  package init(from reader: inout Reader) throws(DecodingError) {
    (addresses, tools, privacy) = (try reader.addresses(), try reader.fixed32(), try reader.value())
  }
}

extension Writer {
  mutating func texts(_ texts: [String]) {
    uint(UInt64(texts.count))
    for text in texts { string(text) }
  }
}

extension Reader {
  mutating func addresses() throws(DecodingError) -> [String] {
    var texts: [String] = []
    for _ in 0..<(try count()) {
      if case let text = try string(), texts.count < Contact.maximumAddressCount, Contact.carries(text) {
        texts.append(text)
      }
    }
    return texts
  }
}
