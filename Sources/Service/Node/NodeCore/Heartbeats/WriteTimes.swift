/// Remembers when this node's log had which length, by this node's clock. A node that has seen an entry was up after
/// that entry was written.
struct WriteTimes {
  /// Lengths, each with the last time at which the log was not longer, oldest first.
  private var records: [(length: UInt64, time: UInt64)] = []

  private static let maximumCount = 64

  mutating func note(_ length: UInt64, at now: UInt64) {
    if records.last?.length == length {
      records[records.count - 1].time = now
      return
    }
    // During a burst of writes, one record per second is enough.
    if records.count > 1, records[records.count - 2].time + 1_000 > now { records.removeLast() }
    records.append((length, now))
    if records.count > Self.maximumCount { records.removeFirst() }
  }

  /// A time before the log reached `length`; nil when it is not known.
  func time(before length: UInt64) -> UInt64? { records.last { $0.length < length }?.time }
}
