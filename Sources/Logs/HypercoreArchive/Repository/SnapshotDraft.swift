package import ByteCoding
package import Corestore
internal import HypercoreCrypto

/// A snapshot on its way into a ``Repository``: a copy of a store's database, whose large files the repository has.
///
/// The copy is in the writer's temporary folder, and the repository gets only finished files. Until it is committed, the
/// copy can take what the store did not have.
package final class SnapshotDraft {
  package let repository: Repository
  /// The files that were new to the repository.
  package private(set) var added: [LargeFile] = []
  private let writer: BackupWriter
  private var folder: TemporaryFolder
  /// Holds the file that is being written, in the repository.
  private let partFolder: TemporaryFolder
  private var damage: [LogAudit] = []
  private var schema: [SchemaDifference] = []

  package init(_ writer: BackupWriter, in repository: Repository) throws {
    (self.writer, self.repository, partFolder) = (writer, repository, try .forCopy(in: repository.path))
    do { folder = try .forCopy(in: writer.temporaryFolder) } catch {
      partFolder.remove()
      throw error
    }
  }

  deinit {
    folder.remove()
    partFolder.remove()
  }

  /// Copies the database, and the large files that the repository lacks. Call this first.
  package func copyStore() throws {
    let snapshot = try writer.takeSnapshot(in: folder.path)
    for pinned in snapshot.files {
      guard let file = LargeFile(name: pinned.name, size: pinned.byteCount), !repository.has(file) else { continue }
      if try store(file.size, { try pinned.read($0) ? file.hash : nil }) == nil {
        try snapshot.absorb(pinned, isSalvage: writer.salvages)
      }
    }
    try snapshot.finish()
    (damage, schema) = (snapshot.damage, try Corestore.restoreSchema(directory: folder.path))
    try show(files())
  }

  package func open() throws -> Corestore {
    try Corestore(directory: folder.path, options: StoreOptions(create: false, isReadOnly: true))
  }

  /// Lets `body` write to the copy, which is then copied once more, to be a single file again.
  package func amend(_ body: (Corestore) throws -> Void) throws {
    let copy = try Corestore(directory: folder.path, options: StoreOptions(create: false))
    try body(copy)
    let old = exchange(&folder, with: try .forCopy(in: writer.temporaryFolder))
    defer { old.remove() }
    try writer.blamingFolder(folder.path) {
      try Snapshot(of: copy, to: folder.path + "/" + BackupManifest.storeName).finish()
    }
    try show(files())
  }

  /// Makes files of the repository appear in the copy's folder.
  package func show(_ files: [LargeFile]) throws { try repository.link(files, into: folder.path) }

  /// Adds a file to the repository. Returns nil if it has another size or hash than expected.
  package func add(
    _ size: UInt64, expected: Fixed32?, _ produce: (@escaping LargeFile.Sink) throws -> Void
  ) throws -> LargeFile? {
    try store(size) { sink in
      let hash = SHA256()
      var count: UInt64 = 0
      try produce { bytes in
        hash.update(bytes)
        count += UInt64(bytes.count)
        try sink(bytes)
      }
      let found = hash.finalize()
      return count == size && expected ?? found == found ? found : nil
    }
  }

  private func store(_ size: UInt64, _ produce: (@escaping LargeFile.Sink) throws -> Fixed32?) throws -> LargeFile? {
    let part = partFolder.path + "/part"
    guard let hash = try SequentialFile.write(to: part, size: size, produce) else { return nil }
    let file = LargeFile(hash: hash, size: size)
    if !repository.has(file) {
      try repository.admit(part, as: repository.path(of: hash))
      added.append(file)
    }
    return file
  }

  private func store(pack bytes: [UInt8]) throws -> LargeFile {
    let file = LargeFile(hash: SHA256.hash(bytes), size: UInt64(bytes.count))
    guard !repository.has(file) else { return file }
    _ = try store(file.size) { sink in
      try sink(bytes[...])
      return file.hash
    }
    return file
  }

  private func files() throws -> [LargeFile] {
    try Snapshot.neededFiles(in: folder.path).sorted { $0.key < $1.key }.compactMap(LargeFile.init)
  }

  /// Audits the database, writes the archive, reads it back, and gives it its name.
  ///
  /// - Parameters:
  ///   - contentLogs: the logs whose blocks go into packs.
  ///   - describe: called after the verdict, with the manifest so far.
  package func commit(
    created: UInt64, software: String, labels: BackupWriter.Labels, contentLogs: Set<Fixed32>,
    verdict: StoreInspection.Verdict, describe: (BackupManifest) -> SnapshotFacts
  ) throws -> StoredSnapshot {
    // Without the links, the audit skips the large files. Their SHA-256 was checked when they were stored.
    Folder.remove(folder.path + "/" + FileFolder.name)
    let damage = try damage + StoreInspection.audit(folder.path)
    try verdict(StoreInspection(store: open(), schema: schema, damage: damage))
    let packs = try BlockPacks.take(contentLogs, from: folder.path, store(pack:))
    let sources = try writer.sources(in: folder.path, contents: [])
    var manifest = BackupManifest(
      created: created, software: software, base: labels.base, local: labels.local, server: labels.server,
      logs: try open().headsOfLogs(), files: sources.map(\.file), options: labels.options)
    manifest.snapshot = describe(manifest)
    manifest.snapshot?.files = try files()
    manifest.snapshot?.packs = packs
    let path = partFolder.path + "/snapshot"
    try SequentialFile.write(to: path, size: 0) { sink in
      try writer.pack(manifest, sources, beforeEnd: {}, to: { try sink($0[...]) })
    }
    try BackupReader(path: path).read()
    return try repository.admit(snapshot: path, created: created)
  }
}
