package import Corestore
import Glibc
package import HypercoreCrypto

/// A socket of a node in the folder of its store, and the key that callers prove there: only the secrets of the store
/// give it.
package final class StoreSocket {
  package enum Purpose: String {
    /// The stage for peers passes calls to the stage for calls.
    case relay
    /// Tools that work on the store call its node. They may write, as they could to the store itself.
    case tools
  }

  package let path: String
  package let keyPair: KeyPair
  private let folder: Int32

  package init(_ purpose: Purpose, of store: Corestore, directory: String) throws {
    keyPair = try store.keyPair(named: purpose.rawValue)
    folder = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
    // The folder's path may be too long for a socket address.
    path = "/proc/self/fd/\(folder)/node.\(purpose.rawValue)"
    guard folder >= 0 else {
      throw StoreError.system(path: directory, operation: "open", detail: String(cString: strerror(errno)))
    }
  }

  deinit { if folder >= 0 { close(folder) } }
}
