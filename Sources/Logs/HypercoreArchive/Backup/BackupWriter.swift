public import ByteCoding
public import Corestore
internal import Glibc
internal import JSON

/// Writes a backup of a store while other processes may use it.
public struct BackupWriter {
  public struct Labels: Sendable {
    public var base: Fixed32?
    public var local: Fixed32?
    public var server: Fixed32?
    /// See ``BackupManifest/options``.
    package var options: [String]?

    public init(base: Fixed32? = nil, local: Fixed32? = nil, server: Fixed32? = nil) {
      self.base = base
      self.local = local
      self.server = server
    }
  }

  private let store: Corestore
  private let directory: String
  let temporaryFolder: String
  private let hasSecrets: Bool
  let salvages: Bool

  /// - Parameters:
  ///   - store: open for reading or writing.
  ///   - directory: the store's directory.
  ///   - temporaryFolder: where to keep the snapshot meanwhile. It takes as much space as the store's database.
  ///   - hasSecrets: whether to include the secrets.
  ///   - salvages: whether to back up the readable part of a store with damaged pages or files, instead of failing.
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
    let folder = try TemporaryFolder.forCopy(in: temporaryFolder)
    defer { folder.remove() }
    let snapshot = try takeSnapshot(in: folder.path)
    let contents = try blamingFolder(folder.path) { try soundFiles(of: snapshot) }
    let schema = try Corestore.restoreSchema(directory: folder.path)
    // The audit compares the files with the logs where they are. It skips those that are freed meanwhile, and all on a
    // file system without links. Their SHA-256 is checked in any case.
    if !contents.isEmpty { symlink(try store.fileFolder().path, folder.path + "/" + FileFolder.name) }
    // Another thread hashes the blocks while this one hashes and compresses the files.
    let audit = SnapshotAudit(folder.path, known: snapshot.damage)
    let sources = try sources(in: folder.path, contents: contents)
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
      logs: try copy.headsOfLogs(), files: sources.map(\.file), options: found.options)
    try pack(manifest, sources, beforeEnd: judge, to: sink)
    return manifest
  }

  /// The most that a copy of a store's database takes.
  package static func copySize(ofStoreIn directory: String) -> UInt64 {
    ["", "-wal"].reduce(0) { $0 + Room.taken(by: directory + "/" + SQLiteStorage.fileName + $1) }
  }

  /// The files of the archive, for the copy of the database in `folder`.
  func sources(in folder: String, contents: [BackupSource]) throws -> [BackupSource] {
    let database = folder + "/" + BackupManifest.storeName
    var sources = try [BackupSource(BackupManifest.storeName, at: database, mode: 0o644)] + contents + programs()
    if hasSecrets {
      for name in try Self.names(in: directory + "/" + SecretDirectory.name).map({ SecretDirectory.name + "/" + $0 }) {
        sources.append(try BackupSource(name, at: directory + "/" + name, mode: 0o600))
      }
    }
    return sources
  }

  /// - Parameter beforeEnd: can throw to leave the archive without its end.
  func pack(
    _ manifest: BackupManifest, _ sources: [BackupSource], beforeEnd: () throws -> Void,
    to sink: @escaping ([UInt8]) throws -> Void
  ) throws {
    let frames = FrameWriter(sink)
    func put(_ bytes: [UInt8]) throws { try bytes.withUnsafeBytes { try frames.write($0) } }
    func put(_ name: String, _ size: UInt64, _ mode: UInt32) throws {
      try put(TapeHeader(name: name, size: size, mode: mode, time: manifest.created / 1000).encoded())
    }
    let text = manifest.json.utf8(indentation: 1) + [UInt8(ascii: "\n")]
    guard text.count <= BackupManifest.maximumSize else {
      throw BackupError.system(path: directory, operation: "list all logs and files of", code: EFBIG)
    }
    try put(BackupManifest.fileName, UInt64(text.count), 0o644)
    try put(text + [UInt8](repeating: 0, count: TapeHeader.padding(UInt64(text.count))))
    // A separate frame, so that the manifest can be read without the rest.
    try frames.endFrame()
    for source in sources {
      try put(source.file.name, source.file.size, source.mode)
      try source.read { try $0.withUnsafeBytes { try frames.write($0) } }
      try put([UInt8](repeating: 0, count: TapeHeader.padding(source.file.size)))
    }
    try beforeEnd()
    try put([UInt8](repeating: 0, count: 2 * TapeHeader.blockSize))
    try frames.finish()
  }

  /// The files in the folder `programs` that this user can read.
  private func programs() throws -> [BackupSource] {
    try (Folder.names(in: directory + "/" + BackupManifest.programFolder) ?? []).filter(BackupManifest.isProgram)
      .sorted()
      .compactMap { file in
        let name = BackupManifest.programFolder + "/" + file
        let path = directory + "/" + name
        var status = stat()
        // No links: the owner of a store could have root copy any file.
        guard lstat(path, &status) == 0, status.st_mode & S_IFMT == S_IFREG, status.st_size > 0, access(path, R_OK) == 0
        else { return nil }
        return try BackupSource(name, at: path, mode: 0o700)
      }
  }

  func takeSnapshot(in temporary: String) throws -> Snapshot {
    let path = temporary + "/" + BackupManifest.storeName
    do {
      let snapshot = try blamingFolder(temporary) { try Snapshot(of: store, to: path) }
      // SQLite copies some damaged pages as they are.
      if salvages { try Corestore.checkPages(directory: temporary) }
      return snapshot
    } catch StoreError.corrupt where salvages {
      unlink(path)
      return try blamingFolder(temporary) { try Snapshot(of: store, to: path, isSalvage: true) }
    }
  }

  /// Finishes the snapshot. A file that does not fit its name cannot be carried, so its sound blocks go into the database.
  private func soundFiles(of snapshot: Snapshot) throws -> [BackupSource] {
    var sources: [BackupSource] = []
    for file in snapshot.files {
      if let source = try BackupSource(file) {
        sources.append(source)
      } else {
        try snapshot.absorb(file, isSalvage: salvages)
      }
    }
    try snapshot.finish()
    return sources
  }

  /// Names the folder that is full. It may be on another disk than the store.
  func blamingFolder<R>(_ temporary: String, _ body: () throws -> R) throws -> R {
    do { return try body() } catch StoreError.diskFull(let path) {
      // SQLite also reports a full disk for some damaged pages.
      // It has given the space of the unfinished copy back by now.
      guard Room.free(temporary) ?? .max < Self.copySize(ofStoreIn: directory) || !TemporaryFolder.hasSpace(temporary)
      else {
        throw StoreError.corrupt(path: path, detail: "SQLite cannot copy it, although there is enough free space")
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
}
