/// Decides which snapshots of a repository are deleted. Snapshots are given oldest first, and named by position.
package struct ThinningRule {
  private let cutoff: UInt64
  private let leastCount: Int

  /// - Parameter keepsCount: whether to keep as many complete snapshots as the age has days, so that a clock that jumps
  ///   cannot take them all.
  package init(age: UInt64, now: UInt64, keepsCount: Bool) {
    (cutoff, leastCount) = (now - min(now, age), keepsCount ? Int(age / 86_400_000) : 0)
  }

  /// The snapshots that stay at any age, because each is the best of its cluster in some respect.
  package static func protected(_ all: [StoredSnapshot]) -> Set<Int> {
    func facts(_ position: Int) -> SnapshotFacts { all[position].manifest?.snapshot ?? SnapshotFacts() }
    func hasSecrets(_ position: Int) -> Bool { all[position].manifest?.hasSecrets == true }
    let clusters = Dictionary(grouping: all.indices.filter { all[$0].manifest != nil }) { facts($0).cluster }
    return Set(
      clusters.values.flatMap { cluster -> [Int] in
        let complete = cluster.filter { all[$0].flaw == nil }
        // Nothing tells which of several incomplete snapshots is the best.
        guard !complete.isEmpty else { return cluster }
        // A node that is cut off, or was rolled back, makes complete snapshots of an old state.
        let fresh = complete.last { facts($0).isFresh }
        let longest = complete.filter { $0 >= fresh ?? 0 }.max {
          (facts($0).signedLength, $0) < (facts($1).signedLength, $1)
        }
        let withSecrets = complete.last(where: hasSecrets) ?? cluster.last(where: hasSecrets)
        return [cluster.last, complete.last, fresh, longest, withSecrets].compactMap(\.self)
      })
  }

  package func expired(_ all: [StoredSnapshot]) -> [Int] {
    let kept = Self.protected(all).union(all.indices.filter { all[$0].flaw == nil }.suffix(leastCount))
    return all.indices.filter { !kept.contains($0) && all[$0].manifest?.created ?? .max < cutoff }
  }
}
