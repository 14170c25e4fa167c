import ByteCoding
import HypercoreCrypto
import RegistryNode
import ToolKit

/// What the brief form calls nodes: by name, or by the first characters of the local key if they have no name.
struct ShortNames {
  /// A key as it may stand in a text.
  private struct Spelling {
    let key: String
    /// What ``KnownNodes/beside(_:)`` writes after the key.
    let note: String?
    let label: String
  }

  private let options: OutputOptions
  private var labels: [Fixed32: String]
  private var spellings: [Spelling] = []

  /// - Parameters:
  ///   - nodes: those whose keys are shortened in texts. Any other key stays whole, since nothing else tells it.
  ///   - removed: the former members, which leave their names to their successors.
  init(_ nodes: [LiveStatus.Node], removed: Set<Fixed32>, _ options: OutputOptions) {
    self.options = options
    var names: [Fixed32: String] = [:]
    for node in nodes { names[node.key] = node.name }
    let present = StoredNodeNames.distinct(names.filter { !removed.contains($0.key) })
    labels = StoredNodeNames.distinct(names).merging(present) { _, ofPresent in ofPresent }
    let nameless = Set(nodes.map(\.key)).filter { labels[$0] == nil }
    for namesakes in Dictionary(grouping: nameless, by: { self[$0] }).values where namesakes.count > 1 {
      for key in namesakes { labels[key] = options.text(key) }
    }
    for node in nodes {
      // A server key is the only way to reach a node, so a name may replace it, but its beginning may not.
      let keys = [node.key] + [node.name == nil ? nil : node.server].compactMap(\.self)
      for text in keys.flatMap({ [KeyIdentifier.encode($0), $0.description] }) {
        spellings.append(Spelling(key: text, note: node.name.map { " (\($0))" }, label: self[node.key]))
      }
    }
  }

  subscript(key: Fixed32) -> String { labels[key] ?? BriefText.shortKey(options.text(key)) }

  /// A text in which `KEY (name)` has become `name`, and `KEY@ADDRESS (name)` has become `name at ADDRESS`.
  ///
  /// Keys in commands, in paths and in the values of options stay whole, since a person copies them.
  func shortened(_ text: String) -> String {
    let parts = text.split(separator: "`", omittingEmptySubsequences: false).enumerated().map { index, part in
      let isCommand = !index.isMultiple(of: 2)
      return isCommand ? String(part) : spellings.reduce(String(part), Self.replace)
    }
    return parts.joined(separator: "`")
  }

  private static func replace(in text: String, _ spelling: Spelling) -> String {
    var result = ""
    var rest = text[...]
    while let range = rest.firstRange(of: spelling.key) {
      result += rest[..<range.lowerBound]
      rest = rest[range.upperBound...]
      let followsOption = result.split(separator: " ").last?.hasPrefix("--") == true
      let isInPath = rest.first == "/" || result.reversed().prefix { $0 != " " }.contains("/")
      guard !followsOption, !isInPath else {
        result += spelling.key
        continue
      }
      result += spelling.label
      if rest.first == "@" {
        let address = rest.dropFirst().prefix { $0 != " " }
        result += " at " + address
        rest = rest[address.endIndex...]
      }
      if let note = spelling.note, rest.hasPrefix(note) { rest = rest.dropFirst(note.count) }
    }
    return result + rest
  }
}

extension Output {
  /// Adds a sentence about nodes. The brief form calls them by their short names, and wraps the line.
  func line(_ text: String, naming names: ShortNames) throws(ToolError) {
    guard isBrief else { return try line(text) }
    try line(names.shortened(text), hangingBy: 0)
  }
}
