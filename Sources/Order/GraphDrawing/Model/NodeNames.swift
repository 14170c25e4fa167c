public import Autobase
public import ByteCoding

/// Short names of nodes: `KEY-PREFIX:LENGTH`, with a prefix long enough to distinguish the writers, or `LABEL:LENGTH`
/// for writers with a label.
public struct NodeNames: Sendable {
  /// The writers, in the byte order of their keys.
  public let keys: [Fixed32]
  /// The labels that replace keys.
  public let labels: [Fixed32: String]
  private let text: @Sendable (Fixed32) -> String
  /// The number of characters shown of each key.
  public let prefixLength: Int

  /// Makes names for the nodes of some writers.
  ///
  /// - Parameters:
  ///   - labels: replace the keys of writers. A label that two writers share is not used.
  ///   - leastPrefixLength: the fewest characters to show of each key.
  ///   - text: converts a key to its full text.
  public init(
    _ keys: some Sequence<Fixed32>, labels: [Fixed32: String] = [:], leastPrefixLength: Int = 4,
    text: @escaping @Sendable (Fixed32) -> String
  ) {
    self.keys = Set(keys).sorted()
    var counts: [ExactText: Int] = [:]
    let escaped = labels.mapValues { DisplayText.escape($0) }
    for label in escaped.values { counts[ExactText(label), default: 0] += 1 }
    self.labels = escaped.filter { counts[$0.value] == 1 && !$0.value.isEmpty }
    self.text = text
    let texts = self.keys.map { text($0) }.sorted()
    var longest = leastPrefixLength
    for (a, b) in zip(texts, texts.dropFirst()) {
      longest = max(longest, zip(a.utf8, b.utf8).prefix { $0 == $1 }.count + 1)
    }
    prefixLength = longest
  }

  public func full(_ key: Fixed32) -> String { text(key) }

  /// The beginning of a writer's key, even if the writer has a label.
  package func shortKey(_ key: Fixed32) -> String { String(text(key).prefix(prefixLength)) }

  /// The short name of a writer.
  public func callAsFunction(_ key: Fixed32) -> String { labels[key] ?? shortKey(key) }
  /// The short name of a node.
  public func callAsFunction(_ node: Checkout) -> String { "\(self(node.key)):\(node.length)" }
  /// The short names of nodes, separated by blanks.
  public func callAsFunction(_ nodes: [Checkout]) -> String { nodes.map { self($0) }.joined(separator: " ") }
  /// The short names of writers, separated by blanks.
  public func callAsFunction(_ keys: [Fixed32]) -> String { keys.map { self($0) }.joined(separator: " ") }
}
