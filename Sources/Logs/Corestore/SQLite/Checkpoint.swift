#if canImport(Glibc)
internal import Glibc
#endif

/// Copies pages from the write-ahead log to the database file, so that the log can restart from its beginning.
///
/// SQLite would do this itself after a commit, while others write. From 3.7.0 to 3.51.2 it can lose commits that way:
/// `sqlite3WalCheckpoint` reads the length of the log, and then `walCheckpoint` reads how much of it was copied. If
/// everything was copied, a writer may restart the log between the two reads. The pages it then writes count as copied,
/// so no reader looks for them in the log, and they are overwritten. Two rules prevent this with any version:
///
/// 1. Only the holder of the writer's lock copies pages. The log restarts only in `walRestartHdr`, which only that
///    holder runs. SQLite's modes FULL, RESTART and TRUNCATE take the same lock, but continue as PASSIVE without it
///    when the busy handler gives up. So this code takes the lock itself before a PASSIVE checkpoint, which needs none.
/// 2. A writer that finds everything copied, and so may restart the log, keeps all others from copying until it has
///    committed; see ``SQLiteStorage/beginWrite(_:)``. This protects against other programs that run their own
///    checkpoints.
///
/// Two such programs can still cause the error between themselves. When the last connection to a database closes, it
/// copies the remaining pages under an exclusive lock on the database file, so no other connection can be open.
///
/// Readers never wait for any of this. Writers wait while pages are copied, and also for readers that still use the
/// log: the longer the log, the longer that wait may be. So the length of the log stays in proportion to the duration
/// of one read, however many readers there are.
struct Checkpoint {
  /// Decides when the log has become too long.
  struct Gauge {
    /// Number of pages in the log at which it is due to restart.
    var limit: UInt32 = 8192
    private var seen: UInt32 = 0
    private var next: UInt32 = 0
    private var syncCount = 0

    /// Syncing a file that has grown takes nearly twice as long as syncing one that was overwritten. So a log of small
    /// commits restarts after this many syncs, which costs three more.
    static let syncLimit = 256

    /// Whether a log of this length must be copied now. After an attempt the log has to grow before the next one.
    mutating func isDue(_ length: UInt32, isSynced: Bool) -> Bool {
      if length < seen { (next, syncCount) = (0, 0) }
      seen = length
      if isSynced { syncCount += 1 }
      guard length >= next, length >= limit || syncCount >= Self.syncLimit else { return false }
      next = length + max(length / 2, 1)
      return true
    }

    /// How long writers may wait for the readers that use the log.
    func patience(_ length: UInt32, busyTimeoutMilliseconds: Int) -> Duration {
      .milliseconds(min(50 * Int(length) / Int(limit), busyTimeoutMilliseconds / 4))
    }
  }

  let database: Database
  let index: LogIndex

  /// Copies as many pages as possible, and waits for readers that use the log. No transaction may be open.
  ///
  /// - Parameter whenCopied: runs if all pages were copied, before anybody can write again. The database file alone is then
  ///   the newest state, on disk, and no reader has an earlier one.
  func run(patience: Duration, whenCopied: () -> Void = {}) throws(StoreError) {
    let start = ContinuousClock.now
    let end = start + patience
    // Do not wait longer for other writers than any write transaction does.
    let own = start + .milliseconds(database.busyTimeoutMilliseconds)
    guard database.lock(.writer, until: min(end, own)) else { return }
    defer { database.unlock(.writer) }
    while true {
      try CheckpointRoom(database: database, index: index).copyLog()
      // Once everything is copied, new readers no longer use the log. So only wait for those that began before.
      if index.isCopied, database.lock(.readers) {
        database.unlock(.readers)
        break
      }
      guard ContinuousClock.now < end else { break }
      usleep(500)
    }
    if index.isCopied { whenCopied() }
  }
}
