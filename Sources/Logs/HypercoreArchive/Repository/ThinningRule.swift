internal import ByteCoding

/// Decides which snapshots of one history are deleted. They are given in the order of ``SnapshotHistories``, and named
/// by their position in `all`.
package struct ThinningRule {
  private let cutoff: UInt64
  private let leastCount: Int

  /// - Parameter keepsCount: whether to keep as many complete snapshots as the age has days, so that a clock that jumps
  ///   cannot take them all.
  package init(age: UInt64, now: UInt64, keepsCount: Bool) {
    (cutoff, leastCount) = (now - min(now, age), keepsCount ? Int(age / 86_400_000) : 0)
  }

  /// The snapshots that stay at any age, because each is the best of its history in some respect.
  package static func protected(_ history: [Int], of all: [SnapshotSummary]) -> Set<Int> {
    // Nothing tells which of several incomplete snapshots is the best.
    guard history.contains(where: { all[$0].isComplete }) else { return Set(history) }
    // A node that is cut off, or was rolled back, makes later snapshots of an older state. They may have unsigned writes.
    return Set(
      [history, byTime(history, all)].flatMap { order -> [Int] in
        let complete = order.filter { all[$0].isComplete }
        let withSecrets = complete.last { all[$0].hasSecrets } ?? order.last { all[$0].hasSecrets }
        let ofMember = complete.last { all[$0].hasSecrets && all[$0].facts.isMember != false }
        return [ofMember, order.last, complete.last, complete.last { all[$0].facts.isFresh }, withSecrets].compactMap(
          \.self)
      }
    ).union(withLastCopies(history, of: all))
  }

  /// The snapshots with more of a log than all later ones, where no signed view carries its content on: any log of a store
  /// without a database, and the writes that a node has applied while it may have been cut off.
  private static func withLastCopies(_ history: [Int], of all: [SnapshotSummary]) -> [Int] {
    var headsOfAll: [Fixed32: (fork: UInt64, length: UInt64)] = [:]
    var headsOfComplete = headsOfAll
    return byTime(history, all).reversed().filter { position in
      let summary = all[position]
      // A snapshot of 0.4.0 does not tell the writers, except for its own node.
      let applied = summary.facts.applied
      let logs = applied.isEmpty ? summary.logs : applied.mapValues { (fork: 0, length: $0) }
      // A node that is cut off cannot fetch files, so its last writes may be only in an incomplete snapshot.
      let heads = summary.isComplete ? headsOfComplete : headsOfAll
      headsOfAll.merge(logs) { $0 < $1 ? $1 : $0 }
      if summary.isComplete { headsOfComplete.merge(logs) { $0 < $1 ? $1 : $0 } }
      return logs.contains { key, head in
        let mayBeUnsent = !summary.facts.isFresh && (key == summary.node || !applied.isEmpty)
        return (summary.database == nil ? summary.isComplete : mayBeUnsent) && heads[key] ?? (0, 0) < head
      }
    }
  }

  package func expired(_ history: [Int], of all: [SnapshotSummary]) -> [Int] {
    let recent = Self.byTime(history, all).filter { all[$0].isComplete }.suffix(leastCount)
    let kept = Self.protected(history, of: all).union(recent)
    return history.filter { !kept.contains($0) && all[$0].created < cutoff }
  }

  /// The snapshots after which the signed view became shorter. If no hashes tell, each may be the end of another history.
  package static func beforeRollbacks(_ history: [Int], of all: [SnapshotSummary]) -> [Int] {
    let order = byTime(history, all)
    return zip(order, order.dropFirst()).filter { all[$0].facts.signedLength > all[$1].facts.signedLength }.map(\.0)
  }

  private static func byTime(_ history: [Int], _ all: [SnapshotSummary]) -> [Int] {
    history.sorted { (all[$0].time, $0) < (all[$1].time, $1) }
  }
}
