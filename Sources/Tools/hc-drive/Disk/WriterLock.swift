import Glibc
import ToolKit

/// Lets one program at a time write the drives of a store. The kernel releases it when the process ends.
///
/// The blocks of a file must follow each other, so a second writer would break the first one's file.
final class WriterLock {
  private let descriptor: Int32

  init(storeDirectory path: String) throws(ToolError) {
    descriptor = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
    guard descriptor >= 0 else { throw .system("cannot open \(path)", errno) }
    guard flock(descriptor, LOCK_EX | LOCK_NB) != 0, errno == EWOULDBLOCK else { return }
    Messages.note("waiting for another hc-drive that writes to this store")
    while flock(descriptor, LOCK_EX) != 0 {
      if errno != EINTR {
        let code = errno
        close(descriptor)
        throw .system("cannot lock \(path)", code)
      }
    }
  }

  deinit { close(descriptor) }
}
