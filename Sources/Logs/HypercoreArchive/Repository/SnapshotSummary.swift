package import ByteCoding

/// What the rules for keeping and restoring know of a snapshot.
package struct SnapshotSummary: Sendable {
  /// The base key; nil for a store without a database.
  package var database: Fixed32?
  package var created: UInt64
  package var facts: SnapshotFacts
  package var isComplete = true
  package var hasSecrets = false
  /// The tree hash of the signed view is one of these; empty if it is unknown.
  package var signedHashes: Set<Fixed32>

  package init(database: Fixed32?, created: UInt64, _ facts: SnapshotFacts) {
    (self.database, self.created, self.facts) = (database, created, facts)
    signedHashes = facts.signedHash.map { [$0] } ?? []
  }

  init(_ manifest: BackupManifest, isComplete: Bool) {
    self.init(database: manifest.base, created: manifest.created, manifest.snapshot ?? SnapshotFacts())
    (self.isComplete, hasSecrets) = (isComplete, manifest.hasSecrets)
    // A snapshot of 0.4.0 does not say which of its logs is the view.
    guard facts.time == nil else { return }
    signedHashes = Set(manifest.logs.filter { $0.length == facts.signedLength }.map(\.treeHash))
  }

  package var time: UInt64 { facts.time ?? created }

  /// A snapshot of the database whose place this one has taken, as when a node has lost its disk and starts anew: that
  /// database has more records, and its snapshots ended before these began. Once that is not so, it is nil for good.
  ///
  /// - Parameter earlier: the other snapshots of the folder.
  package func displaced(among earlier: [SnapshotSummary]) -> SnapshotSummary? {
    let own = earlier.filter { $0.database == database }.sorted { $0.time < $1.time }
    guard database != nil, own.last?.facts.isNewcomer != false else { return nil }
    return Dictionary(grouping: earlier.filter { $0.database != nil && $0.database != database }, by: \.database).values
      .compactMap { $0.max { $0.time < $1.time } }
      .filter { other in
        guard other.created < own.first?.created ?? .max else { return false }
        guard let theirs = other.facts.recordCount, let ours = facts.recordCount else {
          return other.facts.signedLength > facts.signedLength
        }
        return theirs > ours
      }.max { $0.time < $1.time }
  }
}
