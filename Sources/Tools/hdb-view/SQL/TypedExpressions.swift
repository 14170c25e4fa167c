/// The expressions of a statement whose values come from certain columns: the columns themselves, `CASE` and the functions
/// that pass a value on, such as `max`, and the aliases of all these.
struct TypedExpressions {
  struct Expression {
    let places: ClosedRange<Int>
    /// Whether it is a column of a table, whose type and collation SQLite applies to the other side of a comparison.
    let isColumn: Bool
  }

  private(set) var all: [Expression] = []
  private let text: SQLText
  private let columns: Set<[UInt8]>
  private let functions: [String]
  private var aliases: Set<[UInt8]> = []

  /// The functions whose result may be one of their arguments, with the places of those arguments.
  private static let passingFunctions: [(names: [String], arguments: Range<Int>)] = [
    (["coalesce", "ifnull", "max", "min"], 0..<Int.max), (["iif"], 1..<3),
    (["nullif", "lag", "lead", "first_value", "last_value", "nth_value"], 0..<1),
  ]

  /// - Parameters:
  ///   - columns: the folded names that only such columns have.
  ///   - functions: those that give such a value whatever their arguments are.
  init(in text: SQLText, columns: Set<[UInt8]>, functions: [String] = []) {
    (self.text, self.columns, self.functions) = (text, columns, functions)
    while true {
      all = text.tokens.indices.compactMap(expression)
      let found = Set(all.compactMap { alias(after: $0.places) } + columnsOfCommonTables.filter(\.isTyped).map(\.name))
      guard !found.isSubset(of: aliases) else { break }
      aliases.formUnion(found)
    }
    // An alias may also give such a name to another value, as in `unixepoch(at) as at`.
    let ends = Set(all.filter { alias(after: $0.places) != nil }.map(\.places.upperBound))
    let shadowed =
      text.tokens.indices.filter { text.isWord($0, ["as"]) && !ends.contains($0 - 1) }.map { text[$0 + 1] }
      + columnsOfCommonTables.filter { !$0.isTyped }.map { .name($0.name) }
    all.removeAll { found in
      found.places.contains { place in
        guard case .name? = text[place], !text.isSymbol(place + 1, "(") else { return false }
        return shadowed.contains(text[place])
      }
    }
  }

  private func alias(after places: ClosedRange<Int>) -> [UInt8]? {
    let (before, hasKeyword) = (places.lowerBound - 1, text.isWord(places.upperBound + 1, ["as"]))
    let place = places.upperBound + (hasKeyword ? 2 : 1)
    guard text.isSymbol(before, ",") || text.isWord(before, ["select", "distinct"]),
      case .name(let name)? = text[place],
      !text.isWord(place, ["from", "asc", "desc", "end"]) || hasKeyword,
      text.isSymbol(place + 1, ",") || text.isWord(place + 1, ["from"])
    else { return nil }
    return name
  }

  /// The names that `WITH t(a, b) AS (SELECT …)` gives, and whether each stands for such an expression.
  private var columnsOfCommonTables: [(name: [UInt8], isTyped: Bool)] {
    text.tokens.indices.flatMap { place -> [(name: [UInt8], isTyped: Bool)] in
      guard text.isWord(place, ["as"]), text.isSymbol(place + 1, "("), text.isWord(place + 2, ["select"]),
        let names = text.partner(of: place - 1)
      else { return [] }
      let first = place + (text.isWord(place + 3, ["distinct"]) ? 4 : 3)
      return zip(text.items(inside: names), [first] + text.items(inside: place + 1).dropFirst()).compactMap {
        guard case .name(let name)? = text[$0], !text.isSymbol($1, "*") else { return nil }
        return (name, isWhole($1, before: ["as", "from", "union"]))
      }
    }
  }

  /// Whether such an expression begins at a place, and is followed by the end of its item or by one of these words.
  private func isWhole(_ start: Int, before words: [String] = []) -> Bool {
    guard let end = expression(at: start)?.places.upperBound else { return false }
    return text.isSymbol(end + 1, ",)") || text.isWord(end + 1, words)
  }

  private func expression(at start: Int) -> Expression? {
    if text.isKeyword(start, "case") {
      let results = text.places(inside: start).filter { text.isWord($0, ["then", "else"]) }
      guard let end = text.partner(of: start),
        results.contains(where: { isWhole($0 + 1, before: ["when", "else", "end"]) })
      else { return nil }
      return Expression(places: start...end, isColumn: false)
    }
    if text.isSymbol(start, "(") {
      // A name before the parenthesis would make it a call or a list.
      if case .name? = text[start - 1],
        !text.isWord(start - 1, ["select", "where", "and", "or", "by", "having", "then", "else"])
      {
        return nil
      }
      guard let end = text.partner(of: start) else { return nil }
      let isQuery = text.isWord(start + 1, ["select"])
      guard let inner = expression(at: start + (isQuery ? 2 : 1)),
        isQuery ? text.isWord(inner.places.upperBound + 1, ["from"]) : inner.places.upperBound + 1 == end
      else { return nil }
      return Expression(places: start...end, isColumn: !isQuery && inner.isColumn)
    }
    guard case .name? = text[start], !text.isSymbol(start - 1, "."), !text.isWord(start - 1, ["as"]) else { return nil }
    if text.isSymbol(start + 1, "(") { return call(at: start) }
    let last = text.isSymbol(start + 1, ".") ? start + 2 : start
    guard case .name(let name)? = text[last] else { return nil }
    if text.isWord(last, functions), text.source(last...last).utf8.contains(UInt8(ascii: "_")) {
      return Expression(places: start...last, isColumn: false)
    }
    // The END of a CASE has a partner.
    guard text.partner(of: last) == nil, columns.contains(name) || aliases.contains(name) else { return nil }
    return Expression(places: start...last, isColumn: columns.contains(name))
  }

  private func call(at start: Int) -> Expression? {
    guard var end = text.partner(of: start + 1) else { return nil }
    if !text.isWord(start, functions) {
      guard let passed = Self.passingFunctions.first(where: { text.isWord(start, $0.names) })?.arguments,
        text.items(inside: start + 1).enumerated().contains(where: { passed.contains($0) && isWhole($1) })
      else { return nil }
    }
    if text.isWord(end + 1, ["filter"]) { end = text.partner(of: end + 2) ?? end }
    if text.isWord(end + 1, ["over"]) { end = text.partner(of: end + 2) ?? end + 2 }
    return Expression(places: start...end, isColumn: false)
  }
}
