import CCmark
import Synchronization

/// Turns the `README.md` of a model, which comes from a stranger, into HTML that can run and load nothing.
///
/// The text is GitHub's Markdown with tables, struck text and bare links, as libcmark-gfm parses it. The result has only
/// the elements and attributes of ``CardElement``, and closes each element.
///
/// * A YAML mapping between two lines `---` at the start is left out.
/// * Of other tags, only the text between them remains; of comments, and of blocks `script` and `style`, nothing.
/// * A link has `href` if it begins with `http://`, `https://`, `mailto:` or `#`, and `data-href` if it is a path. Of
///   others, the text remains. What `id` or `name` has marked as a target has `data-anchor`.
/// * A picture has its address in `data-src`, never in `src`: whoever shows the card decides what to load.
/// * What follows the first ``maximumByteCount`` bytes is left out, and a last paragraph says so.
/// * A block that would keep the parser busy is shown as it is, in a `pre`: see ``ParserInput``.
package enum ModelCard {
  /// Without the YAML, which can be much longer than the text.
  package static let maximumByteCount = 128 << 10

  package static func html(_ markdown: [UInt8]) -> String {
    let whole = CardParts(markdown).text
    var text = whole.prefix(maximumByteCount)
    if text.count < whole.count, let end = text.lastIndex(of: 0x0a) { text = text[...end] }
    let input = ParserInput(text)
    var writer = CardWriter(input)
    if input.cost.isBearable {
      parse(input.text, findsLinks: input.cost.allowsBareLinks) { writer.write(document: $0) }
    } else {
      writer.write(code: text)
    }
    if text.count < whole.count {
      writer.write(note: "The rest of this model card is not shown. Open README.md for the full text.")
    }
    return String(decoding: writer.html.bytes, as: UTF8.self)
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
      // In its first line, the parser would skip a byte order mark that ``ParsingCost`` has read as text.
      cmark_parser_feed(parser, "\n", 1)
      text.withUnsafeBytes { cmark_parser_feed(parser, $0.baseAddress?.assumingMemoryBound(to: CChar.self), $0.count) }
      guard let document = cmark_parser_finish(parser) else { return }
      defer { cmark_node_free(document) }
      body(document)
    }
  }
}
