internal import ByteCoding
internal import CSQLite

#if canImport(Glibc)
internal import Glibc
#endif

/// One connection to an SQLite database in WAL mode.
final class Database {
  enum Mode {
    /// For reading, while others may write.
    case read
    /// For reading a file that no connection writes.
    case immutable
    /// For reading and writing an existing file.
    case write
    /// For reading and writing. Creates a missing file.
    case create
  }

  /// Where a transaction keeps old and new pages until it commits.
  enum Journal: String {
    /// New pages go to a log beside the database file, and old pages stay in place.
    case log = "WAL"
    /// New pages go to the database file, and old pages to a file beside it, which the commit removes.
    case rollback = "DELETE"
  }

  let path: String
  /// The absolute path, with links resolved.
  private(set) var fullPath: String
  let mode: Mode
  private(set) var busyTimeoutMilliseconds: Int
  let fileSystem: String?
  private(set) var handle: OpaquePointer?
  /// A second connection whose lock keeps later writers from removing their log, while this one reads the file without
  /// locks.
  var guardian: Database?
  /// Our methods for the open files; nil until a transaction needs them.
  private var files: UnsafeMutablePointer<hypertools_files>?
  /// Whether a read transaction was left open; see ``makeIdle(keepsLock:)``.
  var isReadOpen = false
  private var canWrite: Bool { mode == .write || mode == .create }
  /// Whether a sync has failed since all pages were last known to be on disk; see ``LostPages``.
  var hasLostPages = false
  /// Whether a write has failed for lack of space since the last write transaction began.
  var wasDiskFull = false

  func noteLostPages() {
    hasLostPages = true
    LostPages.note(fullPath)
  }

  init(
    path: String, mode: Mode, busyTimeoutMilliseconds: Int, fileSystem: String? = nil
  ) throws(StoreError) {
    try SQLiteLibrary.check(opening: path)
    self.path = path
    fullPath = path
    self.mode = mode
    self.busyTimeoutMilliseconds = busyTimeoutMilliseconds
    self.fileSystem = fileSystem
    var flags = SQLITE_OPEN_NOMUTEX
    var name = Self.fileName(path)
    switch mode {
    case .read: flags |= SQLITE_OPEN_READONLY
    case .immutable:
      flags |= SQLITE_OPEN_READONLY | SQLITE_OPEN_URI
      // After two slashes a URI has a host name. Here it is empty.
      name = (path.hasPrefix("/") ? "file://" : "file:") + Self.escaped(path) + "?immutable=1"
    case .write: flags |= SQLITE_OPEN_READWRITE
    case .create: flags |= SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE
    }
    let code = sqlite3_open_v2(name, &handle, flags, fileSystem)
    guard code == SQLITE_OK else {
      let error = failure(code, "open")
      sqlite3_close_v2(handle)
      throw error
    }
    // Only these codes tell a failed sync from other errors. Versions before 3.37 ignore the flag that asks for them.
    sqlite3_extended_result_codes(handle, 1)
    if let name = sqlite3_db_filename(handle, "main") { fullPath = String(cString: name) }
    sqlite3_busy_timeout(handle, Int32(busyTimeoutMilliseconds))
    hypertools_ignore_triggers(handle)
  }

  deinit {
    endIdleRead()
    if canWrite, let knownIndex { finishLog(knownIndex) }
    sqlite3_close_v2(handle)
  }

  /// Copies the log to the database file if no other connection is open. SQLite would do so itself, but would not
  /// report a failed sync.
  private func finishLog(_ index: LogIndex) {
    if LostPages.areNoted(fullPath) { hasLostPages = true }
    if !hasLostPages, file?.lockAlone() == SQLITE_OK { try? CheckpointRoom(database: self, index: index).copyLog() }
    // The log may contain lost pages, so do not let SQLite copy it.
    if hasLostPages { hypertools_keep_log(handle) }
  }

  /// Keeps SQLite from reading a path that begins with `file:` as a URI.
  static func fileName(_ path: String) -> String {
    path.hasPrefix("file:") ? "./" + path : path
  }

  /// Escapes a path for a URI: everything except plain characters becomes `%xx`.
  private static func escaped(_ path: String) -> String {
    var text = ""
    for byte in path.utf8 {
      switch byte {
      case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
        UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "/"), UInt8(ascii: "."), UInt8(ascii: "-"):
        text.unicodeScalars.append(Unicode.Scalar(byte))
      default: text += "%" + Hex.encode([byte])
      }
    }
    return text
  }

  /// Sets how long a statement waits for other connections.
  func wait(milliseconds: Int) {
    busyTimeoutMilliseconds = milliseconds
    sqlite3_busy_timeout(handle, Int32(clamping: milliseconds))
  }

  /// Runs statements without parameters, and ignores any rows.
  func execute(_ sql: String) throws(StoreError) {
    endIdleRead()
    let code = sqlite3_exec(handle, sql, nil, nil, nil)
    guard code == SQLITE_OK else { throw failure(code, "write") }
  }

  /// The first column of the first row as an integer. Nil without rows.
  func integer(_ sql: String) throws(StoreError) -> Int64? {
    let statement = try Statement(sql, in: self)
    guard try statement.step() else { return nil }
    defer { statement.reset() }
    return statement.integer(0)
  }

  /// The first column of all rows as text.
  func texts(_ sql: String) throws(StoreError) -> [String] {
    let statement = try Statement(sql, in: self)
    var texts: [String] = []
    while try statement.step() { texts.append(statement.text(0)) }
    return texts
  }

  func prepare(_ sql: String) throws(StoreError) -> OpaquePointer {
    endIdleRead()
    var statement: OpaquePointer?
    let code = sqlite3_prepare_v3(handle, sql, -1, UInt32(SQLITE_PREPARE_PERSISTENT), &statement, nil)
    guard code == SQLITE_OK, let statement else { throw failure(code, "read") }
    return statement
  }

  var lastInsertedRow: Int64 { sqlite3_last_insert_rowid(handle) }
  /// Number of rows that this connection has changed. A transaction that changes none writes nothing.
  var changeCount: Int32 { sqlite3_total_changes(handle) }
  var isInTransaction: Bool { sqlite3_get_autocommit(handle) == 0 }

  /// A number that changes whenever the content changes that this connection sees, by its own commits or those of
  /// others. Commits of others become visible when a transaction begins.
  var dataVersion: UInt32 {
    var version: UInt32 = 0
    hypertools_data_version(handle, &version)
    return version
  }

  /// SQLite's index of the write-ahead log, once a transaction has run. Nil when there is no shared index.
  var walIndex: LogIndex? {
    if let knownIndex { return knownIndex }
    // Without a write-ahead log, SQLite would create an index that no other connection uses.
    guard mode != .immutable, hasLog, let handle, let index = hypertools_wal_index(handle) else { return nil }
    knownIndex = LogIndex(UnsafeRawPointer(index))
    return knownIndex
  }
  private var knownIndex: LogIndex?

  /// SQLite's files with our methods in between (`files.h`). Nil without a shared index. No transaction may be open when
  /// this is first read.
  var ownFiles: UnsafeMutablePointer<hypertools_files>? {
    guard walIndex != nil else { return nil }
    if let files { return files }
    files = hypertools_own_files(handle)
    files?.pointee.connection = Unmanaged.passUnretained(self).toOpaque()
    files?.pointee.mayCommit = { connection, offset, pageCount in
      guard let database = connection.map({ Unmanaged<Database>.fromOpaque($0).takeUnretainedValue() }),
        let index = database.knownIndex
      else { return 1 }
      let end = offset + Int64(LogFrame.headerSize) + index.pageSize
      return CheckpointRoom(database: database, index: index).keep(end: end, pageCount: pageCount) ? 1 : 0
    }
    return files
  }

  private var hasLog: Bool { (try? texts("PRAGMA journal_mode")) == ["wal"] }

  /// Sets where transactions keep their pages. Returns false, without a change, when another connection is open.
  func setJournal(_ journal: Journal) throws(StoreError) -> Bool {
    // The index is removed together with the log.
    knownIndex = nil
    do throws(StoreError) { try execute("PRAGMA journal_mode = \(journal.rawValue)") } catch {
      guard case .busy = error else { throw error }
      return false
    }
    return true
  }

  /// SQLite's result code for a failed sync.
  private static let failedSync: Int32 = 1034

  /// Converts an SQLite result code to an error, with the message of the connection.
  func failure(_ code: Int32, _ operation: String) -> StoreError {
    let detail =
      handle.flatMap { String(validatingCString: sqlite3_errmsg($0)) } ?? String(cString: sqlite3_errstr(code))
    let system = handle.map { sqlite3_system_errno($0) } ?? 0
    if code == Self.failedSync, canWrite { noteLostPages() }
    if code & 0xff == SQLITE_FULL || code & 0xff == SQLITE_IOERR && (system == ENOSPC || system == EDQUOT) {
      wasDiskFull = true
      return .diskFull(path: path)
    }
    switch code & 0xff {
    case SQLITE_CORRUPT, SQLITE_NOTADB: return .corrupt(path: path, detail: detail)
    case SQLITE_BUSY, SQLITE_LOCKED: return .busy(path: path, timeoutMilliseconds: busyTimeoutMilliseconds)
    case SQLITE_READONLY where code == 1032:
      return .readOnly(path: path, detail: "it was moved, replaced or removed after it had been opened")
    case SQLITE_READONLY, SQLITE_PERM: return .readOnly(path: path, detail: detail)
    case SQLITE_IOERR where system == EROFS || system == EACCES: return .readOnly(path: path, detail: detail)
    case SQLITE_IOERR where [522, 8202, 8458].contains(code):  // short read, bad data, damaged file system
      return .corrupt(path: path, detail: detail)
    case SQLITE_CANTOPEN where system == ENOENT && access(path, F_OK) != 0: return .missing(path: path)
    case SQLITE_CANTOPEN where system == ENOENT:  // one of the files beside the database, which reading needs too
      return .readOnly(path: path, detail: "SQLite cannot create its auxiliary files in the same folder")
    case SQLITE_CANTOPEN where system == EROFS || system == EACCES: return .readOnly(path: path, detail: detail)
    case SQLITE_IOERR where system != 0, SQLITE_CANTOPEN where system != 0:
      return .system(path: path, operation: operation, detail: "\(detail) (\(String(cString: strerror(system))))")
    default: return .system(path: path, operation: operation, detail: "\(detail) (SQLite code \(code))")
    }
  }
}
