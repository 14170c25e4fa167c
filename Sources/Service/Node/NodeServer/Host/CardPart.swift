import Basics
import Protomux
import RegistryNode
import Transport

/// Exchanges cards (signed heartbeats) with the peer of one connection.
final class CardPart: ConnectionPart {
  private let peer: CardPeer
  private let onEvent: () -> Void
  private let now: () -> UInt64
  /// Called once the other side has answered, unless it may be a clone.
  var onConfirmation: ((Connection) -> Void)?
  /// The replication on the same connection, which is stopped if the peer is isolated.
  var replication: ReplicationPart?
  private(set) var nextDeadline: UInt64?

  private static let reviewMilliseconds = TimeScale.scaled(UInt64(1_000))

  /// Opens the channel; nil when the connection has no room for another channel.
  ///
  /// - Parameters:
  ///   - isStranger: whether the peer is unauthorized, so that this node receives cards but sends none.
  ///   - now: the clock for the exchange.
  ///   - onEvent: called when the deadline of the exchange may have changed.
  init?(
    _ cards: CardExchange, on connection: Connection, with peer: Peer, isStranger: Bool, now: @escaping () -> UInt64,
    onEvent: @escaping () -> Void
  ) {
    guard
      let peer = cards.attach(
        connection, role: connection.role, handshakeHash: connection.handshakeHash, remotePublicKey: peer.publicKey,
        isStranger: isStranger)
    else { return nil }
    peer.disconnect = { [weak connection] in connection?.close() }
    self.peer = peer
    self.now = now
    self.onEvent = onEvent
  }

  /// Both sides open the channel when the connection starts, so a later request is refused.
  func answer(_ key: PairKey, on connection: Connection) throws(ProtomuxError) -> Bool { false }

  var isOpen: Bool { peer.isOpen }

  func owns(_ channel: MuxChannel) -> Bool { channel == peer.channel }

  func handle(_ event: MuxEvent, on connection: Connection) throws(ProtomuxError) {
    try peer.handle(event, now: now())
    if peer.isolation != nil, nextDeadline == nil {
      replication?.drain(on: connection)
      nextDeadline = connection.now + Self.reviewMilliseconds
    }
    if peer.isolation != .clone { onConfirmation.take()?(connection) }
    onEvent()
  }

  func expire(at time: UInt64, on connection: Connection) {
    nextDeadline = time + Self.reviewMilliseconds
    peer.review(now: now())
  }

  func closed(_ reason: TransportError) {
    peer.closed(now: now())
    onEvent()
  }
}
