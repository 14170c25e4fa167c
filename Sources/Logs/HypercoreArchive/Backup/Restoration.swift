internal import ByteCoding
public import Corestore
internal import Glibc
internal import HypercoreCrypto

/// Makes a store from a backup: complete, durable, readable only by its owner and with a correct schema, or not at all.
public struct Restoration {
  private let reader: BackupReader
  private let target: StoreTarget
  /// Decides whether to restore a store with damaged blocks. These blocks are left out, and can be fetched from peers.
  private let verdict: StoreInspection.Verdict
  /// The repository of a snapshot.
  package var repository: Repository?
  /// Is told of a missing or damaged file of the repository. The file is left out, unless this throws.
  package var onLoss: (LargeFile) throws -> Void = { _ in
    throw BackupError.notABackup(
      detail:
        "it is one snapshot from a folder of backups, and cannot be restored without the other files in that folder")
  }

  public var manifest: BackupManifest { reader.manifest }

  /// Prepares a restoration to `directory`, which must be empty or not exist.
  ///
  /// - Throws: ``BackupError``, with EEXIST or ENOTEMPTY when the directory is in use.
  public init(
    _ reader: BackupReader, to directory: String, verdict: @escaping StoreInspection.Verdict = StoreInspection.strict
  ) throws(BackupError) {
    self.reader = reader
    self.verdict = verdict
    target = try StoreTarget(directory)
  }

  /// Temporary folders that a killed restoration has left next to the store's directory or in it. The next restoration
  /// to the same directory removes them.
  public static func leftovers(of directory: String) -> [String] { StoreTarget.leftovers(of: directory) }

  /// Restores the store with a new identity: it gets a new primary key. The logs that the old node wrote can only be
  /// read.
  ///
  /// - Parameters:
  ///   - isRehearsal: whether to remove the finished store instead of moving it into place.
  ///   - finish: further changes before the store is moved into place.
  public func asNewNode<R>(isRehearsal: Bool = false, _ finish: (Corestore) throws -> R) throws -> R {
    try restore(withSecrets: false, isRehearsal) { path in
      try Corestore.renewPrimaryKey(directory: path)
      return try finish(Self.openRenewed(path))
    }
  }

  /// The same, after the old node has had a last word, if the backup has its secrets.
  ///
  /// - Parameter bequeath: gets the store with its old identity, and an empty one with the new.
  package func asHeir<R>(
    isRehearsal: Bool, bequeath: (_ old: Corestore, _ heir: Corestore) throws -> Void,
    _ finish: (Corestore, _ path: String) throws -> R
  ) throws -> R {
    try restore(withSecrets: true, isRehearsal) { path in
      var generator = SystemRandomNumberGenerator()
      let (key, secrets) = (Fixed32.random(using: &generator), SecretDirectory(storeDirectory: path).path)
      if manifest.hasSecrets { try Corestore.adopt(directory: path) { try bequeath($0, .inMemory(primaryKey: key)) } }
      for name in Folder.names(in: secrets) ?? [] { unlink(secrets + "/" + name) }
      try Corestore.renewPrimaryKey(directory: path, to: key)
      return try finish(Self.openRenewed(path), path)
    }
  }

  private static func openRenewed(_ path: String) throws -> Corestore {
    let store = try Corestore(directory: path, options: StoreOptions(create: false))
    // No peer can have a log of the new key.
    try store.endDoubt()
    return store
  }

  /// Restores the store with its old identity. This is safe only if no peer has seen more of its logs than the backup
  /// contains. The tools write to each of them only after it was fetched from a peer, or confirmed.
  public func asItWas<R>(isRehearsal: Bool = false, _ finish: (Corestore) throws -> R) throws -> R {
    // Backups of earlier versions still contain the store's old directory.
    try restore(withSecrets: true, isRehearsal) { path in
      try Corestore.adopt(directory: path) { store in
        try store.beginDoubt()
        return try finish(store)
      }
    }
  }

  private func restore<R>(
    withSecrets: Bool, _ isRehearsal: Bool, _ finish: (String) throws -> R
  ) throws -> R {
    let work = try target.workFolder()
    do {
      try checkSpace()
      try Unpacking(reader: reader, folder: work.path, withSecrets: withSecrets).run()
      for file in manifest.snapshot?.files ?? [] {
        if try repository.map({ try file.copy(from: $0, to: work.path + "/" + file.name) }) != true { try onLoss(file) }
      }
      try inspect(work.path)
      let result = try finish(work.path)
      if isRehearsal { work.remove() } else { try target.appear(work) }
      return result
    } catch {
      work.remove()
      throw error
    }
  }

  /// Checks the free space first. Otherwise a full disk might first break other programs.
  private func checkSpace() throws(BackupError) {
    var disk = statvfs()
    guard statvfs(target.folder, &disk) == 0 else { return }
    let needed = manifest.storeSize
    guard UInt64(disk.f_bavail) * UInt64(disk.f_frsize) < needed else { return }
    throw .system(path: target.folder, operation: "write a store of \(needed >> 20) MiB into", code: ENOSPC)
  }

  /// Restores the schema before anything else is written, and checks every block.
  private func inspect(_ folder: String) throws {
    let schema = try Corestore.restoreSchema(directory: folder)
    let carried = Dictionary(manifest.largeFiles.map { ($0.name, $0.size) }, uniquingKeysWith: max)
    guard try Snapshot.neededFiles(in: folder) == carried else {
      throw BackupError.unsound(detail: "the files in the backup are not the files that its database needs")
    }
    let lostPacks = try BlockPacks.restore(manifest.snapshot?.packs ?? [], from: repository, into: folder)
    try lostPacks.forEach(onLoss)
    let damage = try StoreInspection.audit(folder)
    do {
      let store = try Corestore(directory: folder, options: StoreOptions(create: false, isReadOnly: true))
      guard try store.headsOfLogs() == manifest.logs else {
        throw BackupError.unsound(detail: "the logs do not match the manifest")
      }
      try verdict(StoreInspection(store: store, schema: schema, damage: damage))
    }
    if !damage.isEmpty || !lostPacks.isEmpty { try Corestore.repair(directory: folder) }
  }
}
