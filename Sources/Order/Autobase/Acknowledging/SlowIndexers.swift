import ByteCoding

/// The indexers whose round trips are too long for the turns of a ``Lockstep``.
///
/// A slow indexer gives up waiting before its turn comes. So it never falls silent, and each of its entries competes with
/// an entry of another indexer. Its entries show the delay: they have not seen what the local writer appended long ago.
struct SlowIndexers {
  /// How long an indexer counts as slow before it gets another try. While signing advances, the indexer's entries do not
  /// show whether it is still slow, since all that is final counts as seen.
  private static let retryMilliseconds: UInt64 = 60_000
  /// The limits for a round trip, in eighths of the patience. Indexers disagree about a round trip that is near the limit,
  /// and then make nothing final. So the indexers try these limits one after the other.
  private static let limitsInEighths: [UInt64] = [6, 3, 12]

  private let patience: UInt64
  /// The appends of the local writer, oldest first, back to an append that is older than each limit.
  private var appends: [(length: UInt64, time: UInt64)] = []
  /// For each slow indexer, the time of its next try.
  private var retryTimes: [Fixed32: UInt64] = [:]

  init(patienceMilliseconds: UInt64) { patience = patienceMilliseconds }

  func contains(_ indexer: Fixed32, now: UInt64) -> Bool { now < (retryTimes[indexer] ?? 0) }

  mutating func noteOwnAppend(length: UInt64, now: UInt64) {
    // The oldest append is not needed once the next append is older than each limit, too.
    while appends.count > 1, appends[1].time + 2 * patience <= now { appends.removeFirst() }
    appends.append((length, now))
  }

  /// Judges an indexer by its new entry, but only while nothing becomes final. So the indexers keep any choice that works.
  ///
  /// - Parameters:
  ///   - seen: the length of the local log that the entry has seen.
  ///   - progressTime: when something last became final.
  mutating func judge(_ indexer: Fixed32, seen: UInt64, progressTime: UInt64, now: UInt64) {
    assert(patience > 0, "Indexers without patience take no turns, and are not judged")
    let stallTime = progressTime + patience
    guard now >= stallTime else { return }
    let limit = roundTripLimit(afterStallOf: now - stallTime)
    // The length that the entry would have seen after a round trip just at the limit.
    guard let dueLength = appends.last(where: { $0.time + limit <= now })?.length else { return }

    // An entry that has seen exactly that length proves nothing, and the last judgement stays.
    if seen < dueLength {
      retryTimes[indexer] = now + Self.retryMilliseconds
    } else if seen > dueLength {
      retryTimes[indexer] = nil
    }
  }

  /// The longest round trip that is not slow, in milliseconds. Each limit is tried for three times the patience.
  private func roundTripLimit(afterStallOf milliseconds: UInt64) -> UInt64 {
    let attempt = Int(milliseconds / (3 * patience))
    let eighths = Self.limitsInEighths[attempt % Self.limitsInEighths.count]
    return eighths * patience / 8
  }
}
