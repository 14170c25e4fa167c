/// A piece of a statement that SQLite has accepted. An operator of several characters is several tokens.
struct SQLToken {
  enum Kind: Equatable {
    /// A keyword or a name, without its quotes, and folded as by ``SQLNames``.
    case name([UInt8])
    /// Without its quotes.
    case text(String)
    /// The digits of an integer, or those on one side of a point.
    case number(String)
    case symbol(Unicode.Scalar)

    /// - Parameter text: in lower case.
    static func word(_ text: String) -> Kind { .name(Array(text.utf8)) }
  }

  let kind: Kind
  /// The token's place among the bytes of the statement.
  let range: Range<Int>

  /// The tokens of a statement, without spaces and comments.
  static func all(in statement: String) -> [SQLToken] {
    var rest = Array(statement.utf8)[...]
    var tokens: [SQLToken] = []
    while !rest.isEmpty {
      let start = rest.startIndex
      if let kind = take(from: &rest) { tokens.append(SQLToken(kind: kind, range: start..<rest.startIndex)) }
    }
    return tokens
  }

  /// Removes a token, a comment or a space.
  private static func take(from rest: inout ArraySlice<UInt8>) -> Kind? {
    for (opening, closing) in [("--", "\n"), ("/*", "*/")] where rest.starts(with: opening.utf8) {
      rest = rest.dropFirst(opening.utf8.count)
      while !rest.isEmpty, !rest.starts(with: closing.utf8) { rest.removeFirst() }
      rest = rest.dropFirst(closing.utf8.count)
      return nil
    }
    let word = rest.prefix(while: isPartOfWord)
    if !word.isEmpty {
      rest.removeFirst(word.count)
      let text = String(decoding: word, as: UTF8.self)
      return Int64(text) == nil ? .name(SQLNames.folded(text)) : .number(text)
    }
    let first = rest.removeFirst()
    switch Unicode.Scalar(first) {
    case "'": return .text(takeQuoted(until: first, from: &rest))
    case "\"", "`": return .name(SQLNames.folded(takeQuoted(until: first, from: &rest)))
    case "[": return .name(SQLNames.folded(takeQuoted(until: UInt8(ascii: "]"), from: &rest)))
    case ..."\u{20}": return nil
    default: return .symbol(Unicode.Scalar(first))
    }
  }

  /// Within quotes, a doubled quote stands for itself.
  private static func takeQuoted(until quote: UInt8, from rest: inout ArraySlice<UInt8>) -> String {
    var bytes: [UInt8] = []
    while let byte = rest.popFirst() {
      if byte == quote {
        guard rest.first == quote else { break }
        rest.removeFirst()
      }
      bytes.append(byte)
    }
    return String(decoding: bytes, as: UTF8.self)
  }

  private static func isPartOfWord(_ byte: UInt8) -> Bool {
    switch Unicode.Scalar(byte) {
    case "a"..."z", "A"..."Z", "0"..."9", "_", "$", "\u{80}"...: true
    default: false
    }
  }
}
