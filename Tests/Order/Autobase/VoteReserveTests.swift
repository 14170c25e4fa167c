import ByteCoding
import Testing

@testable import Autobase
@testable import AutobaseOrder

/// A local indexer and a foreign one, whose entries cross.
@Suite struct VoteReserveTests {
  private var reserve = VoteReserve(patienceMilliseconds: 1_000)
  private var length: UInt64 = 0

  /// Shows the reserve a state in which the foreign log has an open value at `openValue`.
  ///
  /// - Parameters:
  ///   - foreignLength: the local writer has seen `length` entries of the foreign log.
  ///   - foreignSeen: how much of the local log the foreign indexer has seen.
  private mutating func show(at now: UInt64, foreignLength: UInt64, foreignSeen: UInt64, openValue: UInt64) {
    let (own, foreign) = (Fixed32(), Fixed32([UInt8](repeating: 1, count: 32))!)
    let indexers: [IndexerClocks.Indexer] = [
      .init(key: own, length: length, finalLength: 0, seen: [length, length], oldestOpenValue: nil),
      .init(
        key: foreign, length: foreignLength, finalLength: 0, seen: [foreignSeen, foreignLength],
        oldestOpenValue: openValue),
    ]
    reserve.update(IndexerClocks(indexers: indexers, own: 0, hasOpenValues: true), now: now) { $0 == foreign }
  }

  /// The local writer votes for a value, and the foreign indexer answers.
  private mutating func exchangeVotes(at now: UInt64, taking milliseconds: UInt64) {
    length += 1
    show(at: now, foreignLength: length, foreignSeen: length - 1, openValue: length)
    show(at: now + milliseconds, foreignLength: length + 1, foreignSeen: length, openValue: length)
  }

  /// For how long the vote is held back when a foreign value crosses a local entry that has only carried signatures.
  private mutating func holdAfterSignatures(at now: UInt64) -> UInt64? {
    length += 1
    show(at: now, foreignLength: length + 1, foreignSeen: length - 1, openValue: length + 1)
    return reserve.holdEnd.map { $0 - now }
  }

  @Test mutating func waitFollowsRecentAnswersButNoOutage() {
    var holds = [holdAfterSignatures(at: 0)]
    exchangeVotes(at: 2_000, taking: 80)
    holds.append(holdAfterSignatures(at: 3_000))
    exchangeVotes(at: 4_000, taking: 10_000)
    holds.append(holdAfterSignatures(at: 15_000))
    #expect(holds == [1_000, 160, 160])
  }
}
