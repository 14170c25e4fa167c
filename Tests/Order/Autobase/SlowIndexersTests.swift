import ByteCoding
import Testing

@testable import Autobase

@Suite struct SlowIndexersTests {
  /// Both indexers append every 10 ms, and nothing has become final in the last `stall` milliseconds.
  private func isSlow(trip: UInt64, stall: UInt64, later: UInt64 = 0) -> Bool {
    var slow = SlowIndexers(patienceMilliseconds: 1_000)
    let start: UInt64 = 10_000
    for now in stride(from: 5_000, through: start + stall, by: 10) {
      slow.noteOwnAppend(length: now, now: now)
      slow.judge(Fixed32(), seen: now - trip, progressTime: min(now, start), now: now)
    }
    return slow.contains(Fixed32(), now: start + stall + later)
  }

  @Test func nobodyIsSlowWhileSigningAdvances() { #expect(!isSlow(trip: 4_000, stall: 900)) }

  @Test func aSlowIndexerGetsAnotherTry() {
    #expect([0, 59_000, 60_000].map { isSlow(trip: 4_000, stall: 1_000, later: $0) } == [true, true, false])
  }

  @Test func indexersOnBothSidesOfTheLimitComeToAgree() {
    let stalls: [UInt64] = [2_000, 5_000, 8_000]
    #expect(stalls.map { isSlow(trip: 720, stall: $0) } == [false, true, false])
    #expect(stalls.map { isSlow(trip: 780, stall: $0) } == [true, true, false])
    #expect(stalls.map { isSlow(trip: 300, stall: $0) } == [false, false, false])
  }
}
