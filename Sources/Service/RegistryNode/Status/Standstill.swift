/// Measures for how long the view has had unsigned blocks while no more of it was signed.
struct Standstill {
  private var start: (signedLength: UInt64, time: UInt64)?

  /// Notes the state of the view after each change.
  mutating func note(length: UInt64, signedLength: UInt64, now: UInt64) {
    if length <= signedLength {
      start = nil
    } else if start?.signedLength != signedLength {
      start = (signedLength, now)
    }
  }

  func milliseconds(at now: UInt64) -> UInt64 { start.map { now - min($0.time, now) } ?? 0 }
}
