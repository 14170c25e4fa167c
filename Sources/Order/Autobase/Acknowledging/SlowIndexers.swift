import ByteCoding

/// Finds the indexers whose round trips are too long for the turns of a ``Lockstep``.
///
/// Such an indexer gives up waiting before its turn comes. So it never falls silent, and each of its entries competes with
/// one of the others. Its entries show that: they have not seen what the local writer appended long ago.
struct SlowIndexers {
  /// When an indexer gets another try. While signing advances, its entries do not show whether it is still slow, since
  /// all that is final counts as seen.
  private static let retryMilliseconds: UInt64 = 60_000
  /// The longest round trip, in eighths of the patience. Indexers disagree about one that is near the limit, and then
  /// make nothing final. So they try these limits one after the other.
  private static let limits: [UInt64] = [6, 3, 12]

  private let patience: UInt64
  /// The appends of the local writer, back to one that is older than each limit.
  private var appends: [(length: UInt64, time: UInt64)] = []
  private var retryTimes: [Fixed32: UInt64] = [:]

  init(patienceMilliseconds: UInt64) { patience = patienceMilliseconds }

  func contains(_ indexer: Fixed32, now: UInt64) -> Bool { now < retryTimes[indexer] ?? 0 }

  mutating func noteOwnAppend(length: UInt64, now: UInt64) {
    while appends.count > 1, appends[1].time + 2 * patience <= now { appends.removeFirst() }
    appends.append((length, now))
  }

  /// Judges an indexer by its new entry, but only while nothing becomes final. So the indexers keep any choice that works.
  ///
  /// - Parameters:
  ///   - seen: the length of the local log that the entry has seen.
  ///   - progressTime: when something last became final.
  mutating func judge(_ indexer: Fixed32, seen: UInt64, progressTime: UInt64, now: UInt64) {
    guard now >= progressTime + patience else { return }
    let attempt = (now - progressTime - patience) / (3 * patience)
    let limit = Self.limits[Int(attempt) % Self.limits.count] * patience / 8
    guard let due = appends.last(where: { $0.time + limit <= now })?.length, seen != due else { return }
    retryTimes[indexer] = seen < due ? now + Self.retryMilliseconds : nil
  }
}
