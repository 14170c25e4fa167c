/// Estimates, in one pass, what libcmark-gfm would spend on a text.
///
/// The versions that systems have take quadratic time or memory for some texts, so that 100 kB can cost minutes or
/// gigabytes. Each sum here bounds one of these ways. A *block* is a run of lines without an empty one.
struct ParsingCost {
  typealias Line = ArraySlice<UInt8>

  /// Each `<?`, `<!` and unclosed `[` can start a search to the end of its block, and each link one through its `*_~`.
  private var searches = 0
  /// Each line like `-|-` makes the parser read its block again.
  private var rereadings = 0
  /// Short rows of a table are filled up with cells.
  private var cells = 0
  /// Each cell is appended by a walk through its row.
  private var cellSquares = 0
  /// The most quotations and lists that a line can be in; every later line is compared with them.
  private var depth = 0
  /// Each `[` can copy the longest definition of a link.
  private var brackets = 0
  private var longestDefinition = 0
  /// Each byte of a word can start a search for the end of a bare link.
  private var wordSquares = 0

  var isBearable: Bool {
    searches <= 400_000_000 && rereadings <= 1_000_000 && cells <= 100_000 && cellSquares <= 30_000_000 && depth <= 128
      && brackets * longestDefinition <= 32_000_000
  }

  var allowsBareLinks: Bool { wordSquares <= 20_000_000 }

  init(_ lines: [Line]) { for block in lines.split(whereSeparator: Self.isEmpty) { add(block) } }

  mutating func add(_ block: ArraySlice<Line>) {
    var (byteCount, openings, links, delimiters, rulers, columns, squares) = (0, 0, 0, 0, 0, 0, 0)
    var (hasLabel, defines) = (false, false)
    for line in block {
      let start = Self.markers(of: line)
      depth = max(depth, start.depth)
      hasLabel = hasLabel || start.rest.first == UInt8(ascii: "[")
      var cellCount = 1
      for at in line.indices {
        var rest: Line { line[(at + 1)...] }
        switch Unicode.Scalar(line[at]) {
        case "[":
          brackets += 1
          if Self.closesBracket(rest) { links += 1 } else { openings += 1 }
        case "<" where rest.first == UInt8(ascii: "?") || rest.first == UInt8(ascii: "!"): openings += 1
        case "]" where hasLabel && rest.first == UInt8(ascii: ":"): defines = true
        case "*", "_", "~": delimiters += 1
        case "|": cellCount += 1
        default: break
        }
      }
      byteCount += line.count + 1
      squares += cellCount * cellCount
      if Self.isRuler(line) { (rulers, columns) = (rulers + 1, max(columns, cellCount)) }
      for word in line.split(whereSeparator: Self.isBlank) { wordSquares += word.count * word.count }
    }
    searches += openings * byteCount + 4 * links * delimiters
    rereadings += rulers * byteCount
    cells += columns * block.count
    cellSquares += rulers * squares
    if defines { longestDefinition = max(longestDefinition, byteCount) }
  }

  static func isBlank(_ byte: UInt8) -> Bool { byte == 0x20 || byte == 0x09 }
  static func isEmpty(_ line: Line) -> Bool { line.allSatisfy(isBlank) }

  /// Whether a line may be the one below the header of a table.
  static func isRuler(_ line: Line) -> Bool {
    line.allSatisfy { 0x09...0x0d ~= $0 || " >|:-".utf8.contains($0) } && line.contains(UInt8(ascii: "-"))
  }

  /// Whether the text after a `[` is a plain `text]` or `text](address)`, beyond which the parser does not search.
  private static func closesBracket(_ text: Line) -> Bool {
    let end = text.drop { !"[]<`\\".utf8.contains($0) }
    guard end.starts(with: "](".utf8) else { return end.first == UInt8(ascii: "]") }
    return end.dropFirst(2).first { $0 <= 0x20 || "()[<\\".utf8.contains($0) } == UInt8(ascii: ")")
  }

  /// Skips the markers of quotations and lists. Every two columns before a marker may continue an earlier list.
  private static func markers(of line: Line) -> (depth: Int, rest: Line) {
    var (depth, rest) = (0, line)
    while true {
      let indent = rest.prefix(while: isBlank)
      rest = rest.dropFirst(indent.count)
      let digitCount = rest.prefix { 0x30...0x39 ~= $0 }.count
      let next = rest.dropFirst(digitCount + 1)
      guard let mark = rest.dropFirst(digitCount).first, (digitCount > 0 ? ".)" : ">-+*").utf8.contains(mark),
        mark == UInt8(ascii: ">") || isEmpty(next.prefix(1))
      else { return (depth, rest) }
      depth += 1 + (indent.count + 3 * indent.count { $0 == 0x09 }) / 2
      rest = next
    }
  }
}
