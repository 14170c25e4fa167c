package import ByteCoding

/// The vector clocks of the indexers: how much of the other logs each indexer has seen, as far as the copy of its log
/// at this node shows.
package struct IndexerClocks: Equatable, Sendable {
  package struct Indexer: Equatable, Sendable {
    package let key: Fixed32
    /// The length up to which its log is ordered here.
    package let length: UInt64
    /// The length up to which its log is final.
    package let finalLength: UInt64
    /// For each indexer, the length that this indexer's newest entry has seen. What is final counts as seen.
    package let seen: [UInt64]
    /// The length of its log at the oldest entry that is not final, and has a value or links an entry of a writer without a vote.
    package let oldestOpenValue: UInt64?
  }

  package let indexers: [Indexer]
  /// The position of the local writer in ``indexers``.
  package let own: Int
  /// Whether a value or a change of the indexers waits to become final.
  package let hasOpenValues: Bool
}

extension IndexerClocks {
  /// The clocks in a writer's graph, or nil unless that writer is one of several indexers.
  ///
  /// - Parameter isChanging: whether a change of the indexers is open. The change must become final as a value must.
  package init?(of writer: Fixed32, in linearizer: Linearizer, isChanging: Bool) {
    let windows = linearizer.consensus.indexers
    let finalLengths = linearizer.consensus.levels
    guard windows.count > 1, let own = linearizer.window(writer)?.indexer else { return nil }
    self.own = own
    hasOpenValues = isChanging || linearizer.tip.valueCount > 0
    indexers = windows.enumerated().map { place, window in
      let seen = windows.indices.map { other in max(window.newest?.clock[other] ?? 0, finalLengths[other]) }
      return Indexer(
        key: window.key, length: window.length, finalLength: finalLengths[place], seen: seen,
        oldestOpenValue: Self.oldestOpenValue(in: window, after: finalLengths[place]))
    }
  }

  /// The value of ``Indexer/oldestOpenValue`` for an indexer's log.
  private static func oldestOpenValue(in window: WriterWindow, after finalLength: UInt64) -> UInt64? {
    for length in stride(from: finalLength + 1, through: window.length, by: 1) {
      guard let entry = window.node(length) else { continue }
      if entry.value != nil { return length }
      let linksNonIndexer = entry.dependencies.contains { $0.writer.indexer == nil }
      if linksNonIndexer { return length }
    }
    return nil
  }
}
