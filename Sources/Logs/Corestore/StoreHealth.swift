internal import Hypercore

#if canImport(Glibc)
internal import Glibc
#endif

/// The state of a store, as `doctor` shows it.
public struct StoreHealth: Sendable {
  /// The problems that SQLite's integrity check found. Empty when the file is sound.
  public var problems: [String]
  /// The schema version of the file.
  public var schemaVersion: Int
  /// The size of a page in bytes.
  public var pageSize: Int
  /// Number of pages in the file.
  public var pageCount: Int
  /// Number of unused pages in the file.
  public var freePageCount: Int
  /// The size of the write-ahead log in bytes.
  public var walSize: Int
  /// Number of cores.
  public var coreCount: Int
  /// Number of drafts.
  public var draftCount: Int
  /// Number of stored blocks.
  public var blockCount: Int
  /// The free disk space for this user, in bytes.
  public var freeDiskSpace: Int
  /// Whether the primary key exists and belongs to the data.
  public var hasPrimaryKey: Bool
  /// The files of secrets that other users can access.
  public var openSecrets: [String]
}

extension Corestore {
  /// Examines the store.
  ///
  /// - Parameter isThorough: whether to check every page and index, which reads the whole file. Otherwise only checks
  ///   that the file opens.
  /// - Throws: ``StoreError`` when the file cannot be read at all. Damage that the check finds is part of the result.
  public func health(isThorough: Bool = true) throws -> StoreHealth {
    guard let storage = context.storage as? SQLiteStorage else {
      throw StoreError.system(path: "memory", operation: "examine", detail: "a store in memory has no file")
    }
    try storage.joinWriters()
    let database = storage.database
    func number(_ sql: String) throws(StoreError) -> Int { Int(try database.integer(sql) ?? 0) }
    let problems = isThorough ? try database.texts("PRAGMA integrity_check(20)").filter { $0 != "ok" } : []
    var info = stat()
    let walSize = stat(database.path + "-wal", &info) == 0 ? Int(info.st_size) : 0
    let freeSpace = Int(clamping: Room.free(database.path) ?? 0)
    return StoreHealth(
      problems: problems, schemaVersion: try number("PRAGMA user_version"), pageSize: try number("PRAGMA page_size"),
      pageCount: try number("PRAGMA page_count"), freePageCount: try number("PRAGMA freelist_count"),
      walSize: walSize, coreCount: try number("SELECT count(*) FROM cores"),
      draftCount: try number("SELECT count(*) FROM areas WHERE name IS NOT NULL"),
      blockCount: try number("SELECT count(*) FROM blocks"), freeDiskSpace: freeSpace,
      hasPrimaryKey: (try? primaryKey()) != nil, openSecrets: (secrets as? SecretDirectory)?.openFiles() ?? [])
  }
}

extension SecretDirectory {
  /// The directory and its files, if other users can access them.
  func openFiles() -> [String] {
    var found: [String] = []
    func examine(_ path: String) {
      var info = stat()
      if stat(path, &info) == 0 && info.st_mode & 0o077 != 0 { found.append(path) }
    }
    examine(path)
    for name in Folder.names(in: path) ?? [] { examine(path + "/" + name) }
    return found
  }
}
