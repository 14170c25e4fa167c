import Basics
import ByteCoding
package import Corestore
import Glibc
import Hypercore
package import HypercoreArchive
import NodeAdmin
package import Registry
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
  /// The programs in the store's folder, with their hashes.
  package var programs: ProgramList?
  /// Whether the user accepts a backup that lacks something, or whose secrets others can read.
  package var isForced = false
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
          findings = BackupFindings(of: copy, from: self, staleness: staleness)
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
    try Predecessor(path: path, place: place, store: store).requireNoLoss(by: file)
  }

  /// Refuses a place where a file would not survive the store's disk, or would not keep its secrets.
  package func requirePlace(forFile path: String) throws {
    try requireOutsideStore(path)
    try BackupFolders(of: directory).requireFolder(ofFile: path)
    if !isForced { try requirePrivacy(in: Folder.parent(of: path)) }
  }

  /// The same for the file to which standard output leads, if there is one.
  package func requirePlaceOfOutput() throws {
    guard let path = Folder.resolved("/proc/self/fd/1") else { return }
    try requireOutsideStore(path)
    try BackupFolders(of: directory).requireDisk(of: path)
  }

  /// Says what a finished file lacks, and throws if a restore would miss that.
  ///
  /// - Parameter path: nil for a stream.
  package func finish(_ file: File, at path: String?) throws {
    var folders = BackupFolders(of: directory)
    if let path { folders.noteFolder(ofFile: path) }
    file.findings.completeness?.warnOfBackup(reporter)
    if case let missing = file.findings.missingPrograms(in: file.manifest), !missing.isEmpty {
      reporter.warning("programs that the database needs are not in the backup: \(missing.joined(separator: ", "))")
      reporter.hint(
        "a backup includes only regular files from \(directory)/programs, and skips links; a pinned program must also have the hash in the schema"
      )
    }
    file.findings.warn(of: "backup", reporter)
    guard !isForced, !allowsDamage, let lack = file.findings.lack(of: file.manifest) ?? file.findings.lackOfDrives
    else {
      return
    }
    throw BackupFailure(
      .temporary, "the backup was saved, but it lacks \(lack)",
      hint:
        "`registry-admin backup --repository DIR` fetches missing files from peers; --force accepts this backup as it is"
    )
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

  func requireOutsideStore(_ path: String) throws {
    guard let place = Folder.resolved(path) ?? Folder.resolved(Folder.parent(of: path)),
      let own = Folder.resolved(directory), (place + "/").hasPrefix(own + "/")
    else { return }
    throw BackupFailure(
      .usage, "\(path) is inside the store, so the backup would be lost together with the store",
      hint: "choose a folder on another disk")
  }

  /// Refuses to put secrets into a folder whose file system ignores permissions. Only a file of that system can show this.
  func requirePrivacy(in folder: String) throws {
    guard hasSecrets else { return }
    let probe = "\(folder)/.hypertools-\(UInt64.random(in: 0...UInt64.max))"
    var (status, outer) = (stat(), stat())
    // The backup itself reports a folder that takes no file. A mounted bucket may take only write-only files.
    guard case let descriptor = open(probe, O_WRONLY | O_CREAT | O_EXCL, 0o600), descriptor >= 0 else { return }
    defer {
      close(descriptor)
      unlink(probe)
    }
    guard fstat(descriptor, &status) == 0, stat(folder, &outer) == 0, status.st_mode & 0o044 != 0,
      outer.st_mode & 0o011 != 0
    else { return }
    throw BackupFailure(
      .refused,
      "the file system of \(folder) does not keep files private, so other users could read the secrets in the backup",
      hint: "mount that file system so that only one user can read it (for example with umask=077), "
        + "back up without secrets, or pass --force")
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
