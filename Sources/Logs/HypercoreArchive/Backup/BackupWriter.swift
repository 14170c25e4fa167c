public import ByteCoding
public import Corestore
internal import Glibc
internal import HypercoreCrypto
internal import JSON
internal import SystemPackage

/// Writes a backup of a store while other processes may use it.
public struct BackupWriter {
  public struct Labels: Sendable {
    public var base: Fixed32?
    public var local: Fixed32?
    public var server: Fixed32?

    public init(base: Fixed32? = nil, local: Fixed32? = nil, server: Fixed32? = nil) {
      self.base = base
      self.local = local
      self.server = server
    }
  }

  private static let chunkSize = 1 << 17

  private let store: Corestore
  private let directory: String
  private let temporaryFolder: String
  private let hasSecrets: Bool
  private let salvages: Bool

  /// - Parameters:
  ///   - store: open for reading or writing.
  ///   - directory: the store's directory.
  ///   - temporaryFolder: where to keep the snapshot meanwhile. It takes as much space as the store.
  ///   - hasSecrets: whether to include the secrets.
  ///   - salvages: whether to back up the readable part of a store with damaged pages, instead of failing.
  public init(
    _ store: Corestore, directory: String, temporaryFolder: String, hasSecrets: Bool = false, salvages: Bool = false
  ) {
    self.store = store
    self.directory = directory
    self.temporaryFolder = temporaryFolder
    self.hasSecrets = hasSecrets
    self.salvages = salvages
  }

  /// Writes the backup. Hashes all blocks of the store again and compares its schema.
  ///
  /// - Parameters:
  ///   - created: milliseconds since 1970.
  ///   - software: the name and version of the program.
  ///   - labels: finds the labels in the snapshot.
  ///   - checksFirst: whether to hash all blocks before the first byte is written, for a sink that cannot discard its
  ///     input.
  ///   - verdict: decides whether to write a damaged store anyway.
  ///   - sink: receives the bytes of the archive.
  /// - Returns: the manifest of the backup.
  public func write(
    created: UInt64, software: String, labels: (Corestore) throws -> Labels, checksFirst: Bool = true,
    verdict: StoreInspection.Verdict = StoreInspection.strict, to sink: @escaping ([UInt8]) throws -> Void
  ) throws -> BackupManifest {
    let folder = try TemporaryFolder(in: temporaryFolder, name: ".hypertools-snapshot-")
    defer { folder.remove() }
    let snapshot = folder.path + "/" + BackupManifest.storeName
    try takeSnapshot(in: folder.path)
    let schema = try Corestore.restoreSchema(directory: folder.path)
    // Another thread hashes the blocks while this one hashes and compresses the files.
    let audit = SnapshotAudit(folder.path)
    var sources = [(name: BackupManifest.storeName, path: snapshot, mode: 0o644 as UInt32)]
    if hasSecrets {
      for name in try Self.names(in: directory + "/" + SecretDirectory.name) {
        sources.append((SecretDirectory.name + "/" + name, "\(directory)/\(SecretDirectory.name)/\(name)", 0o600))
      }
    }
    let files = try sources.map { source in
      var hash = Blake2b()
      let size = try Self.read(source.path) { hash.update($0) }
      return BackupManifest.File(name: source.name, size: size, hash: hash.finalize32())
    }
    let copy = try Corestore(directory: folder.path, options: StoreOptions(create: false, isReadOnly: true))
    var isJudged = false
    func judge() throws {
      if !isJudged { try verdict(StoreInspection(store: copy, schema: schema, damage: audit.damage())) }
      isJudged = true
    }
    var found = Labels()
    do { found = try labels(copy) } catch {
      // The damaged log may be the one that contains the labels.
      guard try !audit.damage().isEmpty else { throw error }
      try judge()
    }
    if checksFirst { try judge() }
    let manifest = BackupManifest(
      created: created, software: software, base: found.base, local: found.local, server: found.server,
      logs: try copy.headsOfLogs(), files: files)
    let frames = FrameWriter(sink)
    func put(_ bytes: [UInt8]) throws { try bytes.withUnsafeBytes { try frames.write($0) } }
    func put(_ name: String, _ size: UInt64, _ mode: UInt32) throws {
      try put(TapeHeader(name: name, size: size, mode: mode, time: created / 1000).encoded())
    }
    let text = manifest.json.utf8(indentation: 1) + [UInt8(ascii: "\n")]
    try put(BackupManifest.fileName, UInt64(text.count), 0o644)
    try put(text + [UInt8](repeating: 0, count: TapeHeader.padding(UInt64(text.count))))
    // A separate frame, so that the manifest can be read without the rest.
    try frames.endFrame()
    for (source, file) in zip(sources, manifest.files) {
      try put(file.name, file.size, source.mode)
      guard try Self.read(source.path, put) == file.size else {
        throw BackupError.unsound(detail: "\(source.path) has changed")
      }
      try put([UInt8](repeating: 0, count: TapeHeader.padding(file.size)))
    }
    try judge()
    try put([UInt8](repeating: 0, count: 2 * TapeHeader.blockSize))
    try frames.finish()
    return manifest
  }

  private func takeSnapshot(in temporary: String) throws {
    let path = temporary + "/" + BackupManifest.storeName
    do {
      try blamingFolder(temporary) { try store.writeSnapshot(to: path) }
      // SQLite copies some damaged pages as they are.
      if salvages { try Corestore.checkPages(directory: temporary) }
    } catch StoreError.corrupt where salvages {
      unlink(path)
      try blamingFolder(temporary) { try store.writeSalvage(to: path) }
    }
  }

  /// Names the folder that is full. It may be on another disk than the store.
  private func blamingFolder(_ temporary: String, _ body: () throws -> Void) throws {
    do { try body() } catch StoreError.diskFull(let path) {
      // SQLite also reports a full disk for some damaged pages.
      guard !TemporaryFolder.hasSpace(temporary) else {
        throw StoreError.corrupt(path: path, detail: "it cannot be copied")
      }
      throw BackupError.system(
        path: temporaryFolder, operation: "write a snapshot of the store into", code: ENOSPC)
    }
  }

  private static func names(in folder: String) throws -> [String] {
    guard let names = Folder.names(in: folder) else {
      throw BackupError.system(path: folder, operation: "read", code: errno)
    }
    // Skip files that an interrupted write has left.
    return names.filter { $0.utf8.allSatisfy(BackupManifest.isPlain) }.sorted()
  }

  private static func read(_ path: String, _ body: ([UInt8]) throws -> Void) throws -> UInt64 {
    let descriptor = open(path, O_RDONLY | O_CLOEXEC)
    guard descriptor >= 0 else { throw BackupError.system(path: path, operation: "read", code: errno) }
    defer { close(descriptor) }
    var size: UInt64 = 0
    var buffer = [UInt8](repeating: 0, count: chunkSize)
    while true {
      let count: Int
      do { count = try buffer.withUnsafeMutableBytes { try FileDescriptor(rawValue: descriptor).fill($0) } } catch {
        throw BackupError.system(path: path, operation: "read", code: error.systemCode)
      }
      if count == 0 { return size }
      size += UInt64(count)
      try body(count == buffer.count ? buffer : Array(buffer[..<count]))
    }
  }
}
