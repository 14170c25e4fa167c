import ByteCoding

/// Notices the logs whose download stands still.
struct DownloadClock {
  /// Longer than the waits after which replication asks again by itself.
  private static let patienceMilliseconds: UInt64 = 30_000

  private var gaps: [Fixed32: (start: UInt64, time: UInt64)] = [:]

  /// - Parameter starts: the first missing block of each log that lacks blocks.
  mutating func note(_ starts: [Fixed32: UInt64], at now: UInt64) {
    gaps = gaps.filter { starts[$0.key] == $0.value.start }.merging(starts.mapValues { ($0, now) }) { old, _ in old }
  }

  /// For how many milliseconds a log has lacked the same block; nil unless that is too long.
  func standstill(of log: Fixed32, at now: UInt64) -> UInt64? {
    gaps[log].flatMap { now >= $0.time + Self.patienceMilliseconds ? now - $0.time : nil }
  }
}
