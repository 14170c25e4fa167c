/// How long an answer takes, from samples in milliseconds (docs/reference/formats/udx.md §7.1).
struct RoundTrip {
  /// The smoothed time and its variation, in microseconds; nil before the first sample.
  private var smoothed: UInt64?
  private var variation: UInt64 = 0
  /// The shortest sample of this period and of the one before it.
  private var shortest: (current: UInt64, previous: UInt64) = (.max, .max)
  private var periodStart: UInt64 = 0

  private static let periodMilliseconds: UInt64 = 150_000

  /// The smoothed time in milliseconds; nil before the first sample.
  var milliseconds: UInt64? { smoothed.map { $0 / 1000 } }
  /// The shortest time in the last minutes, in milliseconds; 0 before the first sample.
  var minimum: UInt64 {
    let minimum = min(shortest.current, shortest.previous)
    return minimum == .max ? 0 : minimum
  }
  /// The time without an answer after which packets count as lost, in milliseconds.
  var timeout: UInt64 {
    guard let smoothed else { return 1000 }
    return min(max((smoothed + 4 * variation) / 1000, 1000), 30_000)
  }

  mutating func add(_ sample: UInt64, at now: UInt64) {
    if now >= periodStart + Self.periodMilliseconds {
      shortest = (.max, shortest.current)
      periodStart = now
    }
    shortest.current = min(shortest.current, sample)
    guard let old = smoothed else {
      smoothed = min(sample, 30_000) * 1000
      variation = min(sample, 30_000) * 500
      return
    }
    // One answer that comes very late says more about a pause of a process than about the network.
    var sample = sample * 1000
    if sample > 5_000_000, sample > old + 5 * variation { sample = min(old + 5 * variation, 30_000_000) }
    variation = (3 * variation + (sample > old ? sample - old : old - sample)) / 4
    smoothed = (7 * old + sample) / 8
  }
}
