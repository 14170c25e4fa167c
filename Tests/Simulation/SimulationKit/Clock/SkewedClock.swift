/// The clock of one machine, which is ahead and runs a little fast or slow.
struct SkewedClock {
  /// How far the clock is ahead at the start.
  var offsetMilliseconds: UInt64 = 0
  /// How much the clock runs fast, in parts per million; slow when negative.
  var driftPerMillion: Int64 = 0

  /// The time that the clock shows, in milliseconds.
  func milliseconds(at time: UInt64) -> UInt64 {
    UInt64(Int64(time / 1_000) + Int64(time / 1_000) * driftPerMillion / 1_000_000) + offsetMilliseconds
  }

  /// The time in microseconds at which the clock shows at least `milliseconds`.
  func time(of milliseconds: UInt64) -> UInt64 {
    guard milliseconds > offsetMilliseconds else { return 0 }
    let own = min(milliseconds - offsetMilliseconds, 1 << 50)
    var time = UInt64(Int64(own) * 1_000_000 / (1_000_000 + driftPerMillion)) * 1_000
    while self.milliseconds(at: time) < milliseconds { time += 1_000 }
    return time
  }
}
