/// How many bytes to ask of a peer at once: enough to fill the way to it, and little more. The rest would only wait in a
/// queue, and so would every vote and call behind it (docs/internals/adr/0049).
///
/// All logs on a connection share one, since they share that queue.
final class Pace {
  private static let leastByteCount = 256 << 10
  /// After this time with the least window, the answers are late because the way has become longer, or the blocks larger.
  private static let patienceMilliseconds: UInt64 = 1_000

  private let queueMilliseconds: UInt64
  /// The window. It need not be a whole number of blocks.
  private var byteCount = leastByteCount
  /// The time for an answer that waits in no queue, and that of the last answer.
  private var (trip, latest) = (UInt64.max, UInt64(0))
  /// Since when answers are late in spite of the least window, and the fastest of them.
  private var lateness: (start: UInt64, trip: UInt64)?

  init(_ settings: ReplicationSettings) { queueMilliseconds = settings.queueMilliseconds }

  /// How many blocks of a size may be on their way.
  func count(ofSize size: Int) -> Int { (byteCount + size - 1) / size }

  /// The time between two requests. With few blocks in the window, one more would be a long queue by itself.
  func spacing(ofSize size: Int) -> UInt64 { byteCount < 4 * size ? latest * UInt64(size) / UInt64(byteCount) : 0 }

  /// The part of the window that is in use when one more block is requested beside some others.
  func load(ofSize size: Int, beside count: Int) -> Int { max(size, min(byteCount, (count + 2) * size)) }

  /// - Parameter load: that of the request. So many bytes have arrived since, which gives the rate.
  func answered(after milliseconds: UInt64, load: Int, size: Int, at now: UInt64) {
    latest = max(1, min(milliseconds, 1 << 24))
    trip = min(trip, latest)
    let (slack, least) = (max(queueMilliseconds, trip / 8), max(size, Self.leastByteCount))
    // One large block more than fits would be a long queue, so their window grows only by what is sure to fit.
    let doubles = latest <= trip + slack / 4 && load >= 4 * size
    let fitting = doubles ? 2 * load : min(2 * load, load * Int(trip + slack) / Int(latest))
    let isLate = latest > trip + slack
    // An early answer under a small load says nothing about a larger one.
    byteCount = max(fitting, isLate ? least : byteCount)
    guard isLate, byteCount == least else { return lateness = nil }
    let late = (start: lateness?.start ?? now, trip: min(lateness?.trip ?? latest, latest))
    if now < late.start + Self.patienceMilliseconds { lateness = late } else { (trip, lateness) = (late.trip, nil) }
  }
}
