import Testing

@testable import ModelReplicas
@testable import NodeCore
@testable import RegistryNode

@Suite struct FlapDamperTests {
  private var flapDamper = FlapDamper()

  private mutating func recovers(at now: UInt64) -> Bool {
    _ = flapDamper.expire(at: now)
    return flapDamper.recover()
  }

  private mutating func fail(at now: UInt64) {
    flapDamper.now = now
    flapDamper.failed()
  }

  @Test mutating func aRareFailureEndsAtOnce() {
    for time in stride(from: 1_000 as UInt64, to: 60_000, by: 5_000) {
      fail(at: time)
      #expect(recovers(at: time + 30))
    }
  }

  @Test mutating func aStoreThatFailsEverySecondStepRecoversOnceItStaysSound() {
    var count = 0
    for time in stride(from: 1_000 as UInt64, through: 10_000, by: 30) {
      fail(at: time)
      if recovers(at: time + 15) { count += 1 }
    }
    #expect(count == 1)
    #expect(!recovers(at: 12_999))
    #expect(recovers(at: 13_000))
  }
}
