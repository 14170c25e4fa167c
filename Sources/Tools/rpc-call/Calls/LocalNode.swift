import ByteCoding
import Glibc
import HypercoreCrypto
import ToolKit
import Transport
import TransportToolKit

/// The node of a store, at the socket `node.tools` of `hc-store(5)`. Its keys follow from the seed alone: to open the store
/// would make every call load SQLite.
struct LocalNode {
  let server: ServerArgument
  /// The caller that the node lets write.
  let keyPair: KeyPair

  /// - Parameter named: the folder on the command line.
  /// - Returns: nil if there is none, and no node has ever run on the default store.
  init?(_ named: String?, _ settings: Settings) throws {
    guard let folder = named ?? settings.value(.store) ?? Settings.Name.store.standard,
      named != nil || access(folder + "/node.lock", F_OK) == 0 || errno == EACCES
    else { return nil }
    let seed = try Self.seed(in: folder)
    func derive(_ name: String) -> KeyPair {
      StoreDerivation.keyPair(primaryKey: seed, namespace: StoreDerivation.rootNamespace, name: Array(name.utf8))
    }
    // The address of a socket has at most 107 bytes. The descriptor stays open for later attempts.
    let short = folder.utf8.count < 90 ? folder : "/proc/self/fd/\(open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC))"
    server = ServerArgument(
      PeerAddress(publicKey: derive("public-key").publicKey, address: .unix(path: short + "/node.tools")))
    keyPair = derive("tools")
  }

  var hasSocket: Bool { if case .unix(let path) = server.address { access(path, F_OK) == 0 } else { false } }

  private static func seed(in folder: String) throws(ToolError) -> Fixed32 {
    let path = folder + "/secrets/seed"
    let descriptor = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK)
    guard descriptor >= 0 else {
      let code = errno
      if code == ENOENT || code == ENOTDIR {
        throw ToolError(.usage, "\(folder) is not the store of a node", hint: ToolError.hint(forEarlierStore: folder))
      }
      throw .system("cannot open \(path)", code, hint: "run this command as the owner of the store, or use --server")
    }
    defer { close(descriptor) }
    var bytes = [UInt8](repeating: 0, count: 33)
    let count = read(descriptor, &bytes, bytes.count)
    guard count >= 0 else { throw .system("cannot read \(path)", errno) }
    guard let seed = Fixed32(bytes[..<count]) else {
      throw ToolError(.integrity, "the file \(path) must contain a secret of exactly 32 bytes")
    }
    return seed
  }
}
