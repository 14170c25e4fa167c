import ByteCoding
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

  deinit { try? file.close() }
}

extension LogLock {
  /// Waits for the turn.
  convenience init?(_ log: Fixed32, in store: String) throws {
    try self.init(log, in: store) {
      Messages.note("waiting for the node or another hc-drive that fetches the same drive")
      return true
    }
  }
}
