import Corestore
import Glibc
import RegistryToolKit
import ToolKit

/// A file in a store's folder of programs that cannot be run until ``install(as:)``, and is deleted without that.
///
/// Unlike `AtomicFile` it follows no link under root, since the store's owner could point one anywhere.
final class NewProgramFile {
  let output: Output
  private let store: String
  private let folder: Int32
  private var file: Int32
  private let temporary = ".fetched-\(UInt64.random(in: 0...UInt64.max))"

  init(store: String) throws(ToolError) {
    let path = StorePrograms.folder(ofStore: store)
    if mkdir(path, 0o700) == 0 {
      StoreOwner.handOver(path)
    } else if errno != EEXIST {
      throw .system("cannot create \(path)", errno)
    }
    folder = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC | (geteuid() == 0 ? O_NOFOLLOW : 0))
    file = folder < 0 ? -1 : openat(folder, temporary, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
    let code = errno
    (self.store, output) = (store, Output(descriptor: file, name: path))
    guard file >= 0 else { throw .system("cannot write to \(path)", code) }
  }

  deinit {
    unlinkat(folder, temporary, 0)
    for descriptor in [file, folder] where descriptor >= 0 { close(descriptor) }
  }

  func install(as name: String) throws(ToolError) {
    try output.flush()
    var owner = stat()
    guard geteuid() != 0 || stat(store, &owner) == 0 && fchown(file, owner.st_uid, owner.st_gid) == 0,
      fchmod(file, 0o700) == 0, fsync(file) == 0,
      // The system does not run a file that is open for writing.
      close(exchange(&file, with: -1)) == 0, renameat(folder, temporary, folder, name) == 0
    else { throw .system("cannot install \(name)", errno) }
    fsync(folder)
  }
}
