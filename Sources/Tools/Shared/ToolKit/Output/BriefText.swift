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
    let end = text.firstIndex { character in
      room -= width(String(character))
      return room < 0
    }
    return text[..<NumberBoundary.start(at: end ?? text.endIndex, in: text)] + ellipsis
  }

  /// Breaks a line at the spaces behind its first `indent` columns, and indents the further lines by as much.
  ///
  /// Words, and commands in backticks, stay whole even if they are wider than `limit`, so that a person can copy them.
  /// A break takes the place of exactly one space, so a value with a run of spaces keeps that run.
  static func wrap(_ text: String, to limit: Int, indent: Int) -> [String] {
    guard width(text) > limit else { return [text] }
    var label = ""
    var rest = text[...]
    while width(label) < indent, let character = rest.popFirst() { label.append(character) }
    let words = unbreakableWords(of: rest)
    var lines = [label + words[0]]
    var column = width(lines[0])
    for word in words.dropFirst() {
      let needed = width(word)
      var gap = 1
      if column + gap + needed > limit {
        lines.append("")
        column = 0
        gap = max(0, min(indent, limit - needed))
      }
      lines[lines.count - 1] += String(repeating: " ", count: gap) + word
      column += gap + needed
    }
    return lines
  }

  /// Splits a text at each single space that is not between two backticks.
  private static func unbreakableWords(of text: Substring) -> [String] {
    var backticksLeft = text.count { $0 == "`" }
    var isInCommand = false
    var words = [""]
    var previous: Character = " "
    var rest = text
    while let character = rest.popFirst() {
      if character == "`" {
        backticksLeft -= 1
        isInCommand = !isInCommand && backticksLeft > 0
      }
      let isSingleSpace = character == " " && previous != " " && rest.first ?? " " != " "
      if isSingleSpace, !isInCommand {
        words.append("")
      } else {
        words[words.count - 1].append(character)
      }
      previous = character
    }
    return words
  }

  private static let ellipsis = Terminal.isUTF8 ? "…" : "..."
}
