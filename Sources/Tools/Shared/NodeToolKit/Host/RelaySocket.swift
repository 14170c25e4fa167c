import Corestore
import Glibc
import HypercoreCrypto
import ToolKit
import Transport

/// The socket beside the store over which the stage for peers passes calls to the stage for calls.
final class RelaySocket {
  let address: TransportAddress
  /// Proves that a call comes from the other stage: only the secrets of the store give this key.
  let keyPair: KeyPair
  private let folder: Int32

  init(_ store: Corestore, directory: String) throws {
    keyPair = try store.keyPair(named: "relay")
    folder = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
    // The folder's path may be too long for a socket address.
    address = .unix(path: "/proc/self/fd/\(folder)/node.relay")
    guard folder >= 0 else { throw ToolError.system("cannot open \(directory)", errno) }
  }

  deinit { if folder >= 0 { close(folder) } }
}
