import Autobase
import ByteCoding
import HypercoreCrypto
import Testing

/// When the first of five indexers limits or holds the logs of the others.
@Suite struct BacklogRuleTests {
  private let keys = (0..<5).map { Blake2b.hash([[UInt8($0)]]) }

  /// - Returns: the limits of the other four.
  private func update(
    _ backlogs: inout Backlogs, at now: UInt64, unordered: [UInt64] = [0, 0, 0, 0], absent: Range<Int> = 0..<0,
    unseen: Int = 0, hasMovedOn: Bool = false
  ) -> [Int?] {
    let logs = zip(keys[1...], unordered).map { Backlogs.Log(key: $0, unorderedCount: $1, openCost: 0) }
    backlogs.update(logs, indexers: keys, own: keys[0], absent: Array(keys[absent]), hasMovedOn: hasMovedOn, now: now) {
      _ in unseen
    }
    return keys[1...].map { backlogs.limits[$0] }
  }

  @Test func aLogThatWaitsForAnotherBacklogKeepsItsLimitUntilBothStall() {
    var backlogs = Backlogs()
    _ = update(&backlogs, at: 0, absent: 3..<5)
    for second in UInt64(1)...20 {
      let limits = update(&backlogs, at: second * 1_000, unordered: [0, 0, 1, 50_000 - second * 500])
      #expect(limits == [nil, nil, Backlogs.pieceCost, Backlogs.pieceCost])
    }
    #expect(backlogs.nextDeadline == 25_000)
    #expect(update(&backlogs, at: 25_000, unordered: [0, 0, 1, 40_000]) == [nil, nil, nil, nil])
  }

  @Test func aWriterThatWasNeverAbsentHasNoLimit() {
    var backlogs = Backlogs()
    #expect(update(&backlogs, at: 0, unordered: [50_000, 0, 0, 0], unseen: 50_000) == [nil, nil, nil, nil])
  }

  @Test func aSiteHoldsAgainAfterAStallUntilItsRestIsSmall() {
    var backlogs = Backlogs()
    let all: [UInt64] = [9, 9, 9, 9]
    #expect(update(&backlogs, at: 0, absent: 1..<5, unseen: 9_000) == [0, 0, 0, 0])
    #expect(update(&backlogs, at: 60_000, unordered: all, unseen: 9_000) == [0, 0, 0, 0])
    #expect(update(&backlogs, at: 65_000, unordered: all, unseen: 9_000) == [nil, nil, nil, nil])
    #expect(update(&backlogs, at: 66_000, unordered: all, unseen: 5_000) == [0, 0, 0, 0])
    #expect(update(&backlogs, at: 67_000, unordered: all, unseen: 900) == [nil, nil, nil, nil])
  }

  @Test func aHoldEndsIfTheOthersWereReplaced() {
    var backlogs = Backlogs()
    _ = update(&backlogs, at: 0, absent: 1..<5, unseen: 9_000)
    _ = update(&backlogs, at: 1_000, absent: 1..<5, unseen: 9_000, hasMovedOn: true)
    #expect(backlogs.isHolding && backlogs.nextDeadline == 6_000)
    _ = update(&backlogs, at: 6_000, absent: 1..<5, unseen: 9_000, hasMovedOn: true)
    #expect(!backlogs.isHolding)
  }
}
