import Basics
import ByteCoding
import Corestore
package import HypercoreArchive

/// Deletes the snapshots that a ``ThinningRule`` lets go, and then the files that no other one needs.
package struct Thinning {
  package private(set) var numbers: [UInt64] = []
  package private(set) var fileCount = 0
  package private(set) var byteCount: UInt64 = 0
  private var unreadable: StoredSnapshot?

  /// Thins each history of a repository.
  package init(_ repository: Repository, age: UInt64, isDryRun: Bool, _ reporter: any BackupReporter) throws {
    let catalog = try SnapshotCatalog(
      repository, WorkPlace(store: nil, target: isDryRun ? nil : repository.path), reporter)
    let rule = ThinningRule(age: age, now: SystemClock.milliseconds(), keepsCount: false)
    try run(catalog, catalog.histories.all, rule, in: repository, isDryRun: isDryRun)
  }

  /// Thins only the history of a store that is being backed up.
  ///
  /// - Parameter wanted: when the disk is full, the files of the snapshot that did not fit. No new snapshot then vouches
  ///   for the files, so they are read back, too.
  init(
    _ repository: Repository, age: UInt64, of own: (store: Corestore, state: SnapshotSummary), _ place: WorkPlace,
    makingRoomFor wanted: Set<Fixed32>?, _ reporter: any BackupReporter
  ) throws {
    let catalog = try SnapshotCatalog(repository, place, reporter, own: own)
    let history = catalog.histories.ancestors(of: catalog.readable.count)
    // An older snapshot may have the last copy of such a drive.
    if wanted != nil, history.last.map({ catalog.histories.summaries[$0].facts.lacksDrives }) == true { return }
    let rule = ThinningRule(age: age, now: SystemClock.milliseconds(), keepsCount: true)
    try run(catalog, [history], rule, in: repository, wanted: wanted)
  }

  private mutating func run(
    _ catalog: SnapshotCatalog, _ histories: [[Int]], _ rule: ThinningRule, in repository: Repository,
    wanted: Set<Fixed32>? = nil, isDryRun: Bool = false
  ) throws {
    var (all, summaries, expired) = (catalog.readable, catalog.histories.summaries, Set<Int>())
    var (verified, read) = (Set<Int>(), Set<LargeFile>())
    for var history in histories {
      // A damaged snapshot must not be the reason why a sound one goes.
      while let position = ThinningRule.protected(history, of: summaries).subtracting(verified).first {
        verified.insert(position)
        all[position].verify()
        if wanted != nil, !rule.expired(history, of: summaries).isEmpty {
          let unread = all[position].sharedFiles.filter { read.insert($0).inserted }
          let lost = Set(try unread.filter { try !$0.read(in: repository) })
          lost.forEach(repository.setAside)
          for other in all.indices where !lost.isEmpty { all[other].noteLoss(of: lost) }
        }
        history.removeAll { all[$0].manifest == nil }
        for other in history { summaries[other].isComplete = all[other].flaw == nil }
      }
      let doubtful = catalog.isUncertain ? ThinningRule.beforeRollbacks(history, of: summaries) : []
      expired.formUnion(Set(rule.expired(history, of: summaries)).subtracting(doubtful))
    }
    let gone = expired.sorted().map { all[$0] }
    let needed = Set(all.indices).subtracting(expired).flatMap { all[$0].sharedFiles.map(\.hash) }
    let size = gone.reduce(0) { $0 + $1.size }
    if !isDryRun { try repository.remove(gone) }
    unreadable = (catalog.unreadable + all).first { $0.manifest == nil }
    let files =
      try unreadable == nil ? repository.removeFiles(except: Set(needed).union(wanted ?? []), isDryRun: isDryRun) : []
    (numbers, fileCount, byteCount) = (gone.map(\.number), files.count, files.reduce(size, +))
  }

  package var isEmpty: Bool { numbers.isEmpty && fileCount == 0 }

  package var text: String {
    "\(counted(numbers.count, "snapshot")) and \(counted(fileCount, "file")), " + sizeText(byteCount)
  }

  package func requireSuccess() throws {
    guard let unreadable else { return }
    throw BackupFailure(
      .integrity, "no large file is deleted while \(unreadable.condition)",
      hint: "replace \(unreadable.path) from a copy of the repository, or remove it")
  }
}
