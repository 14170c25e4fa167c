package import ByteCoding

/// The snapshots of a folder, sorted into histories. A snapshot is named by its position in ``summaries``.
///
/// A *history* has snapshots of one cluster whose signed views continue each other. The length of that view orders
/// the snapshots, and then their time. Their numbers say nothing, since folders can be merged.
package struct SnapshotHistories {
  /// The tree hashes that a snapshot's view has at some lengths. A hash that the snapshot cannot tell is left out.
  package typealias Hashes = (_ snapshot: Int, _ lengths: Set<UInt64>) -> [UInt64: Fixed32]

  /// Whether the signed view of a snapshot begins with that of another snapshot.
  private enum Relation {
    case continues
    case doesNotContinue
    /// A hash is missing, as at a node that has fast-forwarded.
    case unknown
  }

  /// A history, and the earlier histories that it continues through restores.
  private struct Line {
    /// The snapshots, from the newest to the oldest.
    var snapshots: [Int]
    /// When the snapshots of the earliest of those histories began.
    var start: UInt64
  }

  package let summaries: [SnapshotSummary]
  /// Each history from its oldest snapshot to its newest.
  package private(set) var all: [[Int]] = []
  private let hashes: Hashes

  /// - Parameter hashes: may have to unpack the snapshot, so it is called for few snapshots.
  package init(_ summaries: [SnapshotSummary], hashes: @escaping Hashes) {
    self.summaries = summaries
    self.hashes = hashes
    var rest = summaries.indices.sorted { rank($0) < rank($1) }
    while let newest = rest.last {
      let cluster = rest.filter { isSameCluster($0, newest) }
      let history = continued(by: newest, among: cluster)
      assert(history.last == newest, "A snapshot continues itself, so each round takes at least that snapshot")
      all.append(history)
      let taken = Set(history)
      rest.removeAll(where: taken.contains)
    }
  }

  /// The other snapshots of its cluster that a snapshot continues, oldest first. Only the snapshot at `position` is
  /// asked for hashes.
  package func ancestors(of position: Int) -> [Int] {
    let others = summaries.indices.filter { $0 != position && isSameCluster($0, position) }
    return continued(by: position, among: others).sorted { rank($0) < rank($1) }
  }

  /// The signed hashes of the snapshots of its cluster that a snapshot is long enough to continue, but does not.
  package func divergedHashes(from position: Int) -> Set<Fixed32> {
    let length = summaries[position].facts.signedLength
    let history = Set(ancestors(of: position) + [position])
    var diverged = Set<Fixed32>()
    for other in summaries.indices where !history.contains(other) {
      let couldBeAncestor = isSameCluster(other, position) && summaries[other].facts.signedLength <= length
      if couldBeAncestor { diverged.formUnion(summaries[other].signedHashes) }
    }
    return diverged
  }

  /// The place of a snapshot in the order of a history.
  private func rank(_ position: Int) -> (UInt64, UInt64, Int) {
    (summaries[position].facts.signedLength, summaries[position].time, position)
  }

  private func isSameCluster(_ first: Int, _ second: Int) -> Bool {
    summaries[first].facts.cluster == summaries[second].facts.cluster
  }

  // MARK: Comparing views

  /// The snapshots of a cluster that `later` continues, in the given order. An unknown relation counts as a
  /// continuation, since a divergence is the exception within a cluster.
  private func continued(by later: Int, among cluster: [Int]) -> [Int] {
    var found: [Int] = []
    for (position, relation) in zip(cluster, relations(of: later, to: cluster)) where relation != .doesNotContinue {
      found.append(position)
    }
    return found
  }

  /// The relation of `later` to each of the other snapshots. It takes at most one call of `hashes`.
  private func relations(of later: Int, to others: [Int]) -> [Relation] {
    let length = summaries[later].facts.signedLength
    let otherLengths = others.map { summaries[$0].facts.signedLength }
    let shorterLengths = Set(otherLengths.filter { $0 > 0 && $0 < length })
    let earlierHashes = shorterLengths.isEmpty ? [:] : hashes(later, shorterLengths)
    let diverged = Set(([later] + others).flatMap { summaries[$0].facts.diverged })
    return others.map { other in
      Self.relation(of: summaries[later], to: summaries[other], earlierHashes: earlierHashes, diverged: diverged)
    }
  }

  /// - Parameters:
  ///   - earlierHashes: the tree hashes that the view of `later` has at shorter lengths, as far as they are known.
  ///   - diverged: the signed hashes from which any of the compared snapshots has noted a divergence.
  private static func relation(
    of later: SnapshotSummary, to other: SnapshotSummary, earlierHashes: [UInt64: Fixed32], diverged: Set<Fixed32>
  ) -> Relation {
    if let store = other.facts.store, let laterStore = later.facts.store, store != laterStore {
      return .doesNotContinue
    }
    let length = other.facts.signedLength
    if length == 0 { return .continues }
    if length > later.facts.signedLength { return .doesNotContinue }

    // The hashes that the view of `later` may have at the length of `other`.
    var candidates = Set<Fixed32>()
    if length == later.facts.signedLength {
      candidates = later.signedHashes
    } else if let hash = earlierHashes[length] {
      candidates = [hash]
    }

    if candidates.isEmpty {
      let isKnownToDiverge = !diverged.isDisjoint(with: other.signedHashes)
      return isKnownToDiverge ? .doesNotContinue : .unknown
    }
    if other.signedHashes.isEmpty { return .unknown }
    return candidates.isDisjoint(with: other.signedHashes) ? .doesNotContinue : .continues
  }

  // MARK: Choices for a restore

  /// The lines that a restore can choose from, each from its newest snapshot to its oldest. Several lines mean that the
  /// histories are unrelated or have diverged.
  ///
  /// A restored cluster continues a history if the cluster has all that the history has signed, and if the cluster's
  /// snapshots began after those of the history ended.
  package func lines() -> [[Int]] {
    // An empty snapshot is no choice beside snapshots with data.
    let hasData = summaries.contains { !$0.isEmpty }
    let histories = hasData ? all.map { history in history.filter { !summaries[$0].isEmpty } } : all
    let latestFirst = histories.sorted { endTime(of: $0) > endTime(of: $1) }

    var lines: [Line] = []
    for history in latestFirst {
      guard let newest = history.last, let start = history.map({ summaries[$0].since }).min() else { continue }
      let end = endTime(of: history)
      let heir = lines.firstIndex { line in
        let beganLater = line.start > end
        return beganLater && isRestored(line.snapshots[0], from: newest)
      }
      if let heir {
        lines[heir].snapshots += history.reversed()
        lines[heir].start = start
      } else {
        lines.append(Line(snapshots: history.reversed(), start: start))
      }
    }
    return lines.map(\.snapshots)
  }

  /// When the last snapshot of a history was created; 0 if the history has none.
  private func endTime(of history: [Int]) -> UInt64 { history.map { summaries[$0].created }.max() ?? 0 }

  /// Whether a snapshot is of a restored cluster that is known to have all that `original` has signed.
  private func isRestored(_ position: Int, from original: Int) -> Bool {
    let later = summaries[position]
    let isSameDatabase = later.database != nil && later.database == summaries[original].database
    // A snapshot of 0.4.0, which has no `time`, does not say whether its cluster was restored.
    let mayBeRestored = later.facts.isRestored || later.facts.time == nil
    guard isSameDatabase, mayBeRestored, !isSameCluster(position, original) else { return false }
    return relations(of: position, to: [original]) == [.continues]
  }
}
