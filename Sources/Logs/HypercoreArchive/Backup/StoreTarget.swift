internal import Corestore
internal import Glibc

/// The directory in which a store will be restored.
///
/// The store is first made in a temporary folder next to its directory, or further up when the parent does not exist.
/// When the directory exists and is empty, such as a mounted disk, the temporary folder is inside it.
struct StoreTarget {
  let path: String
  private let waits: Bool
  /// The existing folder that will contain the temporary one.
  let folder: String

  /// - Throws: ``BackupError``, with EEXIST or ENOTEMPTY when the directory is in use.
  init(_ directory: String) throws(BackupError) {
    path = Self.plain(directory)
    waits = access(path, F_OK) == 0
    if waits {
      folder = path
      let left = Folder.abandoned(in: path, name: Self.name(path))
      let known = left + left.flatMap(Self.movedOut)
      let others = TemporaryFolder.names(in: path).filter { $0 != "lost+found" && !known.contains("\(path)/\($0)") }
      var info = stat()
      guard stat(path, &info) == 0, info.st_mode & S_IFMT == S_IFDIR, others.isEmpty else {
        throw .system(path: path, operation: "restore to", code: others.isEmpty ? EEXIST : ENOTEMPTY)
      }
      return
    }
    let above = Self.existing(above: path)
    if above != Self.parent(path), access("\(above)/\(BackupManifest.storeName)", F_OK) == 0 {
      // Probably a mistyped path: no store belongs inside another store's folder.
      throw .system(path: Self.parent(path), operation: "write into", code: ENOENT)
    }
    folder = above
  }

  /// The first part of the temporary folder's name.
  private static func name(_ path: String) -> String { ".\(path.split(separator: "/").last ?? "store").restoring-" }

  private static func plain(_ directory: String) -> String {
    var path = directory
    while path.count > 1, path.hasSuffix("/") { path.removeLast() }
    return path
  }

  private static func existing(above path: String) -> String {
    var above = parent(path)
    while access(above, F_OK) != 0, errno == ENOENT, above != "." { above = parent(above) }
    return above
  }

  private static func parent(_ path: String) -> String {
    guard let end = path.lastIndex(of: "/") else { return "." }
    return end == path.startIndex ? "/" : String(path[..<end])
  }

  /// Makes the temporary folder, on the same disk as the store's directory.
  func workFolder() throws(BackupError) -> TemporaryFolder {
    for left in Folder.abandoned(in: path, name: Self.name(path)) {
      for moved in Self.movedOut(of: left) { Folder.remove(moved) }
    }
    return try TemporaryFolder(in: folder, name: Self.name(path))
  }

  /// Begins the name of an empty file in the temporary folder, which says that the rest of the name is being moved out.
  private static let movingMark = ".moving-"

  /// What a killed process had moved out of its temporary folder, before the database could follow.
  private static func movedOut(of work: String) -> [String] {
    let (names, store) = (TemporaryFolder.names(in: work), parent(work))
    guard names.contains(BackupManifest.storeName), access("\(store)/\(BackupManifest.storeName)", F_OK) != 0 else {
      return []
    }
    return names.filter { $0.hasPrefix(movingMark) }.map { String($0.dropFirst(movingMark.count)) }
      .filter { !["", ".", ".."].contains($0) && !names.contains($0) }.map { "\(store)/\($0)" }
  }

  /// Temporary folders that a killed process has left.
  static func leftovers(of directory: String) -> [String] {
    let path = plain(directory)
    return [path, existing(above: path)].flatMap { Folder.abandoned(in: $0, name: name(path)) }
  }

  /// Moves the finished store into place, durably.
  func appear(_ work: TemporaryFolder) throws {
    try work.sync()
    if waits {
      // Move the database last, since other processes look for it to detect a store.
      let names = TemporaryFolder.names(in: work.path)
        .sorted { ($0.hasPrefix("store.db") ? 1 : 0, $1) < ($1.hasPrefix("store.db") ? 1 : 0, $0) }
      for name in names {
        let inner = TemporaryFolder.names(in: "\(work.path)/\(name)").map { "\(name)/\($0)" }
        mknod("\(work.path)/\(Self.movingMark)\(name)", S_IFREG | 0o600, 0)
        try move("\(work.path)/\(name)", to: "\(path)/\(name)")
        for file in [name] + inner { StoreOwner.handOver("\(path)/\(file)") }
      }
      var info = stat()
      if stat(path, &info) == 0 { chmod(path, info.st_mode & 0o700) }
      work.remove()
    } else {
      try SQLiteStorage.makeDirectory(Self.parent(path), mode: 0o700)
      try move(work.path, to: path)
    }
    try TemporaryFolder.sync(waits ? path : Self.parent(path), isDeep: false)
  }

  private func move(_ source: String, to target: String) throws(BackupError) {
    guard rename(source, target) == 0 else { throw .system(path: target, operation: "create", code: errno) }
  }
}
