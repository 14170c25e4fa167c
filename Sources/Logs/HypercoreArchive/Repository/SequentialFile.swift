internal import Corestore
internal import Glibc
internal import Pipelines
internal import SystemPackage

/// Writes a new file in the one way that every file system allows: opened once, and from its first byte to its last.
enum SequentialFile {
  /// How much of the file may be in the system's cache, out of which a large model would push everything else.
  private static let cachedByteCount: UInt64 = 32 << 20

  /// Writes on another thread, while `produce` reads and hashes on this one. Returns when the file is on disk.
  ///
  /// - Parameter size: the expected size, so that a full disk shows at once; 0 if it is unknown.
  static func write<R>(to path: String, size: UInt64, _ produce: (@escaping LargeFile.Sink) throws -> R) throws -> R {
    let file = try Repository.makeFile(path)
    // A remote file system may report a failure only when the file is closed.
    return try BackupError.naming("write", path) {
      try file.closeAfter {
        try file.allocate(size)
        let result = try pipe(to: file, produce)
        try file.sync()
        posix_fadvise(file.rawValue, 0, 0, POSIX_FADV_DONTNEED)
        return result
      }
    }
  }

  private static func pipe<R>(to file: FileDescriptor, _ produce: (@escaping LargeFile.Sink) throws -> R) throws -> R {
    var offset: UInt64 = 0
    var thread: Pipeline<ArraySlice<UInt8>>? = Pipeline(limit: 8) { bytes in
      try file.writeAhead(bytes, at: offset)
      let start = exchange(&offset, with: offset + UInt64(bytes.count))
      guard case let window = start / cachedByteCount, window > 0, offset / cachedByteCount > window else { return }
      posix_fadvise(file.rawValue, Int((window - 1) * cachedByteCount), Int(cachedByteCount), POSIX_FADV_DONTNEED)
    }
    // The thread must end before the file is closed, even if `produce` keeps its sink.
    defer { thread = nil }
    let result = try produce { try thread?.submit($0) }
    try thread?.drain()
    return result
  }
}
