internal import CSQLite

/// The index of the write-ahead log that SQLite keeps in memory shared by all connections (sqlite.org/walformat.html,
/// 2.1).
struct LogIndex {
  private let memory: UnsafeRawPointer

  init(_ memory: UnsafeRawPointer) { self.memory = memory }

  /// Identifies the current state of the database.
  var stamp: CommitStamp { CommitStamp(memory) }
  /// Number of frames in the log. A page that was written several times counts each time.
  var length: UInt32 { word(16) }
  var pageCount: UInt32 { word(20) }
  /// The bytes of a page. The index has them only from the first commit on; until then, this is SQLite's default.
  var pageSize: Int64 {
    let size = withUnsafeBytes(of: word(12)) { Int64($0.load(fromByteOffset: 2, as: UInt16.self)) }
    return size == 0 ? 4_096 : size == 1 ? 1 << 16 : size
  }
  /// The checksum of all frames up to the newest one.
  var checksum: (UInt32, UInt32) { (word(24), word(28)) }
  /// Number of frames, from the first on, that were copied to the database file.
  var copied: UInt32 { word(96) }
  /// Whether the whole log was copied, so that the next writer may restart it.
  var isCopied: Bool { copied == length }

  /// The mark of one of the five locks for reading: its holders may need the frames up to there.
  func mark(ofReader lock: Int32) -> UInt32 { word(100 + 4 * lock) }

  /// The offset in the log's file at which a frame ends. The first one has number 1.
  func end(ofFrame number: UInt32) -> Int64 {
    Int64(LogFrame.logHeaderSize) + Int64(number) * (Int64(LogFrame.headerSize) + pageSize)
  }

  private func word(_ offset: Int32) -> UInt32 { hypertools_wal_word(memory, offset) }
}
