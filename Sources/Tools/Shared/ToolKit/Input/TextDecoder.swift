import Glibc

/// Converts text to UTF-8 without a byte order mark and with LF line ends, piece by piece.
///
/// The encoding is UTF-8 unless the user has named another; the decoder never chooses one. It refuses what would
/// otherwise pass as valid and be misread: a ``BinaryFormat``, the byte order mark of another encoding, and UTF-16 or
/// UTF-32 without a mark. Other bytes of UTF-8 pass unchecked, so that a reader can refuse a single line with
/// ``invalidByte(in:)``.
package struct TextDecoder {
  private let encoding: InputEncoding
  /// Nil for UTF-8.
  private var converter: CharacterConverter?
  /// The first bytes, until they are enough to tell a mark or a binary format; nil afterwards.
  private var beginning: [UInt8]? = []
  /// The last byte of UTF-8 so far.
  private var last: UInt8?
  private var isInFirstLine = true
  private var isEBCDIC = false
  /// Whether the text so far ends with a carriage return; a line feed after it is part of the same line end.
  private var endsWithReturn = false

  /// The marks of UTF-32 come first, since one of them begins like a mark of UTF-16.
  private static let marks: [(bytes: [UInt8], encoding: String)] = [
    ([0xff, 0xfe, 0, 0], "UTF-32"), ([0, 0, 0xfe, 0xff], "UTF-32"), ([0xff, 0xfe], "UTF-16"), ([0xfe, 0xff], "UTF-16"),
    (ownMark, "UTF-8"),
  ]
  private static let ownMark: [UInt8] = [0xef, 0xbb, 0xbf]
  /// Lines of EBCDIC end with this byte, which iconv does not turn into a line feed as it does the next one.
  private static let mainframeLineEnd: UInt8 = 0x15
  private static let mainframeLineFeed: UInt8 = 0x25
  /// U+0A00, which is no character, but a line feed of UTF-16 whose two bytes were swapped.
  private static let swappedLineFeed: [UInt8] = [0xe0, 0xa8, 0x80]

  init(_ encoding: InputEncoding = .utf8) { self.encoding = encoding }

  /// Decodes the next piece of the text; `isLast` marks the last piece.
  ///
  /// - Parameter text: receives the result. After a fault, it holds what comes before the fault.
  mutating func decode(_ bytes: ArraySlice<UInt8>, isLast: Bool, to text: inout [UInt8]) throws(TextFault) {
    text.removeAll(keepingCapacity: true)
    var piece = bytes
    if var start = beginning {
      start += bytes
      beginning = start
      guard isLast || !Self.mayBecomeSignature(start) else { return }
      try begin(with: start)
      (beginning, piece) = (nil, start[...])
    }
    var fault: TextFault?
    if isEBCDIC { piece = piece.map { $0 == Self.mainframeLineEnd ? Self.mainframeLineFeed : $0 }[...] }
    if let converter {
      do { try converter.convert(piece, isLast: isLast, into: &text) } catch { fault = error }
      if let position = Self.find(Self.swappedLineFeed, in: text) {
        text.removeSubrange(position...)
        fault = .swappedBytes
      }
    } else {
      text += piece
    }
    if last == nil, text.starts(with: Self.ownMark) { text.removeFirst(Self.ownMark.count) }
    if let position = nulOfWideText(in: text) {
      text.removeSubrange(position...)
      fault = .nul
    }
    convertLineEnds(&text)
    if let fault { throw fault }
  }

  private static func mayBecomeSignature(_ start: [UInt8]) -> Bool {
    (marks.map(\.bytes) + BinaryFormat.all.map(\.signature)).contains {
      start.count < $0.count && $0.starts(with: start)
    }
  }

  private mutating func begin(with start: [UInt8]) throws(TextFault) {
    if let format = BinaryFormat.all.first(where: { start.starts(with: $0.signature) }) { throw .binary(format) }
    if encoding != .utf8 {
      converter = CharacterConverter(from: encoding)
      guard converter != nil else { throw .noConverter }
    }
    isEBCDIC = reading(of: [Self.mainframeLineEnd]) == Array("\u{85}".utf8)
    // An encoding either uses its own mark up, or reads it as U+FEFF. The first kind would take any bytes without a mark.
    if let mark = Self.marks.first(where: { start.starts(with: $0.bytes) }) {
      guard [[], Self.ownMark].contains(reading(of: mark.bytes)) else { throw .foreignMark(mark.encoding) }
    } else if !start.isEmpty, Self.marks.contains(where: { reading(of: $0.bytes) == [] }) {
      throw .noMark
    }
  }

  /// What the encoding makes of some bytes at the beginning of a text; nil if they are not valid.
  private func reading(of bytes: [UInt8]) -> [UInt8]? {
    guard encoding != .utf8 else { return bytes }
    var text: [UInt8] = []
    return (try? CharacterConverter(from: encoding)?.convert(bytes[...], isLast: true, into: &text)).map { text }
  }

  private mutating func convertLineEnds(_ text: inout [UInt8]) {
    guard endsWithReturn || Self.find([0x0d], in: text) != nil else { return }
    var end = 0
    for position in text.indices {
      let byte = text[position]
      defer { endsWithReturn = byte == 0x0d }
      if byte == 0x0a, endsWithReturn { continue }
      text[end] = byte == 0x0d ? 0x0a : byte
      end += 1
    }
    text.removeLast(text.count - end)
  }

  /// UTF-16 and UTF-32 can consist of valid UTF-8, but have NUL bytes beside each ASCII character. So a NUL before the
  /// first line feed, or right after any, is refused. Elsewhere it is data, which an exported table may contain.
  private mutating func nulOfWideText(in text: [UInt8]) -> Int? {
    defer { last = text.last ?? last }
    guard isInFirstLine || Self.find([0], in: text) != nil else { return nil }
    for (position, byte) in text.enumerated() {
      if byte == 0, isInFirstLine || last == 0x0a { return position }
      if byte == 0x0a { isInFirstLine = false }
      last = byte
    }
    return nil
  }

  private static func find(_ bytes: [UInt8], in text: [UInt8]) -> Int? {
    text.withUnsafeBytes { all in
      guard let base = all.baseAddress else { return nil }
      var start = 0
      while let hit = memchr(base + start, Int32(bytes[0]), all.count - start) {
        let position = UnsafeRawPointer(hit) - base
        if all[position...].starts(with: bytes) { return position }
        start = position + 1
      }
      return nil
    }
  }

  /// The first byte that is not valid UTF-8, as in a legacy encoding, and its line number from 1.
  package static func invalidByte(in text: [UInt8]) -> (byte: UInt8, line: Int)? {
    if text.withUnsafeBufferPointer({ String(validating: $0, as: UTF8.self) }) != nil { return nil }
    var position = 0
    var line = 1
    while position < text.count {
      let length = scalarLength(text, at: position)
      if length == 0 { return (text[position], line) }
      if text[position] == 0x0a { line += 1 }
      position += length
    }
    return nil
  }

  /// The number of bytes of the UTF-8 character at a position; 0 when it is invalid.
  private static func scalarLength(_ text: [UInt8], at position: Int) -> Int {
    let length =
      switch text[position] {
      case ..<0x80: 1
      case 0xc2..<0xe0: 2
      case 0xe0..<0xf0: 3
      case 0xf0..<0xf5: 4
      default: 0
      }
    guard length > 0, position + length <= text.count else { return 0 }
    return String(validating: text[position..<position + length], as: UTF8.self) == nil ? 0 : length
  }
}
