import Autobase
import ByteCoding
import Corestore
import Hypercore
import HypercoreArchive
import HypercoreCrypto
import Hyperdrive
import Registry
import RegistryNode

/// Makes the snapshot of a store, with the files that its node does not keep.
final class SnapshotMaker {
  struct Outcome {
    let snapshot: StoredSnapshot
    let findings: BackupFindings
    let isDamaged: Bool
    /// The last snapshot of a database whose place this one has taken.
    let displaced: StoredSnapshot?
  }

  /// The files that were new to the repository, also in attempts that failed.
  private(set) var added: [LargeFile] = []
  private let backup: Backup
  private let repository: Repository

  init(_ backup: Backup, _ repository: Repository) { (self.backup, self.repository) = (backup, repository) }

  /// The files that the next attempt need not store again.
  var wantedFiles: Set<Fixed32> {
    let own = (Folder.names(in: backup.directory + "/" + FileFolder.name) ?? []).compactMap {
      PinnedFile.hash(inName: FileFolder.name + "/" + $0)
    }
    return Set(added.map(\.hash) + own)
  }

  func make() throws -> Outcome {
    let (staleness, created) = (backup.catchUp(), SystemClock.milliseconds())
    let (earlier, base) = (try repository.snapshots(), try? RegistryNode.baseKey(in: backup.store))
    let readable = earlier.filter { $0.manifest != nil }
    let previous = readable.last { base != nil && $0.manifest?.base == base && $0.summary?.isEmpty == false }
    return try backup.withWriter(beside: repository.path, needing: temporarySize(after: previous)) { writer in
      let draft = try SnapshotDraft(writer, in: repository)
      defer { added += draft.added }
      try draft.copyStore()
      try fillGaps(of: draft, from: previous)
      let copy = try draft.open()
      let findings = BackupFindings(of: copy, from: backup, staleness: staleness)
      var own = try state(of: copy, created: created)
      let node = own.database == nil ? nil : try? RegistryNode(copy)
      let labels = (try? backup.labels(of: copy)) ?? .init()
      own.facts.nodeName = labels.local.flatMap { StoredNodeNames.all(in: copy)[$0] }
      own.facts.recordCount = (try? node?.recordCounts()).map { UInt64($0.reduce(0) { $0 + $1.count }) }
      let displaced = own.follow(readable.compactMap(\.summary)).map { readable[$0] }
      var (facts, isDamaged) = (own.facts, false)
      (facts.isFresh, facts.lacksDrives) = (staleness == nil, !findings.lackingDrives.isEmpty)
      facts.diverged = SnapshotHistories([own] + readable.compactMap(\.summary)) { position, lengths in
        guard position == 0 else { return [:] }
        return (try? SnapshotCatalog.hashes(at: lengths, in: copy)) ?? [:]
      }.divergedHashes(from: 0)
      facts.isMember = findings.completeness?.isMember
      let snapshot = try draft.commit(
        created: created, software: Backup.software, labels: labels, contentLogs: Self.contentLogs(in: copy)
      ) {
        isDamaged = !$0.damage.isEmpty
        try backup.judge($0)
      } describe: { manifest in
        facts.lacks = isDamaged ? "blocks that were damaged" : findings.lack(of: manifest)
        return facts
      }
      return Outcome(snapshot: snapshot, findings: findings, isDamaged: isDamaged, displaced: displaced)
    }
  }

  /// The state of the store, as the latest of its history.
  func presentState() throws -> SnapshotSummary {
    try backup.store.read { try state(of: backup.store, created: .max) }
  }

  /// The cluster and the signed state of a store. A damaged one may tell only a part.
  private func state(of store: Corestore, created: UInt64) throws -> SnapshotSummary {
    let base = try? RegistryNode.baseKey(in: store)
    let node = base == nil ? nil : try? RegistryNode(store)
    let mark = (try? node?.restoreMark())?.encoded() ?? []
    var facts = SnapshotFacts()
    facts.cluster = SHA256.hash((try (base ?? store.cores().first?.key)?.bytes ?? []) + mark).description
    facts.isRestored = !mark.isEmpty
    // The copy lacks the secrets.
    if base == nil { facts.store = try? backup.store.keyPair(named: "snapshots").publicKey.description }
    if let view = try? node?.base.view(RegistryView.name) {
      (facts.signedLength, facts.signedHash) = (view.signedLength, try? view.treeHash(at: view.signedLength))
    }
    for (writer, member) in (try? node?.members()) ?? [] { facts.applied[writer] = member.length }
    return SnapshotSummary(database: base, created: created, facts)
  }

  private static func contentLogs(in store: Corestore) -> Set<Fixed32> {
    ((try? store.cores()) ?? []).reduce(into: []) { contents, record in
      // To ask a log of contents would read its first block, which may be in a large file.
      guard !contents.contains(record.key), let key = try? Drive.contentKey(of: store.get(key: record.key), in: store)
      else { return }
      contents.insert(key)
    }
  }

  /// A copy that gets small files from peers or from the previous snapshot is made twice, beside that snapshot's.
  private func temporarySize(after previous: StoredSnapshot?) -> UInt64 {
    let lacking = (try? backup.store.read { try Completeness(backup.store) })?.lackingVersions ?? []
    guard !lacking.isEmpty else { return backup.databaseSize }
    let small = Set(lacking.flatMap(\.files)).map(\.byteCount).filter { $0 < Content.ownFileByteCount }.reduce(0, +)
    return 2 * (backup.databaseSize + small) + min(previous?.manifest?.databaseSize ?? 0, 1 << 60)
  }

  private func fillGaps(of draft: SnapshotDraft, from previous: StoredSnapshot?) throws {
    let versions = (try? Completeness(draft.open()))?.lackingVersions ?? []
    let drives = (try? Completeness.lackingDrives(in: draft.open(), orAmong: previous?.manifest?.logs ?? [])) ?? []
    guard !versions.isEmpty || !drives.isEmpty else { return }
    func fill(_ saved: Corestore?) throws {
      try draft.amend { copy in
        let lender = try BlockLender(directory: backup.directory, backup.reporter)
        defer { lender.finish() }
        let backfill = Backfill(draft: draft, copy: copy, previous: saved, live: backup.store, lender: lender)
        for version in versions { try backfill.add(version.drive, version) }
        for drive in drives { try backfill.add(drive.key, nil) }
      }
    }
    var previous = previous
    previous?.verify()
    guard let previous, previous.manifest != nil else { return try fill(nil) }
    func setAside(_ packs: [LargeFile]) {
      packs.forEach(repository.setAside)
      for pack in packs.prefix(3) { backup.reporter.warning(repository.loss(of: pack)) }
    }
    try previous.withStore(in: WorkPlace(store: backup.directory, target: repository.path), onLoss: setAside, fill)
  }
}
