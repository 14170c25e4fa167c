import CompactEncoding
import Corestore
import Glibc
import Hypercore
import HypercoreArchive
import JSON
import RegistryNode
import StoreToolKit
import ToolKit

extension BackupCommand {
  private var isStandardOutput: Bool { file == "-" }

  func run() throws {
    if isStandardOutput, hasSecrets {
      throw ToolError(
        .refused, "secrets are not written to standard output",
        hint: "name a file: only its owner will be able to read it")
    }
    if isStandardOutput, isatty(1) == 1 {
      throw ToolError(.usage, "a backup is not written to a terminal", hint: "name a file, or use a pipe")
    }
    let store = try location.openNode(isReadOnly: true)
    let directory = try location.resolve().path
    let remedy = try Remedy(location)
    Self.allowManyOpenFiles()
    let inspector = Inspector(allowsDamage: allowsDamage, options) {
      ((try? Self.hints(forLostFilesOf: store)) ?? []) + remedy.hints(for: $0) + [
        "`registry-admin backup --allow-damage` saves what can be read"
      ]
    }
    if let repository {
      do { return try addSnapshot(to: repository, of: store, in: directory, inspector) } catch {
        if case StoreError.corrupt(_, let detail) = error {
          throw try inspector.unreadable(store, directory + "/store.db", detail)
        }
        throw Repository.explain(error, at: repository)
      }
    }
    let writer = BackupWriter(
      store, directory: directory, temporaryFolder: temporaryFolder(directory), hasSecrets: hasSecrets,
      salvages: allowsDamage)
    // The copy lacks the secrets from which the server's key is derived.
    let server = try? RegistryNode.serverKey(in: store)
    var (size, completeness) = (UInt64(0), Completeness?.none)
    func write(to output: Output) throws -> BackupManifest {
      do {
        return try writer.write(
          created: SystemClock.milliseconds(), software: "registry-admin \(Version.current)",
          labels: { copy in
            // A damaged store may not tell, and its backup is needed all the more.
            completeness = try? Completeness(copy)
            return try Self.labels(copy, server: server)
          }, checksFirst: isStandardOutput,
          verdict: { inspection in
            // The audit was of the copy.
            store.requestRepair(of: inspection.damage)
            try inspector.judge(inspection)
          }
        ) { bytes in
          try output.write(bytes)
          size += UInt64(bytes.count)
        }
      } catch StoreError.corrupt(_, let detail) {
        // The snapshot is as damaged as the store.
        throw try inspector.unreadable(store, directory + "/store.db", detail)
      }
    }
    let programs = (try? store.read { try KnownSchema(RegistryNode(store)) })?.own?.programFiles ?? []
    let manifest: BackupManifest
    if isStandardOutput {
      let output = Output.standard()
      manifest = try write(to: output)
      try output.flush()
    } else {
      let target = try AtomicFile(file, mode: 0o600, isSecret: hasSecrets)
      manifest = try write(to: target.output)
      try target.output.flush()
      // Check what is on disk before the file appears under its name.
      if let path = target.temporaryPath { try Self.verify(path, manifest) }
      if target.temporaryPath != nil, !isForced {
        try Predecessor(path: file, temporaryFolder: temporaryFolder(directory), store: store)
          .requireNoLoss(by: manifest, completeness, programs: programs)
      }
      try target.commit()
    }
    try report(manifest, size, inspector.damage, programs, completeness)
    completeness?.warnOfBackup()
    if case let missing = programs.filter({ !manifest.programs.contains($0) }), !missing.isEmpty {
      Messages.warning("programs that the database needs are not in the backup: \(missing.joined(separator: ", "))")
      Messages.hint("it takes the regular files of \(directory)/programs, and no links")
    }
    Self.warn(ofOutside: try store.cores().flatMap { try store.outsideFiles(of: $0.key) })
    // A damaged store may not tell its logs.
    if !hasSecrets { try? OwnLogs(store)?.warnOfBackupWithoutKeys() }
  }

  /// The files of the store are held open, so that they can be read even if they are freed meanwhile.
  private static func allowManyOpenFiles() {
    var limit = rlimit()
    let resource = __rlimit_resource_t(RLIMIT_NOFILE.rawValue)
    guard getrlimit(resource, &limit) == 0 else { return }
    limit.rlim_cur = limit.rlim_max
    setrlimit(resource, &limit)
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
        "`hc-drive import` of a good copy, or `hc-drive get --peer KEY@ADDRESS DRIVE`, brings back a file of the store; "
          + "`hc-log clear\(guardian.option) \(log) \(blocks.lowerBound)..\(blocks.upperBound)` gives it up"
      ]
    }
    return []
  }

  /// Says which contents the backup does not have.
  static func warn(ofOutside files: [Corestore.OutsideFile]) {
    guard let first = files.first else { return }
    let size = sizeText(files.reduce(0) { $0 + $1.byteCount })
    let count = files.count == 1 ? "a file" : "\(files.count) files"
    Messages.warning(
      "\(size) of drives are not in the backup: they are in \(count) outside of the store, such as \(first.path)")
    Messages.hint("save these files, too; then `hc-drive get --in-place` finds them for a restored store")
  }

  /// The folder for the snapshot: that of the backup, or one for temporary files.
  private func temporaryFolder(_ directory: String) -> String {
    var info = stat()
    if !isStandardOutput, stat(file, &info) != 0 || info.st_mode & S_IFMT == S_IFREG {
      let end = file.lastIndex(of: "/")
      return end.map { $0 == file.startIndex ? "/" : String(file[..<$0]) } ?? "."
    }
    if let folder = getenv("TMPDIR"), folder.pointee != 0 { return String(cString: folder) }
    return access(directory, W_OK) == 0 ? directory : "/tmp"
  }

  static func labels(_ copy: Corestore, server: Fixed32?) throws -> BackupWriter.Labels {
    guard let base = try RegistryNode.baseKey(in: copy) else { return BackupWriter.Labels() }
    let local = try copy.namespace(RegistryNode.namespace).get(name: "local", isReadOnly: true).key
    return BackupWriter.Labels(base: base, local: local, server: server)
  }

  private static func verify(_ path: String, _ manifest: BackupManifest) throws {
    let source = try ArchiveSource(path)
    let reader = try BackupReader { try source.read(into: $0) }
    guard reader.manifest == manifest else {
      throw BackupError.unsound(detail: "the manifest differs from the one that was written")
    }
    try reader.read()
  }

  private func report(
    _ manifest: BackupManifest, _ size: UInt64, _ damage: [String], _ programs: [String], _ completeness: Completeness?
  ) throws {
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
        "if all nodes are lost, `registry-admin restore --new-cluster` makes a registry of it, with \(key)")
    }
    try output.flush()
  }
}
