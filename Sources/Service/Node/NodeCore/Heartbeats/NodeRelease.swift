/// The release of hypertools that a node runs, as its heartbeats name it.
package struct NodeRelease: Sendable {
  private let numbers: [Int]

  /// - Parameter software: such as `hypertools 0.6.0`. Without a number, a program has named no release of its own, and runs
  ///   these libraries as they are.
  /// - Returns: nil for a node that sends no heartbeats, as those of other programs.
  package init?(software: String?) {
    guard let software else { return nil }
    let words = software.split(separator: " ")
    let numbers = words.count > 1 ? words[1].split(separator: ".").compactMap { Int($0) } : []
    self.numbers = words.first == "hypertools" && numbers.count > 1 ? numbers : [.max]
  }

  /// Whether the node stays sound when it takes over a head that its peers cannot prove from its own length (ADR 45).
  package var returnsWithoutHashes: Bool { !numbers.lexicographicallyPrecedes([0, 6]) }

  /// Whether the node tells the indexers when somebody waits for a signature (ADR 63).
  package var requestsVotes: Bool { !numbers.lexicographicallyPrecedes([0, 6]) }

  /// Whether the node follows a change of the indexers without a copy of its views (ADR 57).
  package var sharesViews: Bool { !numbers.lexicographicallyPrecedes([0, 6]) }
}
