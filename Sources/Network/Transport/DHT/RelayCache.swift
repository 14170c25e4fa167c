internal import ByteCoding
internal import DHTRPC
internal import Glibc
internal import HyperDHT
internal import HypercoreCrypto

/// Remembers through which nodes servers were reached, so that a later process reaches them while the bootstrap nodes are
/// down.
///
/// Each server has a file with its ``ServerAddress``. The handshake proves the key whatever the file says, and the search
/// runs anyway, so a file that cannot be read or written is no error.
struct RelayCache {
  let folder: String
  let bootstrapNodes: [DHTAddress]

  /// The name depends on the DHT, so that a private one never leads to nodes of another.
  private func path(_ key: Fixed32) -> String {
    folder + "/" + KeyIdentifier.encode(Blake2b.hash([key.bytes] + bootstrapNodes.map { $0.encoded() }))
  }

  func relays(of key: Fixed32) -> [DHTAddress] {
    let descriptor = open(path(key), O_RDONLY | O_CLOEXEC | O_NONBLOCK)
    guard descriptor >= 0 else { return [] }
    defer { close(descriptor) }
    let bytes = [UInt8](unsafeUninitializedCapacity: 64) { $1 = max(0, read(descriptor, $0.baseAddress, 64)) }
    guard let address = try? ServerAddress(decoding: bytes), address.publicKey == key else { return [] }
    return address.nodes ?? []
  }

  func remember(_ relays: [DHTAddress], of key: Fixed32) {
    let nodes = Array(relays.filter { !bootstrapNodes.contains($0) }.prefix(PeerRecord.maximumRelayCount))
    guard nodes != self.relays(of: key) else { return }
    guard !nodes.isEmpty else { return _ = unlink(path(key)) }
    // The cache folder of the user, the project's in it, and this one; never a home folder.
    let parts = folder.split(separator: "/", omittingEmptySubsequences: false)
    for depth in [2, 1, 0] { mkdir(parts.dropLast(depth).joined(separator: "/"), 0o700) }
    let descriptor = open(path(key), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK, 0o600)
    guard descriptor >= 0 else { return }
    defer { close(descriptor) }
    let bytes = ServerAddress(publicKey: key, nodes: nodes).encoded()
    _ = write(descriptor, bytes, bytes.count)
  }
}
