public import ByteCoding
public import HypercoreCrypto
public import Protomux

/// Lets peers of the same base tell each other which logs have new blocks, so that they need not replicate all logs.
///
/// One object handles a topic on all connections. It is a state machine without I/O: messages arrive through
/// ``WakeupPeer``, and answers leave through the muxers of the peers' carriers. Channels have the protocol `wakeup`
/// and the topic's identifier as id. Both sides open them with a ``WakeupHandshake``, which proves that they know
/// the topic's secret. Without a valid proof, the channel is closed.
///
/// Source: docs/reference/formats/wire.md §11.
public final class WakeupTopic {
  /// The protocol's name in a muxer.
  public static let protocolName = "wakeup"

  /// The secret that only users of the topic know. Usually, this is the key of the base.
  public let secret: Fixed32
  /// The id of the topic's channels, by which both sides find each other.
  public let identifier: Fixed32
  /// Whether the topic is in use. All peers are told when this changes. Only topics in use are offered on new
  /// connections; others only answer.
  public var isActive: Bool {
    didSet {
      guard isActive != oldValue else { return }
      for peer in peers where !peer.isClosed { peer.send(.info(isActive: isActive)) }
    }
  }
  /// The peers in the order in which they were added, including those that have not answered yet.
  public private(set) var peers: [WakeupPeer] = []

  /// Called when a peer asks which logs have new blocks.
  public var onLookup: ((WakeupPeer, Fixed32?) -> Void)?
  /// Called when a peer tells which logs have new blocks.
  public var onAnnounce: ((WakeupPeer, [Checkout]) -> Void)?
  /// Called when a peer's state changes: see ``WakeupPeer/Change``.
  public var onPeer: ((WakeupPeer, WakeupPeer.Change) -> Void)?

  /// Creates a topic without peers.
  ///
  /// - Parameter identifier: the id of the topic's channels; nil for the discovery key of the secret.
  public init(secret: Fixed32, identifier: Fixed32? = nil, isActive: Bool = true) {
    self.secret = secret
    self.identifier = identifier ?? discoveryKey(of: secret)
    self.isActive = isActive
  }

  /// Identifies the channels of this topic on both sides of a connection.
  public var pairKey: PairKey { PairKey(Self.protocolName, identifier.bytes) }

  /// Opens the topic's channel on a connection, also in answer to the other side's OPEN.
  ///
  /// - Parameters:
  ///   - role: this side's role on the secure stream.
  ///   - handshakeHash: 64 bytes that identify the connection.
  /// - Throws: an error of the muxer if it cannot open the channel.
  public func open(
    on carrier: any MuxCarrier, role: StreamRole, handshakeHash: [UInt8]
  ) throws(ProtomuxError) -> WakeupPeer {
    let own = WakeupCapability.make(role, secret: secret, handshakeHash: handshakeHash)
    let channel = try carrier.mux.open(
      pairKey, handshake: WakeupHandshake(capability: own, isActive: isActive).encoded())
    let peer = WakeupPeer(
      topic: self, carrier: carrier, channel: channel,
      expected: WakeupCapability.make(role.opposite, secret: secret, handshakeHash: handshakeHash))
    peers.append(peer)
    carrier.setNeedsFlush()
    return peer
  }

  /// Asks all peers which logs have new blocks, including peers that have not opened the channel yet.
  public func lookup(hash: Fixed32? = nil) {
    for peer in peers { peer.send(.lookup(hash: hash)) }
  }

  /// Tells all peers that have proved to know the secret which logs have new blocks.
  public func announce(_ hints: [Checkout]) {
    for peer in peers where peer.isOpen { peer.announce(hints) }
  }

  /// Closes all channels.
  public func close() {
    for peer in peers { peer.hangUp() }
  }

  func remove(_ peer: WakeupPeer) { peers.removeAll { $0 === peer } }
}
