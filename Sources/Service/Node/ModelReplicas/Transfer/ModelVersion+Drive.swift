package import ByteCoding
package import Corestore
package import Definitions
package import Hypercore
import HypercoreCrypto
package import Hyperdrive

/// The error for a drive that does not match its version.
package struct VersionMismatch: Error, CustomStringConvertible {
  package let description: String
}

extension ModelVersion.Pin {
  package init(_ log: Hypercore, length: UInt64) throws {
    self.init(
      key: log.key, fork: log.fork, length: length, treeHash: length == 0 ? Fixed32() : try log.treeHash(at: length))
  }

  /// Whether the log has reached the pinned length, and enough of its tree is stored to compare it with the pin.
  package func isComparable(with log: Hypercore) throws -> Bool {
    try length == 0 || log.fork >= fork && log.length >= length && log.hasRoots(of: length)
  }

  /// Throws if the log differs from the pin. Requires ``isComparable(with:)``.
  package func check(_ log: Hypercore) throws {
    guard try log.key != key || length > 0 && log.treeHash(at: length) != treeHash else { return }
    throw VersionMismatch(
      description: "the data in the log \(KeyIdentifier.encode(log.key)) does not match the published version")
  }
}

extension ModelVersion.File {
  /// - Parameter hash: the SHA-256 of the file's content; nil if it has no content, like a link.
  package init(_ file: DriveFile, hash: Fixed32?) throws {
    let text = Array((file.entry.link ?? "").utf8)
    self.init(
      path: String(decoding: file.path.bytes.dropFirst(), as: UTF8.self),
      kind: file.entry.link != nil ? .link : file.entry.isExecutable ? .executable : .plain,
      byteCount: try file.content?.byteCount() ?? UInt64(text.count), hash: hash ?? SHA256.hash(text))
  }

  /// Throws if `file` differs in anything but its content bytes. The size of the content must be known already.
  package func check(_ file: DriveFile) throws {
    let found = try ModelVersion.File(file, hash: file.content == nil ? nil : hash)
    guard found == self, file.path.bytes.elementsEqual("/\(path)".utf8) else { throw mismatch }
  }

  package var mismatch: VersionMismatch {
    VersionMismatch(description: "the file /\(path) differs between the drive and the version")
  }
}

extension ModelVersion {
  /// The file at a position in the order of the drive.
  package func file(at position: Int, for found: DriveFile) throws -> File {
    guard position < files.count else {
      throw VersionMismatch(description: "the file \(found.path) is in the drive, but not in the version")
    }
    return files[position]
  }

  /// Whether a store has all files of the version.
  package func isStored(in store: Corestore) throws -> Bool {
    guard try store.has(key: drive), case let whole = try Drive(key: drive, in: store), whole.log.length >= list.length
    else { return false }
    do {
      return try whole.checkout(list.length).files().collect().allSatisfy { file in
        try file.content == nil || store.has(key: contents.key) && file.content?.isStored() == true
      }
    } catch is LogError { return false } catch is StoreError { return false }
  }

  package func check(fileCount: Int) throws { if fileCount < files.count { throw files[fileCount].mismatch } }
}
