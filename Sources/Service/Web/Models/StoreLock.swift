package import ByteCoding
package import Corestore
import Glibc
package import SystemPackage

/// An exclusive lock for writing a store's drives. The kernel releases it when the process ends.
package final class StoreLock {
  private let file: FileDescriptor

  /// Waits for the lock. The blocks of a file must be contiguous, so two writers must not interleave.
  ///
  /// - Parameter onWait: called if another writer holds the lock.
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
