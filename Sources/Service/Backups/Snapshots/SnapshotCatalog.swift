import Autobase
import ByteCoding
import Corestore
import Hypercore
package import HypercoreArchive
import HypercoreCrypto
import Registry
import RegistryNode

/// The snapshots of a repository, with their ``SnapshotHistories``.
package struct SnapshotCatalog {
  /// In the order of the histories' summaries.
  let readable: [StoredSnapshot]
  let unreadable: [StoredSnapshot]
  let histories: SnapshotHistories
  /// What a restore can choose from, each from its newest snapshot to its oldest. Empty for a backup.
  let lines: [[StoredSnapshot]]
  let repository: Repository
  /// Whether histories that have diverged may have been taken for one.
  let isUncertain: Bool

  /// - Parameter own: a store that is being backed up, and its state. That becomes the last summary, without a snapshot.
  init(
    _ repository: Repository, _ place: WorkPlace, _ reporter: any BackupReporter,
    own: (store: Corestore, state: SnapshotSummary)? = nil
  ) throws {
    var (all, fullPath) = (try repository.snapshots(), String?.none)
    // A snapshot that turns out unreadable cannot say what belongs to its history, so the next one is asked.
    while true {
      let readable = all.indices.filter { all[$0].manifest != nil }
      let summaries = readable.compactMap { all[$0].summary } + [own?.state].compactMap(\.self)
      let histories = SnapshotHistories(summaries) { position, lengths in
        guard position < readable.count else {
          return own.flatMap { try? Self.hashes(at: lengths, in: $0.store) } ?? [:]
        }
        // A backup thins only what its own store continues.
        guard own == nil else { return [:] }
        do {
          return try all[readable[position]].withStore(in: place, onLoss: nil) { try Self.hashes(at: lengths, in: $0) }
        } catch {
          if let path = error.fullPath { fullPath = path } else { all[readable[position]].verify() }
          return [:]
        }
      }
      let lines = own == nil ? histories.lines() : []
      guard readable.allSatisfy({ all[$0].manifest != nil }) else { continue }
      (self.repository, self.histories, unreadable) = (repository, histories, all.filter { $0.manifest == nil })
      (self.readable, self.lines) = (readable.map { all[$0] }, lines.map { $0.map { all[readable[$0]] } })
      break
    }
    isUncertain = fullPath != nil
    guard let fullPath else { return }
    reporter.warning(
      "cannot check whether the snapshots contain conflicting histories: the check must "
        + "unpack a database in \(fullPath), which has too little free space")
    reporter.hint("set TMPDIR to a folder with more free space")
  }

  static func hashes(at lengths: Set<UInt64>, in store: Corestore) throws -> [UInt64: Fixed32] {
    try store.read {
      let view = try RegistryNode(store).base.view(RegistryView.name)
      return lengths.reduce(into: [:]) { if $1 <= view.signedLength { $0[$1] = try? view.treeHash(at: $1) } }
    }
  }
}

extension Repository {
  /// Opens a repository, and says so if it must wait for the lock.
  package convenience init(_ path: String, _ access: Access, _ reporter: any BackupReporter) throws {
    try self.init(path, access) { reporter.note("waiting for another command that uses \(path)") }
  }
}
