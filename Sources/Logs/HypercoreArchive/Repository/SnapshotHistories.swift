package import ByteCoding

/// Sorts the snapshots of a folder into histories. Snapshots are named by their position in ``summaries``.
///
/// A *history* has snapshots of one cluster whose signed views continue each other. The length of that view orders
/// them, and then their time. Their numbers say nothing, since folders can be merged.
package struct SnapshotHistories {
  /// The tree hashes that a snapshot's view has at some lengths. Those that it cannot tell are left out.
  package typealias Hashes = (_ snapshot: Int, _ lengths: Set<UInt64>) -> [UInt64: Fixed32]

  package let summaries: [SnapshotSummary]
  /// Each history from its oldest snapshot to its newest.
  package private(set) var all: [[Int]] = []
  private let hashes: Hashes

  /// - Parameter hashes: may have to unpack the snapshot, so it is asked about few.
  package init(_ summaries: [SnapshotSummary], hashes: @escaping Hashes) {
    (self.summaries, self.hashes) = (summaries, hashes)
    var rest = summaries.indices.sorted { rank($0) < rank($1) }
    while let newest = rest.last {
      let cluster = rest.filter { summaries[$0].facts.cluster == summaries[newest].facts.cluster }
      // A node that has fast-forwarded may not tell. Within a cluster, a divergence is the exception.
      let history = zip(cluster, contains(newest, cluster)).filter { $1 != false }.map(\.0)
      all.append(history)
      let taken = Set(history)
      rest.removeAll(where: taken.contains)
    }
  }

  /// The other snapshots of a cluster that one of them continues, oldest first. Only that one is asked for hashes.
  package func ancestors(of position: Int) -> [Int] {
    let cluster = summaries.indices.filter {
      $0 != position && summaries[$0].facts.cluster == summaries[position].facts.cluster
    }
    return zip(cluster, contains(position, cluster)).filter { $1 != false }.map(\.0).sorted { rank($0) < rank($1) }
  }

  /// The signed hashes of the snapshots of a cluster that one of them is long enough to continue, but does not.
  package func divergedHashes(from position: Int) -> Set<Fixed32> {
    let own = summaries[position].facts
    let others = Set(summaries.indices).subtracting(ancestors(of: position) + [position]).map { summaries[$0] }
    let shorter = others.filter { $0.facts.cluster == own.cluster && $0.facts.signedLength <= own.signedLength }
    return Set(shorter.flatMap { $0.signedHashes })
  }

  private func rank(_ position: Int) -> (UInt64, UInt64, Int) {
    (summaries[position].facts.signedLength, summaries[position].time, position)
  }

  /// Whether the signed view of one snapshot begins with those of others; nil where that is unknown.
  private func contains(_ longer: Int, _ others: [Int]) -> [Bool?] {
    let length = summaries[longer].facts.signedLength
    let shorter = Set(others.map { summaries[$0].facts.signedLength }.filter { $0 > 0 && $0 < length })
    let found = shorter.isEmpty ? [:] : hashes(longer, shorter)
    let diverged = Set(([longer] + others).flatMap { summaries[$0].facts.diverged })
    return others.map { position in
      let (other, own) = (summaries[position], summaries[longer].signedHashes)
      if let store = other.facts.store, store != summaries[longer].facts.store ?? store { return false }
      if other.facts.signedLength == 0 { return true }
      if other.facts.signedLength > length { return false }
      let candidates =
        other.facts.signedLength == length ? own : Set([found[other.facts.signedLength]].compactMap(\.self))
      if candidates.isEmpty, !diverged.isDisjoint(with: other.signedHashes) { return false }
      return candidates.isEmpty || other.signedHashes.isEmpty ? nil : !candidates.isDisjoint(with: other.signedHashes)
    }
  }

  /// What a restore can choose from, each from its newest snapshot to its oldest. More than one means that the histories
  /// are unrelated or have diverged.
  ///
  /// A restored cluster continues a history if it has all that this has signed, and its snapshots began after those ended.
  package func lines() -> [[Int]] {
    func times(_ history: [Int]) -> [UInt64] { history.map { summaries[$0].created } }
    var lines: [(snapshots: [Int], start: UInt64)] = []
    // An empty snapshot is no choice beside others.
    let hasData = summaries.contains { !$0.isEmpty }
    for history in all.map({ $0.filter { !hasData || !summaries[$0].isEmpty } }).sorted(by: {
      times($0).max() ?? 0 > times($1).max() ?? 0
    }) {
      guard let newest = history.last, let start = history.map({ summaries[$0].since }).min(),
        let end = times(history).max()
      else {
        continue
      }
      let heir = lines.firstIndex { $0.start > end && isRestored($0.snapshots[0], from: newest) }
      if let heir {
        lines[heir] = (lines[heir].snapshots + history.reversed(), start)
      } else {
        lines.append((history.reversed(), start))
      }
    }
    return lines.map(\.snapshots)
  }

  private func isRestored(_ position: Int, from original: Int) -> Bool {
    let (later, earlier) = (summaries[position], summaries[original])
    guard later.database != nil, later.database == earlier.database else { return false }
    // A snapshot of 0.4.0 does not say whether its cluster was restored.
    return (later.facts.isRestored || later.facts.time == nil) && later.facts.cluster != earlier.facts.cluster
      && contains(position, [original]) == [true]
  }
}
