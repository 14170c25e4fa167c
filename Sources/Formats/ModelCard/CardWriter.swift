import CCmark

/// Writes a parsed card as HTML. Every tag comes from this file, and every text of the card is escaped.
struct CardWriter {
  typealias Node = OpaquePointer

  private(set) var bytes: [UInt8] = []
  /// References repeat their address, so a short text could make a long page. From this size on, links are only text.
  private static let linkedByteCount = 2 << 20

  /// Does not recurse, since a text can nest as deeply as it is long.
  mutating func write(document: Node) {
    let walk = cmark_iter_new(document)
    defer { cmark_iter_free(walk) }
    var closings: [(node: Node, tag: String)] = []
    var column = 0
    while case let event = cmark_iter_next(walk), event != CMARK_EVENT_DONE, let node = cmark_iter_get_node(walk) {
      if event == CMARK_EVENT_EXIT {
        if closings.last?.node == node { bytes += "</\(closings.removeLast().tag)>".utf8 }
      } else if let tag = open(node, column: &column) {
        closings.append((node, tag))
      }
    }
  }

  mutating func write(code: some Sequence<UInt8>) { write(code, between: "<pre><code>", "</code></pre>") }
  mutating func write(note: String) { write(note.utf8, between: "<p><em>", "</em></p>") }

  /// Writes a node without children, or the beginning of another one.
  ///
  /// - Returns: the element that is open now.
  private mutating func open(_ node: Node, column: inout Int) -> String? {
    let literal = Self.text(cmark_node_get_literal(node))
    switch Self.kind(node) {
    case "text": write(literal)
    case "code": write(literal, between: "<code>", "</code>")
    case "code_block": write(code: literal)
    case "softbreak": bytes.append(0x0a)
    case "linebreak": bytes += "<br>".utf8
    case "thematic_break": bytes += "<hr>".utf8
    case "html_inline": if literal.starts(with: "<br".utf8) { bytes += "<br>".utf8 }
    case "html_block":
      // Without a `<`, character references can stay: they only ever stand for text.
      let text = RawHTML.text(literal)
      if text.contains(where: { $0 > 0x20 }) { bytes += Array("<p>".utf8) + text + Array("</p>".utf8) }
    case "paragraph":
      let list = cmark_node_parent(node).flatMap { cmark_node_parent($0) }
      return cmark_node_get_list_tight(list) == 0 ? open("p") : nil
    case "heading": return open("h\(cmark_node_get_heading_level(node))")
    case "block_quote": return open("blockquote")
    case "list" where cmark_node_get_list_type(node) == CMARK_BULLET_LIST: return open("ul")
    case "list": return open("ol", " start=\"\(cmark_node_get_list_start(node))\"")
    case "item": return open("li")
    case "emph": return open("em")
    case "strong": return open("strong")
    case "strikethrough": return open("del")
    case "link": return openLink(Self.text(cmark_node_get_url(node)))
    case "table": return open("table")
    case "table_header", "table_row":
      column = 0
      return open("tr")
    case "table_cell":
      defer { column += 1 }
      return openCell(in: cmark_node_parent(node), column: column)
    default: break
    }
    return nil
  }

  private mutating func open(_ tag: String, _ attributes: String = "") -> String {
    bytes += "<\(tag)\(attributes)>".utf8
    return tag
  }

  private mutating func openLink(_ address: UnsafeBufferPointer<UInt8>) -> String? {
    let start = String(decoding: address.prefix(8), as: UTF8.self).lowercased().utf8
    guard bytes.count < Self.linkedByteCount,
      ["http://", "https://", "mailto:"].contains(where: { start.starts(with: $0.utf8) })
    else { return nil }
    write(address, between: "<a href=\"", "\">")
    return "a"
  }

  private mutating func openCell(in row: Node, column: Int) -> String {
    let table = cmark_node_parent(row)
    let isKnown = column < cmark_gfm_extensions_get_table_columns(table)
    let side = isKnown ? cmark_gfm_extensions_get_table_alignments(table)[column] : 0
    let alignment =
      side == UInt8(ascii: "c") ? " align=\"center\"" : side == UInt8(ascii: "r") ? " align=\"right\"" : ""
    return open(Self.kind(row) == "table_header" ? "th" : "td", alignment)
  }

  private mutating func write(_ text: some Sequence<UInt8>, between before: String = "", _ after: String = "") {
    bytes += before.utf8
    for byte in text {
      switch byte {
      case UInt8(ascii: "&"): bytes += "&amp;".utf8
      case UInt8(ascii: "<"): bytes += "&lt;".utf8
      case UInt8(ascii: ">"): bytes += "&gt;".utf8
      case UInt8(ascii: "\""): bytes += "&quot;".utf8
      default: bytes.append(byte)
      }
    }
    bytes += after.utf8
  }

  /// The numbers of the kinds that extensions add are not in the library's headers.
  private static func kind(_ node: Node) -> String { String(cString: cmark_node_get_type_string(node)) }

  private static func text(_ start: UnsafePointer<CChar>?) -> UnsafeBufferPointer<UInt8> {
    guard let start = UnsafeRawPointer(start)?.assumingMemoryBound(to: UInt8.self) else {
      return UnsafeBufferPointer(start: nil, count: 0)
    }
    var count = 0
    while start[count] != 0 { count += 1 }
    return UnsafeBufferPointer(start: start, count: count)
  }
}
