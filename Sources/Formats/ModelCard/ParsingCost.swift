/// Estimates, in one pass, what libcmark-gfm would spend on a text.
///
/// The versions that systems have take quadratic time or memory for some texts, so that 100 kB can cost minutes or
/// gigabytes. Each sum here bounds one of these ways. A *block* is a run of lines without an empty one.
struct ParsingCost {
  /// Each `<` and `[` can start a search to the end of its block.
  private var searches = 0
  /// Each line like `-|-` makes the parser read its block again.
  private var rereadings = 0
  /// Short rows of a table are filled up with cells.
  private var cells = 0
  private var columns = 0
  /// The most quotations and lists that one line opens; every later line is compared with them.
  private var depth = 0
  /// Each `[` can copy the longest definition of a link.
  private var brackets = 0
  private var longestDefinition = 0
  /// Each byte of a word can start a search for the end of a bare link.
  private var wordSquares = 0

  var isBearable: Bool {
    searches <= 400_000_000 && rereadings <= 1_000_000 && cells <= 100_000 && columns <= 128 && depth <= 16
      && brackets * longestDefinition <= 32_000_000
  }

  var allowsBareLinks: Bool { wordSquares <= 20_000_000 }

  private struct Block {
    var (byteCount, lineCount, openings, rulers, columns) = (0, 0, 0, 0, 0)
    var defines = false
  }

  init(_ text: ArraySlice<UInt8>) {
    var (rest, block) = (text, Block())
    while !rest.isEmpty {
      let line = rest.prefix { $0 != 0x0a && $0 != 0x0d }
      rest = rest.dropFirst(line.count)
      rest = rest.dropFirst(rest.starts(with: [0x0d, 0x0a]) ? 2 : 1)
      if line.allSatisfy(Self.isBlank) { close(&block) } else { add(line, to: &block) }
    }
    close(&block)
  }

  private static func isBlank(_ byte: UInt8) -> Bool { byte == 0x20 || byte == 0x09 }

  private mutating func add(_ line: ArraySlice<UInt8>, to block: inout Block) {
    func count(_ character: Unicode.Scalar) -> Int { line.count { $0 == UInt8(ascii: character) } }
    let bracketCount = count("[")
    brackets += bracketCount
    block.byteCount += line.count + 1
    block.lineCount += 1
    block.openings += bracketCount + count("<")
    block.defines = block.defines || zip(line, line.dropFirst()).contains { $0 == 0x5d && $1 == 0x3a }
    if line.allSatisfy({ $0 <= 0x20 || ">|:-".utf8.contains($0) }), count("-") > 0 {
      block.rulers += 1
      block.columns = max(block.columns, count("|") + 1)
    }
    let start = line.prefix { " \t>-+*.)0123456789".utf8.contains($0) }
    let markers = zip(start, start.dropFirst()).count { $0 == 0x3e || !Self.isBlank($0) && Self.isBlank($1) }
    depth = max(depth, markers)
    for word in line.split(whereSeparator: Self.isBlank) { wordSquares += word.count * word.count }
  }

  private mutating func close(_ block: inout Block) {
    searches += block.openings * block.byteCount
    rereadings += block.rulers * block.byteCount
    cells += block.columns * block.lineCount
    columns = max(columns, block.columns)
    if block.defines { longestDefinition = max(longestDefinition, block.byteCount) }
    block = Block()
  }
}
