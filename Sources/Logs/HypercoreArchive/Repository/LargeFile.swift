package import ByteCoding
internal import Corestore
internal import Glibc
internal import HypercoreCrypto
internal import SystemPackage

/// A file that stores and repositories keep under its SHA-256.
package struct LargeFile: Sendable, Hashable {
  package typealias Sink = (ArraySlice<UInt8>) throws -> Void

  package let hash: Fixed32
  package let size: UInt64

  package init(hash: Fixed32, size: UInt64) { (self.hash, self.size) = (hash, size) }

  init?(name: String, size: UInt64) {
    guard let hash = PinnedFile.hash(inName: name) else { return nil }
    self.init(hash: hash, size: size)
  }

  /// The path below a store or a repository.
  package var name: String { "\(FileFolder.name)/\(hash)" }

  /// Passes on the content in pieces. Returns false if the file is missing or damaged.
  package func read(in repository: Repository, _ sink: Sink = { _ in }) throws -> Bool {
    guard repository.has(self) else { return false }
    let (path, found) = (repository.path(of: hash), SHA256())
    return try BackupError.naming("read", path) {
      let input = try FileDescriptor.open(path, .readOnly, options: [.closeOnExec, .noFollow])
      defer { try? input.close() }
      do {
        while case let bytes = try input.bytes(1 << 20), !bytes.isEmpty {
          found.update(bytes[...])
          try sink(bytes[...])
        }
      } catch Errno.ioError { return false }
      return found.finalize() == hash
    }
  }

  /// Copies the file out of a repository, without a sync. Returns false, and leaves nothing, if it is missing or damaged.
  package func copy(from repository: Repository, to path: String) throws -> Bool {
    var isSound = false
    defer { if isSound { chmod(path, 0o400) } else { unlink(path) } }
    guard repository.has(self) else { return false }
    let file = try Repository.makeFile(path)
    try BackupError.naming("write", path) { try file.closeAfter { try file.reserve(size) } }
    // Another thread writes, while this one reads and hashes.
    let writer = DiskWriter()
    var offset: UInt64 = 0
    let isRead = try read(in: repository) { bytes in
      try writer.write(bytes, to: path, at: offset)
      offset += UInt64(bytes.count)
    }
    try writer.drain()
    isSound = isRead
    return isSound
  }
}
