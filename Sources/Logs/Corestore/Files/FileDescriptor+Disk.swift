internal import CStatx
import Glibc
package import SystemPackage

/// What it takes to get large files onto a disk, and to know that they are there.
extension FileDescriptor {
  /// Writes bytes, and lets the disk begin with them every few megabytes. Otherwise the final sync would wait for all.
  package func writeAhead(_ bytes: ArraySlice<UInt8>, at offset: UInt64) throws {
    try writeAll(toAbsoluteOffset: Int64(offset), bytes)
    let step: UInt64 = 4 << 20
    let (start, end) = (offset / step * step, (offset + UInt64(bytes.count)) / step * step)
    if end > start { beginWriting(start..<end) }
  }

  /// Lets the disk begin with what was written. This only saves time: ``sync()`` still reports every failure.
  package func beginWriting(_ range: Range<UInt64> = 0..<0) {
    _ = hypertools_begin_writing(rawValue, Int64(range.lowerBound), Int64(range.count))
  }

  /// Waits until a file or the names in a folder are on disk, if the file system knows such a thing.
  package func sync() throws {
    try Self.call(ignoring: [EINVAL, ENOTSUP]) { fsync(rawValue) }
  }

  /// Gives a file its size, and takes the space for it where the file system can promise that.
  package func reserve(_ byteCount: UInt64) throws {
    try allocate(byteCount)
    try resize(to: Int64(clamping: byteCount))
  }

  /// Only takes the space, and leaves the size as it is.
  package func allocate(_ byteCount: UInt64) throws {
    guard byteCount > 0 else { return }
    try Self.call(ignoring: [EOPNOTSUPP, ENOSYS]) { hypertools_allocate(rawValue, Int64(clamping: byteCount)) }
  }

  /// Makes this empty file share the blocks of another one; false where the file system cannot.
  package func clone(_ source: FileDescriptor) -> Bool { hypertools_clone(rawValue, source.rawValue) == 0 }

  /// Whether a copy of this file in a folder would take no space.
  package func clones(into folder: String) -> Bool {
    let trial = FileDescriptor(rawValue: hypertools_open_unnamed(folder))
    guard trial.rawValue >= 0 else { return false }
    defer { try? trial.close() }
    return trial.clone(self)
  }

  /// Makes a system call, again after a signal.
  package static func call(ignoring harmless: [Int32] = [], _ body: () -> Int32) throws {
    while body() < 0 {
      let code = errno
      if harmless.contains(code) { return }
      if code != EINTR { throw Errno(rawValue: code) }
    }
  }
}

extension StoreError {
  /// Runs `body`, and names the file in an error of the system.
  package static func telling<R>(_ operation: String, _ path: String, _ body: () throws -> R) throws -> R {
    do { return try body() } catch let error as Errno {
      if [ENOSPC, EDQUOT].contains(error.rawValue) { throw diskFull(path: path) }
      throw system(path: path, operation: operation, detail: "\(error)")
    }
  }
}
