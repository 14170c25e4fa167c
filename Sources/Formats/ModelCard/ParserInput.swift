/// The text of a card, with placeholders for the parts that would keep the parser busy.
///
/// If the ``ParsingCost`` is too high, the contents of fenced code are withheld, since they need no parsing. A block
/// that is still too costly becomes code. The cost is then measured again, so a misjudged fence cannot hide any.
struct ParserInput {
  typealias Bytes = ArraySlice<UInt8>

  /// A placeholder is a number between two of these control characters.
  private static let mark: UInt8 = 0x1a

  private var lines: [Bytes]
  private var withheld: [Bytes] = []
  private(set) var cost: ParsingCost

  var text: Bytes { Self.joined(lines) }

  /// - Parameter text: has no carriage returns.
  init(_ text: Bytes) {
    lines = text.split(separator: 0x0a, omittingEmptySubsequences: false)
    cost = ParsingCost(lines)
    guard !cost.isBearable else { return }
    lines = lines.map { $0.filter { $0 != Self.mark }[...] }
    withholdFencedCode()
    withholdCostlyBlocks()
    cost = ParsingCost(lines)
  }

  /// Replaces the placeholders in a parsed text. Each works once, since a card can spell more of them with entities.
  mutating func restore(_ text: Bytes) -> Bytes {
    guard !withheld.isEmpty, text.contains(Self.mark) else { return text }
    var restored = Bytes()
    for (at, part) in text.split(separator: Self.mark, omittingEmptySubsequences: false).enumerated() {
      let number = at.isMultiple(of: 2) ? -1 : Int(String(decoding: part, as: UTF8.self)) ?? -1
      restored += withheld.indices.contains(number) ? exchange(&withheld[number], with: []) : part
    }
    return restored
  }

  private static func joined(_ lines: some Sequence<Bytes>) -> Bytes { Bytes(lines.joined(separator: [0x0a])) }

  private mutating func placeholder(for lines: some Sequence<Bytes>) -> Bytes {
    let text = restore(Self.joined(lines))
    withheld.append(text)
    return [Self.mark] + Bytes("\(withheld.count - 1)".utf8) + [Self.mark]
  }

  private mutating func withholdFencedCode() {
    var rest = exchange(&lines, with: [])[...]
    while let line = rest.popFirst() {
      lines.append(line)
      // A fence may follow the marker of a list.
      let start = line.drop(while: " -+*.)0123456789".utf8.contains)
      let (fence, indent) = (
        start.prefix { $0 == start.first }, Bytes(repeating: 0x20, count: line.count - start.count)
      )
      guard fence.starts(with: "~~~".utf8) || fence.starts(with: "```".utf8),
        !start.dropFirst(fence.count).contains(0x60)
      else { continue }
      let code = rest.prefix { line in
        let end = line.drop(while: ParsingCost.isBlank)
        return !end.starts(with: fence) || !ParsingCost.isEmpty(end.drop { $0 == fence.first })
      }
      let unindented = code.map { $0.dropFirst($0.prefix(indent.count).prefix { $0 == 0x20 }.count) }
      if !code.isEmpty { lines.append(indent + placeholder(for: unindented)) }
      lines += rest.dropFirst(code.count).prefix(1)
      rest = rest.dropFirst(code.count + 1)
    }
  }

  private mutating func withholdCostlyBlocks() {
    var spent = ParsingCost([])
    let fence = Bytes("```".utf8)
    for block in exchange(&lines, with: []).split(omittingEmptySubsequences: false, whereSeparator: ParsingCost.isEmpty)
    {
      var (rows, sum) = (block, spent)
      // A row like `| - | - |` looks the same with its dashes escaped, and then does not count as a ruler.
      for at in block.indices.filter({ block[$0].first == 0x7c && ParsingCost.isRuler(block[$0]) }).dropFirst()
      where block[..<at].suffix(2).allSatisfy({ $0.first == 0x7c }) {
        rows[at] = Bytes(block[at].flatMap { $0 == 0x2d ? [0x5c, $0] : [$0] })
      }
      sum.add(rows)
      if sum.isBearable { spent = sum } else { rows = [fence, placeholder(for: block), fence] }
      lines += rows + [[]]
    }
  }
}
