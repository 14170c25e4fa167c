internal import Protomux

/// The logs in use that the other side of a connection has rejected, and when to offer them again.
///
/// A peer rejects a log that it does not know yet, and need not tell us when it learns of it. For example, a peer
/// that runs the reference and is told of a new writer opens the writer's log only when another peer offers it. So
/// rejected logs are offered again, each time after twice the delay, until there is a reason to start over.
struct Rejections {
  private struct Entry {
    var count: Int
    var time: UInt64
  }

  private var entries: [PairKey: Entry] = [:]
  private(set) var nextTime: UInt64?

  static let firstMilliseconds: UInt64 = 250
  /// Maximum number of times the delay doubles, which limits it to about a minute.
  static let maximumDoublings = 8

  /// Adds a log that the other side has rejected.
  mutating func add(_ key: PairKey, now: UInt64) {
    let count = min((entries[key]?.count ?? -1) + 1, Self.maximumDoublings)
    let time = now + Self.firstMilliseconds << UInt64(count)
    entries[key] = Entry(count: count, time: time)
    nextTime = min(nextTime ?? time, time)
  }

  /// Removes a log that is open or no longer in use.
  mutating func remove(_ key: PairKey) {
    guard entries.removeValue(forKey: key) != nil else { return }
    findNext()
  }

  /// Returns the logs to offer again. The caller must follow up on each with ``add(_:now:)`` or ``remove(_:)``.
  mutating func takeDue(_ now: UInt64) -> [PairKey] {
    guard let nextTime, nextTime <= now else { return [] }
    var due: [PairKey] = []
    for (key, entry) in entries where entry.time <= now {
      due.append(key)
      entries[key]?.time = .max
    }
    findNext()
    return inOrder(due)
  }

  /// Returns and forgets all rejected logs.
  mutating func takeAll() -> [PairKey] {
    defer { self = Rejections() }
    return inOrder(entries.keys)
  }

  /// Sorts keys, so that every run uses the same order.
  private func inOrder(_ keys: some Sequence<PairKey>) -> [PairKey] {
    keys.sorted { $0.identifier.lexicographicallyPrecedes($1.identifier) }
  }

  private mutating func findNext() {
    nextTime = entries.values.lazy.map(\.time).filter { $0 < .max }.min()
  }
}
