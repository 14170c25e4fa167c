/// A card's *head*, which is YAML between two lines `---` at its start, and the Markdown after it.
struct CardParts {
  private(set) var head: ArraySlice<UInt8> = []
  private(set) var text: ArraySlice<UInt8>

  init(_ card: [UInt8]) {
    // Markdown also ends a line at a carriage return alone.
    let all = card.indices.compactMap { card[$0] != 0x0d ? card[$0] : card[($0 + 1)...].first == 0x0a ? nil : 0x0a }
    text = all.dropFirst(all.starts(with: [0xef, 0xbb, 0xbf]) ? 3 : 0)
    var rest = text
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
      (head, text) = (all[start..<end], rest)
      return
    }
  }
}
