internal import CStatx
internal import Glibc

/// The disk space that the next checkpoint needs, for the pages that the database file has no space for yet.
///
/// Without it, a full disk would keep the write-ahead log from ever restarting, and nothing could be deleted. So the log's
/// file keeps that space behind its last frame, and gives it up for the checkpoint. Space beyond the end of a file does not
/// change its content, and goes when the file does.
///
/// All of this needs the writer's lock, or the exclusive lock on the database.
struct CheckpointRoom {
  let database: Database
  let index: LogIndex

  /// The most bytes by which the database file grows on the disk when the log is copied up to the offset `end`.
  private func need(end: Int64, pageCount: UInt32) -> Int64 {
    var file = stat()
    guard database.fileSystem == nil, stat(database.fullPath, &file) == 0 else { return 0 }
    // Holes count, too: see ``FreePages``.
    let lacking = max(Int64(pageCount) * index.pageSize, Int64(file.st_size)) - Int64(file.st_blocks) * 512
    return max(0, min(lacking, end - index.end(ofFrame: index.copied)))
  }

  /// Takes the space for a log that ends at the offset `end`. Returns false if the disk lacks it.
  @discardableResult
  func keep(end: Int64, pageCount: UInt32) -> Bool {
    let start = max(end, Int64(Room.taken(by: database.fullPath + "-wal")))
    let count = end + need(end: end, pageCount: pageCount) - start
    guard count > 0 else { return true }
    // SQLite has no locks on this file that closing it would drop.
    let log = open(database.fullPath + "-wal", O_RDWR | O_NOFOLLOW | O_CLOEXEC)
    guard log >= 0 else { return true }
    defer { close(log) }
    // A file system that cannot keep space must still take commits.
    return hypertools_allocate_part(log, start, count) == 0 || (errno != ENOSPC && errno != EDQUOT)
  }

  /// Copies the log as ``Database/copyLog()`` does. The space is given up as late as possible, since others could take it.
  func copyLog() throws(StoreError) {
    guard database.fileSystem == nil else { return try database.copyLog() }
    if try fits() {
      if index.isCopied { release(from: .max) }
      return
    }
    let end = index.end(ofFrame: index.length)
    // Readers may keep a part from being copied.
    defer { keep(end: end, pageCount: index.pageCount) }
    release(from: .max)
    if try fits() { return }
    // The rest of the space holds frames from before the log's restart. Without a sync, a power failure could leave the
    // old header with only the first of them, which would undo later commits.
    try database.syncLog()
    release(from: end)
    try database.copyLog()
  }

  /// Copies the log, and returns false if the disk lacks the space.
  private func fits() throws(StoreError) -> Bool {
    do throws(StoreError) { try database.copyLog() } catch {
      // After a failed sync, another attempt would only seem to succeed: see ``LostPages``.
      guard case .diskFull = error, !database.hasLostPages else { throw error }
      return false
    }
    return true
  }

  /// Gives up the space of the log's file from an offset on, or from its end if that comes first.
  private func release(from offset: Int64) {
    // Only through SQLite's descriptor: by now, the name may lead to the log of another store.
    guard let log = database.log, let size = log.size else { return }
    if offset < size || Room.taken(by: database.fullPath + "-wal") > size + index.pageSize {
      _ = log.truncate(to: min(offset, size))
    }
  }
}
