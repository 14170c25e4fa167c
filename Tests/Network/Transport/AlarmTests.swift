import Testing
import Transport

@Suite struct AlarmTests {
  /// Belongs to the event loop.
  private final class Rings: @unchecked Sendable {
    var times: [UInt64] = []
    var alarms: [Alarm] = []
  }

  /// Two alarms are due in the same turn of the event loop, and the first one sets the second one to a later time.
  @Test func replacedAlarmRingsOnce() async {
    let loop = TransportLoop()
    let rings = Rings()
    let late: UInt64 = await withCheckedContinuation { end in
      loop.execute {
        let now = loop.now
        let late = now + 20
        let last = Alarm(on: loop) { _ in end.resume(returning: late) }
        let second = Alarm(on: loop) {
          rings.times.append($0)
          last.set(max($0, late) + 20)
        }
        let first = Alarm(on: loop) { _ in second.set(late) }
        rings.alarms = [first, second, last]
        first.set(now)
        second.set(now)
      }
    }
    #expect(rings.times.count == 1 && rings.times.allSatisfy { $0 >= late })
    await loop.shutdown()
  }
}
