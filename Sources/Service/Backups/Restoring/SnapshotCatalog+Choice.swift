import Basics
import ByteCoding
import Corestore
package import HypercoreArchive

/// Which snapshot a restore takes.
extension SnapshotCatalog {
  /// The snapshot that a path names, alone or with a number. Nil for a backup file, and for a repository without a number.
  package static func named(_ path: String, number: UInt64?, _ reporter: any BackupReporter) throws -> StoredSnapshot? {
    if let number {
      let found = try Repository(path, .read, reporter).snapshots().filter { $0.number == number }
      guard found.count < 2 else {
        throw choice(among: found, "\(path) has \(found.count) snapshots with the number \(number)")
      }
      if let snapshot = found.first { return snapshot }
      throw BackupFailure(.negative, "\(path) has no snapshot \(number)", hint: listHint(path))
    }
    let parts = (Folder.resolved(path) ?? path).split(separator: "/")
    guard parts.dropLast().last == "snapshots", let name = parts.last else { return nil }
    do {
      let repository = try Repository("/" + parts.dropLast(2).joined(separator: "/"), .read, reporter)
      return try repository.snapshots().first { $0.path.hasSuffix("/" + name) }
    } catch is Repository.NotARepository { return nil }
  }

  /// The newest complete snapshot of a repository, if it has only one history to choose from.
  ///
  /// - Parameter store: where it is going to be restored, which has room for its database.
  package static func newest(
    in path: String, for store: String, _ reporter: any BackupReporter
  ) throws -> StoredSnapshot {
    let catalog = try SnapshotCatalog(
      Repository(path, .read, reporter),
      WorkPlace(store: nil, target: Folder.resolved(store) ?? Folder.parent(of: store)), reporter)
    let lines = catalog.lines
    catalog.warnOfUnreadable(reporter)
    guard lines.count < 2 else { throw catalog.choice(among: lines.map { $0.first { $0.flaw == nil } ?? $0[0] }) }
    for var snapshot in lines.first ?? [] {
      if snapshot.flaw == nil { snapshot.verify() }
      if let flaw = snapshot.flaw {
        reporter.warning("skipping snapshot \(snapshot.number), which \(flaw)")
        continue
      }
      let summary = snapshot.summary
      if summary?.facts.cluster != lines[0].last?.summary?.facts.cluster {
        reporter.warning(
          "the repository \(path) holds snapshots of more than one cluster; using snapshot "
            + "\(snapshot.number), whose cluster was created by restoring a backup")
      }
      if let later = lines[0].drop(while: { $0.path != snapshot.path }).first(where: {
        $0.summary?.time ?? 0 > summary?.time ?? 0
      }) {
        reporter.warning(
          "snapshot \(later.number) is not used: although it was made later, it "
            + "contains fewer signed changes than the chosen snapshot")
      }
      return snapshot
    }
    throw catalog.lackOfSnapshots
  }

  var lackOfSnapshots: BackupFailure {
    let isEmpty = readable.isEmpty && unreadable.isEmpty
    return BackupFailure(
      isEmpty ? .negative : .integrity, "\(repository.path) has no complete snapshot",
      hints: isEmpty ? [] : ["pass --snapshot NUMBER to restore an incomplete snapshot"])
  }

  /// Any of them may be the newest, or the only one of its database.
  func warnOfUnreadable(_ reporter: any BackupReporter) {
    for snapshot in unreadable {
      reporter.warning("skipping snapshot \(snapshot.number), which \(snapshot.flaw ?? "")")
    }
  }

  /// - Parameter newest: a snapshot of each history.
  func choice(among newest: [StoredSnapshot]) -> BackupFailure {
    let databases = Set(newest.map { $0.manifest?.base })
    let kind =
      databases.contains(nil)
      ? "\(newest.count) stores"
      : databases.count > 1
        ? "\(databases.count) databases" : "\(newest.count) diverged histories of one database"
    return Self.choice(among: newest, "\(repository.path) has snapshots of \(kind)", all: readable + unreadable)
  }

  private static func choice(
    among found: [StoredSnapshot], _ problem: String, all: [StoredSnapshot]? = nil
  )
    -> BackupFailure
  {
    let choices = found.map { snapshot in
      let isUnique = (all ?? found).count { $0.number == snapshot.number } == 1
      return (isUnique ? "--snapshot \(snapshot.number)" : SafeText.word(snapshot.path)) + ": " + snapshot.origin
    }
    return BackupFailure(.refused, problem + ", so you must choose the snapshot to restore", hints: choices)
  }

  private static func listHint(_ path: String) -> String {
    "`registry-admin snapshots \(SafeText.word(path))` lists the snapshots"
  }
}
