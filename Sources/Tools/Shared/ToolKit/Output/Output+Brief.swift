/// A colour for text that needs attention. The words must say the same, since pipes and some terminals show no colour.
package enum Tone: Sendable {
  case warning
  case problem

  /// The text between the escape sequences of the colour. The caller must have escaped untrusted text in it.
  func painted(_ text: String) -> String { "\u{1b}[\(self == .problem ? 31 : 33)m\(text)\u{1b}[0m" }
}

/// Text has two forms. The *brief* form is for a person at a terminal, and fits its width. The *full* form is for pipes and
/// files, which scripts read. `--brief` and `--full` choose the form of standard output.
extension Output {
  /// Adds a line that the brief form continues on further lines where it is too wide.
  package func line(_ text: String, hangingBy indent: Int) throws(ToolError) {
    try line(text, tone: nil, hangingBy: indent)
  }

  /// The same, in a colour.
  package func line(_ text: String, tone: Tone?, hangingBy indent: Int = 0) throws(ToolError) {
    guard let briefWidth else { return try line(text) }
    for paragraph in SafeText.terminal(text).split(separator: "\n", omittingEmptySubsequences: false) {
      for part in BriefText.wrap(String(paragraph), to: briefWidth, indent: indent) {
        try line(drawn: painted(part, tone))
      }
    }
  }

  /// The room that a cell of a table takes. Scripts may cut the full form at fixed places, so that form counts characters,
  /// however wide they are.
  package func measure(_ cell: String) -> Int { isBrief ? BriefText.width(cell) : cell.count }

  /// Escaped text in a colour, if this output shows colours.
  func painted(_ text: String, _ tone: Tone?) -> String {
    guard let tone, hasColour else { return text }
    return tone.painted(text)
  }
}
