internal import Basics
package import ByteCoding
internal import Corestore
internal import Glibc
internal import SystemPackage

/// A folder of snapshots that share their large files (hc-backup(5), docs/internals/adr/0052).
///
/// | name | content |
/// |---|---|
/// | `hypertools-repository` | empty; marks the folder, and is its lock |
/// | `snapshots/NUMBER-TIME.tar.zst` | a backup without its large files |
/// | `files/SHA-256` | a large file, or a pack of small ones |
/// | `damage` | what the last check has found, until the next complete snapshot |
///
/// A file is written from start to end and synced in a temporary folder before it gets its name, and never changes. So
/// the file system needs no links, holes or locks on ranges. A snapshot gets its name after its files, and is deleted
/// before them.
package final class Repository {
  package enum Access {
    /// Takes no lock.
    case list
    case read, write, create
  }

  package struct NotARepository: Error {
    package let path: String

    package init(path: String) { self.path = path }
  }

  static let marker = "hypertools-repository"
  static let damageSuffix = ".damaged"
  /// What an empty disk or share can have.
  private static let systemNames = ["lost+found", "System Volume Information", "$RECYCLE.BIN", "#recycle", "@eaDir"]

  package let path: String
  private let isWritable: Bool
  private var lock: Int32 = -1

  var snapshotFolder: String { path + "/snapshots" }
  var fileFolder: String { path + "/files" }

  /// - Parameter onWait: called before waiting for another process to release the lock.
  package init(_ path: String, _ access: Access, onWait: () -> Void) throws {
    (self.path, isWritable) = (path, access == .write || access == .create)
    if access == .create { try Self.create(path) }
    // A mounted bucket cannot open an existing file for writing.
    try openMarker(O_RDONLY)
    let kind = isWritable ? LOCK_EX : LOCK_SH
    var code = access == .list || flock(lock, kind | LOCK_NB) == 0 ? 0 : errno
    if isWritable, code != 0, code != EWOULDBLOCK {
      // NFS grants an exclusive lock only on a file that is open for writing.
      try openMarker(O_RDWR)
      code = flock(lock, kind | LOCK_NB) == 0 ? 0 : errno
    }
    if code == EWOULDBLOCK { onWait() }
    // A file system without locks can still be read.
    if code == EWOULDBLOCK || isWritable && code != 0 { try Self.call("lock", path) { flock(lock, kind) } }
    guard isWritable else { return }
    try Self.call("write into", path) { Glibc.access(path, W_OK) }
    Folder.removeAbandonedBackups(in: path)
    for folder in [snapshotFolder, fileFolder] { try Self.makeFolder(folder) }
    try TemporaryFolder.sync(path + "/.", isDeep: false)
  }

  deinit { if lock >= 0 { close(lock) } }

  private func openMarker(_ mode: Int32) throws {
    if lock >= 0 { close(lock) }
    lock = open(path + "/" + Self.marker, mode | O_CLOEXEC | O_NOFOLLOW)
    guard lock < 0 else { return }
    if errno == ENOENT || errno == ENOTDIR { throw NotARepository(path: path) }
    throw BackupError.system(path: path, operation: isWritable ? "write into" : "read", code: errno)
  }

  /// Missing parents are not made, since they usually mean that a disk is not mounted.
  private static func create(_ path: String) throws {
    // The owner is taken from what precedes the last slash.
    try makeFolder((path.hasPrefix("/") ? "/" : "./") + path.split(separator: "/").joined(separator: "/"))
    let names = try names(in: path)
    guard !names.contains(marker) else { return }
    guard names.allSatisfy({ Self.systemNames.contains($0) || $0.hasPrefix(".") }) else {
      throw NotARepository(path: path)
    }
    chmod(path, 0o700)
    try makeFile(path + "/" + marker).close()
    try? TemporaryFolder.sync(path + "/..", isDeep: false)
  }

  // MARK: Snapshots

  /// All snapshots, oldest first. Reads only their manifests.
  package func snapshots() throws -> [StoredSnapshot] {
    var all = try Self.names(in: snapshotFolder).compactMap { StoredSnapshot(name: $0, in: self) }
    let missing = Set(all.flatMap(\.sharedFiles)).filter { !has($0) }
    for position in all.indices { all[position].noteLoss(of: missing) }
    // In folders that were merged, the numbers repeat, and the times in the names say more.
    let isMerged = Set(all.map(\.number)).count < all.count
    func order(_ snapshot: StoredSnapshot) -> (Substring, UInt64) {
      (isMerged ? snapshot.path.split(separator: "-").last ?? "" : "", snapshot.number)
    }
    return all.sorted { order($0) < order($1) }
  }

  /// Gives a finished archive the next number. The time in the name keeps snapshots apart when folders are merged.
  func admit(snapshot temporary: String, created: UInt64) throws -> StoredSnapshot {
    let number = (try Self.names(in: snapshotFolder).compactMap(StoredSnapshot.number).max() ?? 0) + 1
    let digits = String(repeating: "0", count: max(0, 6 - "\(number)".count)) + "\(number)"
    let name = "\(digits)-\(timeText(milliseconds: created).filter(\.isNumber).prefix(14))\(StoredSnapshot.suffix)"
    try TemporaryFolder.sync(fileFolder + "/.", isDeep: false)
    try admit(temporary, as: snapshotFolder + "/" + name)
    try TemporaryFolder.sync(snapshotFolder + "/.", isDeep: false)
    var snapshot = StoredSnapshot(number, name: name, in: self)
    snapshot.noteLoss(of: Set(snapshot.sharedFiles.filter { !has($0) }))
    return snapshot
  }

  package func remove(_ snapshots: [StoredSnapshot]) throws {
    for snapshot in snapshots {
      try Self.call("remove", snapshot.path) { unlink(snapshot.path) }
      unlink(snapshot.markPath)
    }
    try TemporaryFolder.sync(snapshotFolder + "/.", isDeep: false)
  }

  /// Tells the node that backs up to this folder of damage; nil withdraws that. Does nothing in a read-only folder.
  package func noteDamage(_ text: String?) {
    unlink(path + "/damage")
    guard let text, let file = try? Self.makeFile(path + "/damage") else { return }
    _ = try? file.closeAfter { try file.writeAll((text + "\n").utf8) }
  }

  // MARK: Files

  package func path(of hash: Fixed32) -> String { "\(fileFolder)/\(hash)" }

  /// Whether a file is there with the right size. It is not read.
  package func has(_ file: LargeFile) -> Bool { Self.size(path(of: file.hash)) == file.size }

  /// Renames a damaged file, so that the next backup stores it again. Does nothing in a read-only repository.
  package func setAside(_ file: LargeFile) { rename(path(of: file.hash), path(of: file.hash) + Self.damageSuffix) }

  /// Deletes the files that are not needed, and damaged ones that have been replaced.
  ///
  /// - Returns: their sizes.
  package func removeFiles(except needed: Set<Fixed32>, isDryRun: Bool) throws -> [UInt64] {
    try Self.names(in: fileFolder).compactMap { name in
      let (path, isAside) = (fileFolder + "/" + name, name.dropFirst(64) == Self.damageSuffix)
      guard let hash = PinnedFile.hash(inName: "files/" + (isAside ? String(name.prefix(64)) : name)),
        !needed.contains(hash) || isAside && Self.size(self.path(of: hash)) != nil, let size = Self.size(path)
      else { return nil }
      if !isDryRun { try Self.call("remove", path) { unlink(path) } }
      return size
    }
  }

  /// Shows files to a temporary store. Each gets its own link, so that the store cannot delete from the repository.
  ///
  /// A file system without links gets a hole of the same size, which tells the store that it has those blocks.
  func link(_ files: [LargeFile], into store: String) throws {
    try Self.makeFolder(store + "/" + FileFolder.name)
    guard let folder = Folder.resolved(fileFolder) else { return }
    for file in files where has(file) {
      let link = store + "/" + file.name
      if symlink("\(folder)/\(file.hash)", link) == 0 || errno == EEXIST { continue }
      try Self.makeFile(link).close()
      try Self.call("write", link) { truncate(link, Int(clamping: file.size)) }
    }
  }

  /// - Parameter temporary: a ``SequentialFile``.
  func admit(_ temporary: String, as path: String) throws {
    chmod(temporary, 0o400)
    try Self.call("create", path) { rename(temporary, path) }
  }

  // MARK: System calls

  /// What root makes belongs to the owner of the folder at once, so that the owner can clean up after a kill.
  static func makeFile(_ path: String) throws -> FileDescriptor {
    let descriptor = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0o600)
    guard descriptor >= 0 else { throw BackupError.system(path: path, operation: "create", code: errno) }
    StoreOwner.handOver(path)
    return FileDescriptor(rawValue: descriptor)
  }

  private static func makeFolder(_ path: String) throws {
    if mkdir(path, 0o700) == 0 { return StoreOwner.handOver(path) }
    if errno != EEXIST { throw BackupError.system(path: path, operation: "create", code: errno) }
  }

  /// A missing folder counts as empty, since a copy through S3 drops empty folders.
  private static func names(in folder: String) throws -> [String] {
    if let names = Folder.names(in: folder) { return names }
    guard errno == ENOENT else { throw BackupError.system(path: folder, operation: "read", code: errno) }
    return []
  }

  static func size(_ path: String) -> UInt64? {
    var status = stat()
    return lstat(path, &status) == 0 && status.st_mode & S_IFMT == S_IFREG ? UInt64(status.st_size) : nil
  }

  private static func call(_ operation: String, _ path: String, _ body: () -> Int32) throws {
    try BackupError.naming(operation, path) { try FileDescriptor.call(body) }
  }
}

extension BackupError {
  /// Runs `body`, and names the file in an error of the system.
  static func naming<R>(_ operation: String, _ path: String, _ body: () throws -> R) throws -> R {
    do { return try body() } catch let error as Errno {
      throw system(path: path, operation: operation, code: error.rawValue)
    }
  }
}
