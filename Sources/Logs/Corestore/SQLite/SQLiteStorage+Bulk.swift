extension SQLiteStorage {
  // MARK: Bypassing the write-ahead log

  /// Makes the next transactions write each page only once, directly to the database file instead of first to the
  /// write-ahead log. It does so only if the store has no logs yet and no other process has it open. Others cannot read
  /// during such a transaction, which the write-ahead log would allow.
  ///
  /// - Returns: whether the mode is on. The caller must then call ``endBulk()``.
  func beginBulk() throws -> Bool {
    precondition(transaction == nil, "a transaction is open")
    try checkFiles()
    guard try database.integer("SELECT 1 FROM cores LIMIT 1") == nil else { return false }
    // Removing the journal commits such a transaction, so the directory must be synced too.
    try set(.extra)
    isInBulk = try database.setJournal(.rollback)
    if !isInBulk { try set(options.durability == .full ? .full : .normal) }
    forgetState()
    return isInBulk
  }

  /// Turns the write-ahead log on again. If another process has opened the store meanwhile, that process does it.
  func endBulk() {
    guard isInBulk else { return }
    isInBulk = false
    _ = try? database.setJournal(.log)
    try? set(options.durability == .full ? .full : .normal)
    forgetState()
  }

  // MARK: Syncing

  /// How often the connection waits for the disk.
  enum Synchronous: String {
    case normal = "NORMAL"
    case full = "FULL"
    case extra = "EXTRA"
  }

  func set(_ new: Synchronous) throws(StoreError) {
    guard new != synchronous else { return }
    try database.execute("PRAGMA synchronous = \(new.rawValue)")
    synchronous = new
  }
}
