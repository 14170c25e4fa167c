internal import ByteCoding

/// The rule that decides which snapshots of one history stay. A snapshot is deleted if there is no ``Reason`` to keep it.
///
/// A snapshot is named by its position in `all`. A history is a list of such positions, in the order of
/// ``SnapshotHistories``.
package struct ThinningRule {
  /// Why a snapshot stays.
  ///
  /// *Newest* has two meanings, and each keeps a snapshot: the last in the order of the history, which has the longest
  /// signed view, and the last by time. They differ when a node that is cut off, or was rolled back, makes later
  /// snapshots of an older state. Such snapshots may have unsigned writes.
  package enum Reason: Sendable {
    /// The history has no complete snapshot, and nothing tells which of the incomplete snapshots is the best.
    case noneIsComplete
    case newest
    case newestComplete
    /// The newest complete snapshot for which a majority confirmed that its node had every signed write.
    case newestFresh
    /// The newest complete snapshot with secrets. If there is none, the newest incomplete snapshot with secrets.
    case newestWithSecrets
    /// The newest complete snapshot with the secrets of a member, which keep the key of a restored cluster.
    case newestWithSecretsOfMember
    /// The snapshot has more of a log than all later snapshots, and no signed view carries that content on.
    case lastCopyOfLog
    /// The snapshot is among the last complete snapshots that the rule keeps by their count.
    case withinCount
    /// The snapshot is not older than the rule's age.
    case withinAge
  }

  /// For each snapshot that stays, all reasons why it does.
  package typealias Reasons = [Int: Set<Reason>]

  /// The end of a log. Heads compare by their fork first, and then by their length.
  private typealias Head = (fork: UInt64, length: UInt64)

  private static let millisecondsPerDay: UInt64 = 86_400_000

  /// The earliest time of creation at which a snapshot stays because of its age.
  private let cutoff: UInt64
  /// How many complete snapshots stay at any age.
  private let leastCount: Int

  /// - Parameter keepsCount: whether to keep as many complete snapshots as the age has days, so that a clock that jumps
  ///   cannot take them all.
  package init(age: UInt64, now: UInt64, keepsCount: Bool) {
    cutoff = now - min(now, age)
    leastCount = keepsCount ? Int(age / Self.millisecondsPerDay) : 0
  }

  /// The snapshots that may be deleted, in the order of the history.
  package func expired(_ history: [Int], of all: [SnapshotSummary]) -> [Int] {
    let reasons = reasonsToKeep(history, of: all)
    return history.filter { reasons[$0] == nil }
  }

  /// The snapshots that stay, with the reasons.
  package func reasonsToKeep(_ history: [Int], of all: [SnapshotSummary]) -> Reasons {
    var reasons = Self.reasonsAtAnyAge(history, of: all)
    let complete = Self.byTime(history, all).filter { all[$0].isComplete }
    for position in complete.suffix(leastCount) {
      reasons[position, default: []].insert(.withinCount)
    }
    for position in history where all[position].created >= cutoff {
      reasons[position, default: []].insert(.withinAge)
    }
    return reasons
  }

  /// The snapshots that stay at any age, because each is the best of its history in some respect.
  package static func protected(_ history: [Int], of all: [SnapshotSummary]) -> Set<Int> {
    Set(reasonsAtAnyAge(history, of: all).keys)
  }

  /// The snapshots after which the signed view became shorter. If no hashes tell the histories apart, each of these
  /// snapshots may be the end of another history.
  package static func beforeRollbacks(_ history: [Int], of all: [SnapshotSummary]) -> [Int] {
    let order = byTime(history, all)
    var found: [Int] = []
    for (earlier, later) in zip(order, order.dropFirst()) {
      let isRollback = all[earlier].facts.signedLength > all[later].facts.signedLength
      if isRollback { found.append(earlier) }
    }
    return found
  }

  // MARK: Snapshots that stay at any age

  private static func reasonsAtAnyAge(_ history: [Int], of all: [SnapshotSummary]) -> Reasons {
    var reasons = Reasons()
    func keep(_ position: Int?, because reason: Reason) {
      guard let position else { return }
      reasons[position, default: []].insert(reason)
    }

    let hasCompleteSnapshot = history.contains { all[$0].isComplete }
    guard hasCompleteSnapshot else {
      for position in history { keep(position, because: .noneIsComplete) }
      return reasons
    }

    for order in [history, byTime(history, all)] {
      let complete = order.filter { all[$0].isComplete }
      let fresh = complete.filter { all[$0].facts.isFresh }
      let withSecrets = order.filter { all[$0].hasSecrets }
      let completeWithSecrets = withSecrets.filter { all[$0].isComplete }
      // A snapshot of 0.4.0 does not say whether its node is a member, and counts as a member's.
      let ofMembers = completeWithSecrets.filter { all[$0].facts.isMember != false }

      keep(order.last, because: .newest)
      keep(complete.last, because: .newestComplete)
      keep(fresh.last, because: .newestFresh)
      keep(completeWithSecrets.last ?? withSecrets.last, because: .newestWithSecrets)
      keep(ofMembers.last, because: .newestWithSecretsOfMember)
    }
    for position in withLastCopies(history, of: all) {
      keep(position, because: .lastCopyOfLog)
    }
    assert(reasons.keys.contains { all[$0].isComplete }, "A history never loses its last complete snapshot")
    return reasons
  }

  /// The snapshots that stay because of ``Reason/lastCopyOfLog``.
  private static func withLastCopies(_ history: [Int], of all: [SnapshotSummary]) -> [Int] {
    // The furthest head of each log in the later snapshots: in all of them, and in the complete snapshots.
    var headsOfAll: [Fixed32: Head] = [:]
    var headsOfComplete: [Fixed32: Head] = [:]
    var found: [Int] = []
    for position in byTime(history, all).reversed() {
      let summary = all[position]
      let heads = heads(in: summary)
      // Only a complete snapshot can stand in for a complete snapshot. Incomplete snapshots are examined, too: a node
      // that is cut off cannot fetch files, so its last writes may be in no other snapshot.
      let laterHeads = summary.isComplete ? headsOfComplete : headsOfAll
      let hasLastCopy = heads.contains { log, head in
        let laterHead = laterHeads[log] ?? (fork: 0, length: 0)
        return mayBeOnlyCopy(of: log, in: summary) && laterHead < head
      }
      if hasLastCopy { found.append(position) }

      headsOfAll.merge(heads, uniquingKeysWith: furthest)
      if summary.isComplete { headsOfComplete.merge(heads, uniquingKeysWith: furthest) }
    }
    return found
  }

  /// How much of each log a snapshot has: what its view has applied, or else what its store holds.
  private static func heads(in summary: SnapshotSummary) -> [Fixed32: Head] {
    let applied = summary.facts.applied
    return applied.isEmpty ? summary.logs : applied.mapValues { (fork: 0, length: $0) }
  }

  /// Whether a snapshot's part of a log may be in no signed view. That holds for any log of a store without a database,
  /// and for the writes that a node has applied while it may have been cut off.
  private static func mayBeOnlyCopy(of log: Fixed32, in summary: SnapshotSummary) -> Bool {
    guard summary.database != nil else { return summary.isComplete }
    // A snapshot of 0.4.0 does not tell which logs are those of writers, except for the log of its own node.
    let isLogOfWriter = log == summary.node || !summary.facts.applied.isEmpty
    return isLogOfWriter && !summary.facts.isFresh
  }

  private static func furthest(_ first: Head, _ second: Head) -> Head { first < second ? second : first }

  /// A history from its earliest snapshot to its latest.
  private static func byTime(_ history: [Int], _ all: [SnapshotSummary]) -> [Int] {
    history.sorted { (all[$0].time, $0) < (all[$1].time, $1) }
  }
}
