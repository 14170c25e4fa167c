import RegistryNode
import Testing

@Suite struct SigningClockTests {
  @Test func timesAreThoseOfEachLength() {
    var clock = SigningClock()
    // It is unknown how long these blocks have waited.
    clock.note(length: 10, signedLength: 8, now: 1_000)
    clock.note(length: 10, signedLength: 10, now: 1_500)
    #expect(clock.count == 0)
    clock.note(length: 12, signedLength: 10, now: 2_000)
    clock.note(length: 15, signedLength: 10, now: 2_100)
    clock.note(length: 15, signedLength: 14, now: 2_250)
    #expect(clock.count == 1 && clock.milliseconds == 250)
    clock.note(length: 15, signedLength: 15, now: 2_300)
    #expect(clock.count == 2 && clock.milliseconds == 450)
    // A node that signs alone does so at once.
    clock.note(length: 16, signedLength: 16, now: 2_400)
    #expect(clock.count == 3 && clock.milliseconds == 450)
  }

  @Test func blocksThatAreOrderedAgainBeginAgain() {
    var clock = SigningClock()
    clock.note(length: 0, signedLength: 0, now: 0)
    clock.note(length: 5, signedLength: 0, now: 100)
    clock.note(length: 2, signedLength: 0, now: 200)
    clock.note(length: 6, signedLength: 0, now: 300)
    clock.note(length: 6, signedLength: 6, now: 350)
    #expect(clock.count == 1 && clock.milliseconds == 50)
  }
}
