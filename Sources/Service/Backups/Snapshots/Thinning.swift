import Basics
import ByteCoding
import Corestore
package import HypercoreArchive

/// One thinning of a repository, and its result. It deletes the snapshots that a ``ThinningRule`` lets go, and then the
/// files that no remaining snapshot needs.
package struct Thinning {
  /// The numbers of the deleted snapshots.
  package private(set) var numbers: [UInt64] = []
  package private(set) var fileCount = 0
  /// The size of the deleted snapshots and files together.
  package private(set) var byteCount: UInt64 = 0
  /// A snapshot that cannot be read. Nothing tells which files it needs, so no file was deleted.
  private var unreadable: StoredSnapshot?

  /// Thins each history of a repository.
  package init(_ repository: Repository, age: UInt64, isDryRun: Bool, _ reporter: any BackupReporter) throws {
    let place = WorkPlace(store: nil, target: isDryRun ? nil : repository.path)
    let catalog = try SnapshotCatalog(repository, place, reporter)
    let rule = ThinningRule(age: age, now: SystemClock.milliseconds(), keepsCount: false)
    try run(catalog, catalog.histories.all, rule, in: repository, isDryRun: isDryRun)
  }

  /// Thins only the history of a store that is being backed up.
  ///
  /// - Parameter wanted: when the disk is full, the files of the snapshot that did not fit. No new snapshot then vouches
  ///   for the files of the snapshots that stay, so those files are read back, too.
  init(
    _ repository: Repository, age: UInt64, of own: (store: Corestore, state: SnapshotSummary), _ place: WorkPlace,
    makingRoomFor wanted: Set<Fixed32>?, _ reporter: any BackupReporter
  ) throws {
    let catalog = try SnapshotCatalog(repository, place, reporter, own: own)
    // The state of the store is the summary after those of the readable snapshots.
    let history = catalog.histories.ancestors(of: catalog.readable.count)
    if wanted != nil, let newest = history.last {
      // If the newest snapshot lacks files of a drive, an older snapshot may have their last copy.
      guard !catalog.histories.summaries[newest].facts.lacksDrives else { return }
    }
    let rule = ThinningRule(age: age, now: SystemClock.milliseconds(), keepsCount: true)
    try run(catalog, [history], rule, in: repository, wanted: wanted)
  }

  private mutating func run(
    _ catalog: SnapshotCatalog, _ histories: [[Int]], _ rule: ThinningRule, in repository: Repository,
    wanted: Set<Fixed32>? = nil, isDryRun: Bool = false
  ) throws {
    var selection = Selection(catalog, rule, in: repository, readsFiles: wanted != nil)
    var expired = Set<Int>()
    for history in histories {
      expired.formUnion(try selection.expired(in: history))
    }

    let snapshots = selection.snapshots
    let gone = expired.sorted().map { snapshots[$0] }
    let remaining = Set(snapshots.indices).subtracting(expired)
    let neededFiles = Set(remaining.flatMap { snapshots[$0].sharedFiles.map(\.hash) }).union(wanted ?? [])
    let sizeOfSnapshots = gone.reduce(0) { $0 + $1.size }
    if !isDryRun { try repository.remove(gone) }

    unreadable = (catalog.unreadable + snapshots).first { $0.manifest == nil }
    let fileSizes = try unreadable == nil ? repository.removeFiles(except: neededFiles, isDryRun: isDryRun) : []
    numbers = gone.map(\.number)
    fileCount = fileSizes.count
    byteCount = fileSizes.reduce(sizeOfSnapshots, +)
  }

  package var isEmpty: Bool { numbers.isEmpty && fileCount == 0 }

  package var text: String {
    "\(counted(numbers.count, "snapshot")) and \(counted(fileCount, "file")), " + sizeText(byteCount)
  }

  package func requireSuccess() throws {
    guard let unreadable else { return }
    throw BackupFailure(
      .integrity, "unused large files were not deleted from the repository, because \(unreadable.condition)",
      hint: "restore \(unreadable.path) from another copy of the backup repository, or delete \(unreadable.path)")
  }
}

extension Thinning {
  /// The choice of the snapshots to delete. It verifies the snapshots that the rule protects, since a damaged snapshot
  /// must not be the reason why a sound snapshot goes.
  private struct Selection {
    /// The readable snapshots of the catalog, with the damage that has been found since.
    private(set) var snapshots: [StoredSnapshot]
    /// What the rule knows of each snapshot, at the same positions.
    private var summaries: [SnapshotSummary]
    private var verifiedPositions = Set<Int>()
    private var readFiles = Set<LargeFile>()

    private let rule: ThinningRule
    private let repository: Repository
    /// Whether the files of protected snapshots are verified, too, and not only their archives.
    private let readsFiles: Bool
    /// Whether histories that have diverged may have been taken for a single history.
    private let isUncertain: Bool

    init(_ catalog: SnapshotCatalog, _ rule: ThinningRule, in repository: Repository, readsFiles: Bool) {
      snapshots = catalog.readable
      summaries = catalog.histories.summaries
      isUncertain = catalog.isUncertain
      self.rule = rule
      self.repository = repository
      self.readsFiles = readsFiles
    }

    /// The snapshots of a history that may be deleted. A snapshot that turns out unreadable is never among them.
    mutating func expired(in history: [Int]) throws -> Set<Int> {
      assert(history.allSatisfy(snapshots.indices.contains), "The state of a running backup is in no history to thin")
      var history = history
      // Damage can make the rule protect another snapshot, so the rule is asked again after each verification.
      while let position = ThinningRule.protected(history, of: summaries).subtracting(verifiedPositions).first {
        verifiedPositions.insert(position)
        snapshots[position].verify()
        // Reading the files takes long, and is only needed if a snapshot would be deleted.
        let mustReadFiles = readsFiles && !rule.expired(history, of: summaries).isEmpty
        if mustReadFiles { try verifyFiles(of: position) }

        history.removeAll { snapshots[$0].manifest == nil }
        for other in history {
          summaries[other].isComplete = snapshots[other].flaw == nil
        }
      }
      let possibleEnds = isUncertain ? ThinningRule.beforeRollbacks(history, of: summaries) : []
      return Set(rule.expired(history, of: summaries)).subtracting(possibleEnds)
    }

    /// Reads the files of a snapshot that were not read before, and notes each loss in all snapshots that share the file.
    private mutating func verifyFiles(of position: Int) throws {
      var lost = Set<LargeFile>()
      for file in snapshots[position].sharedFiles {
        guard readFiles.insert(file).inserted else { continue }
        let isSound = try file.read(in: repository)
        if !isSound { lost.insert(file) }
      }
      guard !lost.isEmpty else { return }
      for file in lost { repository.setAside(file) }
      for other in snapshots.indices { snapshots[other].noteLoss(of: lost) }
    }
  }
}
