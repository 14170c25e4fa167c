import Basics
import Corestore
import Glibc

/// Replaces a small file in a store's folder that the node can do without. Whoever can read the store can read it.
///
/// - Returns: false with `errno` if the old file stays.
@discardableResult
package func replaceStateFile(_ path: String, with bytes: [UInt8]) -> Bool {
  let draft = path + ".new"
  unlink(draft)
  var database = stat()
  let isInStore = stat(Folder.parent(of: path) + "/" + SQLiteStorage.fileName, &database) == 0
  let mode = isInStore ? database.st_mode & 0o666 | 0o600 : nil
  return SmallFile.write(bytes, to: path, through: draft, mode: mode, syncs: false)
}

/// The beginning of a small file that another process may have written; nil unless it is a regular file.
///
/// - Parameter time: the file counts only if it was written after this moment, in seconds since 1970.
package func readStateFile(_ path: String, writtenAfter time: Int = .min, limit: Int = 2_000) -> [UInt8]? {
  guard case let file = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC), file >= 0 else { return nil }
  defer { close(file) }
  var status = stat()
  guard fstat(file, &status) == 0, status.st_mode & S_IFMT == S_IFREG, status.st_mtim.tv_sec > time else { return nil }
  var bytes = [UInt8](repeating: 0, count: min(limit, status.st_size))
  guard case let count = read(file, &bytes, bytes.count), count >= 0 else { return nil }
  return Array(bytes[..<count])
}
