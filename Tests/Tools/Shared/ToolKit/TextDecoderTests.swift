import TestSupport
import Testing

@testable import ToolKit

@Suite struct TextDecoderTests {
  private static let text = "{\"name\":\"Größe 語 😀\"}\n"
  private static let sizes = [1, 2, 3, 1000]

  /// The text in an encoding of `width` bytes a unit.
  private static func wide(_ text: String, width: Int, isBigEndian: Bool) -> [UInt8] {
    let units = width == 2 ? text.utf16.map { UInt32($0) } : text.unicodeScalars.map(\.value)
    return units.flatMap { unit in
      let bytes = (0..<width).map { UInt8(truncatingIfNeeded: unit >> (8 * UInt32($0))) }
      return isBigEndian ? bytes.reversed() : bytes
    }
  }

  /// Decodes a text in pieces of `size` bytes.
  private func decode(_ bytes: [UInt8], as name: String = "utf-8", by size: Int = 1000) throws -> String {
    var decoder = TextDecoder(try InputEncoding(named: name))
    var (all, piece) = ([UInt8](), [UInt8]())
    for start in stride(from: 0, to: bytes.count, by: size) {
      try decoder.decode(bytes[start..<min(bytes.count, start + size)], isLast: false, to: &piece)
      all += piece
    }
    try decoder.decode([], isLast: true, to: &piece)
    return String(decoding: all + piece, as: UTF8.self)
  }

  @Test(arguments: sizes) func unicodeGivesTheSameTextInEachEncoding(size: Int) throws {
    for mark in ["", "\u{feff}"] {
      #expect(try decode(Array((mark + Self.text).utf8), by: size) == Self.text)
      for (width, isBigEndian) in [(2, false), (2, true), (4, false), (4, true)] {
        let bytes = Self.wide(mark + Self.text, width: width, isBigEndian: isBigEndian)
        let name = "utf-\(8 * width)"
        #expect(try decode(bytes, as: name + (isBigEndian ? "be" : "le"), by: size) == Self.text)
        if !mark.isEmpty { #expect(try decode(bytes, as: name, by: size) == Self.text) }
      }
    }
  }

  @Test(arguments: sizes) func otherEncodingsAreConverted(size: Int) throws {
    let samples: [(name: String, bytes: [UInt8], text: String)] = [
      ("windows-1252", [0x80, 0xf6], "€ö"), ("latin1", [0x80, 0xf6], "€ö"), ("CP1250", [0xa3], "Ł"),
      ("windows-1251", [0xc6], "Ж"), ("macintosh", [0x9a], "ö"), ("KOI8-R//", [0xf6], "Ж"),
      // The second byte of the first letter is that of a backslash.
      ("Shift-JIS", [0x95, 0x5c, 0x5c, 0x7e, 0x87, 0x40], "表\\~①"),
      ("iso8859-1", [0x80], "€"), ("ISO_8859-1:1987", [0x80], "€"), ("ms_kanji", [0x5c], "\\"),
      // EBCDIC has two line ends.
      ("ibm1047", [0x81, 0x15, 0x82, 0x25], "a\nb\n"),
      // An escape sequence decides what the bytes after it mean.
      ("iso-2022-jp", [0x1b, 0x24, 0x42, 0x46, 0x7c, 0x4b, 0x5c, 0x1b, 0x28, 0x42, 0x46], "日本F"),
      // The last letter waits for an accent until the text ends.
      ("windows-1258", [0x61, 0xec, 0x61], "áa"),
    ]
    for (name, bytes, text) in samples { #expect(try decode(bytes, as: name, by: size) == text, "\(name)") }
  }

  @Test func aPieceMayGrowBeyondTheBuffer() throws {
    let text = try decode([UInt8](repeating: 0x80, count: 100_000), as: "windows-1252", by: 100_000)
    #expect(text == String(repeating: "€", count: 100_000))
  }

  @Test(arguments: sizes) func wideTextIsRefusedUnlessItIsNamed(size: Int) {
    for (width, isBigEndian) in [(2, false), (2, true), (4, false), (4, true)] {
      // In UTF-16, the last two begin with valid UTF-8 and without NUL, and 名 has the byte of a carriage return.
      for text in [Self.text, "Привет\n", "名前,x\n"] {
        for name in ["utf-8", "latin1"] {
          let marked = Self.wide("\u{feff}" + text, width: width, isBigEndian: isBigEndian)
          #expect(throws: TextFault.foreignMark("UTF-\(8 * width)")) { try decode(marked, as: name, by: size) }
        }
        let bytes = Self.wide(text, width: width, isBigEndian: isBigEndian)
        #expect(throws: TextFault.nul) { try decode(bytes, by: size) }
      }
    }
  }

  @Test(arguments: sizes) func aNulWithinALaterLineIsData(size: Int) throws {
    #expect(try decode(Array("id,text\n1,a\0b\0\n".utf8), by: size) == "id,text\n1,a\0b\0\n")
  }

  @Test func anEncodingThatContradictsTheTextIsRefused() {
    #expect(throws: TextFault.foreignMark("UTF-8")) { try decode([0xef, 0xbb, 0xbf, 0x61], as: "latin1") }
    #expect(throws: TextFault.foreignMark("UTF-16")) { try decode([0xff, 0xfe, 0x61, 0], as: "utf-16be") }
    for name in ["utf-16", "utf-32", "unicode"] {
      #expect(throws: TextFault.noMark) { try decode(Array("hello world\n".utf8), as: name) }
      #expect((try? decode([], as: name)) == "")
    }
    #expect(throws: TextFault.swappedBytes) { try decode([0, 0x61, 0, 0x0a], as: "utf-16le") }
    #expect(throws: TextFault.nul) { try decode([0x61, 0, 0, 0], as: "utf-16le") }
    #expect(throws: TextFault.invalidByte(0x81)) { try decode([0x61, 0x81, 0x61], as: "windows-1252") }
    #expect(throws: TextFault.invalidByte(0x3d)) { try decode([0xff, 0xfe, 0x3d, 0xd8, 0x61, 0], as: "utf-16") }
  }

  @Test(arguments: ["", "//", "klingon", "utf-8//IGNORE", "cp1252//translit", "ISO-10646/UTF8/IGNORE"])
  func unknownAndLossyNamesAreRefused(name: String) {
    #expect(throws: (any Error).self) { try InputEncoding(named: name) }
  }

  @Test(arguments: sizes) func allLineEndsBecomeLineFeeds(size: Int) throws {
    let (text, expected) = ("a\r\nb\rc\n\r\n\r\rd\r", "a\nb\nc\n\n\n\nd\n")
    #expect(try decode(Array(text.utf8), by: size) == expected)
    #expect(try decode(Self.wide(text, width: 2, isBigEndian: false), as: "utf-16le", by: size) == expected)
  }

  @Test(arguments: sizes) func textThatEndsWithinACharacterIsRefused(size: Int) {
    #expect(throws: TextFault.cutOff) { try decode([0xff, 0xfe, 0x61, 0, 0x62], as: "utf-16", by: size) }
    #expect(throws: TextFault.cutOff) { try decode([0xff, 0xfe, 0x3d, 0xd8], as: "utf-16", by: size) }
    #expect(throws: TextFault.cutOff) { try decode([0x61, 0x95], as: "shift-jis", by: size) }
  }

  @Test(arguments: [RecordFraming.text, .textLines]) func aFaultNamesItsLineAndFollowsTheLinesBeforeIt(
    framing: RecordFraming
  ) throws {
    let folder = TemporaryDirectory()
    let path = try folder.write("input", Array(String(repeating: "a line\r\n", count: 20_000).utf8) + [0x61, 0x81])
    var count = 0
    let error = #expect(throws: ToolError.self) {
      var reader = try RecordReader(path: path, framing: framing, encoding: InputEncoding(named: "windows-1252"))
      while try reader.next() != nil { count += 1 }
    }
    #expect(count == (framing == .text ? 0 : 20_000))
    #expect(error?.message.hasPrefix("line 20001 of \(path): the byte 0x81 is not WINDOWS-1252") == true)
  }

  @Test func theLinesBeforeALaterNulAreRead() throws {
    let folder = TemporaryDirectory()
    let path = try folder.write("input", Array("id\n1\n2\n\u{0}3\n".utf8))
    var count = 0
    let error = #expect(throws: ToolError.self) {
      var reader = try RecordReader(path: path, framing: .textLines)
      while try reader.next() != nil { count += 1 }
    }
    #expect(count == 3 && error?.message.hasPrefix("line 4 of") == true)
  }

  @Test func invalidBytesAreFoundWithTheirLine() {
    #expect(TextDecoder.invalidByte(in: Array(Self.text.utf8)) == nil)
    let found = TextDecoder.invalidByte(in: Array("größe\nGr".utf8) + [0xf6, 0xdf, 0x65])
    #expect(found?.byte == 0xf6 && found?.line == 2)
  }
}
