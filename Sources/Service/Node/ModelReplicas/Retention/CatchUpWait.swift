import Basics

/// Says whether a node that was down or cut off has had the chance to learn what the other members did meanwhile.
///
/// A branch may have returned to a version and left it again in that time. Until the node has read that, the version
/// seems to be older than it is.
package struct CatchUpWait {
  /// How long peers may take to announce their signed view, in milliseconds.
  private static let shortestWait = TimeScale.scaled(UInt64(3_000))
  /// Any peer can announce a view that it never sends, so the wait for announced blocks has an end.
  private static let longestWait: UInt64 = 3_600_000

  /// Since when the node has heard a majority of the indexers without a break.
  private var contactTime: UInt64?
  private var isOver = false
  private(set) var nextDeadline: UInt64?

  package init() {}

  /// - Parameter isBehind: whether a peer has announced a longer signed view than the node has.
  /// - Returns: whether the node has caught up.
  package mutating func step(hearsMajority: Bool, isBehind: Bool, at now: UInt64) -> Bool {
    guard hearsMajority else {
      self = CatchUpWait()
      return false
    }
    let start = contactTime ?? now
    contactTime = start
    isOver = isOver || now >= start + (isBehind ? Self.longestWait : Self.shortestWait)
    nextDeadline = isOver ? nil : now + 1_000
    return isOver
  }
}
