import ByteCoding
import Testing

@Suite struct ExactTextTests {
  /// One word in two spellings that Swift considers equal.
  let composed = "caf\u{e9}", decomposed = "cafe\u{301}"

  @Test func spellingsDiffer() {
    #expect(composed == decomposed)
    #expect(!composed.isExactly(decomposed))
    #expect(Set(exactly: [composed, decomposed, composed]).count == 2)
    #expect(![composed].containsExactly(decomposed))
    #expect([composed].containsExactly("caf" + "\u{e9}"))
  }

  /// Combining marks in a different order look the same and have the same number of bytes.
  @Test func orderOfMarksCounts() {
    let (a, b) = ("a\u{323}\u{307}", "a\u{307}\u{323}")
    #expect(a == b)
    #expect(a.utf8.count == b.utf8.count)
    #expect(!a.isExactly(b))
  }

  @Test(arguments: ["", "a", "driveKey", "a text that is longer than fifteen bytes", "caf\u{e9} caf\u{e9} caf\u{e9}"])
  func sameBytesAreEqual(text: String) {
    let copy = String(decoding: Array(text.utf8), as: UTF8.self)
    #expect(text.isExactly(copy))
    #expect(ExactText(text).hashValue == ExactText(copy).hashValue)
    #expect(!text.isExactly(text + "x"))
  }

  @Test func textsAreSortedByTheirBytes() {
    let texts = ["z", "\u{e9}", "e\u{301}", "e", "f", ""]
    #expect(texts.sorted { ExactText($0) < ExactText($1) } == ["", "e", "e\u{301}", "f", "z", "\u{e9}"])
    #expect(texts.sorted { ExactText($0) < ExactText($1) }[2].isExactly("e\u{301}"))
  }
}
