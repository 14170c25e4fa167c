import ByteCoding
import HypercoreCrypto
import Registry
import Transport

/// The node that has the default address, when several nodes of one registry run on this machine.
enum Neighbour {
  /// How long each step may take. Any program may be behind the address.
  private static let patienceMilliseconds: UInt64 = 3_000

  /// The node at an address; nil unless there is one, and it has this registry.
  static func find(at address: TransportAddress, of registry: Fixed32, on loop: TransportLoop) async -> PeerAddress? {
    var settings = TransportSettings()
    settings.connectTimeoutMilliseconds = patienceMilliseconds
    settings.handshakeTimeoutMilliseconds = patienceMilliseconds
    func connect(_ key: Fixed32) async throws(TransportError) -> RPCClient {
      try await RPCClient.connect(on: loop, to: address, serverKey: key, keyPair: .random(), settings: settings)
    }
    do {
      try await connect(Fixed32()).close()
    } catch .secureStream(.unexpectedRemoteKey(_, let key)) {
      guard let client = try? await connect(key) else { return nil }
      defer { client.close() }
      let reply = try? await client.call("status", [], timeoutMilliseconds: patienceMilliseconds)
      if let reply, (try? Status(decoding: reply))?.baseKey == registry {
        return PeerAddress(publicKey: key, address: address)
      }
    } catch {}
    return nil
  }
}
