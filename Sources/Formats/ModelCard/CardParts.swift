import JSON

/// A card's *head*, which is YAML between two lines `---` at its start, and the Markdown after it.
///
/// As in the Python client, white space may come first, and the head does not include its last line break.
struct CardParts {
  private(set) var head: ArraySlice<UInt8> = []
  private(set) var text: ArraySlice<UInt8>

  init(_ card: [UInt8]) {
    // Markdown also ends a line at a carriage return alone.
    let all = card.indices.compactMap { card[$0] != 0x0d ? card[$0] : card[($0 + 1)...].first == 0x0a ? nil : 0x0a }
    text = all.dropFirst(all.starts(with: [0xef, 0xbb, 0xbf]) ? 3 : 0)
    let space = String(decoding: text.prefix { $0 <= 0x20 || $0 >= 0x80 }, as: UTF8.self).prefix(while: \.isWhitespace)
    var rest = text.dropFirst(space.utf8.count)
    /// Takes a line, and tells whether it is `---`.
    func takeFence() -> Bool {
      let line = rest.prefix { $0 != 0x0a }
      rest = rest.dropFirst(line.count + 1)
      return line.starts(with: "---".utf8) && line.dropFirst(3).allSatisfy { $0 <= 0x20 }
    }
    guard takeFence() else { return }
    let start = rest.startIndex
    while case let end = rest.startIndex, !rest.isEmpty {
      guard takeFence() else { continue }
      // A doubled first fence is YAML's own start of a document if a mapping follows, and otherwise ends an empty head.
      if text.startIndex > start, YAMLReader.parse(all[start..<end])?.object == nil { return }
      (head, text) = (all[start..<end].dropLast(), rest)
      if end > start { return }
    }
  }
}
