/// The tokens of a statement, for checks that know a few shapes of expressions. This type does not parse SQL.
struct SQLText {
  let tokens: [SQLToken]
  private let bytes: [UInt8]
  /// For each parenthesis, `CASE` and `END`, the place of its partner.
  private var partners: [Int: Int] = [:]

  init(_ text: String) {
    (tokens, bytes) = (SQLToken.all(in: text), Array(text.utf8))
    var open: [Int] = []
    for place in tokens.indices {
      if isSymbol(place, "(") || isKeyword(place, "case") { open.append(place) }
      // A column may be called `end`.
      let endsCase =
        isKeyword(place, "end") && open.last.map { isKeyword($0, "case") } == true && !isSymbol(place - 1, ".<=>+-*/|")
        && !isWord(place - 1, ["case", "when", "then", "else", "and", "or", "not", "is"])
      if isSymbol(place, ")") || endsCase, let start = open.popLast() {
        (partners[start], partners[place]) = (place, start)
      }
    }
  }

  subscript(place: Int) -> SQLToken.Kind? { tokens.indices.contains(place) ? tokens[place].kind : nil }

  /// The statement's own words for some tokens.
  func source(_ places: ClosedRange<Int>) -> String {
    let range = tokens[places.lowerBound].range.lowerBound..<tokens[places.upperBound].range.upperBound
    return String(decoding: bytes[range].prefix(100), as: UTF8.self)
  }

  func partner(of place: Int) -> Int? { partners[place] }

  func isWord(_ place: Int, _ words: [String]) -> Bool { words.contains { self[place] == .word($0) } }

  /// Whether a token is that word without quotes.
  func isKeyword(_ place: Int, _ word: String) -> Bool {
    isWord(place, [word]) && tokens[place].range.count == word.count
  }

  /// The places between two partners, without what lies between further partners.
  func places(inside start: Int) -> [Int] {
    guard let end = partners[start], end > start + 1 else { return [] }
    return Array(sequence(first: start + 1) { (partners[$0] ?? $0) + 1 }.prefix { $0 < end })
  }

  /// The first places of the items of a list in parentheses.
  func items(inside start: Int) -> [Int] {
    [start + 1] + places(inside: start).filter { isSymbol($0, ",") }.map { $0 + 1 }
  }

  func isSymbol(_ place: Int, _ symbols: String) -> Bool {
    if case .symbol(let symbol)? = self[place] { symbols.unicodeScalars.contains(symbol) } else { false }
  }

  func isNumber(_ place: Int) -> Bool {
    if case .number? = self[place] { true } else { false }
  }

  /// The texts that occur only in comparisons. One that also occurs elsewhere is rather a label, as in
  /// `coalesce(at, 'never') = 'never'`.
  var bounds: Set<[UInt8]> {
    var (bounds, labels): (Set<[UInt8]>, Set<[UInt8]>) = ([], [])
    var isInList = false
    for place in tokens.indices {
      guard case .text(let text)? = self[place] else {
        if !isSymbol(place, ",") { isInList = isSymbol(place, "(") && isWord(place - 1, ["in"]) }
        continue
      }
      let isBound =
        isInList || isSymbol(place - 1, "<=>") || isSymbol(place + 1, "<=>!")
        || isWord(place - 1, ["between", "and", "is", "when"])
      if isBound { bounds.insert(Array(text.utf8)) } else { labels.insert(Array(text.utf8)) }
    }
    return bounds.subtracting(labels)
  }

  /// The places at which the other side of a comparison begins after an expression, or ends before it. The expression must
  /// be all of its own side.
  func comparands(of expression: ClosedRange<Int>) -> (after: Int?, before: Int?) {
    let operators = "+-*/%&|~<=>"
    let before = expression.lowerBound - 1
    let after = expression.upperBound + (isWord(expression.upperBound + 1, ["collate"]) ? 3 : 1)
    return (
      isSymbol(before, operators) ? nil : operand(beyond: after, direction: 1),
      isSymbol(after, operators) ? nil : operand(beyond: before, direction: -1)
    )
  }

  /// The places at which the bounds after an expression begin: one, or two after BETWEEN.
  func bounds(after expression: ClosedRange<Int>) -> [Int] {
    guard let first = comparands(of: expression).after else { return [] }
    let next = (partner(of: first + 1) ?? first) + 1
    return isWord(first - 1, ["between"]) && isWord(next, ["and"]) ? [first, next + 1] : [first]
  }

  private func operand(beyond place: Int, direction: Int) -> Int? {
    if direction > 0 {
      let word = isWord(place, ["not"]) ? place + 1 : place
      if isWord(word, ["between"]) { return word + 1 }
      if isWord(word, ["in"]) { return word + 2 }
      if isWord(word, ["is"]) { return word + (isWord(word + 1, ["not"]) ? 2 : 1) }
    }
    guard isSymbol(place, "<=>!") else { return nil }
    let next = place + direction
    guard isSymbol(next, "<=>!") else { return next }
    let isShift = self[place] == self[next] && !isSymbol(place, "=")
    return isShift ? nil : next + direction
  }

  /// Whether SQLite takes the value of an expression for a number: beside an arithmetic operator, or in a sum.
  func isCalculated(_ expression: ClosedRange<Int>) -> Bool {
    let (before, after) = (expression.lowerBound - 1, expression.upperBound + 1)
    // `||` and `->` bind more tightly than arithmetic.
    guard !isSymbol(before, "|"), !isSymbol(after, "|"), !(isSymbol(after, "-") && isSymbol(after + 1, ">")) else {
      return false
    }
    let isSummed = isSymbol(before, "(") && isSymbol(after, ")") && isWord(before - 1, ["sum", "avg", "total"])
    return isSummed || isSymbol(before, "+-*/%") || isSymbol(after, "+-*/%")
  }
}
