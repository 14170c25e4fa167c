package import ByteCoding
package import Corestore
internal import HypercoreCrypto
internal import SystemPackage

/// A snapshot on its way into a ``Repository``: a copy of a store's database, whose large files the repository has.
///
/// Until it is committed, the copy can take what the store did not have.
package final class SnapshotDraft {
  package let repository: Repository
  /// The files that were new to the repository.
  package private(set) var added: [LargeFile] = []
  private let writer: BackupWriter
  private var folder: TemporaryFolder
  private var damage: [LogAudit] = []
  private var schema: [SchemaDifference] = []

  package init(_ writer: BackupWriter, in repository: Repository) throws {
    (self.writer, self.repository, folder) = (writer, repository, try .forSnapshot(in: repository.path))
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

  deinit { folder.remove() }

  package func open() throws -> Corestore {
    try Corestore(directory: folder.path, options: StoreOptions(create: false, isReadOnly: true))
  }

  /// Lets `body` write to the copy, which is then copied once more, to be a single file again.
  package func amend(_ body: (Corestore) throws -> Void) throws {
    let copy = try Corestore(directory: folder.path, options: StoreOptions(create: false))
    try body(copy)
    let old = exchange(&folder, with: try .forSnapshot(in: repository.path))
    defer { old.remove() }
    try Snapshot(of: copy, to: folder.path + "/" + BackupManifest.storeName).finish()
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
    let part = folder.path + "/part"
    guard let hash = try LargeFile.write(size, to: part, produce) else { return nil }
    let file = LargeFile(hash: hash, size: size)
    if !repository.has(file) {
      try repository.admit(part, as: repository.path(of: hash))
      added.append(file)
    }
    return file
  }

  private func files() throws -> [LargeFile] {
    try Snapshot.neededFiles(in: folder.path).sorted { $0.key < $1.key }.compactMap(LargeFile.init)
  }

  /// Audits the database, writes the archive, reads it back, and gives it its name.
  ///
  /// - Parameter describe: called after the verdict, with the manifest so far.
  package func commit(
    created: UInt64, software: String, labels: BackupWriter.Labels, verdict: StoreInspection.Verdict,
    describe: (BackupManifest) -> SnapshotFacts
  ) throws -> StoredSnapshot {
    // Without the links, the audit skips the large files. Their SHA-256 was checked when they were stored.
    TemporaryFolder.remove(folder.path + "/" + FileFolder.name)
    let audit = SnapshotAudit(folder.path, known: damage)
    let (sources, copy) = (try writer.sources(in: folder.path, contents: []), try open())
    try verdict(StoreInspection(store: copy, schema: schema, damage: audit.damage()))
    var manifest = BackupManifest(
      created: created, software: software, base: labels.base, local: labels.local, server: labels.server,
      logs: try copy.headsOfLogs(), files: sources.map(\.file))
    manifest.snapshot = describe(manifest)
    manifest.snapshot?.files = try files()
    let path = folder.path + "/snapshot"
    let output = try Repository.makeFile(path)
    try BackupError.naming("write", path) {
      try output.closeAfter { try writer.pack(manifest, sources, beforeEnd: {}, to: { try output.writeAll($0) }) }
    }
    try BackupReader(path: path).read()
    return try repository.admit(snapshot: path, created: created)
  }
}
