internal import CSQLite

#if canImport(Glibc)
internal import Glibc
#endif

extension Database {
  /// The locks that coordinate the users of the log (sqlite.org/walformat.html, 2.1.3). They belong to the connection,
  /// and end with the process.
  enum LogLock {
    /// Held by the connection that appends to the log. Only its holder can restart the log.
    case writer
    /// Held while pages are copied from the log to the database file.
    case copier
    /// The locks of all connections that read in the log.
    case readers

    fileprivate var first: Int32 {
      switch self {
      case .writer: 0
      case .copier: 1
      case .readers: 4
      }
    }

    fileprivate var count: Int32 { self == .readers ? 4 : 1 }
  }

  /// Takes a lock if it becomes free before `end`. Tries at least once. No transaction may be open, unless it holds
  /// another lock.
  func lock(_ lock: LogLock, until end: ContinuousClock.Instant = .now) -> Bool {
    while hypertools_wal_lock(handle, lock.first, lock.count) != SQLITE_OK {
      guard ContinuousClock.now < end else { return false }
      usleep(500)
    }
    return true
  }

  /// Whether another connection holds a lock. No transaction may be open.
  func isLocked(_ lock: LogLock) -> Bool {
    let code = hypertools_wal_lock(handle, lock.first, lock.count)
    if code == SQLITE_OK { unlock(lock) }
    return code & 0xff == SQLITE_BUSY
  }

  func unlock(_ lock: LogLock) { hypertools_wal_unlock(handle, lock.first, lock.count) }

  /// Copies pages from the log to the database file, as many as the readers allow. The caller must keep others from
  /// writing meanwhile, see ``Checkpoint``.
  func copyLog() throws(StoreError) {
    endIdleRead()
    let code = sqlite3_wal_checkpoint_v2(handle, "main", SQLITE_CHECKPOINT_PASSIVE, nil, nil)
    // Busy means that another program is copying.
    guard code == SQLITE_OK || code & 0xff == SQLITE_BUSY else { throw failure(code, "write") }
  }

  /// Truncates a log that was copied, unless readers still use it. The caller must hold the writer's lock.
  ///
  /// - Returns: whether the file is empty.
  func truncateLog() -> Bool {
    guard let files = ownFiles else { return false }
    let patience = busyTimeoutMilliseconds
    // The caller has waited for readers already. This is for those that began while the log was copied.
    wait(milliseconds: min(patience, 50))
    files.pointee.isWriter = 1
    defer {
      files.pointee.isWriter = 0
      wait(milliseconds: patience)
    }
    return sqlite3_wal_checkpoint_v2(handle, "main", SQLITE_CHECKPOINT_TRUNCATE, nil, nil) == SQLITE_OK
  }

  /// Waits until all pages in the log are on disk. Pages that are no longer in the log were synced to the database file
  /// before their removal.
  func syncLog() throws(StoreError) {
    guard let code = log?.sync(), code != SQLITE_OK else { return }
    throw failure(code, "sync")
  }

  var file: OpenFile? { OpenFile(hypertools_file(handle)) }
  /// The write-ahead log, or the rollback journal of a transaction without one.
  var log: OpenFile? { OpenFile(hypertools_log(handle)) }

  /// Keeps other connections from locking the database exclusively, which they must do to remove its log, until this
  /// connection closes. Has no effect on a file system without locks.
  func hold() throws(StoreError) {
    let end = ContinuousClock.now + .milliseconds(busyTimeoutMilliseconds)
    while let code = file?.lockShared(), code & 0xff == SQLITE_BUSY {
      // Connections hold the exclusive lock only briefly.
      guard ContinuousClock.now < end else { throw failure(code, "lock") }
      usleep(1_000)
    }
  }
}
