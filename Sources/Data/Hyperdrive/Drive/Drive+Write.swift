import Corestore
import Hyperbee
package import Hypercore
public import JSON

extension Drive {
  /// Writes a file.
  public func put(
    _ path: DrivePath, _ bytes: [UInt8], isExecutable: Bool = false, metadata: JSON = .null
  ) throws {
    try batch { try $0.put(path, bytes, isExecutable: isExecutable, metadata: metadata) }
  }

  /// Writes a symbolic link.
  public func link(_ path: DrivePath, to target: String, metadata: JSON = .null) throws {
    try put(path, DriveEntry(link: target, metadata: metadata))
  }

  /// Writes an entry over content that is there already: a copy, another name, or another mode.
  public func put(_ path: DrivePath, _ entry: DriveEntry) throws { try batch { try $0.put(path, entry) } }

  /// Removes a file or link. Its content stays in the earlier versions.
  ///
  /// - Returns: whether there was one.
  @discardableResult
  public func remove(_ path: DrivePath) throws -> Bool { try batch { try $0.remove(path) } }

  /// Runs `body`, and then changes all files at once: readers see the state before or after.
  public func batch<R>(_ body: (DriveBatch) throws -> R) throws -> R {
    guard isWritable else { throw DriveError.notWritable }
    let batch = DriveBatch(self, try bee.batch(), ContentAppender(try contents()))
    let result = try body(batch)
    try store.write {
      try batch.contents.flush()
      try batch.entries.flush()
    }
    return result
  }

  /// Goes back to an earlier version for good, for all readers. Contents that it does not need go, too.
  ///
  /// - Throws: ``DriveError/notAVersion(_:)``, ``DriveError/notATruncation(to:version:)``.
  public func truncate(to version: UInt64) throws {
    guard isWritable else { throw DriveError.notWritable }
    guard version <= self.version else { throw DriveError.notATruncation(to: version, version: self.version) }
    guard try isVersion(version) else { throw DriveError.notAVersion(version) }
    let contents = try contents()
    try store.write {
      let length = try checkout(version).contentLength()
      try log.truncate(to: version)
      try contents.truncate(to: length)
    }
  }
}

/// Changes that a drive's readers see together. The contents of large files are appended at once, so they stay when the
/// changes are dropped.
public final class DriveBatch {
  private let drive: Drive
  fileprivate let entries: Batch
  let contents: ContentAppender

  init(_ drive: Drive, _ entries: Batch, _ contents: ContentAppender) {
    self.drive = drive
    self.entries = entries
    self.contents = contents
  }

  /// The file or link at a path, with the changes so far.
  public func file(_ path: DrivePath) throws -> DriveFile? {
    try entries.get(path.bytes).map { try DriveFile($0, in: drive) }
  }

  /// Writes a file.
  public func put(
    _ path: DrivePath, _ bytes: [UInt8], isExecutable: Bool = false, metadata: JSON = .null
  ) throws {
    try put(path, isExecutable: isExecutable, metadata: metadata) { try $0.write(bytes) }
  }

  /// Writes a file whose content `write` adds in parts.
  public func put(
    _ path: DrivePath, isExecutable: Bool = false, metadata: JSON = .null,
    _ write: (inout ContentWriter) throws -> Void
  ) throws {
    guard path != .root else { throw DriveError.notAFile }
    var writer = ContentWriter(contents)
    try write(&writer)
    try put(path, DriveEntry(isExecutable: isExecutable, blob: writer.blob, metadata: metadata))
  }

  /// Writes a file, and stores only those pieces of it that the previous version does not have. Programs that use
  /// Hyperblobs before 2.9 cannot read it.
  ///
  /// - Parameter next: returns the next piece; nil at the end.
  public func put(
    _ path: DrivePath, isExecutable: Bool = false, metadata: JSON = .null, sharing next: () throws -> [UInt8]?
  ) throws {
    guard path != .root else { throw DriveError.notAFile }
    try contents.flush()
    var writer = try PieceWriter(contents, previous: file(path)?.content)
    while let piece = try next() { try writer.write(piece) }
    try put(path, DriveEntry(isExecutable: isExecutable, blob: writer.finish(), metadata: metadata))
  }

  /// Appends the content of a file that stays out of the database.
  package func append(_ leaves: [Leaf], lyingIn file: BlockFile) throws -> Blob {
    try contents.flush()
    let log = contents.log
    return try log.writing {
      let (block, byte) = contents.nextPlace()
      // The nodes of one append are in memory together.
      for start in stride(from: 0, to: leaves.count, by: 4096) {
        try log.append(leaves: leaves[start...].prefix(4096), lyingIn: file, at: UInt64(start) * file.blockByteCount)
      }
      return Blob(
        blockOffset: block, byteOffset: byte, blockLength: log.length - block, byteLength: log.byteLength - byte)
    }
  }

  /// Writes an entry over content that is there already.
  public func put(_ path: DrivePath, _ entry: DriveEntry) throws {
    guard path != .root else { throw DriveError.notAFile }
    try entries.put(path.bytes, entry.encoded())
  }

  /// Removes a file or link.
  ///
  /// - Returns: whether there was one.
  @discardableResult
  public func remove(_ path: DrivePath) throws -> Bool {
    guard path != .root else { throw DriveError.notAFile }
    return try entries.delete(path.bytes)
  }
}
