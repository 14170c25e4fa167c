import ByteCoding

/// Escapes untrusted text, so that it can neither control a terminal nor pose as other output there.
///
/// The tools apply it to standard output and to standard error. Pipes and files get data unchanged.
package enum SafeText {
  /// The text as a terminal may show it, with control characters, bidirectional marks and zero-width characters
  /// escaped. The escapes are those of JSON, so that a line of JSON keeps its value. Tabs and line ends stay.
  package static func terminal(_ text: String) -> String {
    guard text.unicodeScalars.contains(where: { isControl($0) || isInvisible($0) }) else { return text }
    var result = ""
    var scalars = text.unicodeScalars.makeIterator()
    var next = scalars.next()
    while let scalar = next {
      next = scalars.next()
      // A carriage return without a line feed would let later text overwrite the line.
      let isLineEnd = scalar == "\r" && next == "\n"
      if !isLineEnd, isControl(scalar) || isInvisible(scalar) {
        for unit in UTF16.encode(scalar).unsafelyUnwrapped { result += jsonEscape(unit) }
      } else {
        result.unicodeScalars.append(scalar)
      }
    }
    return result
  }

  /// The text on one line, for a table cell or a list item, on a terminal or not. A name or value cannot end its line
  /// and fake another one.
  package static func line(_ text: String) -> String {
    // Fast path: most cells are plain ASCII.
    guard text.utf8.contains(where: { !(32..<127).contains($0) }) else { return text }
    let text = message(text)
    guard text.utf8.contains(where: { $0 == 9 || $0 == 10 }) else { return text }
    return text.unicodeScalars.reduce(into: "") { line, scalar in
      switch scalar {
      case "\n": line += "\\n"
      case "\t": line += "\\t"
      default: line.unicodeScalars.append(scalar)
      }
    }
  }

  /// Escapes control characters, except line feed and tab, as `\u{..}`, so that untrusted input in a message cannot
  /// control the terminal.
  package static func message(_ text: String) -> String {
    guard text.unicodeScalars.contains(where: isControl) else { return text }
    var result = ""
    for scalar in text.unicodeScalars {
      if isControl(scalar) {
        result += "\\u{" + String(scalar.value, radix: 16) + "}"
      } else {
        result.unicodeScalars.append(scalar)
      }
    }
    return result
  }

  /// Whether a list shows `name` as `text`, so that users can type what they see.
  package static func shows(_ name: String, as text: String) -> Bool {
    name.isExactly(text) || line(name).isExactly(text) || terminal(line(name)).isExactly(text)
  }

  /// C0 except tab and line feed, DEL, C1, and the bidirectional marks.
  package static func isControl(_ scalar: Unicode.Scalar) -> Bool {
    switch scalar.value {
    case 9, 10: false
    case 0..<32, 127..<160, 0x61c, 0x200e, 0x200f, 0x202a...0x202e, 0x2066...0x2069: true
    default: false
    }
  }

  /// Characters that are invisible and take no space, or that some programs treat as line ends: soft hyphen, joiners,
  /// zero-width spaces, separators, invisible operators, annotations, tags.
  private static func isInvisible(_ scalar: Unicode.Scalar) -> Bool {
    switch scalar.value {
    case ..<0xad: false
    case 0xad, 0x34f, 0x180e, 0x200b...0x200d, 0x2028, 0x2029, 0x2060...0x2065, 0x206a...0x206f, 0xfeff,
      0xfff9...0xfffb, 0xe0000...0xe007f:
      true
    default: false
    }
  }

  /// Quotes a word for the shell if needed.
  package static func word(_ text: String) -> String {
    let isPlain = text.utf8.allSatisfy { byte in
      switch byte {
      case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
        UInt8(ascii: "0")...UInt8(ascii: "9"):
        true
      default: "/._-+:@%,=".utf8.contains(byte)
      }
    }
    if isPlain, !text.isEmpty { return text }
    return "'" + text.split(separator: "'", omittingEmptySubsequences: false).joined(separator: "'\\''") + "'"
  }

  private static func jsonEscape(_ unit: UInt16) -> String {
    let digits = String(unit, radix: 16)
    return "\\u" + String(repeating: "0", count: 4 - digits.count) + digits
  }
}
