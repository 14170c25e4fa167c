/// Converts text to UTF-8 without a byte order mark and with LF line ends, piece by piece.
///
/// A byte order mark tells UTF-8, UTF-16 and UTF-32 apart. Without one, NUL bytes next to ASCII letters do, since UTF-8
/// text has no NUL bytes. A ``BinaryFormat`` is refused. Anything else passes unchanged; ``invalidByte(in:)`` finds legacy
/// encodings.
public struct TextDecoder {
  struct Failure: Error {
    /// The reason, as the end of a sentence.
    var reason: String
    var hint = "save it as UTF-8"
  }

  private enum Encoding: Equatable {
    case utf8
    /// UTF-16 or UTF-32, with code units of `width` bytes.
    case wide(width: Int, isBigEndian: Bool)
  }

  private var encoding: Encoding?
  /// Bytes of an incomplete code unit, or of a beginning that does not tell the encoding yet.
  private var pending: [UInt8] = []
  /// The first half of a surrogate pair.
  private var high: UInt32?
  /// Whether the text so far ends with a carriage return; a line feed after it is part of the same line end.
  private var endsWithReturn = false

  /// Decodes a piece of the text and appends it to `output`; `isLast` marks the last piece.
  mutating func decode(_ bytes: ArraySlice<UInt8>, isLast: Bool, into output: inout [UInt8]) throws(Failure) {
    let start = output.count
    try decodeLetters(bytes, isLast: isLast, into: &output)
    guard endsWithReturn || output[start...].contains(0x0d) else { return }
    var end = start
    for position in start..<output.count {
      let byte = output[position]
      defer { endsWithReturn = byte == 0x0d }
      if byte == 0x0a, endsWithReturn { continue }
      output[end] = byte == 0x0d ? 0x0a : byte
      end += 1
    }
    output.removeLast(output.count - end)
  }

  private mutating func decodeLetters(
    _ bytes: ArraySlice<UInt8>, isLast: Bool, into output: inout [UInt8]
  ) throws(Failure) {
    if encoding == .utf8 { return output.append(contentsOf: bytes) }
    pending.append(contentsOf: bytes)
    if encoding == nil {
      for format in BinaryFormat.all {
        if pending.starts(with: format.signature) { throw Failure(reason: "it is \(format.name)", hint: format.hint) }
        if !isLast, format.signature.starts(with: pending) { return }
      }
      guard let (found, markLength) = Self.detect(pending, isLast: isLast) else { return }
      encoding = found
      pending.removeFirst(markLength)
    }
    guard case .wide(let width, let isBigEndian)? = encoding else {
      output.append(contentsOf: pending)
      pending = []
      return
    }
    var start = 0
    while start + width <= pending.count {
      var unit: UInt32 = 0
      for place in 0..<width { unit = unit << 8 | UInt32(pending[start + (isBigEndian ? place : width - 1 - place)]) }
      start += width
      try append(unit, to: &output)
    }
    pending.removeFirst(start)
    if isLast, !pending.isEmpty || high != nil { throw Failure(reason: "it ends in the middle of a character") }
  }

  private mutating func append(_ unit: UInt32, to output: inout [UInt8]) throws(Failure) {
    var value = unit
    if let first = high {
      guard 0xdc00...0xdfff ~= unit else { throw Failure(reason: "it contains an unpaired UTF-16 surrogate") }
      value = 0x10000 + (first - 0xd800) << 10 + (unit - 0xdc00)
      high = nil
    } else if 0xd800...0xdbff ~= unit {
      high = unit
      return
    }
    guard let scalar = Unicode.Scalar(value) else {
      throw Failure(reason: "it contains the invalid code point 0x\(String(value, radix: 16))")
    }
    output.append(contentsOf: UTF8.encode(scalar).unsafelyUnwrapped)
  }

  /// The encoding of a text that begins with `start`, and the length of its byte order mark; nil when more bytes could
  /// change the answer.
  private static func detect(_ start: [UInt8], isLast: Bool) -> (Encoding, markLength: Int)? {
    let marks: [([UInt8], Encoding)] = [
      ([0xff, 0xfe, 0, 0], .wide(width: 4, isBigEndian: false)),
      ([0, 0, 0xfe, 0xff], .wide(width: 4, isBigEndian: true)),
      ([0xff, 0xfe], .wide(width: 2, isBigEndian: false)), ([0xfe, 0xff], .wide(width: 2, isBigEndian: true)),
      ([0xef, 0xbb, 0xbf], .utf8),
    ]
    for (mark, encoding) in marks {
      if start.starts(with: mark) { return (encoding, mark.count) }
      if !isLast, start.count < mark.count, mark.starts(with: start) { return nil }
    }
    // Input for tools begins with ASCII: a brace, a letter, a number sign.
    let zeros = start.prefix(4).map { $0 == 0 }
    switch zeros {
    case [false, true, true, true]: return (.wide(width: 4, isBigEndian: false), 0)
    case [true, true, true, false]: return (.wide(width: 4, isBigEndian: true), 0)
    default: break
    }
    if !isLast, start.count < 2 || start.count < 4 && zeros.contains(true) { return nil }
    if zeros.starts(with: [false, true]) { return (.wide(width: 2, isBigEndian: false), 0) }
    if zeros.starts(with: [true, false]) { return (.wide(width: 2, isBigEndian: true), 0) }
    return (.utf8, 0)
  }

  /// The first byte that is not valid UTF-8, as in a legacy encoding, and its line number from 1.
  public static func invalidByte(in text: [UInt8]) -> (byte: UInt8, line: Int)? {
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
