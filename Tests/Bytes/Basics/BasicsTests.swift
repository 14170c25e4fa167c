import Basics
import Glibc
import TestSupport
import Testing

@Suite struct BasicsTests {
  @Test func timesAreInUTCWithMilliseconds() {
    #expect(timeText(milliseconds: 0) == "1970-01-01T00:00:00.000Z")
    #expect(timeText(milliseconds: 951_782_400_007) == "2000-02-29T00:00:00.007Z")
    #expect(timeText(milliseconds: .max) == "584556019-04-03T14:25:51.615Z")
    #expect(timeText(seconds: 784_111_777, format: "%a, %d %b %Y") == "Sun, 06 Nov 1994")
  }

  @Test func clockBefore1970IsAccepted() {
    #expect(SystemClock.milliseconds(nanoseconds: -2_000_000) == 0)
    #expect(SystemClock.milliseconds(nanoseconds: 1_002_000_000) == 1_002)
  }

  /// The last two are an emoji and an ideograph of Unicode 15, which glibc 2.36 does not know.
  @Test(arguments: [
    ("abc", 3), ("é…│", 3), ("e\u{301}", 1), ("日本", 4), ("か\u{3099}", 2), ("\u{1112}\u{1161}\u{11ab}", 2), ("👩", 2),
    ("🇫🇷", 2), ("\u{1fae8}", 2), ("\u{31350}", 2),
  ])
  func widthIsThatOfATerminal(text: String, width: Int) { #expect(TextWidth.of(text) == width) }

  @Test func folderIsListedWholeOrNotAtAll() throws {
    let folder = TemporaryDirectory()
    let paths = try [".hidden", "...", "a"].map { try folder.write($0, []) }
    #expect(Folder.names(in: folder.path)?.sorted() == ["...", ".hidden", "a"])
    #expect(Folder.names(in: folder.file("missing")) == nil)
    let (directory, file) = (open(folder.path, O_RDONLY), open(paths[0], O_RDONLY))
    defer { for descriptor in [directory, file] { close(descriptor) } }
    for _ in 1...2 { #expect(Folder.names(inOpen: directory)?.count == 3) }
    let (names, code) = (Folder.names(inOpen: file), errno)
    #expect(names == nil && code == ENOTDIR)
  }
}
