package import ByteCoding

/// The rule by which a *backlog* enters the order: the entries that a site wrote while it was cut off
/// (docs/internals/adr/0055-a-backlog-is-merged-in-pieces.md).
///
/// * Where a majority goes on without a writer that was away, a node *merges* that writer's log a piece at a time. It orders
///   the next piece when the last piece is final. So other writes wait for a piece at most, and the tip stays short.
/// * The site itself would apply the rest of its backlog again after each piece. So the site *holds* the logs of the other
///   writers, and orders nothing of them, until those writers have seen nearly all of the backlog.
///
/// A merge or a hold ends when it makes no progress, and all entries are then ordered at once. So a wrong guess only delays
/// the merge.
package struct Backlogs {
  /// What the base knows of the log of another writer.
  package struct Log {
    package let key: Fixed32
    /// The number of entries that wait to be ordered.
    package let unorderedCount: UInt64
    /// The ``WriterWindow/cost`` of the entries that are ordered, but still open.
    package let openCost: Int

    package init(key: Fixed32, unorderedCount: UInt64, openCost: Int) {
      self.key = key
      self.unorderedCount = unorderedCount
      self.openCost = openCost
    }
  }

  /// The cost of a piece. Applying so many small entries takes about 50 ms.
  package static let pieceCost = 500
  /// How long a merge or a hold lasts without progress.
  private static let patienceMilliseconds: UInt64 = 5_000
  /// How long a node may take after its return to tell the length of its log, and after a merge to take its turns.
  private static let settlingMilliseconds: UInt64 = 2_000
  /// The most entries that one log adds to the sum of waiting entries, so that the sum cannot overflow.
  private static let maximumCountedEntries: UInt64 = 1 << 48

  /// A watch on a number that should fall.
  private struct Progress {
    private var lowest: UInt64 = 0
    /// When the patience ends, unless the number falls before; nil while nothing waits.
    private(set) var deadline: UInt64?

    /// - Parameter restarts: whether the patience begins again even if the number has not fallen.
    mutating func note(_ count: UInt64, isWaiting: Bool, restarts: Bool, now: UInt64) {
      let hasFallen = count < lowest
      let wasIdle = deadline == nil
      guard restarts || hasFallen || wasIdle else { return }
      lowest = count
      deadline = isWaiting ? now + Backlogs.patienceMilliseconds : nil
    }

    func hasStalled(at now: UInt64) -> Bool { now >= (deadline ?? .max) }
  }

  private struct Absence {
    /// When the writer came back; nil while the writer is absent.
    var returnTime: UInt64?
  }

  /// For each limited log, the cost up to which its entries may be open. This is the value for ``Intake/limits``.
  package private(set) var limits: [Fixed32: Int] = [:]
  /// The time at which ``update(_:indexers:own:absent:hasMovedOn:now:unseenCost:)`` may come to another result
  /// even if no log grows.
  package private(set) var nextDeadline: UInt64?
  /// Whether this site holds the log of another writer.
  package var isHolding: Bool { limits.values.contains(0) }

  /// The writers that are absent, or have returned and are not ordered to their end yet.
  private var away: [Fixed32: Absence] = [:]
  /// The progress of merging the backlogs of those writers.
  private var merge = Progress()
  /// The progress of the other writers in seeing this site's backlog; nil while this site has no backlog.
  private var ownBacklog: Progress?
  /// For each writer, the time until which its backlog counts as being merged.
  private var mergeEnds: [Fixed32: UInt64] = [:]

  package init() {}

  /// Whether a writer's backlog is being merged, so that the writer cannot answer the entries of others.
  package func isMerging(_ writer: Fixed32, now: UInt64) -> Bool { now < (mergeEnds[writer] ?? 0) }

  /// Computes ``limits`` and ``nextDeadline``. Call it before the logs are ordered.
  ///
  /// - Parameters:
  ///   - hasMovedOn: whether peers are on another system core, where the logs that are known here may have ended.
  ///   - unseenCost: the cost of the part of the tip to which the logs of these writers do not refer.
  package mutating func update(
    _ logs: [Log], indexers: [Fixed32], own key: Fixed32?, absent: [Fixed32], hasMovedOn: Bool, now: UInt64,
    unseenCost: (Set<Fixed32>) -> Int
  ) {
    let hasReturn = notePresence(logs, absent: absent, now: now)
    let awayLogs = logs.filter { away[$0.key] != nil }
    limits = [:]
    nextDeadline = nil

    let half = indexers.count / 2
    let isCutOff = indexers.count { !absent.contains($0) } <= half
    let othersAreMajority = indexers.count { $0 != key } > half
    let mayHaveBacklog = ownBacklog != nil || (isCutOff && othersAreMajority)
    if mayHaveBacklog {
      let cost = unseenCost(Set(away.keys))
      let othersHaveNews = hasMovedOn || awayLogs.contains { $0.unorderedCount > 0 }
      // While the site is cut off and has nothing to hold, the others cannot be expected to make progress.
      let isWaiting = othersHaveNews || !isCutOff
      noteOwnBacklog(cost: cost, isWaiting: isWaiting, restarts: hasReturn || !isWaiting, now: now)
    }

    if let ownBacklog {
      hold(awayLogs, while: ownBacklog, now: now)
    } else {
      mergeInPieces(awayLogs, indexers: indexers, now: now)
    }
    assert((nextDeadline ?? .max) > now, "A deadline that has passed would wake the node without end")
  }

  /// Notes which writers are away.
  ///
  /// - Returns: whether a writer has just returned.
  private mutating func notePresence(_ logs: [Log], absent: [Fixed32], now: UInt64) -> Bool {
    var hasReturn = false
    for log in logs {
      if absent.contains(log.key) {
        away[log.key] = Absence()
      } else if let absence = away[log.key], absence.returnTime == nil {
        away[log.key] = Absence(returnTime: now)
        hasReturn = true
      }
    }
    return hasReturn
  }

  // MARK: The backlog of this site

  /// - Parameter cost: the cost of the open entries that the writers who were away have not seen.
  private mutating func noteOwnBacklog(cost: Int, isWaiting: Bool, restarts: Bool, now: UInt64) {
    let isBacklog = cost > 2 * Self.pieceCost
    guard isBacklog else {
      ownBacklog = nil
      return
    }
    var progress = ownBacklog ?? Progress()
    progress.note(UInt64(cost), isWaiting: isWaiting, restarts: restarts, now: now)
    ownBacklog = progress
  }

  private mutating func hold(_ awayLogs: [Log], while progress: Progress, now: UInt64) {
    // After a stall, the writers still count as away, so that new progress holds their logs again.
    if progress.hasStalled(at: now) { return }
    for log in awayLogs { limits[log.key] = 0 }
    nextDeadline = progress.deadline
  }

  // MARK: The backlogs of other sites

  private mutating func mergeInPieces(_ awayLogs: [Log], indexers: [Fixed32], now: UInt64) {
    assert(ownBacklog == nil, "A site with a backlog holds the other logs, and merges none")
    let waiting = awayLogs.filter { $0.unorderedCount > 0 }
    let settling = awayLogs.map(\.key).filter { isSettling($0, now: now) }
    // One log may wait for most of another log, so only the sum over all logs shows progress.
    let waitingCount = waiting.reduce(0) { $0 + min($1.unorderedCount, Self.maximumCountedEntries) }
    merge.note(waitingCount, isWaiting: !waiting.isEmpty, restarts: !settling.isEmpty, now: now)
    let hasStalled = merge.hasStalled(at: now)

    for log in awayLogs {
      let hasSettled = away[log.key]?.returnTime != nil && !settling.contains(log.key)
      let isMergeOver = log.unorderedCount == 0 || hasStalled
      if hasSettled, isMergeOver { away[log.key] = nil }
    }

    // A piece can only become final if the indexers that were not away are a majority.
    let hasMajority = indexers.count { away[$0] == nil } > indexers.count / 2
    guard !hasStalled, hasMajority else { return }
    nextDeadline = merge.deadline
    for log in awayLogs where away[log.key] != nil { limits[log.key] = Self.pieceCost }

    let hasFullPiece = waiting.contains { $0.openCost >= Self.pieceCost }
    guard hasFullPiece else { return }
    for log in waiting { mergeEnds[log.key] = now + Self.settlingMilliseconds }
  }

  /// Whether a writer has returned so lately that the length of its log may still be unknown here.
  private func isSettling(_ writer: Fixed32, now: UInt64) -> Bool {
    guard let returnTime = away[writer]?.returnTime else { return false }
    return now < returnTime + Self.settlingMilliseconds
  }
}
