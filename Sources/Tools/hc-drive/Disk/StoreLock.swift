import ByteCoding
import CStatx
import Corestore
import Glibc
import SystemPackage
import ToolKit

/// Lets programs take turns at a store's drives. The kernel releases it when the process ends.
final class StoreLock {
  private let file: FileDescriptor

  /// For writing any drive. The blocks of a file must follow each other, so a second writer would break the first one's.
  init(writing store: String) throws {
    let folder = try OpenFolder(store)
    try folder.lock(waitingFor: "writes to this store")
    file = try attempt("cannot lock \(store)") { try folder.descriptor.duplicate() }
  }

  /// For moving the large files of one log. A block lies in one file only, so two downloads would take them from each other.
  init(moving log: Fixed32, in store: String) throws {
    let path = store + "/notify"
    file = try attempt("cannot lock \(path)") { try FileDescriptor.open(path, .writeOnly, options: .closeOnExec) }
    let byte = log.bytes.prefix(7).reduce(0) { $0 << 8 | Int64($1) }
    guard hypertools_lock_byte(file.rawValue, byte, 0) != 0, [EAGAIN, EACCES].contains(errno) else { return }
    Messages.note("waiting for another hc-drive that fetches the same drive")
    try attempt("cannot lock \(path)") { try FileDescriptor.call { hypertools_lock_byte(file.rawValue, byte, 1) } }
  }

  deinit { try? file.close() }
}
