/// Holds a download back while a reader fetches one block after the other, each of which would wait behind all that is in flight.
struct RightOfWay {
  /// However many readers come, the download has half of the time.
  private static let longestMilliseconds: UInt64 = 1_000

  private var start: UInt64 = 0
  private(set) var end: UInt64 = 0

  /// A peer was asked for a block that a reader waits for.
  mutating func claim(at now: UInt64, for milliseconds: UInt64) {
    guard milliseconds > 0 else { return }
    if now >= end + (end - start) { start = now } else if now > end { return }
    end = min(now + milliseconds, start + Self.longestMilliseconds)
  }
}
