import ByteCoding

/// A configuration file with lines of the form `name = value`.
///
/// Blank lines and lines that begin with `#` or `;` are ignored. A name without a value counts as not set, like an
/// empty variable. A value may be quoted, and `~/` or `$HOME/` at its beginning stands for the home folder.
struct ConfigurationFile {
  private(set) var values: [Settings.Name: String] = [:]
  /// The file and the line of each value.
  private(set) var places: [Settings.Name: String] = [:]

  init(path: String) throws(ToolError) {
    var reader = try RecordReader(path: path, framing: .text, limit: 1 << 20)
    try self.init(String(decoding: reader.next() ?? [], as: UTF8.self), path: path)
  }

  /// Parses a text; messages call it `path`.
  init(_ text: String, path: String) throws(ToolError) {
    for (number, line) in text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline).enumerated() {
      let line = line.trimmed
      if line.isEmpty || line.hasPrefix("#") || line.hasPrefix(";") { continue }
      let place = "\(path):\(number + 1)"
      let parts = line.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map(\.trimmed)
      guard parts.count == 2 else { throw ToolError(.usage, "\(place): expected name = value, found \(line)") }
      guard let name = Settings.Name(rawValue: parts[0].lowercased()) else {
        let known = Settings.Name.allCases.map(\.rawValue)
        let near = Spelling.nearest(to: parts[0].lowercased(), in: known).map { "did you mean \($0)? " } ?? ""
        throw ToolError(
          .usage, "\(place): unknown setting \(parts[0])",
          hint: near + "the settings are: \(known.joined(separator: ", "))")
      }
      let value = Self.home(in: try Self.unquoted(parts[1], place))
      values[name] = value.isEmpty ? nil : value
      places[name] = place
    }
  }

  private static func unquoted(_ value: Substring, _ place: String) throws(ToolError) -> String {
    let pairs: [Character: Character] = ["\"": "\"", "'": "'", "\u{201c}": "\u{201d}", "\u{2018}": "\u{2019}"]
    guard let first = value.first, let end = pairs[first] else {
      if value.contains(" #") {
        throw ToolError(
          .usage, "\(place): a comment needs its own line, found \(value)",
          hint: "when # belongs to the value, put the value in quotation marks")
      }
      return String(value)
    }
    guard value.count > 1, value.last == end else {
      throw ToolError(.usage, "\(place): a quotation mark is never closed: \(value)")
    }
    return String(value.dropFirst().dropLast())
  }

  private static func home(in value: String) -> String {
    let first = value.prefix { $0 != "/" }
    guard ["~", "$HOME", "${HOME}"].contains(first), let home = System.environment("HOME") else { return value }
    return home + value[first.endIndex...]
  }
}
