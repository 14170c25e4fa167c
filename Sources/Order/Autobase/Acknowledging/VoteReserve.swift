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
///
/// The answer is certain while the local writer's newest entry has seen a value that is open. An entry that has only carried signatures
/// may or may not get one, so the wait then lasts only a little longer than recent answers have taken.
package struct VoteReserve {
  /// When the vote is given even without an answer; nil while no vote is held back.
  package private(set) var holdEnd: UInt64?

  /// The local writer's newest entry.
  private struct OwnEntry {
    let length: UInt64
    let time: UInt64
    /// Whether a foreign indexer must answer the entry, and has not yet.
    var expectsAnswer: Bool
    /// When the wait for the answer ends; nil until a vote is held back.
    var waitEnd: UInt64?
  }

  private let patienceMilliseconds: UInt64
  private var newest: OwnEntry?
  /// About the longest time that a recent answer has taken; nil before the first one.
  private var answerMilliseconds: UInt64?

  /// - Parameter patienceMilliseconds: the longest wait for an answer.
  package init(patienceMilliseconds: UInt64) { self.patienceMilliseconds = patienceMilliseconds }

  /// Decides whether to hold the vote back. Call it after each change of the graph.
  ///
  /// - Parameter clocks: nil while the local writer cannot vote.
  package mutating func update(_ clocks: IndexerClocks?, now: UInt64, isForeign: (Fixed32) -> Bool) {
    holdEnd = nil
    guard let clocks else { return }
    let own = clocks.indexers[clocks.own]
    var entry = newestEntry(in: clocks, now: now)
    defer { newest = entry }
    let news = zip(clocks.indexers, own.seen).filter { $0.key != own.key && $0.length > $1 }.map(\.0)
    func hasAnswered(_ indexer: IndexerClocks.Indexer) -> Bool { indexer.seen[clocks.own] >= own.length }

    if entry.expectsAnswer, news.contains(where: { hasAnswered($0) && isForeign($0.key) }) {
      entry.expectsAnswer = false
      noteAnswer(after: now - min(now, entry.time))
    }
    let wouldCross = !news.isEmpty && news.allSatisfy { !hasAnswered($0) && isForeign($0.key) }
    guard clocks.hasOpenValues, wouldCross else { return }
    let end = entry.waitEnd ?? now + waitMilliseconds(isAnswerCertain: Self.hasSeenOpenValue(clocks))
    entry.waitEnd = end
    if now < end { holdEnd = end }
  }

  private mutating func noteAnswer(after milliseconds: UInt64) {
    // An answer that takes longer than any wait shows an outage, and says nothing about the next answer.
    guard milliseconds <= patienceMilliseconds else { return }
    // A slow answer is remembered for some time, since the answers come at random moments.
    answerMilliseconds = max(milliseconds, (answerMilliseconds ?? 0) * 15 / 16)
  }

  private func newestEntry(in clocks: IndexerClocks, now: UInt64) -> OwnEntry {
    let own = clocks.indexers[clocks.own]
    if let newest, newest.length == own.length { return newest }
    return OwnEntry(length: own.length, time: now, expectsAnswer: Self.hasSeenOpenValue(clocks))
  }

  /// Whether the local writer's newest entry has seen a value that is still open.
  private static func hasSeenOpenValue(_ clocks: IndexerClocks) -> Bool {
    zip(clocks.indexers, clocks.indexers[clocks.own].seen).contains { indexer, seen in
      indexer.oldestOpenValue ?? .max <= seen
    }
  }

  private func waitMilliseconds(isAnswerCertain: Bool) -> UInt64 {
    guard !isAnswerCertain, let answerMilliseconds else { return patienceMilliseconds }
    return min(patienceMilliseconds, 2 * answerMilliseconds)
  }
}
