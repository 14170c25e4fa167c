/// Postpones votes while many log entries are still to be fetched.
///
/// A vote is ordered after everything that its writer had seen. When a node that was away votes in the middle of
/// catching up, all other nodes undo what they had applied after that place and apply it again: thousands of entries
/// for each vote. So the node votes only once it has nearly everything. If no more entries arrive, it votes as usual,
/// and if catching up takes very long, it votes now and then.
package struct CatchingUp {
  /// This many entries may be missing at any time while other nodes write.
  package static let usualCount: UInt64 = 1_024
  /// How often to check whether the node has caught up.
  static let lookMilliseconds: UInt64 = 50
  /// If the number of missing entries has not fallen for this long, no more are expected.
  static let stallMilliseconds: UInt64 = 5_000
  static let limitMilliseconds: UInt64 = 60_000

  private struct Wait {
    let start: UInt64
    var fewest: UInt64
    var progress: UInt64
  }

  private var wait: Wait?
  package private(set) var nextLook: UInt64 = 0

  package init() {}

  /// Whether to postpone a vote that is due, because too many entries are missing.
  package mutating func postpones(missing count: UInt64, now: UInt64) -> Bool {
    guard count > Self.usualCount else {
      wait = nil
      return false
    }
    var current = wait ?? Wait(start: now, fewest: count, progress: now)
    if count < current.fewest { (current.fewest, current.progress) = (count, now) }
    wait = now < current.start + Self.limitMilliseconds ? current : nil
    guard wait != nil, now < current.progress + Self.stallMilliseconds else { return false }
    nextLook = now + Self.lookMilliseconds
    return true
  }
}
