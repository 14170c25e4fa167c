import SchemaJSON

/// What the words of a statement tell about its bounds, where the ``TimeCollation`` cannot tell.
///
/// SQLite shows a collation neither a number nor where a text comes from. This type does not parse SQL: it knows a few
/// shapes that leave no doubt, and misses the rest.
struct WrittenBounds {
  private let tokens: [SQLToken]
  private let kinds: [SQLToken.Kind]

  init(_ tokens: [SQLToken]) { (self.tokens, kinds) = (tokens, tokens.map(\.kind)) }

  /// The texts that occur only in comparisons. One that also occurs elsewhere is rather a label, as in
  /// `coalesce(at, 'never') = 'never'`.
  var texts: Set<[UInt8]> {
    var (bounds, labels): (Set<[UInt8]>, Set<[UInt8]>) = ([], [])
    var isInList = false
    for place in kinds.indices {
      guard case .text(let text) = kinds[place] else {
        if kinds[place] != .symbol(",") { isInList = kinds[place] == .symbol("(") && isWord(place - 1, ["in"]) }
        continue
      }
      let isBound =
        isInList || isSymbol(place - 1, "<=>") || isSymbol(place + 1, "<=>!")
        || isWord(place - 1, ["between", "and", "is"])
      if isBound { bounds.insert(Array(text.utf8)) } else { labels.insert(Array(text.utf8)) }
    }
    return bounds.subtracting(labels)
  }

  /// The first day without quotes, such as `2012-01-31`, which SQLite takes for a subtraction.
  var unquotedDay: String? {
    for place in kinds.indices where isSymbol(place + 1, "-") && isSymbol(place + 3, "-") {
      guard case .number(let year) = kinds[place], case .number(let month)? = kind(place + 2),
        case .number(let day)? = kind(place + 4)
      else { continue }
      let text = "\(year)-\(month)-\(day)"
      let hasSpaces = tokens[place + 4].range.upperBound - tokens[place].range.lowerBound > text.utf8.count
      if !hasSpaces, (try? DateText.parse(text)) != nil { return text }
    }
    return nil
  }

  /// The name of the first function whose text for a time is compared with a number, as in `date(at) >= 20120131`.
  /// To SQLite, every text is greater than every number.
  ///
  /// - Parameter dateNames: the folded names that only columns of dates have.
  func functionComparedWithNumber(dateNames: Set<[UInt8]>) -> String? {
    // An alias may give such a name to a number.
    let dateNames = dateNames.filter { name in
      !kinds.indices.contains { kinds[$0] == .name(name) && isWord($0 - 1, ["as"]) }
    }
    for start in kinds.indices {
      guard case .name(let name) = kinds[start], givesTimeAsText(start, dateNames), let end = endOfCall(start),
        let number = numberCompared(with: start...end)
      else { continue }
      // `coalesce(at, 0) = 0` asks for the missing values.
      if !kinds[start...end].contains(number) { return String(decoding: name, as: UTF8.self) }
    }
    return nil
  }

  private func givesTimeAsText(_ start: Int, _ dateNames: Set<[UInt8]>) -> Bool {
    if isWord(start, ["date", "datetime", "strftime", "time"]) { return true }
    let column = isSymbol(start + 3, ".") ? start + 4 : start + 2
    guard isWord(start, ["coalesce", "ifnull", "max", "min"]), case .name(let name)? = kind(column) else {
      return false
    }
    return dateNames.contains(name) && isSymbol(column + 1, ",)")
  }

  /// The token that shows the other side of a comparison to be a number, if the call is all of its own side.
  private func numberCompared(with call: ClosedRange<Int>) -> SQLToken.Kind? {
    let operators = "+-*/%&|~<=>"
    let before = call.lowerBound - 1
    let after = call.upperBound + (isWord(call.upperBound + 1, ["collate"]) ? 3 : 1)
    if !isSymbol(before, operators), let start = operand(beyond: after, direction: 1) {
      let end = isWord(start, ["julianday", "unixepoch"]) ? endOfCall(start) : isNumber(start) ? start : nil
      if let end, !isSymbol(end + 1, "|") { return kinds[start] }
    }
    // `||` makes a text of a number, and `->>` takes it for a place in a list.
    guard !isSymbol(after, operators), let end = operand(beyond: before, direction: -1) else { return nil }
    return isNumber(end) && !isSymbol(end - 1, "|>") ? kinds[end] : nil
  }

  /// The place of the first token on the other side of a comparison; nil if no comparison is at `place`.
  private func operand(beyond place: Int, direction: Int) -> Int? {
    if direction > 0 {
      let word = isWord(place, ["not"]) ? place + 1 : place
      if isWord(word, ["between"]) { return word + 1 }
      if isWord(word, ["in"]) { return word + 2 }
    }
    guard isSymbol(place, "<=>!") else { return nil }
    let next = place + direction
    guard isSymbol(next, "<=>!") else { return next }
    let isShift = kinds[place] == kinds[next] && !isSymbol(place, "=")
    return isShift ? nil : next + direction
  }

  /// The place of the closing parenthesis; nil if the name at `start` is not called.
  private func endOfCall(_ start: Int) -> Int? {
    guard isSymbol(start + 1, "(") else { return nil }
    var depth = 0
    for place in (start + 1)..<kinds.count {
      depth += isSymbol(place, "(") ? 1 : isSymbol(place, ")") ? -1 : 0
      if depth == 0 { return place }
    }
    return nil
  }

  private func kind(_ place: Int) -> SQLToken.Kind? { kinds.indices.contains(place) ? kinds[place] : nil }

  private func isWord(_ place: Int, _ words: [String]) -> Bool { words.contains { kind(place) == .word($0) } }

  private func isSymbol(_ place: Int, _ symbols: String) -> Bool {
    if case .symbol(let symbol)? = kind(place) { symbols.unicodeScalars.contains(symbol) } else { false }
  }

  private func isNumber(_ place: Int) -> Bool {
    if case .number? = kind(place) { true } else { false }
  }
}
