extension SQLiteStorage {
  // MARK: Durability

  public var isDurable: Bool {
    guard let index = database.walIndex else { return true }
    return !database.hasLostPages && durable == index.stamp
  }

  public func makeDurable() throws {
    try checkBeginning()
    try restoreLostPages()
    // Read before the sync: later commits may be on disk too, but need not be.
    guard let stamp = database.walIndex?.stamp, stamp != durable else { return }
    do { try database.syncLog() } catch {
      // Writing all pages again makes up for the failed sync.
      guard database.hasLostPages else { throw error }
      try restoreLostPages()
    }
    durable = stamp
  }

  /// Repairs the effects of a failed sync. Until then no commit is safe.
  func restoreLostPages() throws {
    guard database.hasLostPages else { return }
    try LostPages(database: database).restore()
    database.hasLostPages = false
  }

  // MARK: The write-ahead log

  /// Copies the log when it has become too long, so that it can restart.
  func shortenLog() {
    guard let length = database.walIndex?.length, gauge.isDue(length, isSynced: synchronous != .normal) else { return }
    copyLog(patience: gauge.patience(length, busyTimeoutMilliseconds: options.busyTimeoutMilliseconds))
  }

  /// Copies the log to the database file as far as possible now. Errors are ignored, because they affect no commit: the
  /// next call tries again.
  func copyLog(patience: Duration, whenCopied: () -> Void = {}) {
    guard let index = database.walIndex else { return }
    // Another process may have met a failed sync.
    if LostPages.areNoted(database.fullPath) { database.hasLostPages = true }
    try? restoreLostPages()
    guard !database.hasLostPages else { return }
    try? Checkpoint(database: database, index: index).run(patience: patience, whenCopied: whenCopied)
  }

  /// Copies the log, and truncates its file. Returns false if readers, writers or the disk have prevented that.
  @discardableResult
  func emptyLog(patience: Duration) -> Bool {
    var isEmpty = false
    copyLog(patience: patience) { isEmpty = database.truncateLog() }
    return isEmpty
  }

  // MARK: Names

  /// Checks that the names of the store still lead to the open files.
  ///
  /// - Throws: ``StoreUnavailable``.
  func checkFiles() throws(StoreUnavailable) {
    if let path = names.missing() { throw .moved(path) }
  }

  // MARK: Reading without write permission

  /// Starts to read with locks if a writer has appeared since an unused file was opened without them.
  func joinWriters() throws {
    if database.mode == .immutable, Self.isShared(database.fullPath) { try replace(Self.open(directory, options)) }
  }

  /// Checks that the data read without locks is consistent: no writer that appeared meanwhile has copied pages to the
  /// database file.
  func checkStillness() throws(StoreUnavailable) {
    guard database.mode == .immutable, Self.isShared(database.fullPath), names.hasChangedDatabase else { return }
    throw .changed(database.path)
  }
}
