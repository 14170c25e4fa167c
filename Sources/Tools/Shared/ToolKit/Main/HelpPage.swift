/// Lays out the parser's help: a short usage line, then examples, which are never wrapped, and options in groups.
enum HelpPage {
  /// A list of up to this many options is easier to read without titles.
  private static let shortListCount = 9
  /// The column in which the parser begins the description of an option.
  private static let labelWidth = 26

  /// The page for a text of the parser. Other texts, such as the version or a completion script, stay as they are.
  static func text(from generated: String, of tool: (any ToolHelp.Type)?) -> String {
    var paragraphs = generated.split(separator: "\n", omittingEmptySubsequences: false).map(String.init)
      .split(whereSeparator: \.isEmpty).map(Array.init)
    guard let usage = paragraphs.firstIndex(where: { $0[0].hasPrefix("USAGE: ") }) else { return generated }
    let verb = paragraphs[usage][0].split(separator: " ").dropFirst(2).prefix { $0.first?.isLetter == true }
      .joined(separator: " ")
    paragraphs[usage][0] = shortened(usage: paragraphs[usage][0])
    if let examples = tool?.examples[verb] {
      paragraphs.insert(["EXAMPLES:"] + examples.split(separator: "\n").map { "  " + $0 }, at: usage + 1)
    }
    var general: [Entry] = []
    if let place = paragraphs.firstIndex(where: { $0[0] == "OPTIONS:" }) {
      var options = entries(in: paragraphs[place].dropFirst()).map { tool == nil ? $0 : withOneSpelling($0) }
      general = take("--version --help", from: &options)
      let groups = options.count > shortListCount ? tool?.optionGroups(of: verb) : nil
      let titled = (groups ?? [:]).map { ($0.key.uppercased(), take($0.value, from: &options)) }
      let sections = ([("OPTIONS", options)] + titled).filter { !$0.1.isEmpty }
      paragraphs.replaceSubrange(place...place, with: sections.map { [$0.0 + ":"] + $0.1.joined() })
    }
    paragraphs += [[MessageOptions.help] + general.joined(), ["`man hypertools` says how to report a bug."]]
    return paragraphs.map { $0.joined(separator: "\n") }.joined(separator: "\n\n")
  }

  /// A usage line with one `[<options>]` in place of all options in brackets.
  static func shortened(usage: String) -> String {
    var words: [Substring] = []
    var isInOption = false
    for word in usage.split(separator: " ") {
      if isInOption || word.hasPrefix("[-") {
        isInOption = !word.hasSuffix("]")
        if !words.contains("[<options>]") { words.append("[<options>]") }
      } else {
        words.append(word)
      }
    }
    return words.joined(separator: " ")
  }

  /// The lines of one option. The first begins with its names.
  private typealias Entry = [String]

  private static func entries(in lines: ArraySlice<String>) -> [Entry] {
    lines.reduce(into: []) { entries, line in
      if line.hasPrefix("  -") || entries.isEmpty { entries.append([]) }
      entries[entries.count - 1].append(line)
    }
  }

  /// An option with only the first of its long names.
  private static func withOneSpelling(_ entry: Entry) -> Entry {
    let words = entry[0].split(separator: " ")
    let names = words.prefix { $0.hasPrefix("-") }
    guard let first = names.firstIndex(where: { $0.hasPrefix("--") }), first < names.count - 1 else { return entry }
    let value = words.dropFirst(names.count).prefix(1).filter { $0.hasPrefix("<") }
    let label = "  " + (names[..<first] + [names[first].dropLast()] + value).joined(separator: " ")
    let indent = String(repeating: " ", count: labelWidth)
    let isAlone = words.count == names.count + value.count
    var lines = isAlone ? Array(entry.dropFirst()) : entry
    guard label.count < labelWidth, !lines.isEmpty else { return [label] + lines }
    lines[0] = label + indent.dropFirst(label.count) + lines[0].dropFirst(labelWidth)
    return lines
  }

  /// Removes the options with these names, and returns them in the order of the names.
  private static func take(_ names: String, from options: inout [Entry]) -> [Entry] {
    names.split(separator: " ").compactMap { name in
      let place = options.firstIndex { entry in
        entry[0].split { $0 == " " || $0 == "," }.prefix { $0.hasPrefix("-") }.contains(name)
      }
      return place.map { options.remove(at: $0) }
    }
  }
}
