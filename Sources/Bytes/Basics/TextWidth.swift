import CWidth
import Glibc

/// Measures text as a terminal draws it, whatever the locale.
package enum TextWidth {
  /// The number of columns that a line of text takes.
  package static func of(_ text: some StringProtocol) -> Int {
    guard text.utf8.contains(where: { $0 >= 0x80 }) else { return text.utf8.count }
    return text.unicodeScalars.reduce(0) { $0 + of(scalar: $1) }
  }

  /// Two columns for East Asian characters and pictures, none for marks that combine with the previous character.
  package static func of(scalar: Unicode.Scalar) -> Int {
    if scalar.value < 0x300 { return 1 }
    let previous = uselocale(locale)
    defer { uselocale(previous) }
    let width = Int(character_width(scalar.value))
    // The C library gives -1 for a character that is newer than itself. Those from U+1F000 on are mostly emoji and
    // ideographs.
    return width >= 0 ? width : scalar.value >= 0x1f000 ? 2 : 1
  }

  /// Loaded on first use, so that a tool that prints only Latin text does not wait for it. It never changes.
  nonisolated(unsafe) private static let locale = newlocale(LC_CTYPE_MASK, "C.UTF-8", nil)
}
