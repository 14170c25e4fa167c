import Glibc

/// The clocks of the system.
package enum SystemClock {
  /// The time since 1970, which an administrator can set back.
  case wall
  /// Never goes back, and is the same for all processes. It stops while the machine sleeps.
  case monotonic
  /// Like ``monotonic``, but cheaper to read, and some milliseconds late.
  case coarse
  /// Like ``monotonic``, but continues while the machine sleeps.
  case boot

  /// The current time in milliseconds since 1970.
  package static func milliseconds() -> UInt64 { wall.milliseconds }

  package var milliseconds: UInt64 { Self.milliseconds(nanoseconds: nanoseconds) }
  package var microseconds: UInt64 { UInt64(clamping: nanoseconds / 1_000) }

  package var nanoseconds: Int {
    let id =
      switch self {
      case .wall: CLOCK_REALTIME
      case .monotonic: CLOCK_MONOTONIC
      case .coarse: CLOCK_MONOTONIC_COARSE
      case .boot: CLOCK_BOOTTIME
      }
    var time = timespec()
    clock_gettime(id, &time)
    return time.tv_sec * 1_000_000_000 + time.tv_nsec
  }

  /// A time before 1970, from a clock that was never set, becomes 0.
  package static func milliseconds(nanoseconds: Int) -> UInt64 { UInt64(clamping: nanoseconds / 1_000_000) }
}
