internal import Corestore
import Glibc

/// A folder for unfinished files that only this user can read.
///
/// Its process holds a lock on it. A folder without a lock was left by a killed process, and is removed when the
/// next folder with the same name is made.
final class TemporaryFolder {
  let path: String
  private let descriptor: Int32

  /// - Parameter name: the first part of the folder's name. Six random characters follow.
  init(in parent: String, name: String) throws(BackupError) {
    Folder.abandoned(in: parent, name: name, whileLocked: Folder.remove)
    while true {
      var template = Array("\(parent)/\(name)XXXXXX".utf8CString)
      guard mkdtemp(&template) != nil else { throw .system(path: parent, operation: "write into", code: errno) }
      let path = String(decoding: template.dropLast().map { UInt8(bitPattern: $0) }, as: UTF8.self)
      let descriptor = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
      // Another process may have removed the folder as abandoned before it was locked. If so, try again.
      if descriptor >= 0, flock(descriptor, LOCK_EX | LOCK_NB) == 0 || errno != EWOULDBLOCK, access(path, F_OK) == 0 {
        (self.path, self.descriptor) = (path, descriptor)
        return
      }
      if descriptor >= 0 { close(descriptor) }
    }
  }

  /// A folder for a backup's unfinished files. In a repository or a store, their owner can remove it even if root has
  /// left it behind.
  static func forCopy(in parent: String) throws -> TemporaryFolder {
    let folder = try TemporaryFolder(in: parent, name: Folder.backupPrefix)
    if [Repository.marker, BackupManifest.storeName].contains(where: { access(parent + "/" + $0, F_OK) == 0 }) {
      StoreOwner.handOver(folder.path)
    }
    return folder
  }

  deinit { close(descriptor) }

  func remove() { Folder.remove(path) }

  /// The names in a folder; empty when it cannot be read.
  static func names(in folder: String) -> [String] { Folder.names(in: folder) ?? [] }

  /// Whether the folder can take more data. Tries it, since a quota may be full even if the disk is not.
  static func hasSpace(_ folder: String) -> Bool {
    let path = folder + "/probe"
    let descriptor = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0o600)
    guard descriptor >= 0 else { return false }
    defer {
      close(descriptor)
      unlink(path)
    }
    let bytes = [UInt8](repeating: 1, count: 1 << 20)
    return write(descriptor, bytes, bytes.count) == bytes.count && fsync(descriptor) == 0
  }

  func sync() throws(BackupError) { try Self.sync(path) }

  /// Writes a file, or a folder with all its contents, to disk.
  static func sync(_ path: String, isDeep: Bool = true) throws(BackupError) {
    let descriptor = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW)
    guard descriptor >= 0 else { throw .system(path: path, operation: "sync", code: errno) }
    defer { close(descriptor) }
    if isDeep { for name in names(in: path) { try sync(path + "/" + name) } }
    // Some file systems do not support this for folders, and do not need it.
    guard fsync(descriptor) == 0 || errno == EINVAL || errno == ENOTSUP else {
      throw .system(path: path, operation: "sync", code: errno)
    }
  }
}
