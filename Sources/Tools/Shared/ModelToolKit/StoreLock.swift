package import ByteCoding
package import Corestore
import Glibc
package import SystemPackage
import ToolKit

/// Lets programs take turns at a store's drives. The kernel releases it when the process ends.
package final class StoreLock {
  private let file: FileDescriptor

  /// For writing any drive. The blocks of a file must follow each other, so a second writer would break the first one's.
  package init(writing store: String) throws {
    file = try attempt("cannot open the folder \(store)") {
      try FileDescriptor.open(store, .readOnly, options: [.directory, .closeOnExec])
    }
    try file.lock(store, waitingFor: "writes to this store")
  }

  deinit { try? file.close() }
}

extension LogLock {
  /// Waits for the turn.
  package convenience init?(_ log: Fixed32, in store: String) throws {
    try self.init(log, in: store) {
      Messages.note("waiting for the node or another hc-drive that fetches the same drive")
      return true
    }
  }
}

extension FileDescriptor {
  /// Waits until nobody else has the lock, which ends when the file is closed. Some file systems have no locks.
  package func lock(_ path: String, waitingFor work: String) throws {
    guard flock(rawValue, LOCK_EX | LOCK_NB) != 0, errno == EWOULDBLOCK else { return }
    Messages.note("waiting for another hc-drive that \(work)")
    try attempt("cannot lock \(path)") { try FileDescriptor.call { flock(rawValue, LOCK_EX) } }
  }
}

/// Runs `body`, and says what failed if the system refuses.
package func attempt<R>(_ failure: @autoclosure () -> String, _ body: () throws -> R) throws -> R {
  do { return try body() } catch let error as Errno { throw ToolError.system(failure(), error.rawValue) }
}
