import CCmark

/// Writes a parsed card as HTML. Markdown's elements pass the same rules as the card's own tags.
struct CardWriter {
  typealias Node = OpaquePointer
  typealias Bytes = ArraySlice<UInt8>

  /// References repeat their address, so a short text could make a long page. From this size on, addresses are left out.
  private static let linkedByteCount = 2 << 20

  private(set) var html = BalancedHTML()
  private var column = 0
  private var input: ParserInput

  init(_ input: ParserInput) { self.input = input }

  /// Does not recurse, since a text can nest as deeply as it is long.
  mutating func write(document: Node) {
    let walk = cmark_iter_new(document)
    defer { cmark_iter_free(walk) }
    while case let event = cmark_iter_next(walk), event != CMARK_EVENT_DONE, let node = cmark_iter_get_node(walk) {
      if event == CMARK_EVENT_EXIT {
        html.end(node)
      } else if Self.kind(node) == "image" {
        begin("img", node, ["src": address(of: node), "alt": Self.description(of: node, walk)])
      } else {
        write(node)
      }
    }
    html.endAll()
  }

  mutating func write(code: Bytes) { html.write(code, in: ["pre", "code"]) }
  mutating func write(note: String) { html.write(Bytes(note.utf8), in: ["p", "em"]) }

  /// Writes a node without children, or the beginning of another one.
  private mutating func write(_ node: Node) {
    let (kind, isWithheld) = (Self.kind(node), isPlaceholder(node))
    let literal = input.restore(Self.text(cmark_node_get_literal(node)), isHTML: kind.hasPrefix("html"))
    switch kind {
    case "text" where isWithheld: write(code: literal + [0x0a])
    case "paragraph" where isPlaceholder(cmark_node_first_child(node)): break
    case "text": html.write(literal)
    case "code": html.write(literal, in: ["code"])
    case "code_block": write(code: literal)
    case "softbreak": html.write([0x0a])
    case "linebreak": begin("br", node)
    case "thematic_break": begin("hr", node)
    case "html_inline", "html_block": html.write(raw: literal)
    case "paragraph":
      let list = cmark_node_parent(node).flatMap { cmark_node_parent($0) }
      if cmark_node_get_list_tight(list) == 0 { begin("p", node) }
    case "heading": begin("h\(cmark_node_get_heading_level(node))", node)
    case "block_quote": begin("blockquote", node)
    case "list" where cmark_node_get_list_type(node) == CMARK_BULLET_LIST: begin("ul", node)
    case "list": begin("ol", node, ["start": Bytes("\(cmark_node_get_list_start(node))".utf8)])
    case "item": begin("li", node)
    case "emph": begin("em", node)
    case "strong": begin("strong", node)
    case "strikethrough": begin("del", node)
    case "link": begin("a", node, ["href": address(of: node)])
    case "table": begin("table", node)
    case "table_header", "table_row":
      column = 0
      begin("tr", node)
    case "table_cell": beginCell(node)
    default: break
    }
  }

  private func isPlaceholder(_ node: Node?) -> Bool {
    input.beginsWithPlaceholder(Self.text(cmark_node_get_literal(node)))
  }

  private mutating func begin(_ tag: String, _ node: Node, _ attributes: [String: Bytes] = [:]) {
    if let element = CardElement(tag, attributes) { html.begin(element, for: node) }
  }

  private mutating func beginCell(_ cell: Node) {
    let row: Node = cmark_node_parent(cell)
    let table = cmark_node_parent(row)
    let isKnown = column < cmark_gfm_extensions_get_table_columns(table)
    let side = isKnown ? cmark_gfm_extensions_get_table_alignments(table)[column] : 0
    let alignment = side == UInt8(ascii: "c") ? "center" : side == UInt8(ascii: "r") ? "right" : ""
    begin(Self.kind(row) == "table_header" ? "th" : "td", cell, ["align": Bytes(alignment.utf8)])
    column += 1
  }

  private func address(of node: Node) -> Bytes {
    html.bytes.count < Self.linkedByteCount ? Self.text(cmark_node_get_url(node)) : []
  }

  /// The texts inside a picture, to whose end it walks.
  private static func description(of picture: Node, _ walk: OpaquePointer?) -> Bytes {
    var words = Bytes()
    while cmark_iter_next(walk) != CMARK_EVENT_DONE, let node = cmark_iter_get_node(walk), node != picture {
      words += kind(node) == "softbreak" ? [0x20] : text(cmark_node_get_literal(node))
    }
    return words
  }

  /// The numbers of the kinds that extensions add are not in the library's headers.
  private static func kind(_ node: Node) -> String { String(cString: cmark_node_get_type_string(node)) }

  private static func text(_ start: UnsafePointer<CChar>?) -> Bytes {
    guard let start = UnsafeRawPointer(start)?.assumingMemoryBound(to: UInt8.self) else { return [] }
    var count = 0
    while start[count] != 0 { count += 1 }
    return Bytes(UnsafeBufferPointer(start: start, count: count))
  }
}
