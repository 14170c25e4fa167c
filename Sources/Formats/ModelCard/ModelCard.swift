import CCmark
import Synchronization

/// Turns the `README.md` of a model, which comes from a stranger, into HTML that can run and load nothing.
///
/// The text is GitHub's Markdown with tables, struck text and bare links, as libcmark-gfm parses it. The result has only
/// the elements `p h1`…`h6 blockquote ul ol li pre code hr br em strong del a table tr th td`, and the attributes
/// `href`, `start` and `align`.
///
/// * YAML between two lines `---` at the start is left out.
/// * Of raw HTML, only the text between the tags remains. Of an image, only its description remains.
/// * A link stays one if it begins with `http://`, `https://` or `mailto:`. Of others, the text remains.
/// * What follows the first ``maximumByteCount`` bytes is left out, and a last paragraph says so.
/// * A text that would keep the parser busy is shown as it is, in one `pre`: see ``ParsingCost``.
package enum ModelCard {
  /// Without the YAML, which can be much longer than the text.
  package static let maximumByteCount = 128 << 10

  package static func html(_ markdown: [UInt8]) -> String {
    let whole = withoutFrontMatter(withLineFeeds(markdown)[...])
    var text = whole.prefix(maximumByteCount)
    if text.count < whole.count, let end = text.lastIndex(of: 0x0a) { text = text[...end] }
    var writer = CardWriter()
    let cost = ParsingCost(text)
    if cost.isBearable {
      parse(text, findsLinks: cost.allowsBareLinks) { writer.write(document: $0) }
    } else {
      writer.write(code: text)
    }
    if text.count < whole.count { writer.write(note: "The rest is not shown: README.md has all of it.") }
    return String(decoding: writer.bytes, as: UTF8.self)
  }

  /// Markdown also ends a line at a carriage return alone.
  private static func withLineFeeds(_ text: [UInt8]) -> [UInt8] {
    text.indices.compactMap { text[$0] != 0x0d ? text[$0] : text[($0 + 1)...].first == 0x0a ? nil : 0x0a }
  }

  private static func withoutFrontMatter(_ markdown: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
    let text = markdown.starts(with: [0xef, 0xbb, 0xbf]) ? markdown.dropFirst(3) : markdown
    var rest = text
    /// Takes a line, and tells whether it is `---`.
    func takeFence() -> Bool {
      let line = rest.prefix { $0 != 0x0a }
      rest = rest.dropFirst(line.count + 1)
      return line.starts(with: "---".utf8) && line.dropFirst(3).allSatisfy { $0 <= 0x20 }
    }
    guard takeFence() else { return text }
    while !rest.isEmpty { if takeFence() { return rest } }
    return text
  }

  /// All threads share the library's list of extensions, and its table of the characters that these look for.
  private static let library = Mutex(())

  private static func parse(_ text: ArraySlice<UInt8>, findsLinks: Bool, _ body: (CardWriter.Node) -> Void) {
    guard !text.isEmpty else { return }
    library.withLock { _ in
      cmark_gfm_core_extensions_ensure_registered()
      let parser = cmark_parser_new(CMARK_OPT_VALIDATE_UTF8)
      defer { cmark_parser_free(parser) }
      for name in ["table", "strikethrough"] + (findsLinks ? ["autolink"] : []) {
        cmark_parser_attach_syntax_extension(parser, cmark_find_syntax_extension(name))
      }
      text.withUnsafeBytes { cmark_parser_feed(parser, $0.baseAddress?.assumingMemoryBound(to: CChar.self), $0.count) }
      guard let document = cmark_parser_finish(parser) else { return }
      defer { cmark_node_free(document) }
      body(document)
    }
  }
}
