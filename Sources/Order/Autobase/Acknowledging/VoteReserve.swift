package import AutobaseOrder
package import ByteCoding

/// Holds the local writer's vote back while that vote would cross the answer of a *foreign* indexer, which has only the
/// reference's rules (docs/internals/adr/0008-votes-when-all-are-silent.md).
///
/// A foreign indexer answers until its log has seen each open value, and the votes for it. If two indexers answer each other at
/// the same time, both get that far while the values are still open. The foreign one then stays silent, whatever further votes
/// it gets, and a majority that needs it signs nothing until somebody writes a value.
///
/// So when the newest entry of a foreign indexer has not seen all of the local log, the local writer lets that indexer answer
/// first. Values are never held back. Nor is a vote for new entries of any other indexer, which shows that the others can go on.
package struct VoteReserve {
  /// When the vote is given even without an answer; nil while no vote is held back.
  package private(set) var holdEnd: UInt64?

  private let patienceMilliseconds: UInt64
  /// The length of the local log for which an answer is awaited, and when that wait ends.
  private var awaited: (length: UInt64, end: UInt64)?

  /// - Parameter patienceMilliseconds: how long to wait for the answer.
  package init(patienceMilliseconds: UInt64) { self.patienceMilliseconds = patienceMilliseconds }

  /// Decides whether to hold the vote back. Call it after each change of the graph.
  ///
  /// - Parameter clocks: nil while the local writer cannot vote.
  package mutating func update(_ clocks: IndexerClocks?, now: UInt64, isForeign: (Fixed32) -> Bool) {
    holdEnd = nil
    guard let clocks, clocks.hasOpenValues else { return }
    let own = clocks.indexers[clocks.own]
    // A foreign indexer answers only an entry that has seen an open value, and not one that has only carried signatures.
    let hasSeenOpenValue = zip(clocks.indexers, own.seen).contains { indexer, seen in
      indexer.oldestOpenValue ?? .max <= seen
    }
    guard hasSeenOpenValue else { return }
    let news = zip(clocks.indexers, own.seen).filter { indexer, seen in indexer.key != own.key && indexer.length > seen
    }
    let wouldCross =
      !news.isEmpty && news.allSatisfy { indexer, _ in indexer.seen[clocks.own] < own.length && isForeign(indexer.key) }
    guard wouldCross else { return }
    if awaited?.length != own.length { awaited = (own.length, now + patienceMilliseconds) }
    if let end = awaited?.end, now < end { holdEnd = end }
  }
}
