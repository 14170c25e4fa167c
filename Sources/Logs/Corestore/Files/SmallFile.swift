import Glibc
import SystemPackage

/// A small file in a store's folder that appears complete or not at all, and belongs to the owner of the store.
package enum SmallFile {
  /// Writes the bytes to a draft, and then gives the draft the file's name.
  ///
  /// - Parameters:
  ///   - draft: an unused path in the same folder. Nothing of this call remains there.
  ///   - mode: the permissions, whatever the umask is; nil for the owner alone.
  ///   - syncs: whether the bytes are on disk before the file has its name. The caller then syncs the folder.
  ///   - replaces: false to keep a file that exists, which is no failure.
  /// - Returns: false for the reason in `errno`; the old file then stays.
  package static func write(
    _ bytes: [UInt8], to path: String, through draft: String, mode: UInt32? = nil, syncs: Bool, replaces: Bool = true
  ) -> Bool {
    let file = FileDescriptor(rawValue: open(draft, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600))
    guard file.rawValue >= 0 else { return false }
    if let mode { fchmod(file.rawValue, mode) }
    StoreOwner.handOver(draft)
    do {
      try file.closeAfter {
        try file.writeAll(bytes)
        if syncs { try FileDescriptor.call { fsync(file.rawValue) } }
      }
      try FileDescriptor.call(ignoring: replaces ? [] : [EEXIST]) { replaces ? rename(draft, path) : link(draft, path) }
    } catch {
      unlink(draft)
      errno = error.systemCode
      return false
    }
    if !replaces { unlink(draft) }
    return true
  }
}
