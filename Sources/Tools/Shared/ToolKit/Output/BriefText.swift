import Basics

/// Measures and shortens text for a terminal, where a character takes no, one or two columns.
package enum BriefText {
  /// The number of characters in the short form of a key.
  package static let shortKeyLength = 8

  /// The first characters of a key, in z-base-32 or in hex.
  package static func shortKey(_ key: String) -> String { String(key.prefix(shortKeyLength)) }

  /// The number of columns that a line of text takes.
  package static func width(_ text: some StringProtocol) -> Int { TextWidth.of(text) }

  /// The text in at most `limit` columns. A text that has lost its end gets an ellipsis.
  /// The cut never falls within a number, whose first digits would read as a smaller number.
  package static func cut(_ text: String, to limit: Int) -> String {
    guard width(text) > limit else { return text }
    var room = limit - width(ellipsis)
    var kept = ""
    for character in text {
      room -= width(String(character))
      if room < 0 { break }
      kept.append(character)
    }
    if text.dropFirst(kept.count).first.map(isOfNumber) == true {
      while kept.last.map(isOfNumber) == true { kept.removeLast() }
    }
    return kept + ellipsis
  }

  private static func isOfNumber(_ character: Character) -> Bool { ("0"..."9").contains(character) || character == "." }

  /// Breaks a line at the spaces behind its first `indent` columns, and indents the further lines by as much.
  ///
  /// Words, and commands in backticks, stay whole even if they are wider than `limit`, so that a person can copy them.
  static func wrap(_ text: String, to limit: Int, indent: Int) -> [String] {
    guard width(text) > limit else { return [text] }
    var label = ""
    var rest = text[...]
    while width(label) < indent, let character = rest.popFirst() { label.append(character) }
    let words = unbreakableWords(of: rest)
    var lines = [label + words[0]]
    var column = width(lines[0])
    var gap = 0
    for word in words.dropFirst() {
      gap += 1
      guard !word.isEmpty else { continue }
      let needed = width(word)
      if column + gap + needed > limit {
        lines.append("")
        column = 0
        gap = max(0, min(indent, limit - needed))
      }
      lines[lines.count - 1] += String(repeating: " ", count: gap) + word
      column += gap + needed
      gap = 0
    }
    return lines
  }

  /// Splits a text at each space that is not between two backticks.
  private static func unbreakableWords(of text: Substring) -> [String] {
    var backticksLeft = text.count { $0 == "`" }
    var isInCommand = false
    var words = [""]
    for character in text {
      if character == "`" {
        backticksLeft -= 1
        isInCommand = !isInCommand && backticksLeft > 0
      }
      if character == " ", !isInCommand {
        words.append("")
      } else {
        words[words.count - 1].append(character)
      }
    }
    return words
  }

  private static let ellipsis = Terminal.isUTF8 ? "…" : "..."
}
