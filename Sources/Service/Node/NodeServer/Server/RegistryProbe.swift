import ByteCoding
import HypercoreCrypto
import Protomux
import RegistryNode
import Transport

/// Finds out whether the other side of a connection is a node of a registry, and then closes the connection.
///
/// A private node answers no call of a stranger. But every node opens the channel of the cards for a peer that asks for
/// that channel, and proves in the handshake that it knows the registry's key.
final class RegistryProbe: ConnectionPart {
  private static let timeoutMilliseconds: UInt64 = 10_000

  private let channel: MuxChannel?
  private let expected: Fixed32
  private var isOurs = false
  private let onVerdict: (_ isOurs: Bool) -> Void
  let nextDeadline: UInt64?

  /// - Parameter onVerdict: called once, when the connection has ended.
  init(for registry: Fixed32, on connection: Connection, onVerdict: @escaping (_ isOurs: Bool) -> Void) {
    let (role, hash) = (connection.role, connection.handshakeHash)
    let capability = SharedCapability.make(role, secret: registry, handshakeHash: hash)
    channel = try? connection.mux.open(CardExchange.channelKey(of: registry), handshake: capability.bytes)
    expected = SharedCapability.make(role.opposite, secret: registry, handshakeHash: hash)
    (self.onVerdict, nextDeadline) = (onVerdict, connection.now + Self.timeoutMilliseconds)
    connection.setNeedsFlush()
  }

  /// Leaves the peer's channels unanswered: a node takes a peer that rejects all its logs for one of another registry.
  func answer(_ key: PairKey, on connection: Connection) -> Bool { true }

  func owns(_ channel: MuxChannel) -> Bool { channel == self.channel }

  func handle(_ event: MuxEvent, on connection: Connection) {
    if case .opened(_, let handshake) = event, let capability = try? Fixed32(decoding: handshake.span.bytes) {
      isOurs = constantTimeEqual(capability, expected)
    }
    connection.close()
  }

  func expire(at now: UInt64, on connection: Connection) { connection.close() }
  func closed(_ reason: TransportError) { onVerdict(isOurs) }
}
