import RegistryNode
import Testing

@Suite struct BeatTests {
  @Test func stepsThatBeginAtDifferentTimesShareTheirWakeUps() {
    let beat = Beat(milliseconds: 20)
    let ticks = sequence(first: UInt64(1_003)) { beat.first(from: $0 + 1) }.dropFirst().prefix(3)
    let pauses = sequence(first: UInt64(1_017)) { beat.last(upTo: $0 + 20) }.dropFirst().prefix(3)
    #expect(Array(ticks) == [1_020, 1_040, 1_060] && Array(pauses) == Array(ticks))
  }

  @Test func aTimeThatMeansNeverDoesNotOverflow() { #expect(Beat(milliseconds: 20).first(from: .max) == .max) }
}
