/// The text of a card, with placeholders for the parts that would keep the parser busy.
///
/// Only the parser knows what is code, so no fence is paired or added here: a placeholder is a plain line, which fits
/// into code, HTML and Markdown alike. The ``ParsingCost`` is measured again with the placeholders.
struct ParserInput {
  typealias Bytes = ArraySlice<UInt8>
  private typealias Block = ArraySlice<Bytes>

  /// A placeholder is a number between two of these control characters.
  private static let mark: UInt8 = 0x1a
  /// How the lines begin that can open or close code or a comment.
  private static let fences = ["```", "~~~", "<!--", "-->", "<pre", "</pre"]

  private var lines: [Bytes]
  private var withheld: [(indent: Int, lines: Block)] = []
  private let hasMarks: Bool
  private(set) var cost: ParsingCost

  var text: Bytes { Bytes(lines.joined(separator: [0x0a])) }

  /// - Parameter text: has no carriage returns.
  init(_ text: Bytes) {
    // The parser replaces a zero or an invalid byte with three bytes, all of which count.
    let text = String(decoding: text.map { $0 == 0 ? 0xff : $0 }, as: UTF8.self)
    lines = Bytes(text.utf8).split(separator: 0x0a, omittingEmptySubsequences: false)
    cost = ParsingCost(lines)
    hasMarks = !cost.isBearable
    guard hasMarks else { return }
    lines = lines.map { $0.filter { $0 != Self.mark }[...] }
    withholdCostlyBlocks()
    cost = ParsingCost(lines)
  }

  func beginsWithPlaceholder(_ text: Bytes) -> Bool {
    text.first == Self.mark && number(text.dropFirst().prefix { $0 != Self.mark }) != nil
  }

  /// Replaces the placeholders in a parsed text. Each works once, since a card can spell more of them with entities.
  mutating func restore(_ text: Bytes, isHTML: Bool) -> Bytes {
    guard hasMarks, text.contains(Self.mark) else { return text }
    var restored = Bytes()
    for (at, part) in text.split(separator: Self.mark, omittingEmptySubsequences: false).enumerated() {
      guard !at.isMultiple(of: 2) else { restored += part; continue }
      guard let number = number(part) else { continue }
      let (indent, lines) = exchange(&withheld[number], with: (0, []))
      // Each line gets as much indentation as the parser has left before the placeholder.
      let kept = restored.suffix(indent).reversed().prefix(while: ParsingCost.isBlank).reversed()
      let source = Bytes(lines.map { $0.dropFirst(indent) }.joined(separator: [0x0a] + kept))
      restored += isHTML ? BalancedHTML.escaped(source) : source
    }
    return restored
  }

  /// Nil unless the digits name a part that is still withheld.
  private func number(_ digits: Bytes) -> Int? {
    Int(String(decoding: digits, as: UTF8.self))
      .flatMap { withheld.indices.contains($0) && !withheld[$0].lines.isEmpty ? $0 : nil }
  }

  /// Keeps the indentation that the lines share, so that it stays in their list.
  private mutating func placeholder(for lines: Block) -> Bytes {
    let indent = lines.map { $0.prefix(while: ParsingCost.isBlank) }.min { $0.count < $1.count } ?? []
    withheld.append((indent.count, lines))
    return indent + [Self.mark] + Bytes("\(withheld.count - 1)".utf8) + [Self.mark]
  }

  private mutating func withholdCostlyBlocks() {
    var spent = ParsingCost([])
    func isCostly(_ rows: Block) -> Bool {
      var sum = spent
      sum.add(rows)
      return !sum.isBearable
    }
    for block in exchange(&lines, with: []).split(omittingEmptySubsequences: false, whereSeparator: ParsingCost.isEmpty)
    {
      var rows = block
      // With an empty placeholder in it, a row like `| - | - |` does not count as a ruler.
      for at in block.indices.filter({ block[$0].first == 0x7c && ParsingCost.isRuler(block[$0]) }).dropFirst()
      where block[..<at].suffix(2).allSatisfy({ $0.first == 0x7c }) {
        if let dash = block[at].firstIndex(of: 0x2d) { rows[at].insert(contentsOf: [Self.mark, Self.mark], at: dash) }
      }
      if isCostly(rows) {
        rows = withholdingBetweenFences(block, where: isCostly)
        if isCostly(rows) { rows = withholdingBetweenFences(block) { _ in true } }
        if isCostly(rows) { rows = [placeholder(for: block)] }
      }
      spent.add(rows)
      lines += rows + [[]]
    }
    lines.removeLast()
  }

  private mutating func withholdingBetweenFences(_ block: Block, where isCostly: (Block) -> Bool) -> Block {
    let runs = block.split(omittingEmptySubsequences: false) { line in
      // A fence may follow the marker of a list.
      let starts = [line.drop(while: ParsingCost.isBlank), line.drop(while: " \t-+*.)0123456789".utf8.contains)]
      return starts.contains { start in Self.fences.contains { start.starts(with: $0.utf8) } }
    }
    var rows = Block()
    for run in runs {
      rows += !run.isEmpty && isCostly(run) ? [placeholder(for: run)] : run
      rows += block[run.endIndex...].prefix(1)
    }
    return rows
  }
}
