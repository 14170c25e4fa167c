import Basics

/// Makes data from other writers safe to show: it escapes control characters, invisible characters, and those that
/// change the writing direction. Also measures the width of text.
public enum DisplayText {
  /// The beginning of a value in quotation marks, or its number of bytes when it is not text.
  ///
  /// - Parameters:
  ///   - bytes: the first bytes of the value.
  ///   - length: the number of bytes of the whole value.
  ///   - limit: the approximate number of characters to show.
  ///   - isASCII: whether to escape all characters that are not ASCII.
  public static func preview(_ bytes: [UInt8], length: Int, limit: Int = 80, isASCII: Bool = false) -> String {
    let size = length == 1 ? "1 byte" : "\(length) bytes"
    guard length > 0, let text = text(bytes, isWhole: bytes.count >= length) else { return size }
    var result = ""
    var used = 0
    for scalar in text.unicodeScalars {
      let piece = escape(scalar, isASCII: isASCII)
      used += width(piece)
      if used > limit { return "\"\(result)\"" + ellipsis(isASCII) }
      result += piece
    }
    return "\"\(result)\"" + (bytes.count < length ? ellipsis(isASCII) : "")
  }

  /// Escapes all scalars that could disturb the output as `\n` or `\u{…}`.
  public static func escape(_ text: String, isASCII: Bool = false) -> String {
    text.unicodeScalars.reduce(into: "") { $0 += escape($1, isASCII: isASCII) }
  }

  /// Escapes a text whose quotation marks and backslashes already have a meaning, such as JSON.
  package static func code(_ text: String, isASCII: Bool = false) -> String {
    text.unicodeScalars.reduce(into: "") { $0 += $1 == "\"" || $1 == "\\" ? String($1) : escape($1, isASCII: isASCII) }
  }

  /// The number of terminal columns that a text takes.
  public static func width(_ text: String) -> Int { TextWidth.of(text) }

  /// The beginning of a text that fits into `room` columns. An ellipsis marks omitted text.
  ///
  /// - Parameter keepsNumbersWhole: whether to omit all of a number of which only a part would fit.
  public static func cut(_ text: String, to room: Int, isASCII: Bool = false, keepsNumbersWhole: Bool = false) -> String
  {
    guard width(text) > room else { return text }
    let mark = ellipsis(isASCII)
    guard room > mark.count else { return String(mark.prefix(max(room, 0))) }
    var result = ""
    var used = mark.count
    for scalar in text.unicodeScalars {
      used += TextWidth.of(scalar: scalar)
      if used > room { break }
      result.unicodeScalars.append(scalar)
    }
    guard keepsNumbersWhole else { return result + mark }
    let keptEnd = text.utf8.index(text.startIndex, offsetBy: result.utf8.count)
    let end = text.indices.last { $0 <= keptEnd } ?? text.startIndex
    return text[..<NumberBoundary.start(at: end, in: text)] + mark
  }

  static func ellipsis(_ isASCII: Bool) -> String { isASCII ? "..." : "…" }

  /// The bytes as text; nil when they are not text. When the value is longer, its last character may be incomplete.
  private static func text(_ bytes: [UInt8], isWhole: Bool) -> String? {
    var bytes = bytes[...]
    if !isWhole, let last = bytes.suffix(4).lastIndex(where: { $0 & 0xc0 != 0x80 }), bytes[last] >= 0xc0 {
      bytes = bytes[..<last]
    }
    guard let text = String(validating: bytes, as: UTF8.self) else { return nil }
    // Text contains line ends, tabs and the escape character. The other control characters indicate binary data.
    return text.unicodeScalars.contains { $0.value < 32 && !"\t\n\r\u{1b}".unicodeScalars.contains($0) } ? nil : text
  }

  private static func escape(_ scalar: Unicode.Scalar, isASCII: Bool) -> String {
    switch scalar {
    case "\n": return "\\n"
    case "\r": return "\\r"
    case "\t": return "\\t"
    case "\\": return "\\\\"
    case "\"": return "\\\""
    case " "..."~": return String(scalar)
    default: break
    }
    let isShown =
      switch scalar.properties.generalCategory {
      case .control, .format, .surrogate, .privateUse, .unassigned, .lineSeparator, .paragraphSeparator,
        .spaceSeparator:
        false
      // Variation selectors change the width of the previous character, and terminals disagree on it.
      default: !isASCII && !scalar.properties.isVariationSelector
      }
    return isShown ? String(scalar) : "\\u{\(String(scalar.value, radix: 16))}"
  }
}
