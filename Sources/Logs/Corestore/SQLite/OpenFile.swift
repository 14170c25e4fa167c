internal import CSQLite

struct OpenFile {
  private let file: UnsafeMutablePointer<sqlite3_file>

  init?(_ file: UnsafeMutablePointer<sqlite3_file>?) {
    guard let file else { return nil }
    self.file = file
  }

  private var methods: sqlite3_io_methods { file.pointee.pMethods.pointee }

  func read(_ bytes: UnsafeMutableRawBufferPointer, at offset: Int64) -> Int32 {
    methods.xRead(file, bytes.baseAddress, Int32(bytes.count), offset)
  }

  func write(_ bytes: UnsafeRawBufferPointer, at offset: Int64) -> Int32 {
    methods.xWrite(file, bytes.baseAddress, Int32(bytes.count), offset)
  }

  var size: Int64? {
    var size: Int64 = 0
    return methods.xFileSize(file, &size) == SQLITE_OK ? size : nil
  }

  func truncate(to size: Int64) -> Int32 { methods.xTruncate(file, size) }

  /// Waits until all written bytes are on disk.
  func sync() -> Int32 { methods.xSync(file, SQLITE_SYNC_NORMAL) }

  /// Takes the shared lock of every connection that uses the database. No other connection can then lock it
  /// exclusively.
  func lockShared() -> Int32 { methods.xLock(file, SQLITE_LOCK_SHARED) }

  /// Takes the exclusive lock. Even if that fails, it keeps new connections out until the file is closed.
  func lockAlone() -> Int32 { methods.xLock(file, SQLITE_LOCK_EXCLUSIVE) }
}
