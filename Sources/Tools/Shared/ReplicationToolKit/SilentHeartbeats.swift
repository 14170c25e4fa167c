import ByteCoding
import HypercoreCrypto
import Protomux
import RegistryNode
import Transport

/// Accepts a node's channel for heartbeats on the store of a private database, and sends nothing on that channel.
///
/// A node that gets its database from a peer which rejects the channel takes that peer for JavaScript, which serves
/// everybody, and so takes the database for public.
final class SilentHeartbeats: ConnectionPart {
  private let admission: PeerAdmission
  private var channel: MuxChannel?

  init(_ admission: PeerAdmission) { self.admission = admission }

  func answer(_ key: PairKey, on connection: Connection) -> Bool {
    guard channel == nil, key.protocolName == CardExchange.protocolName, let database = admission.closedDatabase,
      key == CardExchange.channelKey(of: database)
    else { return false }
    let capability = SharedCapability.make(connection.role, secret: database, handshakeHash: connection.handshakeHash)
    channel = try? connection.mux.open(key, handshake: capability.bytes)
    connection.setNeedsFlush()
    return channel != nil
  }

  func owns(_ channel: MuxChannel) -> Bool { channel == self.channel }
  func handle(_ event: MuxEvent, on connection: Connection) {}
  func closed(_ reason: TransportError) {}
}
