package import ByteCoding

/// What the rules for keeping and restoring know of a snapshot.
package struct SnapshotSummary: Sendable {
  /// The base key; nil for a store without a database.
  package var database: Fixed32?
  package var created: UInt64
  package var facts: SnapshotFacts
  package var isComplete = true
  package var hasSecrets = false
  /// Whether it was made before its node had got anything of a database.
  package var isEmpty = false
  /// The tree hash of the signed view is one of these; empty if it is unknown.
  package var signedHashes: Set<Fixed32>
  /// The key of its node's own log.
  package var node: Fixed32?
  package var logs: [Fixed32: (fork: UInt64, length: UInt64)] = [:]

  package init(database: Fixed32?, created: UInt64, _ facts: SnapshotFacts) {
    (self.database, self.created, self.facts) = (database, created, facts)
    signedHashes = facts.signedHash.map { [$0] } ?? []
  }

  init(_ manifest: BackupManifest, isComplete: Bool) {
    self.init(database: manifest.base, created: manifest.created, manifest.snapshot ?? SnapshotFacts())
    (self.isComplete, hasSecrets, node) = (isComplete, manifest.hasSecrets, manifest.local)
    isEmpty =
      database == nil ? manifest.logs.allSatisfy { $0.length == 0 } : facts.signedLength == 0 && facts.lacks != nil
    for log in manifest.logs { logs[log.key] = (log.fork, log.length) }
    // A snapshot of 0.4.0 does not say which of its logs is the view.
    guard facts.time == nil else { return }
    signedHashes = Set(manifest.logs.filter { $0.length == facts.signedLength }.map(\.treeHash))
  }

  package var time: UInt64 { facts.time ?? created }

  package var since: UInt64 { facts.since ?? created }

  /// Fills in the facts that follow from the other snapshots of the folder.
  ///
  /// - Returns: the position of the last snapshot of a database that this one has displaced, as when a node has lost its
  ///   disk and starts anew: that database has more records, and no snapshot since these began.
  package mutating func follow(_ earlier: [SnapshotSummary]) -> Int? {
    let cluster = earlier.filter {
      $0.facts.cluster == facts.cluster && $0.facts.store ?? facts.store == facts.store && !$0.isEmpty
    }
    facts.time = max(created, (cluster.map(\.time).max() ?? 0) &+ 1)
    facts.since = cluster.map(\.since).min() ?? created
    let last = earlier.filter { $0.database == database && !$0.isEmpty }.max { $0.time < $1.time }
    // Each time is compared only with those of its own database, since the clocks may differ.
    guard database != nil, let limit = last == nil ? .max : last?.facts.displacedTime else { return nil }
    let others = earlier.indices.filter { earlier[$0].database != nil && earlier[$0].database != database }
    let displaced = Dictionary(grouping: others) { earlier[$0].database }.values
      .compactMap { $0.max { earlier[$0].time < earlier[$1].time } }
      .filter { earlier[$0].time <= limit && earlier[$0].holdsMore(than: self) }
      .max { earlier[$0].time < earlier[$1].time }
    facts.displacedTime = displaced.map { earlier[$0].time }
    return displaced
  }

  private func holdsMore(than other: SnapshotSummary) -> Bool {
    guard let own = facts.recordCount, let theirs = other.facts.recordCount else {
      return facts.signedLength > other.facts.signedLength
    }
    return own > theirs
  }
}
