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
  /// The checksum of all frames up to the newest one.
  var checksum: (UInt32, UInt32) { (word(24), word(28)) }
  /// Number of frames, from the first on, that were copied to the database file.
  var copied: UInt32 { word(96) }
  /// Whether the whole log was copied, so that the next writer may restart it.
  var isCopied: Bool { copied == length }

  /// The mark of one of the five locks for reading: its holders may need the frames up to there.
  func mark(ofReader lock: Int32) -> UInt32 { word(100 + 4 * lock) }

  private func word(_ offset: Int32) -> UInt32 { hypertools_wal_word(memory, offset) }
}
