package import ByteCoding
internal import CStatx
import Glibc
import SystemPackage

/// The turn to move or delete the large files of one log. A block lies in one file only, so two downloads would take
/// them from each other. It ends with this object, or with the process.
package final class LogLock {
  private let file: FileDescriptor

  /// - Parameter waits: asked when another has the turn. False gives nil.
  package init?(_ log: Fixed32, in store: String, waits: () -> Bool) throws {
    let path = store + "/" + ChangeNotifier.fileName
    file = try StoreError.telling("lock", path) { try FileDescriptor.open(path, .writeOnly, options: .closeOnExec) }
    let byte = log.bytes.prefix(7).reduce(0) { $0 << 8 | Int64($1) }
    // Some file systems have no locks.
    guard hypertools_lock_byte(file.rawValue, byte, 0) != 0, [EAGAIN, EACCES].contains(errno) else { return }
    guard waits() else { return nil }
    try StoreError.telling("lock", path) { try FileDescriptor.call { hypertools_lock_byte(file.rawValue, byte, 1) } }
  }

  deinit { try? file.close() }
}
