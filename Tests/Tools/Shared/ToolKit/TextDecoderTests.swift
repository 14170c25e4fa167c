import Testing

@testable import ToolKit

@Suite struct TextDecoderTests {
  private static let text = "{\"name\":\"Größe 語 😀\"}\n"

  /// The text in an encoding of `width` bytes a unit.
  private static func wide(_ text: String, width: Int, isBigEndian: Bool) -> [UInt8] {
    let units = width == 2 ? text.utf16.map { UInt32($0) } : text.unicodeScalars.map(\.value)
    return units.flatMap { unit in
      let bytes = (0..<width).map { UInt8(truncatingIfNeeded: unit >> (8 * UInt32($0))) }
      return isBigEndian ? bytes.reversed() : bytes
    }
  }

  private func decode(_ bytes: [UInt8], by size: Int) throws -> String {
    var decoder = TextDecoder()
    var output: [UInt8] = []
    for start in stride(from: 0, to: bytes.count, by: size) {
      try decoder.decode(bytes[start..<min(bytes.count, start + size)], isLast: false, into: &output)
    }
    try decoder.decode([], isLast: true, into: &output)
    return String(decoding: output, as: UTF8.self)
  }

  @Test(arguments: [1, 2, 3, 1000]) func allEncodingsGiveTheSameText(size: Int) throws {
    #expect(try decode(Array(Self.text.utf8), by: size) == Self.text)
    #expect(try decode([0xef, 0xbb, 0xbf] + Array(Self.text.utf8), by: size) == Self.text)
    for width in [2, 4] {
      for isBigEndian in [false, true] {
        for mark in ["", "\u{feff}"] {
          let bytes = Self.wide(mark + Self.text, width: width, isBigEndian: isBigEndian)
          #expect(try decode(bytes, by: size) == Self.text, "\(width) bytes, big endian: \(isBigEndian)")
        }
      }
    }
  }

  @Test(arguments: [1, 2, 1000]) func allLineEndsBecomeLineFeeds(size: Int) throws {
    #expect(try decode(Array("a\r\nb\rc\n\r\n\r\rd\r".utf8), by: size) == "a\nb\nc\n\n\n\nd\n")
  }

  @Test func textThatEndsWithinACharacterIsRefused() {
    let bytes = Self.wide(Self.text, width: 2, isBigEndian: false)
    #expect(throws: TextDecoder.Failure.self) { try decode(bytes.dropLast(), by: 10) }
    #expect(throws: TextDecoder.Failure.self) { try decode([0xff, 0xfe, 0x3d, 0xd8], by: 10) }
    #expect(throws: TextDecoder.Failure.self) { try decode([0xff, 0xfe, 0x3d, 0xd8, 0x61, 0], by: 10) }
  }

  @Test func invalidBytesAreFoundWithTheirLine() {
    #expect(TextDecoder.invalidByte(in: Array(Self.text.utf8)) == nil)
    let found = TextDecoder.invalidByte(in: Array("größe\nGr".utf8) + [0xf6, 0xdf, 0x65])
    #expect(found?.byte == 0xf6 && found?.line == 2)
  }
}
