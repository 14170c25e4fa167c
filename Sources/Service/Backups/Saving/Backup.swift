import Basics
import ByteCoding
package import Corestore
import Glibc
import Hypercore
package import HypercoreArchive
import NodeAdmin
import RegistryNode

/// One backup of a store, whose node may run.
package struct Backup {
  /// A backup in one file.
  package struct File {
    package let manifest: BackupManifest
    package let findings: BackupFindings
    package let size: UInt64
  }

  /// The options of the store's node, without secrets and commands, for the manifest.
  package var nodeOptions: [String]?
  let store: Corestore
  let directory: String
  let hasSecrets, allowsDamage: Bool
  let reporter: any BackupReporter
  private let verdict: StoreInspection.Verdict

  static let software = "registry-admin \(Version.current)"

  /// - Parameter verdict: decides whether to save a damaged store anyway.
  package init(
    _ store: Corestore, directory: String, hasSecrets: Bool, allowsDamage: Bool, _ reporter: any BackupReporter,
    verdict: @escaping StoreInspection.Verdict
  ) {
    (self.store, self.directory, self.hasSecrets, self.allowsDamage) = (store, directory, hasSecrets, allowsDamage)
    (self.reporter, self.verdict) = (reporter, verdict)
    // The files of the store are held open, so that they can be read even if they are freed meanwhile.
    var limit = rlimit()
    let resource = __rlimit_resource_t(RLIMIT_NOFILE.rawValue)
    guard getrlimit(resource, &limit) == 0 else { return }
    limit.rlim_cur = limit.rlim_max
    setrlimit(resource, &limit)
  }

  /// Writes the backup as one archive.
  ///
  /// - Parameter path: the file that gets its name afterward; nil if `sink` cannot discard what it has got.
  package func write(as path: String?, to sink: @escaping ([UInt8]) throws -> Void) throws -> File {
    let staleness = catchUp()
    var (size, findings) = (UInt64(0), BackupFindings?.none)
    let manifest = try withWriter(beside: path.map(Folder.parent), needing: databaseSize) { writer in
      try writer.write(
        created: SystemClock.milliseconds(), software: Self.software,
        labels: { copy in
          findings = BackupFindings(of: copy, from: store, staleness: staleness)
          return try labels(of: copy)
        }, checksFirst: path == nil, verdict: judge
      ) { bytes in
        try sink(bytes)
        size += UInt64(bytes.count)
      }
    }
    guard let findings else { preconditionFailure("the writer asks for the labels") }
    return File(manifest: manifest, findings: findings, size: size)
  }

  /// Reads a file back before it gets its name, and refuses to replace a backup that has more.
  package func check(_ file: File, at temporaryPath: String, replacing path: String?) throws {
    let reader = try BackupReader(path: temporaryPath)
    guard reader.manifest == file.manifest else {
      throw BackupError.unsound(detail: "the manifest that was read back differs from the manifest that was written")
    }
    try reader.read()
    guard let path else { return }
    let place = WorkPlace(store: directory, target: Folder.parent(of: path))
    try Predecessor(path: path, place: place, store: store, reporter: reporter).requireNoLoss(by: file)
  }

  /// Says what a finished file lacks, and what is wrong with its place.
  ///
  /// - Parameter path: nil for a stream.
  package func warn(of file: File, at path: String?) {
    file.findings.completeness?.warnOfBackup(reporter)
    if case let missing = file.findings.missingPrograms(in: file.manifest), !missing.isEmpty {
      reporter.warning("programs that the database needs are not in the backup: \(missing.joined(separator: ", "))")
      reporter.hint("a backup includes only regular files from \(directory)/programs, and skips links")
    }
    file.findings.warn(of: "backup", reporter)
    guard let path else { return }
    if let risk = risk(ofPlace: path) { reporter.warning(risk) }
    warnOfExposure([path])
  }

  // MARK: What files and snapshots share

  var databaseSize: UInt64 { BackupWriter.copySize(ofStoreIn: directory) }

  /// Has the node fetch what a majority has signed. Returns why it could not.
  func catchUp() -> FreshRead.Obstacle? {
    let live = LiveStatus.ask(directory: directory, timeoutMilliseconds: max(2_000, TimeScale.scaled(2_000))).status
    // This fails for a store without a database, which has no peers to be behind.
    return try? FreshRead.perform(on: store, directory: directory, live: live, isForced: false)
  }

  /// Runs `body` with a writer whose temporary folder has room, and blames that folder for its own failures.
  ///
  /// - Parameters:
  ///   - target: the folder of the backup.
  ///   - byteCount: an estimate. If it is too low, `body` runs again with a larger folder.
  func withWriter<R>(beside target: String?, needing byteCount: UInt64, _ body: (BackupWriter) throws -> R) throws -> R
  {
    let place = WorkPlace(store: directory, target: target)
    var (folder, tried) = (place.folder(for: byteCount), Set<String>())
    while true {
      let hint = "set TMPDIR to a folder on a local disk with more than \(sizeText(byteCount)) free"
      do {
        return try body(
          BackupWriter(
            store, directory: directory, temporaryFolder: folder, hasSecrets: hasSecrets, salvages: allowsDamage))
      } catch let error as StoreError where folder == target && error.fullPath == nil {
        throw BackupFailure(
          .localIO,
          "the backup needs a temporary copy of the database; only the folder "
            + "\(folder) has enough space, but copying to it failed: \(error)",
          hint: hint)
      } catch {
        guard let path = error.fullPath, WorkPlace.isCopy(path, in: folder) else { throw error }
        if let larger = place.folder(after: folder), tried.insert(larger).inserted {
          folder = larger
          continue
        }
        if folder == target { throw error }
        var failure = BackupFailure(
          .localIO, "no space left in \(folder) for a temporary copy of the database", hint: hint)
        failure.lacksWorkPlace = true
        throw failure
      }
    }
  }

  func judge(_ inspection: StoreInspection) throws {
    // The audit was of the copy.
    store.requestRepair(of: inspection.damage)
    try verdict(inspection)
  }

  func labels(of copy: Corestore) throws -> BackupWriter.Labels {
    guard let base = try RegistryNode.baseKey(in: copy) else { return BackupWriter.Labels() }
    let local = try copy.namespace(RegistryNode.namespace).get(name: "local", isReadOnly: true).key
    // The copy lacks the secrets from which the server's key is derived.
    var labels = BackupWriter.Labels(base: base, local: local, server: try? RegistryNode.serverKey(in: store))
    labels.options = nodeOptions
    return labels
  }

  func risk(ofPlace path: String) -> String? {
    guard let place = Folder.resolved(path) ?? Folder.resolved(Folder.parent(of: path)),
      let own = Folder.resolved(directory), (place + "/").hasPrefix(own + "/")
    else { return nil }
    return "\(path) is inside the store, so the backup would be lost together with the store"
  }

  /// - Parameter paths: the backup, after those of its folders that could keep others out.
  func warnOfExposure(_ paths: [String]) {
    func isOpen(_ path: String) -> Bool {
      var status = stat()
      return stat(path, &status) == 0 && status.st_mode & 0o044 != 0
    }
    guard hasSecrets, let first = paths.first, paths.allSatisfy(isOpen) else { return }
    reporter.warning(
      "the file system of \(first) does not keep files private, so other "
        + "users may be able to read the secrets in the backup")
    reporter.hint(
      "mount that file system so that only one user can read it (for "
        + "example with umask=077), or back up without secrets")
  }
}

extension Error {
  /// The file or folder that could not be written because its disk is full.
  var fullPath: String? {
    switch self as any Error {
    case StoreError.diskFull(let path), BackupError.system(let path, _, ENOSPC),
      BackupError.system(let path, _, EDQUOT):
      path
    default: nil
    }
  }
}
