package import ByteCoding

/// The vector clocks of the indexers: how much of the others' logs each one has seen, as far as its own log shows it here.
package struct IndexerClocks: Equatable, Sendable {
  package struct Indexer: Equatable, Sendable {
    package let key: Fixed32
    package let length: UInt64
    /// The length up to which its log is final.
    package let finalLength: UInt64
    /// For each indexer, the length that this one's newest entry has seen. What is final counts as seen.
    package let seen: [UInt64]
    /// The length of its log at the oldest entry that is not final, and has a value or links an entry of a writer without a vote.
    package let oldestOpenValue: UInt64?
  }

  package let indexers: [Indexer]
  /// The position of the local writer.
  package let own: Int
  package let hasOpenValues: Bool

  /// Nil unless the writer is one of several indexers.
  ///
  /// - Parameter isChanging: whether a change of the indexers is open. It must become final as a value must.
  package init?(of writer: Fixed32, in linearizer: Linearizer, isChanging: Bool) {
    let (windows, levels) = (linearizer.consensus.indexers, linearizer.consensus.levels)
    guard windows.count > 1, let own = linearizer.window(writer)?.indexer else { return nil }
    (self.own, hasOpenValues) = (own, isChanging || linearizer.tip.valueCount > 0)
    indexers = windows.enumerated().map { place, window in
      let value = stride(from: levels[place] + 1, through: window.length, by: 1).first { length in
        guard let node = window.node(length) else { return false }
        return node.value != nil || node.dependencies.contains { $0.writer.indexer == nil }
      }
      return Indexer(
        key: window.key, length: window.length, finalLength: levels[place],
        seen: windows.indices.map { max(window.newest?.clock[$0] ?? 0, levels[$0]) }, oldestOpenValue: value)
    }
  }
}
