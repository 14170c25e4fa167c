package import ByteCoding
import Glibc
package import Hypercore
package import SystemPackage

/// The folder `files` of a store: large contents, each once, in files that never change (docs/internals/adr/0032).
///
/// | name | file |
/// |---|---|
/// | SHA-256 in hex | complete, on disk, and without the permission to write |
/// | `get-…` | a part into which blocks arrive; rows of the table `files` say which ones have |
/// | `put-…` | a part into which a file of this machine is copied |
/// | SHA-256 and `.damaged` | empty; a reader has found other bytes in that file |
///
/// A file gets its name in the write transaction that adds its first row, and is deleted under the write lock when it
/// has none. So no process deletes a file that another one is about to use.
package struct FileFolder: Sendable {
  package static let name = "files"
  package static let downloadPrefix = "get-"
  package static let copyPrefix = "put-"
  private static let damageSuffix = ".damaged"

  /// The folder of the store.
  package let store: String

  package init(store: String) { self.store = store }

  package var path: String { "\(store)/\(Self.name)" }
  package func path(_ name: String) -> String { "\(path)/\(name)" }

  /// Whether a path in the table of files leads to a file of this folder.
  static func owns(_ path: String) -> Bool {
    guard path.hasPrefix(name + "/") else { return false }
    let file = String(path.dropFirst(name.count + 1))
    return isHash(file) || file.hasPrefix(downloadPrefix)
  }

  private static func isHash(_ name: String) -> Bool {
    name.utf8.count == 64 && name.utf8.allSatisfy { 0x30...0x39 ~= $0 || 0x61...0x66 ~= $0 }
  }

  // MARK: Reading

  /// The names of all files; none while there is no folder.
  package func names() throws -> [String] {
    if let names = Folder.names(in: path) { return names }
    let code = errno
    return try code == ENOENT ? [] : StoreError.telling("read", path) { throw Errno(rawValue: code) }
  }

  /// Whether a name is that of a complete file. One that may be written was put there by somebody else.
  package func isComplete(_ name: String) -> Bool {
    var status = stat()
    return Self.isHash(name) && lstat(path(name), &status) == 0 && status.st_mode & (S_IFMT | 0o222) == S_IFREG
  }

  /// A complete file, as the place of blocks.
  package func file(_ hash: Fixed32, byteCount: UInt64, blockByteCount: UInt64) -> BlockFile {
    file(hash.description, blockByteCount, BlockFile.Stamp(byteCount: byteCount, modified: 0))
  }

  /// A part, as the place of blocks.
  package func file(_ name: String, _ blockByteCount: UInt64, _ stamp: BlockFile.Stamp? = nil) -> BlockFile {
    var file = BlockFile(path: path(name), blockByteCount: blockByteCount, stamp: stamp)
    file.isOwned = true
    return file
  }

  // MARK: Writing

  /// Opens a part to read and write it. Makes it, and the folder, with the permissions of the store.
  package func openPart(_ name: String) throws -> FileDescriptor {
    try make()
    let (path, mode) = (path(name), SQLiteStorage.mode(ofStoreIn: store))
    // A killed run may have got as far as to take the permission away.
    fchmodat(AT_FDCWD, path, mode, AT_SYMLINK_NOFOLLOW)
    let part = try StoreError.telling("create", path) {
      try FileDescriptor.open(
        path, .readWrite, options: [.create, .noFollow, .closeOnExec], permissions: FilePermissions(rawValue: mode))
    }
    fchmod(part.rawValue, mode)
    StoreOwner.handOver(path)
    return part
  }

  /// Makes a part with its size, for others to write.
  package func reservePart(_ name: String, _ byteCount: UInt64) throws {
    let isNew = Room.taken(by: path(name)) == 0
    let part = try openPart(name)
    do { try StoreError.telling("write", path(name)) { try part.closeAfter { try part.reserve(byteCount) } } } catch {
      // What was reserved before the disk was full would keep it so.
      if isNew { unlink(path(name)) }
      throw error
    }
  }

  package func make() throws {
    guard access(path, F_OK) != 0 else { return }
    var status = stat()
    let mode = stat(store, &status) == 0 ? status.st_mode & 0o7777 : 0o700
    try SQLiteStorage.makeDirectory(path, mode: mode)
    chmod(path, mode)
    StoreOwner.handOver(path)
  }

  /// Waits until a part is on disk.
  package func syncPart(_ name: String) throws {
    let part = try openPart(name)
    do { try StoreError.telling("write", path(name)) { try part.closeAfter(part.sync) } } catch {
      // The system reports a failed write once, and its cache would show the next run the right bytes.
      unlink(path(name))
      throw error
    }
  }

  /// Makes a part that is on disk the file of its hash, in place of one that may be damaged. Call ``sync()`` before the
  /// transaction commits.
  package func admit(_ part: String, as hash: Fixed32) throws {
    let (old, new) = (path(part), path(hash.description))
    fchmodat(AT_FDCWD, old, SQLiteStorage.mode(ofStoreIn: store) & 0o444, AT_SYMLINK_NOFOLLOW)
    // Until the commit, the rows of a download name its part.
    if !part.hasPrefix(Self.downloadPrefix) || link(old, new) != 0 {
      try StoreError.telling("create", new) { try FileDescriptor.call { rename(old, new) } }
    }
    Self.forgetDamage(new)
  }

  /// Waits until the names are on disk.
  package func sync() throws { try SQLiteStorage.sync(directory: path) }

  package static func remove(_ path: String) throws {
    forgetDamage(path)
    try StoreError.telling("remove", path) { try FileDescriptor.call(ignoring: [ENOENT]) { unlink(path) } }
  }

  // MARK: Damage

  /// Lets the next import know, which would otherwise trust the file. A reader may lack the permission.
  static func noteDamage(_ path: String) { mknod(path + damageSuffix, S_IFREG | 0o444, 0) }
  package static func hasNotedDamage(_ path: String) -> Bool { access(path + damageSuffix, F_OK) == 0 }
  package static func forgetDamage(_ path: String) { unlink(path + damageSuffix) }
}
