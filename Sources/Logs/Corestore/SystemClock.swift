#if canImport(Glibc)
internal import Glibc
#endif

package enum SystemClock {
  /// The current time in milliseconds since 1970.
  package static func milliseconds() -> UInt64 {
    var time = timespec()
    clock_gettime(CLOCK_REALTIME, &time)
    return milliseconds(time)
  }

  /// Converts a time to milliseconds since 1970. A time before 1970, from a clock that was never set, becomes 0.
  static func milliseconds(_ time: timespec) -> UInt64 {
    time.tv_sec < 0 ? 0 : UInt64(time.tv_sec) * 1000 + UInt64(time.tv_nsec) / 1_000_000
  }
}
