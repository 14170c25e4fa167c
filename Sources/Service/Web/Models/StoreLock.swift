package import ByteCoding
package import Corestore
import Glibc
package import SystemPackage

/// Lets programs take turns at a store's drives. The kernel releases it when the process ends.
package final class StoreLock {
  private let file: FileDescriptor

  /// For writing any drive. The blocks of a file must follow each other, so a second writer would break the first one's.
  ///
  /// - Parameter onWait: called if another has the turn.
  package init(writing store: String, onWait: () -> Void) throws {
    file = try StoreError.telling("open", store) {
      try FileDescriptor.open(store, .readOnly, options: [.directory, .closeOnExec])
    }
    try file.lock(store, onWait: onWait)
  }

  deinit { try? file.close() }
}

extension FileDescriptor {
  /// Waits until nobody else has the lock, which ends when the file is closed. Some file systems have no locks.
  package func lock(_ path: String, onWait: () -> Void) throws {
    guard flock(rawValue, LOCK_EX | LOCK_NB) != 0, errno == EWOULDBLOCK else { return }
    onWait()
    try StoreError.telling("lock", path) { try FileDescriptor.call { flock(rawValue, LOCK_EX) } }
  }
}

extension LogLock {
  package convenience init?(waitingFor log: Fixed32, in store: String, onWait: () -> Void) throws {
    try self.init(log, in: store) {
      onWait()
      return true
    }
  }
}
