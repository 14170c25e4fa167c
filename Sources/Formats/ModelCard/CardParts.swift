import JSON

/// A card's *head*, which is YAML between two lines `---` at its start, and the Markdown after it.
///
/// As in the Python client, white space may come first, and the head does not include its last line break.
struct CardParts {
  private(set) var head: ArraySlice<UInt8> = []
  private let whole: ArraySlice<UInt8>
  /// What lies between the first two fences, and what follows them.
  private var sections: (first: ArraySlice<UInt8>, rest: ArraySlice<UInt8>)?

  /// Includes a first section that is no YAML mapping, unless it is empty or would leave no room for the rest.
  var text: ArraySlice<UInt8> {
    guard let (first, rest) = sections,
      first.allSatisfy({ $0 <= 0x20 }) || first.count > ModelCard.maximumByteCount
        || YAMLReader.parse(first)?.object != nil
    else { return whole }
    return Self.withoutByteOrderMark(rest)
  }

  private static func withoutByteOrderMark(_ text: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
    text.dropFirst(text.starts(with: [0xef, 0xbb, 0xbf]) ? 3 : 0)
  }

  init(_ card: [UInt8]) {
    // Markdown also ends a line at a carriage return alone.
    let all = card.indices.compactMap { card[$0] != 0x0d ? card[$0] : card[($0 + 1)...].first == 0x0a ? nil : 0x0a }
    whole = Self.withoutByteOrderMark(all[...])
    let space = String(decoding: whole.prefix { $0 <= 0x20 || $0 >= 0x80 }, as: UTF8.self).prefix(while: \.isWhitespace)
    var rest = whole.dropFirst(space.utf8.count)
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
      head = all[start..<end].dropLast()
      if sections == nil { sections = (head, rest) }
      // The client reads on after a doubled first fence. What follows may be prose, so it also stays in the text.
      if end > start { return }
    }
  }
}
