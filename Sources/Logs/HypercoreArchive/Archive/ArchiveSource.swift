import Corestore
internal import Glibc
import SystemPackage

/// Data that can be read at any position.
public protocol ArchiveSource: AnyObject {
  /// The number of bytes.
  var size: UInt64 { get }
  /// Fills a buffer with the bytes from `offset` on. The caller asks only for existing bytes.
  func read(at offset: UInt64, into buffer: UnsafeMutableRawBufferPointer) throws
}

final class FileSource: ArchiveSource {
  private let path: String
  private let descriptor: Int32
  let size: UInt64

  init(path: String) throws(ArchiveError) {
    self.path = path
    let descriptor = open(path, O_RDONLY | O_CLOEXEC)
    guard descriptor >= 0 else { throw .system(path: path, operation: "open", code: errno) }
    let end = lseek(descriptor, 0, SEEK_END)
    let code = errno
    self.descriptor = descriptor
    size = UInt64(max(0, end))
    if end < 0 { throw .system(path: path, operation: "seek in", code: code) }
  }

  deinit { close(descriptor) }

  func read(at offset: UInt64, into buffer: UnsafeMutableRawBufferPointer) throws {
    let count: Int
    do { count = try FileDescriptor(rawValue: descriptor).fill(buffer, from: offset) } catch {
      throw ArchiveError.system(path: path, operation: "read", code: error.systemCode)
    }
    if count < buffer.count { throw ArchiveError.truncated(offset: offset + UInt64(count), part: "the file") }
  }
}
