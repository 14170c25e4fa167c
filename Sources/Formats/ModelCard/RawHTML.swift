/// Many cards have their title or a table in HTML, so its words are worth keeping.
enum RawHTML {
  /// What is no text for readers, although it stands outside of tags.
  private static let hidden = [("<!--", "-->"), ("<script", "</script>"), ("<style", "</style>")]

  /// The text between the tags, with a blank for each of them. It has no `<`.
  static func text(_ html: some Sequence<UInt8>) -> [UInt8] {
    var (rest, text) = (ArraySlice(html), [UInt8]())
    func begins(with mark: String) -> Bool {
      rest.starts(with: mark.utf8) { byte, wanted in ((0x41...0x5a).contains(byte) ? byte | 0x20 : byte) == wanted }
    }
    while let byte = rest.first {
      guard byte == UInt8(ascii: "<") else {
        text.append(rest.removeFirst())
        continue
      }
      let end = hidden.first { begins(with: $0.0) }?.1 ?? ">"
      while !rest.isEmpty, !begins(with: end) { rest.removeFirst() }
      rest = rest.dropFirst(end.utf8.count)
      text.append(0x20)
    }
    return text
  }
}
