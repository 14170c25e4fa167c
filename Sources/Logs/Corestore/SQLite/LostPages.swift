internal import CSQLite

#if canImport(Glibc)
internal import Glibc
#endif

/// Writes pages again that a failed sync may have lost.
///
/// When the system cannot write a page to the disk, only the next sync of its file fails. From then on the page counts
/// as written, and later syncs succeed, although the page exists only in memory until the system needs that memory. So
/// no commit after such a failure is safe, even if its own sync succeeds, until all pages have been written again that
/// may not be on disk: those in the write-ahead log, and those copied from there to the database file. Earlier pages
/// are safe, because they were synced before the log restarted.
///
/// The checksums of the log reveal a page that has been lost from memory too.
///
/// The system reports the failure once for each open file, so a process that opens the store later would not learn of
/// it. A file beside the database therefore marks that pages may be lost. The mark need not survive a restart of the
/// machine: then only the data on the disk counts, and SQLite uses the log up to its first damaged frame.
struct LostPages {
  let database: Database

  /// The path of the file that warns other processes.
  private static func mark(_ database: String) -> String { database + "-unsynced" }

  /// Whether a process has marked that a database may have lost pages.
  static func areNoted(_ database: String) -> Bool { access(mark(database), F_OK) == 0 }

  static func note(_ database: String) {
    let descriptor = open(mark(database), O_WRONLY | O_CREAT | O_CLOEXEC, 0o600)
    if descriptor >= 0 { close(descriptor) }
  }

  /// Writes all these pages again, and keeps others from writing meanwhile. No transaction may be open.
  ///
  /// - Throws: `StoreError.system` when the disk fails again, `StoreError.corrupt` when a page is lost.
  func restore() throws(StoreError) {
    let end = ContinuousClock.now + .milliseconds(database.busyTimeoutMilliseconds)
    guard let index = database.walIndex, let file = database.file, let log = database.log else { return }
    guard database.lock(.writer, until: end) else { throw busy }
    defer { database.unlock(.writer) }
    guard database.lock(.copier, until: end) else { throw busy }
    defer { database.unlock(.copier) }
    let copied = try rewrite(log, index)
    try check(log.sync())
    try rewrite(file, from: log, copied)
    try check(file.sync())
    unlink(Self.mark(database.fullPath))
  }

  private var busy: StoreError {
    .busy(path: database.path, timeoutMilliseconds: database.busyTimeoutMilliseconds)
  }

  private func check(_ code: Int32) throws(StoreError) {
    guard code == SQLITE_OK else { throw database.failure(code, "sync") }
  }

  private func gone(_ frame: UInt32) -> StoreError {
    .corrupt(
      path: database.path + "-wal",
      detail:
        "a disk failure has lost page \(frame) of this file; stop all processes that use the "
        + "store, then start them again to continue with the undamaged data")
  }

  /// Writes the committed part of the log again, and an end mark after it. Otherwise a failed commit, which is complete
  /// in the log, would reappear after a crash.
  ///
  /// - Returns: the newest frame of each page that was copied to the database file.
  private func rewrite(_ log: OpenFile, _ index: LogIndex) throws(StoreError) -> [UInt32: LogFrame] {
    let end = [UInt8](repeating: 0, count: LogFrame.headerSize)
    guard index.length > 0 else {
      try check(end.withUnsafeBytes { log.write($0, at: Int64(LogFrame.logHeaderSize)) })
      return [:]
    }
    var header = [UInt8](repeating: 0, count: LogFrame.logHeaderSize)
    guard header.withUnsafeMutableBytes({ log.read($0, at: 0) }) == SQLITE_OK,
      var reader = LogFrame.Reader(header: header)
    else { throw gone(0) }
    try check(header.withUnsafeBytes { log.write($0, at: 0) })
    var copied: [UInt32: LogFrame] = [:]
    var bytes = [UInt8](repeating: 0, count: reader.frameSize)
    for number in 1...index.length {
      let offset = reader.offset(number)
      guard bytes.withUnsafeMutableBytes({ log.read($0, at: offset) }) == SQLITE_OK, let page = reader.page(bytes)
      else { throw gone(number) }
      try check(bytes.withUnsafeBytes { log.write($0, at: offset) })
      if number <= index.copied, page <= index.pageCount { copied[page] = LogFrame(offset: offset, size: bytes.count) }
    }
    guard reader.checksum == index.checksum else { throw gone(index.length) }
    try check(end.withUnsafeBytes { log.write($0, at: reader.offset(index.length + 1)) })
    return copied
  }

  /// Copies pages to the database file again.
  private func rewrite(_ file: OpenFile, from log: OpenFile, _ pages: [UInt32: LogFrame]) throws(StoreError) {
    for (page, frame) in pages.sorted(by: { $0.key < $1.key }) {
      var bytes = [UInt8](repeating: 0, count: frame.pageSize)
      try check(bytes.withUnsafeMutableBytes { log.read($0, at: frame.pageOffset) })
      try check(bytes.withUnsafeBytes { file.write($0, at: Int64(page - 1) * Int64(frame.pageSize)) })
    }
  }
}
