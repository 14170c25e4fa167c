import Autobase
import ByteCoding
import Corestore
import Glibc
import Hypercore
import HypercoreArchive
import HypercoreCrypto
import JSON
import NodeAdmin
import Registry
import RegistryNode
import StoreToolKit
import ToolKit

/// `backup --repository`.
extension BackupCommand {
  func addSnapshot(to path: String, of store: Corestore, in directory: String, _ inspector: Inspector) throws {
    let parent = (path.hasPrefix("/") ? "/" : "./") + path.split(separator: "/").dropLast().joined(separator: "/")
    if (Setup.absolute(access(path, F_OK) == 0 ? path : parent) + "/").hasPrefix(Setup.absolute(directory) + "/") {
      throw ToolError(
        .usage, "\(path) is inside the store, and would be lost with it", hint: "choose a folder on another disk")
    }
    let repository = try Repository(path, .create)
    let live = LiveStatus.ask(directory: directory).status
    // This fails for a store without a database, which has no peers to be behind.
    let staleness = try? FreshRead.perform(on: store, directory: directory, live: live, isForced: false)
    let created = SystemClock.milliseconds()
    let writer = BackupWriter(
      store, directory: directory, temporaryFolder: path, hasSecrets: hasSecrets, salvages: allowsDamage)
    let draft = try SnapshotDraft(writer, in: repository)
    try fillGaps(of: draft, from: store, in: directory)
    // A damaged copy may not tell these. The audit then reports the damage.
    let copy = try draft.open()
    let (completeness, drives) = (Result { try Completeness(copy) }, (try? Self.lackingDrives(in: copy)) ?? [])
    let labels = (try? Self.labels(copy, server: try? RegistryNode.serverKey(in: store))) ?? .init()
    let programs = (try? KnownSchema(RegistryNode(copy)))?.own?.programFiles ?? []
    let outside = try store.cores().flatMap { record in
      try store.outsideFiles(of: record.key).filter {
        (try? $0.blocks.allSatisfy(copy.get(key: record.key).has)) != true
      }
    }
    var facts = SnapshotFacts()
    (facts.isFresh, facts.signedLength) = (staleness == nil, (try? completeness.get())?.signedLength ?? 0)
    let mark = (try? RegistryNode(copy).restoreMark())?.encoded() ?? []
    facts.cluster = SHA256.hash((try (labels.base ?? copy.cores().first?.key)?.bytes ?? []) + mark).description
    let snapshot = try draft.commit(created: created, software: "registry-admin \(Version.current)", labels: labels) {
      store.requestRepair(of: $0.damage)
      try inspector.judge($0)
    } describe: { manifest in
      facts.lacks =
        inspector.damage.isEmpty
        ? Self.lack(completeness, programs.filter { !manifest.programs.contains($0) }) : "blocks that were damaged"
      return facts
    }
    if let staleness { Messages.warning("the snapshot may be stale: \(staleness.rawValue)") }
    if let first = drives.first {
      Messages.warning(
        "the snapshot lacks files of \(counted(drives.count, "drive")) without versions, such as \(first.name)")
      if keptAge != nil { Messages.warning("nothing is thinned, since an older snapshot may have the last copy") }
    }
    Self.warn(ofOutside: outside)
    if !hasSecrets { try? OwnLogs(store)?.warnOfBackupWithoutKeys() }
    let thinning = Result {
      try keptAge.flatMap {
        snapshot.flaw == nil && drives.isEmpty ? try Thinning(repository, age: $0, keepsCount: true) : nil
      }
    }
    try report(snapshot, draft.added, try? thinning.get())
    try thinning.get()?.requireSuccess()
    guard let flaw = snapshot.flaw else { return }
    let lacksFiles = (try? completeness.get())?.lacking.isEmpty == false
    throw ToolError(
      inspector.damage.isEmpty ? .temporary : .integrity, "snapshot \(snapshot.number) is kept, but \(flaw)",
      hints: lacksFiles ? ["back up again while this node runs, and reaches a peer that has them"] : [])
  }

  private static func lack(_ completeness: Result<Completeness?, any Error>, _ programs: [String]) -> String? {
    guard case .success(let found) = completeness, found?.hasRecords != false else { return "records" }
    if let versions = found?.lacking, !versions.isEmpty { return "files of \(Completeness.examples(versions))" }
    return programs.first.map { "the program \($0)" }
  }

  /// Only drives that the node has heard of count: an entry can name any key, and no peer need have it.
  private static func lackingDrives(
    in store: Corestore, orAmong others: [BackupManifest.Log] = []
  ) throws -> [(name: String, key: Fixed32)] {
    let keys =
      try store.cores().filter { try store.length(of: $0) > 0 }.map(\.key) + others.filter { $0.length > 0 }.map(\.key)
    return try Predecessor.lackingDrives(among: Set(keys).sorted(), in: store)
  }

  private func fillGaps(of draft: SnapshotDraft, from store: Corestore, in directory: String) throws {
    guard let base = try? RegistryNode.baseKey(in: store) else { return }
    var previous = try draft.repository.snapshots().last { $0.manifest?.base == base }
    let versions = (try? Completeness(draft.open()))?.lackingVersions ?? []
    let drives = (try? Self.lackingDrives(in: draft.open(), orAmong: previous?.manifest?.logs ?? [])) ?? []
    guard !versions.isEmpty || !drives.isEmpty else { return }
    func fill(_ saved: Corestore?) throws {
      try draft.amend { copy in
        let backfill = Backfill(
          draft: draft, copy: copy, previous: saved, live: store, lender: try BlockLender(directory: directory))
        defer { backfill.lender.finish() }
        for version in versions { try backfill.add(version.drive, version) }
        for drive in drives { try backfill.add(drive.key, nil) }
      }
    }
    previous?.verify()
    guard let previous, previous.manifest != nil else { return try fill(nil) }
    try previous.withStore(in: draft.repository.path, fill)
  }

  private func report(_ snapshot: StoredSnapshot, _ added: [LargeFile], _ thinning: Thinning?) throws {
    let (output, size) = (Output.standard(), added.reduce(snapshot.size) { $0 + $1.size })
    if options.json {
      var object = snapshot.json(options)
      (object["addedFiles"], object["addedSize"]) = (.integer(Int64(added.count)), .integer(Int64(size)))
      object["thinned"] = thinning?.json ?? .null
      try output.line(.object(object))
    } else if let manifest = snapshot.manifest {
      try output.line(
        "snapshot \(snapshot.number): \(manifest.summary)\(manifest.hasSecrets ? ", with secrets" : ""), "
          + "\(snapshot.flaw == nil ? "verified" : "incomplete"); added \(counted(added.count, "file")), \(sizeText(size))"
      )
      if let thinning, !thinning.isEmpty { try output.line(thinning.text) }
    }
    try output.flush()
  }
}
