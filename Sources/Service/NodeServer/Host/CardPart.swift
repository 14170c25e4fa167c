import Protomux
import RegistryNode
import Transport

final class CardPart: ConnectionPart {
  private let peer: CardPeer
  private let onEvent: () -> Void
  private let now: () -> UInt64
  /// Called when the other side does not support the exchange.
  var onRejection: (() -> Void)?

  /// Opens the channel; nil when the connection has no room for another channel.
  ///
  /// - Parameters:
  ///   - isStranger: whether only to take cards.
  ///   - now: the clock for the exchange.
  ///   - onEvent: called when the deadline of the exchange may have changed.
  init?(
    _ cards: CardExchange, on connection: Connection, with peer: Peer, isStranger: Bool, now: @escaping () -> UInt64,
    onEvent: @escaping () -> Void
  ) {
    guard
      let peer = cards.attach(
        connection, role: connection.role, handshakeHash: connection.handshakeHash, remotePublicKey: peer.publicKey)
    else { return nil }
    if isStranger { peer.standing = .stranger }
    self.peer = peer
    self.now = now
    self.onEvent = onEvent
  }

  /// Both sides open the channel when the connection starts, so a later request is refused.
  func answer(_ key: PairKey, on connection: Connection) throws(ProtomuxError) -> Bool { false }

  var isOpen: Bool { peer.isOpen }

  func owns(_ channel: MuxChannel) -> Bool { channel == peer.channel }

  func handle(_ event: MuxEvent, on connection: Connection) throws(ProtomuxError) {
    let wasOpen = peer.isOpen
    try peer.handle(event, now: now())
    if case .closed = event, !wasOpen { onRejection?() }
    onEvent()
  }

  func closed(_ reason: TransportError) {
    peer.closed(now: now())
    onEvent()
  }
}
