package import ByteCoding

/// Decides how the entries that a site wrote while it was cut off enter the order
/// (docs/internals/adr/0055-a-backlog-is-merged-in-pieces.md).
///
/// * Where a majority goes on without a writer that was away, its log is ordered a piece at a time: the next when the last one
///   is final. So other writes wait for a piece at most, and the tip stays short.
/// * The site itself would apply its rest again after each piece. So it *holds* the logs of the others until they have seen
///   nearly all of its own.
///
/// Either ends when it makes no progress, and all is then ordered at once. So a wrong guess only delays the merge.
package struct Backlogs {
  /// What the base knows of the log of another writer.
  package struct Log {
    package let key: Fixed32
    package let unorderedCount: UInt64
    /// See ``WriterWindow/cost``.
    package let openCost: Int

    package init(key: Fixed32, unorderedCount: UInt64, openCost: Int) {
      (self.key, self.unorderedCount, self.openCost) = (key, unorderedCount, openCost)
    }
  }

  /// Applying so many small entries takes about 50 ms.
  package static let pieceCost = 500
  private static let patienceMilliseconds: UInt64 = 5_000
  /// How long a node may take after its return to tell the length of its log, and after a merge to take its turns.
  private static let settlingMilliseconds: UInt64 = 2_000

  /// Watches a number that should fall.
  private struct Progress {
    private var lowest: UInt64 = 0
    /// Nil while nothing waits.
    private(set) var deadline: UInt64?

    mutating func note(_ count: UInt64, isWaiting: Bool, restarts: Bool, now: UInt64) {
      guard restarts || count < lowest || deadline == nil else { return }
      (lowest, deadline) = (count, isWaiting ? now + Backlogs.patienceMilliseconds : nil)
    }

    func lasts(_ now: UInt64) -> Bool { now < deadline ?? .max }
  }

  private struct Absence { var returnTime: UInt64? }

  /// For ``Intake/limits``.
  package private(set) var limits: [Fixed32: Int] = [:]
  /// When ``update(_:indexers:own:absent:hasMovedOn:now:unseenCost:)`` may come to another result even if no log grows.
  package private(set) var nextDeadline: UInt64?
  package var isHolding: Bool { limits.values.contains(0) }

  /// The writers that are absent, or have returned and are not ordered to their end yet.
  private var away: [Fixed32: Absence] = [:]
  private var merge = Progress()
  /// Set from the time when this site has a backlog until the others have seen it.
  private var own: Progress?
  private var mergeEnds: [Fixed32: UInt64] = [:]

  package init() {}

  /// Whether a writer's backlog is being merged, so that it cannot answer the entries of others.
  package func isMerging(_ writer: Fixed32, now: UInt64) -> Bool { now < mergeEnds[writer] ?? 0 }

  /// Call it before the logs are ordered.
  ///
  /// - Parameters:
  ///   - hasMovedOn: whether peers are on another system core, where the logs that are known here may have ended.
  ///   - unseenCost: the cost of the part of the tip to which the logs of these writers do not refer.
  package mutating func update(
    _ logs: [Log], indexers: [Fixed32], own key: Fixed32?, absent: [Fixed32], hasMovedOn: Bool, now: UInt64,
    unseenCost: (Set<Fixed32>) -> Int
  ) {
    let hasReturn = notePresence(logs, absent: absent, now: now)
    let (half, logs) = (indexers.count / 2, logs.filter { away[$0.key] != nil })
    let isAlone = indexers.count { !absent.contains($0) } <= half
    (limits, nextDeadline) = ([:], nil)

    if own != nil || isAlone && indexers.count(where: { $0 != key }) > half {
      let (rest, isWaiting) = (unseenCost(Set(away.keys)), hasMovedOn || logs.contains { $0.unorderedCount > 0 })
      own = rest > 2 * Self.pieceCost ? own ?? Progress() : nil
      own?.note(UInt64(rest), isWaiting: isWaiting || !isAlone, restarts: hasReturn || isAlone && !isWaiting, now: now)
    }
    if let own {
      // After a stall, the writers still count as away, so that new progress holds their logs again.
      guard own.lasts(now) else { return }
      for log in logs { limits[log.key] = 0 }
      return nextDeadline = own.deadline
    }

    let waiting = logs.filter { $0.unorderedCount > 0 }
    let settling = logs.map(\.key).filter { away[$0]?.returnTime.map { now < $0 + Self.settlingMilliseconds } == true }
    // One log may wait for most of another, so only their sum shows progress.
    merge.note(
      waiting.reduce(0) { $0 + min($1.unorderedCount, 1 << 48) }, isWaiting: !waiting.isEmpty,
      restarts: !settling.isEmpty, now: now)
    for log in logs where away[log.key]?.returnTime != nil && !settling.contains(log.key) {
      if log.unorderedCount == 0 || !merge.lasts(now) { away[log.key] = nil }
    }
    guard merge.lasts(now), indexers.count(where: { away[$0] == nil }) > half else { return }
    nextDeadline = merge.deadline
    for log in logs where away[log.key] != nil { limits[log.key] = Self.pieceCost }
    guard waiting.contains(where: { $0.openCost >= Self.pieceCost }) else { return }
    for log in waiting { mergeEnds[log.key] = now + Self.settlingMilliseconds }
  }

  /// - Returns: whether a writer has just returned.
  private mutating func notePresence(_ logs: [Log], absent: [Fixed32], now: UInt64) -> Bool {
    var hasReturn = false
    for log in logs {
      if absent.contains(log.key) {
        away[log.key] = Absence()
      } else if let known = away[log.key], known.returnTime == nil {
        (away[log.key], hasReturn) = (Absence(returnTime: now), true)
      }
    }
    return hasReturn
  }
}
