import Corestore
import Glibc
import SystemPackage

/// Replaces a small file in a store's folder that the node can do without. After a failure, the old file stays.
func replaceStateFile(_ path: String, with bytes: [UInt8]) {
  unlink(path + ".new")
  let options: FileDescriptor.OpenOptions = [.create, .exclusiveCreate, .closeOnExec]
  guard let file = try? FileDescriptor.open(path + ".new", .writeOnly, options: options, permissions: .ownerReadWrite),
    (try? file.closeAfter({ try file.writeAll(bytes) })) != nil
  else { return }
  rename(path + ".new", path)
  StoreOwner.handOver(path)
}
