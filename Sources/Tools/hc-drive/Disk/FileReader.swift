import Corestore
import Glibc
import SystemPackage
import ToolKit

/// Reads a file in blocks for a drive.
final class FileReader {
  private let descriptor: Int32
  private let path: String
  private let stamp: FileStamp
  private let blockByteCount: Int

  /// Files from this size on get larger blocks: fewer of them to prove and to ask for.
  static let largeByteCount = 64 << 20
  static let largeBlockByteCount = 1 << 20

  convenience init(_ path: String, _ stamp: FileStamp? = nil) throws(ToolError) {
    try self.init(descriptor: open(path, O_RDONLY | O_CLOEXEC), path, stamp)
  }

  /// Reads standard input from where it is. It can be a socket, which has no path to open.
  static func standardInput() throws(ToolError) -> FileReader {
    Messages.awaitTyping()
    return try FileReader(descriptor: dup(0), "standard input", nil)
  }

  private init(descriptor: Int32, _ path: String, _ stamp: FileStamp?) throws(ToolError) {
    self.descriptor = descriptor
    guard descriptor >= 0 else { throw .system("cannot read \(path)", errno) }
    var status = stat()
    fstat(descriptor, &status)
    self.path = path
    self.stamp = stamp ?? FileStamp(status)
    blockByteCount = status.st_size >= Self.largeByteCount ? Self.largeBlockByteCount : 1 << 16
  }

  deinit { close(descriptor) }

  /// Waits until the file is on disk, so that a store never remembers more of it than a power failure leaves.
  func sync() throws(ToolError) {
    guard fsync(descriptor) != 0, ![EINVAL, EROFS, ENOTSUP].contains(errno) else { return }
    throw .system("cannot read \(path)", errno)
  }

  /// Returns the next block; nil at the end.
  func next() throws(ToolError) -> [UInt8]? {
    var block = [UInt8](repeating: 0, count: blockByteCount)
    let count: Int
    do { count = try block.withUnsafeMutableBytes { try FileDescriptor(rawValue: descriptor).fill($0) } } catch {
      throw .system("cannot read \(path)", error.systemCode)
    }
    if count > 0 { return count == blockByteCount ? block : Array(block[..<count]) }
    var status = stat()
    guard fstat(descriptor, &status) == 0, FileStamp(status) == stamp || status.st_mode & S_IFMT != S_IFREG else {
      throw ToolError(.temporary, "\(path) changed while it was read", hint: "run it again")
    }
    return nil
  }
}
