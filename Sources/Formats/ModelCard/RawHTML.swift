/// Splits the HTML that a card has into texts and tags, in one pass. It judges nothing: see ``CardElement``.
struct RawHTML: Sequence, IteratorProtocol {
  typealias Bytes = ArraySlice<UInt8>

  enum Piece {
    /// As it is written, with its character references.
    case text(Bytes)
    /// Names are in lower case.
    case start(String, [String: Bytes])
    case end(String)
  }

  /// What is no text for readers. The first that fits counts.
  private static let hidden = [
    ("<!--", "-->"), ("<script", "</script>"), ("<style", "</style>"), ("<!", ">"), ("<?", ">"),
  ]

  private var rest: Bytes

  init(_ html: some Sequence<UInt8>) { rest = Bytes(html) }

  /// A tag without its `>` takes all that follows with it.
  mutating func next() -> Piece? {
    while let end = Self.hidden.first(where: { begins(with: $0.0) })?.1 {
      while !rest.isEmpty, !take(end) { rest.removeFirst() }
    }
    guard !rest.isEmpty else { return nil }
    let isEnd = begins(with: "</")
    guard begins(with: "<"), let letter = rest.dropFirst(isEnd ? 2 : 1).first, 0x61...0x7a ~= letter | 0x20 else {
      let count = 1 + rest.dropFirst().prefix { $0 != UInt8(ascii: "<") }.count
      defer { rest.removeFirst(count) }
      return .text(rest.prefix(count))
    }
    rest.removeFirst(isEnd ? 2 : 1)
    let name = takeName()
    var attributes: [String: Bytes] = [:]
    while !take(">") {
      guard !rest.isEmpty else { return nil }
      _ = take { $0 <= 0x20 || $0 == UInt8(ascii: "/") }
      let (key, value) = (takeName(), takeValue())
      if attributes[key] == nil { attributes[key] = value }
    }
    return isEnd ? .end(name) : .start(name, attributes)
  }

  private mutating func takeName() -> String {
    String(decoding: take { $0 > 0x20 && !"/=>".utf8.contains($0) }.map(Self.lowercased), as: UTF8.self)
  }

  private mutating func takeValue() -> Bytes {
    _ = take { $0 <= 0x20 }
    guard take("=") else { return [] }
    _ = take { $0 <= 0x20 }
    guard let quote = rest.first, take("\"") || take("'") else { return take { $0 > 0x20 && $0 != UInt8(ascii: ">") } }
    defer { rest = rest.dropFirst() }
    return take { $0 != quote }
  }

  private mutating func take(while fits: (UInt8) -> Bool) -> Bytes {
    let taken = rest.prefix(while: fits)
    rest.removeFirst(taken.count)
    return taken
  }

  private mutating func take(_ mark: String) -> Bool {
    guard begins(with: mark) else { return false }
    rest.removeFirst(mark.utf8.count)
    return true
  }

  private func begins(with mark: String) -> Bool { rest.starts(with: mark.utf8) { Self.lowercased($0) == $1 } }

  static func lowercased(_ byte: UInt8) -> UInt8 { 0x41...0x5a ~= byte ? byte | 0x20 : byte }
}
