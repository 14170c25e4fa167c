extension Output {
  /// Adds a line that continues on further ones where a terminal is too narrow. Pipes and files get it whole.
  package func line(_ text: String, hangingBy indent: Int) throws(ToolError) {
    guard isTerminal else { return try line(text) }
    for part in Self.wrap(SafeText.terminal(text), width: Terminal.columns, indent: indent) { try line(part) }
  }

  /// Breaks a text at spaces behind the indent. Words stay whole, so that keys can be copied.
  static func wrap(_ text: String, width: Int, indent: Int) -> [String] {
    guard text.count > width else { return [text] }
    let words = text.dropFirst(indent).split(separator: " ", omittingEmptySubsequences: false)
    var lines = [String(text.prefix(indent) + words[0])]
    var (column, gap) = (lines[0].count, 0)
    for word in words.dropFirst() {
      gap += 1
      guard !word.isEmpty else { continue }
      if column + gap + word.count > width {
        lines.append("")
        (column, gap) = (0, max(0, min(indent, width - word.count)))
      }
      lines[lines.count - 1] += String(repeating: " ", count: gap) + word
      (column, gap) = (column + gap + word.count, 0)
    }
    return lines
  }
}
