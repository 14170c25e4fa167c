import Backups
import CompactEncoding
import Corestore
import Glibc
import Hypercore
import HypercoreArchive
import JSON
import NodeAdmin
import NodeToolKit
import RegistryToolKit
import StoreToolKit
import ToolKit

extension BackupCommand {
  private var isStandardOutput: Bool { file == "-" }

  func run() throws {
    if discontinues {
      try Backup.discontinue(location.openNode(isReadOnly: true), directory: location.resolve().path)
      return Messages.note(
        "the nodes no longer expect regular backups; they will expect them again "
          + "once a node that runs with --backup makes a new snapshot")
    }
    if isStandardOutput, hasSecrets {
      throw ToolError(
        .refused, "refusing to write a backup with secrets to standard output",
        hint: "write the backup to a file, which only its owner will be able to read")
    }
    if isStandardOutput, isatty(1) == 1 {
      throw ToolError(.usage, "refusing to write a backup to a terminal", hint: "name a file, or use a pipe")
    }
    let directory = try location.resolve().path
    let store = try openStore(directory)
    let remedy = try Remedy(location)
    let inspector = Inspector(allowsDamage: allowsDamage, options) {
      ((try? Self.hints(forLostFilesOf: store)) ?? []) + remedy.hints(for: $0) + [
        "\(here: "registry-admin backup --allow-damage") saves what can be read"
      ]
    }
    var backup = Backup(
      store, directory: directory, hasSecrets: hasSecrets, allowsDamage: allowsDamage, MessageReporter(),
      verdict: inspector.judge)
    backup.nodeOptions = SavedOptions(directory: directory).forBackup?.words
    backup.isForced = isForced
    backup.programs = StorePrograms(ofStore: directory).list
    var (snapshot, written) = (SnapshotRun?.none, (file: Backup.File, path: String?)?.none)
    do {
      if let repository {
        let age = keptAge.map { UInt64($0.milliseconds) }
        snapshot = try SnapshotRun(backup, into: repository, keeping: age, scrubs: scrubs)
      } else {
        written = try writeFile(backup, inspector)
      }
    } catch StoreError.corrupt(_, let detail) {
      // The copy is as damaged as the store.
      throw try inspector.unreadable(store, directory + "/store.db", detail)
    }
    // A damaged store may not tell its logs.
    if !hasSecrets { try? OwnLogs(store)?.warnOfBackupWithoutKeys() }
    if let written { try backup.finish(written.file, at: written.path) }
    try snapshot.map(report)
    try snapshot?.requireSuccess()
  }

  /// Even a reader needs a little space for SQLite's index.
  private func openStore(_ directory: String) throws -> Corestore {
    if let store = try? location.openNode(isReadOnly: true) { return store }
    Room(store: directory).useReserve()
    return try location.openNode(isReadOnly: true)
  }

  private func writeFile(_ backup: Backup, _ inspector: Inspector) throws -> (file: Backup.File, path: String?) {
    if isStandardOutput {
      try backup.requirePlaceOfOutput()
      let output = Output.standard()
      let written = try backup.write(as: nil) { try output.write($0) }
      try output.flush()
      try report(written, inspector.damage)
      return (written, nil)
    }
    try backup.requirePlace(forFile: file)
    var target = try AtomicFile(file, mode: 0o600, isSecret: hasSecrets)
    let (output, path) = (target.output, target.temporaryPath == nil ? nil : file)
    let written = try backup.write(as: path) { try output.write($0) }
    try target.finishWriting()
    if let temporary = target.temporaryPath {
      try backup.check(written, at: temporary, replacing: isForced ? nil : file)
    }
    try target.commit()
    try report(written, inspector.damage)
    return (written, path)
  }

  /// What to do about the first file of the store's folder that is gone or cut, which is no damage to `hc-log`.
  private static func hints(forLostFilesOf store: Corestore) throws -> [String] {
    let guardian = WriteGuard(store)
    for record in try store.cores() {
      let outside = try store.outsideFiles(of: record.key)
      guard let file = try store.lostFiles(of: record.key).first(where: { !outside.contains($0) }),
        let blocks = file.blocks.first
      else { continue }
      let log = try guardian.word(for: store.get(key: record.key))
      return [
        "to recover a file that the store has lost, import a good copy with \(here: "hc-drive import"), or "
          + "download the file with \(here: "hc-drive get --peer KEY@ADDRESS DRIVE"); to accept the loss, run "
          + "`hc-log clear\(guardian.option) \(log) \(blocks.lowerBound)..\(blocks.upperBound)`"
      ]
    }
    return []
  }

  private func report(_ run: SnapshotRun) throws {
    let (snapshot, added) = (run.snapshot, run.added)
    let (output, size) = (Output.standard(), added.reduce(snapshot.size) { $0 + $1.size })
    if options.json {
      var object = snapshot.json(options)
      (object["addedFiles"], object["addedSize"]) = (.integer(Int64(added.count)), .integer(Int64(size)))
      object["thinned"] = run.thinning?.json ?? .null
      try output.line(.object(object))
    } else if let manifest = snapshot.manifest {
      try output.line(
        "snapshot \(snapshot.number): \(manifest.summary)\(manifest.hasSecrets ? ", with secrets" : ""), "
          + "\(snapshot.flaw == nil ? "verified" : "incomplete"); added \(counted(added.count, "file")), \(sizeText(size))"
      )
      if let thinning = run.thinning, !thinning.isEmpty { try output.line("deleted " + thinning.text) }
    }
    try output.flush()
  }

  private func report(_ written: Backup.File, _ damage: [String]) throws {
    let (manifest, size) = (written.manifest, written.size)
    let (programs, completeness) = (written.findings.programs, written.findings.completeness)
    let newCluster = completeness?.newCluster(hasSecrets: manifest.hasSecrets)
    if options.json, !isStandardOutput {
      let output = Output.standard()
      try output.line([
        "file": .string(Setup.absolute(file)), "size": .integer(Int64(size)),
        "storeSize": .integer(Int64(clamping: manifest.storeSize)), "logs": .integer(Int64(manifest.logs.count)),
        "files": .integer(Int64(manifest.contents.count)),
        "baseKey": manifest.base.map { .string(options.text($0)) } ?? .null,
        "localKey": manifest.local.map { .string(options.text($0)) } ?? .null,
        "localLength": manifest.localLog.map { .integer(Int64($0.length)) } ?? .null,
        "secrets": .bool(manifest.hasSecrets), "verified": .bool(damage.isEmpty),
        "damage": .array(damage.map { .string($0) }), "programs": .array(programs.map { .string($0) }),
        "complete": .bool(completeness?.isComplete != false), "newCluster": newCluster.map { .string($0) } ?? .null,
        "lackingVersions": .array((completeness?.lacking ?? []).map { .string($0) }),
        "stale": .bool(written.findings.staleness != nil),
      ])
      return try output.flush()
    }
    let text =
      "\(manifest.summary) in \(sizeText(size))"
      + (manifest.hasSecrets ? ", with secrets" : "")
    if isStandardOutput { return Messages.note("wrote \(text)") }
    let output = Output.standard()
    let verdict =
      !damage.isEmpty
      ? "damaged: see above" : completeness?.isComplete == false ? "verified, but incomplete" : "verified"
    try output.line("\(file): \(text), \(verdict)")
    if let newCluster {
      let key = newCluster == "same-key" ? "the same key" : "a new key"
      try output.line(
        "if all nodes are lost, `registry-admin restore --new-cluster` rebuilds the "
          + "registry from this backup; the registry then has \(key)")
    }
    try output.flush()
  }
}
