import HypercoreCrypto
import TestSupport
import Testing

@testable import ToolKit

@Suite struct BriefFormTests {
  @Test func wideCharactersTakeTwoColumns() {
    #expect(["abc", "模型", "e\u{301}", "🙂", "ｱ", ""].map(BriefText.width) == [3, 4, 1, 2, 1, 0])
    #expect(BriefText.cut("模型模型", to: 8) == "模型模型")
    #expect(BriefText.cut("模型模型", to: 6) == "模型…")
    #expect(BriefText.cut("cafe\u{301} noir", to: 5) == "cafe\u{301}…")
  }

  @Test func noNumberIsCut() {
    #expect(BriefText.cut("with 1234 versions", to: 8) == "with …")
    #expect(BriefText.cut("size 12.75 GiB", to: 8) == "size …")
    #expect(BriefText.cut("with 1234 versions", to: 10) == "with 1234…")
    for limit in 7...12 { #expect(BriefText.cut("rate 1.5e-300 or so", to: limit) == "rate …") }
    #expect(BriefText.cut("of 1,234,567 rows", to: 10) == "of …")
    #expect(BriefText.cut("wait.......", to: 7) == "wait..…")
    #expect(BriefText.cut("the 2nd-best", to: 9) == "the 2nd-…")
  }

  @Test func shortKeysMustBeUnique() throws {
    let keys = try ["00", "01"].map {
      try KeyIdentifier.decode(String(repeating: "ab", count: 4) + String(repeating: $0, count: 28))
    }
    #expect(ShortKey("abababa") == nil)
    #expect(try ShortKey("ABABABAB01")?.key(among: keys, of: "logs") == keys[1])
    #expect(try ShortKey(String(KeyIdentifier.encode(keys[0]).prefix(9)))?.key(among: keys, of: "logs") == keys[0])
    #expect(try ShortKey("abababac")?.key(among: keys, of: "logs") == nil)
    let error = #expect(throws: ToolError.self) { try ShortKey("abababab")?.key(among: keys, of: "logs") }
    #expect(error?.message == "2 logs have keys that begin with abababab")
  }

  @Test func wrappingKeepsWordsAndCommandsWhole() {
    #expect(
      BriefText.wrap("hint  run `hc-log verify a b`, or 模型 模型 模型", to: 20, indent: 6)
        == ["hint  run", "`hc-log verify a b`,", "      or 模型 模型", "      模型"])
    #expect(BriefText.wrap("one two   three four", to: 8, indent: 0) == ["one", "two   three", "four"])
    // A backtick without a partner begins no command.
    #expect(BriefText.wrap("it`s a long line", to: 8, indent: 0) == ["it`s a", "long", "line"])
  }

  @Test func textIsCutBeforeColumnsAreLeftOut() {
    let columns = [
      Table.Column("NAME", isCut: true), Table.Column("KEY", dropRank: 2), Table.Column("SIZE", .right, dropRank: 1),
      Table.Column("LENGTH", .right),
    ]
    func widths(_ limit: Int) -> [Int?]? { ColumnFit.widths(of: columns, wanted: [40, 8, 6, 10], within: limit) }
    #expect(widths(70) == [40, 8, 6, 10])
    #expect(widths(46) == [16, 8, 6, 10])
    #expect(widths(45) == [23, 8, nil, 10])
    #expect(widths(28) == [16, nil, nil, 10])
    #expect(widths(27) == nil)
  }

  /// Whatever the cells are, a table that has a layout fits, and only columns that allow it are cut or left out.
  @Test func everyLayoutFits() {
    var random = SeededGenerator(seed: 123)
    for _ in 0..<2000 {
      let columns = (0..<Int.random(in: 1...8, using: &random)).map { _ in
        Table.Column(
          "TITLE", isCut: .random(using: &random),
          dropRank: Bool.random(using: &random) ? .random(in: 1...3, using: &random) : nil)
      }
      let wanted = columns.map { _ in Int.random(in: 5...120, using: &random) }
      guard let widths = ColumnFit.widths(of: columns, wanted: wanted, within: 80) else { continue }
      #expect(widths.compactMap { $0 }.reduce(-2) { $0 + $1 + 2 } <= 80)
      for (index, column) in columns.enumerated() where widths[index] != wanted[index] {
        #expect(widths[index] == nil ? column.dropRank != nil : column.isCut)
      }
    }
  }
}
