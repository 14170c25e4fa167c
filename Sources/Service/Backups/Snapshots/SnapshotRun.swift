import Basics
import ByteCoding
import Corestore
package import HypercoreArchive
import RegistryNode
import Remedies

/// Adds a snapshot to a repository, and tends the folder: reads a part back, thins it, and reports what is amiss.
package final class SnapshotRun {
  package let snapshot: StoredSnapshot
  /// The files that were new to the repository.
  package let added: [LargeFile]
  /// Nil if nothing was to be thinned.
  private let thinned: Result<Thinning, any Error>?
  private let draft: SnapshotMaker.Outcome
  private let directory: String
  private let isForced: Bool

  /// - Parameters:
  ///   - age: how long to keep snapshots, in milliseconds; nil to keep all.
  ///   - scrubs: whether to read a part of the folder back first, so that this snapshot replaces what is damaged.
  package init(_ backup: Backup, into path: String, keeping age: UInt64?, scrubs: Bool) throws {
    try backup.requireOutsideStore(path)
    let (reporter, directory) = (backup.reporter, backup.directory)
    var folders = BackupFolders(of: directory)
    try folders.requireRepository(path)
    let repository = try Self.blaming(path, backup) { try Repository(path, .create, reporter) }
    if !backup.isForced { try backup.requirePrivacy(in: path) }
    var entry = BackupFolders.Entry(
      mountPoint: BackupFolders.mountPoint(of: path), scrubEnd: folders[path]?.scrubEnd ?? "")
    if scrubs {
      let check = try RepositoryCheck(repository, part: .init(after: entry.scrubEnd))
      entry.scrubEnd = check.end
      for file in check.lostFiles.prefix(3) { reporter.warning(repository.loss(of: file)) }
    }
    let (maker, place) = (SnapshotMaker(backup, repository), WorkPlace(store: directory, target: path))
    func thin(_ age: UInt64, makingRoomFor wanted: Set<Fixed32>? = nil) throws -> Thinning {
      try Thinning(
        repository, age: age, of: (backup.store, maker.presentState()), place, makingRoomFor: wanted, reporter)
    }
    draft = try Self.blaming(path, backup) {
      do { return try maker.make() } catch {
        guard Self.isFull(path, backup, after: error), let age,
          case let room = try thin(age, makingRoomFor: maker.wantedFiles), !room.isEmpty
        else { throw error }
        reporter.warning("the disk of \(path) was full, so the backup first deleted \(room.text)")
        return try maker.make()
      }
    }
    (self.directory, isForced) = (directory, backup.isForced)
    (snapshot, added) = (draft.snapshot, maker.added)
    draft.findings.warn(of: "snapshot", reporter)
    let lacksDrives = !draft.findings.lackingDrives.isEmpty
    if lacksDrives, age != nil {
      reporter.warning(
        "no old snapshots were deleted, because they may hold the last copy of files that the new snapshot is missing")
    }
    if let other = draft.displaced {
      let text =
        "this node's database is new, but the repository \(Folder.absolute(path)) "
        + "holds snapshots of another database (\(other.origin))"
      let remedy =
        "if this node should have the records of that database, restore them; otherwise move those snapshots "
        + "away and back up again, or stop backing up to this folder and run "
        + "`registry-admin backup --discontinue`"
      reporter.warning(text)
      reporter.hint(QuotedCommand.aimingAll(in: remedy, at: .here))
      entry.notice = text + ": " + remedy
    }
    if snapshot.summary?.isEmpty == true, snapshot.flaw == nil {
      reporter.warning("the snapshot is empty: the store has no data")
    }
    folders.save(entry, of: path)
    let isComplete = snapshot.flaw == nil
    if isComplete, let manifest = snapshot.manifest {
      if let base = manifest.base { LastBackup.noteSnapshot(begunAt: manifest.created, of: base, in: directory) }
      repository.noteDamage(nil)
    }
    thinned = age.flatMap { age in isComplete && !lacksDrives ? Result { try thin(age) } : nil }
    // A thinning names an unreadable snapshot itself.
    let isThinned = thinned != nil
    let left = try repository.snapshots().filter { $0.isDamaged && ($0.manifest != nil || !isThinned) }
    guard let first = left.first else { return }
    reporter.warning("the backup could not repair \(counted(left.count, "earlier snapshot")): \(first.condition)")
    reporter.hint(
      "restore the file \(first.lostFiles.first?.name ?? first.name) from a copy of "
        + "the repository, or remove the damaged snapshot \(first.path)")
  }

  package var thinning: Thinning? { try? thinned?.get() }

  /// Throws if the snapshot is incomplete, or the thinning has failed.
  package func requireSuccess() throws {
    try thinned?.get().requireSuccess()
    let drives = isForced ? nil : draft.findings.lackOfDrives
    guard let flaw = snapshot.flaw ?? drives.map({ "lacks " + $0 }) else { return }
    let lacksFiles = draft.findings.completeness?.lacking.isEmpty == false || drives != nil
    let remedy =
      Room.isTight(directory)
      ? "free some space in \(directory): the node must download the missing "
        + "files to that folder before it can back them up"
      : "back up again while this node is running and connected to a peer that has the missing files"
    throw BackupFailure(
      draft.isDamaged ? .integrity : .temporary, "snapshot \(snapshot.number) was saved, but it \(flaw)",
      hints: lacksFiles ? [remedy] : [])
  }

  /// Whether more room in the repository would help. It is also the last place for the temporary copy.
  private static func isFull(_ path: String, _ backup: Backup, after error: any Error) -> Bool {
    if (error as? BackupFailure)?.lacksWorkPlace == true { return Room.spare(path) ?? .max <= backup.databaseSize }
    return error.fullPath.map { (Folder.absolute($0) + "/").hasPrefix(Folder.absolute(path) + "/") } == true
  }

  private static func blaming<R>(_ path: String, _ backup: Backup, _ body: () throws -> R) throws -> R {
    do { return try body() } catch  where isFull(path, backup, after: error) {
      throw BackupFailure(
        .localIO, "the disk of \(path) is full, so no snapshot was added",
        hint: "`registry-admin snapshots thin --keep-within 7d \(SafeText.word(path))` "
          + "frees space by keeping only the last week of snapshots")
    }
  }
}
