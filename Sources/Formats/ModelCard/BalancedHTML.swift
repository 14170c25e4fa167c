/// HTML in which every element is closed, in the right order, and no text can become a tag.
struct BalancedHTML {
  /// Below this many elements, a card's own tags are left out. That also bounds each search for an open one.
  private static let maximumDepth = 48
  /// Authors may leave out the end of these before the next one of the same group.
  private static let siblings = [
    ["td", "th"], ["tr"], ["thead", "tbody", "tfoot"], ["li"], ["dt", "dd"], ["p"], ["a"],
  ]

  private(set) var bytes: [UInt8] = []
  /// With the node of Markdown that each stands for, if any.
  private var open: [(name: String, node: OpaquePointer?)] = []

  static func escaped(_ text: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
    var html = Self()
    html.write(text)
    return html.bytes[...]
  }

  mutating func begin(_ element: CardElement, for node: OpaquePointer? = nil) {
    bytes += "<\(element.name)".utf8
    for (name, value) in element.attributes {
      bytes += " \(name)=\"".utf8
      // An address was judged as it is written, so no reference in it may become a character, other than `&amp;`.
      write(value, keeping: node != nil ? nil : name == "alt" ? "&" : "&amp;")
      bytes += "\"".utf8
    }
    bytes += ">".utf8
    if !element.isEmpty { open.append((element.name, node)) }
  }

  /// Also ends the card's own elements inside it.
  mutating func end(_ node: OpaquePointer) {
    if let index = open.lastIndex(where: { $0.node != nil }), open[index].node == node { close(from: index) }
  }

  mutating func endAll() { close(from: 0) }

  mutating func write(raw html: some Sequence<UInt8>) {
    for piece in RawHTML(html) {
      switch piece {
      case .text(let text): write(text, keeping: "&")
      case .end(let tag): if let name = CardElement.name(for: tag) { end([name], within: ["table"]) }
      case .start(let tag, let attributes):
        guard let element = CardElement(tag, attributes) else { continue }
        if let group = Self.siblings.first(where: { $0.contains(element.name) }) {
          end(group, within: ["table", "ul", "ol", "dl"])
        }
        if open.count < Self.maximumDepth { begin(element) }
      }
    }
  }

  mutating func write(_ text: ArraySlice<UInt8>, in names: [String] = []) {
    for name in names { bytes += "<\(name)>".utf8 }
    write(text, keeping: nil)
    for name in names.reversed() { bytes += "</\(name)>".utf8 }
  }

  /// - Parameter reference: how the character references begin that stay as they are.
  private mutating func write(_ text: ArraySlice<UInt8>, keeping reference: String?) {
    for index in text.indices {
      switch text[index] {
      case UInt8(ascii: "&") where reference.map { text[index...].starts(with: $0.utf8) } != true: bytes += "&amp;".utf8
      case UInt8(ascii: "<"): bytes += "&lt;".utf8
      case UInt8(ascii: ">"): bytes += "&gt;".utf8
      case UInt8(ascii: "\""): bytes += "&quot;".utf8
      case let byte: bytes.append(byte)
      }
    }
  }

  /// Ends the nearest of the card's own elements with such a name. Of Markdown's, only a paragraph ends with it.
  private mutating func end(_ names: [String], within limits: [String]) {
    for index in open.indices.reversed() {
      let (name, node) = open[index]
      if node == nil, names.contains(name) { return close(from: index) }
      if node == nil ? limits.contains(name) : name != "p" { return }
    }
  }

  private mutating func close(from index: Int) {
    while open.count > index { bytes += "</\(open.removeLast().name)>".utf8 }
  }
}
