internal import CSQLite

/// A read transaction that stays open in SQLite between the reads of its caller.
///
/// Beginning and ending a transaction takes longer than reading a row. So a finished read transaction goes idle: it
/// releases its lock on the write-ahead log, and keeps its place in it. Other connections can then copy the log and
/// restart it. ``CommitStamp`` shows whether there was a commit since.
///
/// * A single read can run without the lock. Its result counts only if the stamp is still the same *afterwards*. The
///   pages that such a read needs are not overwritten before the stamp has changed: a log gets another header before it
///   starts again, and pages are copied to the database file only while the reader finds them in the log. After a
///   change, SQLite drops the pages that it has read.
/// * Any other read takes the lock again first. The lock protects as much of the log as its mark says. Another
///   connection may have moved the mark meanwhile; then a new transaction begins.
///
/// Every other use of the connection ends the idle transaction first.
extension Database {
  /// Whether a read transaction is idle. SQLite ends it by itself after some errors.
  var hasIdleRead: Bool { isReadOpen && ownFiles?.pointee.lock != 0 }

  /// Lets the open read transaction go idle.
  ///
  /// - Parameter keepsLock: for a caller that will read again at once.
  /// - Returns: false when the transaction must be ended instead.
  func makeIdle(keepsLock: Bool) -> Bool {
    guard let files = ownFiles, keepsLock || hypertools_return_lock(handle, files) != 0 else { return false }
    isReadOpen = true
    return true
  }

  /// Gives back the lock that an idle transaction has kept.
  func returnIdleLock() {
    guard isReadOpen, let files = ownFiles else { return }
    if hypertools_return_lock(handle, files) == 0 { endIdleRead() }
  }

  /// Continues the idle transaction, with its lock.
  ///
  /// - Parameter stamp: the state of the database that the transaction sees.
  /// - Returns: false when there is none, or when it may no longer see what it saw.
  func continueIdleRead(_ stamp: CommitStamp, _ index: LogIndex) -> Bool {
    guard hasIdleRead, let files = ownFiles, index.stamp == stamp else { return false }
    if files.pointee.isBack != 0 {
      // Reader 0 needs no frame of the log, and has no mark.
      let reader = files.pointee.lock - Int32(hypertools_first_reader)
      // Once everything is copied, a new transaction does without the log, which can then restart.
      guard reader == 0 || !index.isCopied, hypertools_retake_lock(handle, files) != 0 else { return false }
      guard index.stamp == stamp, reader == 0 || index.mark(ofReader: reader) <= index.length else { return false }
    }
    isReadOpen = false
    return true
  }

  /// Ends the idle transaction, if there is one.
  func endIdleRead() {
    guard isReadOpen else { return }
    isReadOpen = false
    sqlite3_exec(handle, "COMMIT", nil, nil, nil)
  }

  /// Runs the statement that begins a write transaction, without a lock for reading; see `files.h`.
  func beginWrite(_ statement: borrowing Statement) throws(StoreError) {
    guard let files = ownFiles else { return try statement.run() }
    if files.pointee.log == nil { hypertools_own_log(handle, files) }
    // If it takes more attempts, another process writes all the time, or all locks are in use.
    files.pointee.attempts = 10
    defer { files.pointee.attempts = 0 }
    do throws(StoreError) { try statement.run() } catch {
      // Until the lock for writing is taken, the first page may be overwritten while it is read.
      guard case .corrupt = error else { throw error }
      files.pointee.attempts = 0
      try statement.run()
    }
  }
}
