import RegistryNode
import Testing

@Suite struct CatchUpWaitTests {
  private struct Moment {
    var second: UInt64
    var hearsMajority = true
    var isBehind = false
  }

  private func answers(_ moments: Moment...) -> [Bool] {
    var wait = CatchUpWait()
    return moments.map { wait.step(hearsMajority: $0.hearsMajority, isBehind: $0.isBehind, at: $0.second * 1_000) }
  }

  @Test func eachLossOfTheMajorityBeginsTheWaitAgain() {
    let found = answers(
      Moment(second: 0), Moment(second: 3), Moment(second: 4, hearsMajority: false), Moment(second: 90_000),
      Moment(second: 90_003))
    #expect(found == [false, true, false, false, true])
  }

  @Test func announcedBlocksAreAwaitedOnceAndForAnHourAtMost() {
    let arriving = answers(
      Moment(second: 0), Moment(second: 60, isBehind: true), Moment(second: 61), Moment(second: 62, isBehind: true))
    #expect(arriving == [false, false, true, true])
    let missing = answers(Moment(second: 0, isBehind: true), Moment(second: 3_600, isBehind: true))
    #expect(missing == [false, true])
  }
}
