import Autobase
import Basics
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
  private let repository: Repository

  /// - Parameter own: a store that is being backed up, and its state. That becomes the last summary, without a snapshot.
  init(
    _ repository: Repository, _ place: WorkPlace, _ reporter: any BackupReporter,
    own: (store: Corestore, state: SnapshotSummary)? = nil
  ) throws {
    let all = try repository.snapshots()
    let readable = all.filter { $0.manifest != nil }
    (self.repository, self.readable, unreadable) = (repository, readable, all.filter { $0.manifest == nil })
    histories = SnapshotHistories(readable.compactMap(\.summary) + [own?.state].compactMap(\.self)) {
      position, lengths in
      func hashes(in store: Corestore) throws -> [UInt64: Fixed32] {
        try store.read {
          let view = try RegistryNode(store).base.view(RegistryView.name)
          return lengths.reduce(into: [:]) { if $1 <= view.signedLength { $0[$1] = try? view.treeHash(at: $1) } }
        }
      }
      guard position < readable.count else { return own.flatMap { try? hashes(in: $0.store) } ?? [:] }
      // A backup asks only about its own cluster.
      guard own == nil || own?.state.facts.cluster == readable[position].summary?.facts.cluster else { return [:] }
      do { return try readable[position].withStore(in: place, hasContents: false, hashes) } catch {
        if let path = error.fullPath {
          reporter.warning("diverged histories are not noticed, since \(path) has no room for a database")
          reporter.hint("set TMPDIR to a folder that has")
        }
        return [:]
      }
    }
  }

  /// What a restore can choose from, each from its newest snapshot to its oldest.
  func lines() -> [[StoredSnapshot]] { histories.lines().map { $0.map { readable[$0] } } }

  /// The snapshot that a path names, alone or with a number. Nil for a backup file, and for a repository without a number.
  package static func named(_ path: String, number: UInt64?, _ reporter: any BackupReporter) throws -> StoredSnapshot? {
    if let number {
      let found = try Repository(path, .read, reporter).snapshots().filter { $0.number == number }
      guard found.count < 2 else {
        throw choice(among: found, "\(path) has \(found.count) snapshots of number \(number)")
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
    let lines = catalog.lines()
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
          "snapshot \(snapshot.number) is of a restored cluster; \(path) also has those of another cluster")
      }
      if let later = lines[0].drop(while: { $0.path != snapshot.path }).first(where: {
        $0.summary?.time ?? 0 > summary?.time ?? 0
      }) {
        reporter.warning("snapshot \(later.number) was made later, but has fewer signed changes")
      }
      return snapshot
    }
    throw catalog.lackOfSnapshots
  }

  var lackOfSnapshots: BackupFailure {
    let isEmpty = readable.isEmpty && unreadable.isEmpty
    return BackupFailure(
      isEmpty ? .negative : .integrity, "\(repository.path) has no complete snapshot",
      hints: isEmpty ? [] : ["--snapshot NUMBER restores an incomplete one"])
  }

  /// Any of them may be the newest, or the only one of its database.
  func warnOfUnreadable(_ reporter: any BackupReporter) {
    for snapshot in unreadable {
      reporter.warning("skipping snapshot \(snapshot.number), which \(snapshot.flaw ?? "")")
    }
  }

  /// - Parameter newest: a snapshot of each history.
  func choice(among newest: [StoredSnapshot]) -> BackupFailure {
    let databases = Set(newest.map { $0.manifest?.base }).count
    let kind = databases > 1 ? "\(databases) databases" : "\(newest.count) histories of a database, which have diverged"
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
    return BackupFailure(.refused, problem + ", so name the one to restore", hints: choices)
  }

  private static func listHint(_ path: String) -> String {
    "`registry-admin snapshots \(SafeText.word(path))` lists the snapshots"
  }
}

extension Repository {
  /// Opens a repository, and says so if it must wait for the lock.
  package convenience init(_ path: String, _ access: Access, _ reporter: any BackupReporter) throws {
    try self.init(path, access) { reporter.note("waiting for another command that uses \(path)") }
  }
}
