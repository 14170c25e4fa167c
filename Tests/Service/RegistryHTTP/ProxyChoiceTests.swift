import RegistryHTTP
import Testing

struct ProxyChoiceTests {
  /// Runs events at their milliseconds: `m` is a marked request, `r` a check while ready, and `u` one while unready.
  ///
  /// - Returns: for each check, whether the node is the chosen one.
  private func run(_ events: (Character, Int)...) -> [Bool] {
    var (choice, start) = (ProxyChoice(), ContinuousClock.now)
    return events.compactMap { kind, time in
      guard kind == "m" else { return choice.check(isReady: kind == "r", at: start + .milliseconds(time)) }
      choice.mark(at: start + .milliseconds(time))
      return nil
    }
  }

  @Test func aShortUnreadinessKeepsTheChoice() {
    #expect(
      run(("r", 0), ("m", 1), ("r", 250), ("u", 1_000), ("r", 2_000), ("r", 3_900)) == [false, true, true, true, true])
  }

  @Test func aLongUnreadinessEndsItUntilTheNextMark() {
    #expect(
      run(("m", 0), ("r", 0), ("u", 1_500), ("u", 2_000), ("r", 3_000), ("m", 3_100), ("r", 3_250))
        == [true, true, false, false, true])
  }

  @Test func marksThatWaitedDuringAPauseDoNotCount() {
    #expect(run(("m", 0), ("r", 0), ("m", 9_000), ("m", 9_001), ("r", 9_002), ("r", 10_500)) == [true, false, false])
    #expect(run(("r", 0), ("m", 9_000), ("r", 9_002), ("m", 10_500), ("r", 10_600)) == [false, false, true])
  }
}
