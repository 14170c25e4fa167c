import Corestore
import Glibc
import Hyperdrive
import Models
import SystemPackage
import ToolKit

/// Reads a file in blocks for a drive.
final class FileReader {
  let descriptor: FileDescriptor
  let path: String
  /// What the file was like when it was opened.
  let status: stat

  convenience init(_ path: String) throws {
    let descriptor = try attempt("cannot read \(path)") {
      try FileDescriptor.open(path, .readOnly, options: .closeOnExec)
    }
    try self.init(descriptor, path)
  }

  /// - Throws: `VanishedFile` when no regular file has the name.
  convenience init(_ name: String, in folder: OpenFolder, followsLink: Bool = false) throws {
    let path = "\(folder.path)/\(name)"
    let descriptor = try attempt("cannot read \(path)") {
      // Something that waits for a writer can have taken the name.
      do { return try folder.open(name, O_RDONLY | O_NONBLOCK | (followsLink ? 0 : O_NOFOLLOW)) } catch Errno
        .noSuchFileOrDirectory
      {
        throw VanishedFile()
      }
    }
    try self.init(descriptor, path)
    guard status.isRegular else { throw VanishedFile() }
  }

  /// Reads standard input from where it is. It can be a socket, which has no path to open.
  static func standardInput() throws -> FileReader {
    Messages.awaitTyping()
    return try FileReader(
      attempt("cannot read standard input") { try FileDescriptor.standardInput.duplicate() }, "standard input")
  }

  /// Takes over an open file.
  init(_ descriptor: FileDescriptor, _ path: String) throws {
    (self.descriptor, self.path) = (descriptor, path)
    status = try Self.status(descriptor, path)
  }

  deinit { try? descriptor.close() }

  private static func status(_ descriptor: FileDescriptor, _ path: String) throws -> stat {
    var status = stat()
    try attempt("cannot read \(path)") { try FileDescriptor.call { fstat(descriptor.rawValue, &status) } }
    return status
  }

  var byteCount: UInt64 { UInt64(clamping: status.st_size) }
  var stamp: FileStamp { FileStamp(status) }

  var source: FileIntake.Source {
    FileIntake.Source(descriptor, path: path, byteCount: byteCount, blockByteCount: FileSize.blockByteCount(byteCount))
  }

  /// Waits until the file is on disk, so that a store never remembers more of it than a power failure leaves.
  func sync() throws {
    try attempt("cannot read \(path)") { do { try descriptor.sync() } catch Errno.readOnlyFileSystem {} }
  }

  /// Returns the next block; nil at the end.
  func next() throws -> [UInt8]? {
    let block = try attempt("cannot read \(path)") { try descriptor.bytes(FileSize.blockByteCount(byteCount)) }
    // A short block would keep the memory of a whole one while it waits for its transaction.
    guard block.isEmpty else { return block.count < block.capacity / 2 ? block.withUnsafeBytes(Array.init) : block }
    try checkUnchanged()
    return nil
  }

  /// Runs something that reads the whole file.
  func unchanged<R>(_ body: () throws -> R) throws -> R {
    let result = Result(catching: body)
    try checkUnchanged()
    return try result.get()
  }

  private func checkUnchanged() throws {
    guard status.isRegular, FileStamp(try Self.status(descriptor, path)) != stamp else { return }
    throw ToolError(
      .temporary, "\(path) changed while it was being read",
      hint: "run the command again, or skip the file with --exclude")
  }
}

extension Content {
  /// Whether a file has these bytes. Hashes are enough for that, except for encrypted and shared ones.
  ///
  /// - Parameter onRead: called with the number of bytes that were compared.
  func isEqual(to file: FileReader, onRead: (Int) -> Void) throws -> Bool {
    guard file.byteCount == (try? byteCount()) else { return false }
    if fitsFiles {
      return try isEqual {
        let block = try file.next()
        onRead(block?.count ?? 0)
        return block
      }
    }
    guard try isStored() else { return false }
    var reader = try reader()
    reader.checksBlocks = true
    while let block = try reader.next() {
      guard try attempt("cannot read \(file.path)", { try file.descriptor.bytes(block.count) }) == block else {
        return false
      }
      onRead(block.count)
    }
    return true
  }
}

/// Runs `body`, and says what failed if the system refuses.
func attempt<R>(_ failure: @autoclosure () -> String, _ body: () throws -> R) throws -> R {
  do { return try body() } catch let error as Errno { throw ToolError.system(failure(), error.rawValue) }
}
