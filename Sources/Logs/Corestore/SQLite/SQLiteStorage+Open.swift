import Basics

#if canImport(Glibc)
internal import Glibc
#endif

extension SQLiteStorage {
  /// The name of the database file in the store's directory.
  public static let fileName = "store.db"

  static func open(_ directory: String, _ options: StoreOptions) throws(StoreError) -> Database {
    let path = directory + "/" + fileName
    // Before any folder or file is made.
    try SQLiteLibrary.check(opening: path)
    if options.create && !options.isReadOnly { try makePrivate(directory, options) }
    guard access(path, F_OK) == 0 || (options.create && !options.isReadOnly) else {
      if errno == ENOENT || errno == ENOTDIR { throw .missing(path: path) }
      throw .system(path: path, operation: "open", detail: String(cString: strerror(errno)))
    }
    let mode: Database.Mode = options.isReadOnly ? .read : options.create ? .create : .write
    do throws(StoreError) {
      return try open(path, mode, options)
    } catch {
      guard options.isReadOnly, case .readOnly = error else { throw error }
      if hasContent(path + "-journal") {
        // A bulk import was interrupted. Opening the store for writing rolls it back.
        var writable = options
        (writable.isReadOnly, writable.create) = (false, false)
        _ = try open(path, .write, writable)
        return try open(path, mode, options)
      }
      if let database = try openUnused(path, options) { return database }
      return try open(path, mode, options)
    }
  }

  /// Opens a file that no other connection uses, for a process that may not create the files that coordinate its users.
  ///
  /// SQLite can read the database without those files as long as it does not change. A writer creates them first, and
  /// the reader notices that before its next transaction. When the writer closes, it would copy its commits to the
  /// database file and remove those files again. The lock that this reader holds prevents that, so it finds the files.
  ///
  /// - Returns: nil when others use the file, or have left commits in a write-ahead log.
  private static func openUnused(_ path: String, _ options: StoreOptions) throws(StoreError) -> Database? {
    let guardian = try Database(
      path: path, mode: .read, busyTimeoutMilliseconds: options.busyTimeoutMilliseconds, fileSystem: options.fileSystem)
    try guardian.hold()
    guard !isShared(path), !hasContent(path + "-wal") else { return nil }
    let database = try open(path, .immutable, options)
    database.guardian = guardian
    return database
  }

  private static func open(
    _ path: String, _ mode: Database.Mode, _ options: StoreOptions
  ) throws(StoreError) -> Database {
    let database = try Database(
      path: path, mode: mode, busyTimeoutMilliseconds: options.busyTimeoutMilliseconds, fileSystem: options.fileSystem)
    try prepare(database, options)
    return database
  }

  /// Whether the files exist that coordinate the users of a database. Every connection creates them before it writes.
  static func isShared(_ path: String) -> Bool {
    access(path + "-shm", F_OK) == 0 && access(path + "-wal", F_OK) == 0
  }

  private static func hasContent(_ path: String) -> Bool {
    var info = stat()
    return stat(path, &info) == 0 && info.st_size > 0
  }

  /// Limits the database to `count` pages. Beyond that, writing fails as on a full disk.
  public func limitPages(_ count: Int) throws { try database.execute("PRAGMA max_page_count = \(count)") }

  /// Creates a directory and its parents, and syncs them. Otherwise a power failure could remove them with all files
  /// synced inside.
  package static func makeDirectory(_ path: String, mode: UInt32) throws(StoreError) {
    var created = ""
    for part in path.split(separator: "/", omittingEmptySubsequences: false) {
      created += created.isEmpty && !path.hasPrefix("/") ? String(part) : "/" + part
      if created.hasPrefix("//") { created.removeFirst() }
      if part.isEmpty { continue }
      if mkdir(created, mode) == 0 {
        do throws(StoreError) { try sync(directory: created + "/..") } catch {
          // Remove it, so that a second attempt syncs it again.
          rmdir(created)
          throw error
        }
        continue
      }
      if errno == EEXIST || errno == EISDIR { continue }
      let error = errno
      var info = stat()
      if stat(created, &info) == 0 && info.st_mode & S_IFMT == S_IFDIR { continue }
      if error == EACCES || error == EROFS || error == EPERM {
        throw .readOnly(path: created, detail: String(cString: strerror(error)))
      }
      if error == ENOSPC || error == EDQUOT { throw .diskFull(path: created) }
      throw .system(path: created, operation: "create", detail: String(cString: strerror(error)))
    }
  }

  /// Waits until the names in a directory are on disk, if its file system supports that.
  static func sync(directory: String) throws(StoreError) {
    guard !Folder.sync(directory) else { return }
    throw .system(path: directory, operation: "sync", detail: String(cString: strerror(errno)))
  }

  private static func prepare(_ database: Database, _ options: StoreOptions) throws(StoreError) {
    if options.isReadOnly {
      let version = try database.integer("PRAGMA user_version") ?? 0
      // Whoever began to create the store has not finished, or was killed.
      if version == 0, try database.integer("SELECT count(*) FROM sqlite_schema") == 0 {
        throw .missing(path: database.path)
      }
      try checkVersion(database, version)
      try database.execute("PRAGMA query_only = 1; PRAGMA cache_size = -12288")
      return
    }
    try setLogMode(database)
    try database.execute(
      """
      PRAGMA synchronous = \(options.durability.pragma); PRAGMA cache_size = -12288;
      PRAGMA wal_autocheckpoint = 0; PRAGMA journal_size_limit = 67108864; PRAGMA temp_store = MEMORY
      """)
    database.hasLostPages = LostPages.areNoted(database.path)
    let version = try database.integer("PRAGMA user_version") ?? 0
    if version >= Schema.version {
      try checkVersion(database, version)
      return try SchemaObject.refuseForeignRules(in: database)
    }
    try migrate(database)
  }

  /// Turns on the write-ahead log. When several processes do so with a new file at once, SQLite refuses some of them
  /// without waiting, because each holds a lock that another one needs. They try again.
  private static func setLogMode(_ database: Database) throws(StoreError) {
    let limit = ContinuousClock.now + .milliseconds(database.busyTimeoutMilliseconds)
    while true {
      do throws(StoreError) {
        return try database.execute("PRAGMA journal_mode = WAL")
      } catch {
        guard case .busy = error, ContinuousClock.now < limit else { throw error }
        usleep(2_000)
      }
    }
  }

  private static func checkVersion(_ database: Database, _ version: Int64) throws(StoreError) {
    guard version <= Schema.versionWithFolder else {
      throw .newerSchema(path: database.path, found: Int(version), supported: Schema.versionWithFolder)
    }
    try checkApplication(database)
    guard version >= Schema.version else {
      throw .readOnly(
        path: database.path,
        detail: "it has the old format version \(version), and cannot be upgraded while it is opened read-only")
    }
  }

  private static func checkApplication(_ database: Database) throws(StoreError) {
    guard try database.integer("PRAGMA application_id") == Int64(Schema.applicationID) else {
      throw .corrupt(path: database.path, detail: "it is an SQLite database, but not a hypertools store")
    }
  }

  /// Creates the tables, or migrates an older store, with one transaction for each version. Several processes may do
  /// this at once, so each one checks the version again once it holds the write lock.
  static func migrate(
    _ database: Database, to current: Int = Schema.version, steps: [Int: String] = Schema.migrations
  ) throws(StoreError) {
    while true {
      try database.execute("BEGIN IMMEDIATE")
      do throws(StoreError) {
        let version = Int(try database.integer("PRAGMA user_version") ?? 0)
        if version > max(current, Schema.versionWithFolder) {
          throw .newerSchema(path: database.path, found: version, supported: current)
        }
        if version == 0 {
          guard try database.integer("SELECT count(*) FROM sqlite_schema") == 0 else {
            throw .corrupt(path: database.path, detail: "it is an SQLite database, but not a hypertools store")
          }
          try database.execute(Schema.create)
          try database.execute("INSERT INTO meta(key, value) VALUES('created_by', 'hypertools')")
          try noteEarlierKey(database)
          try database.execute("PRAGMA application_id = \(Schema.applicationID)")
          try database.execute("PRAGMA user_version = \(Schema.version)")
        } else if version < current {
          guard let step = steps[version] else {
            throw .corrupt(
              path: database.path, detail: "it has format version \(version), which no release of hypertools has used")
          }
          try database.execute(step)
          try database.execute("PRAGMA user_version = \(version + 1)")
        }
        try database.execute("COMMIT")
        if version >= current { return try checkApplication(database) }
      } catch {
        try? database.execute("ROLLBACK")
        throw error
      }
    }
  }
}
