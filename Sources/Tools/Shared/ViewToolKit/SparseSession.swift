import ByteCoding
import Protomux
import RegistryNode
import Replication
import Transport

/// Replicates a single log over a connection. Belongs to the event loop.
final class SparseSession: ConnectionSession, @unchecked Sendable {
  private let replicator: CoreReplicator
  private var peer: CorePeer?
  /// Whether the peer is one of our nodes. Others may wait for blocks of a view long after it has ended.
  private var isNode = false
  var onClose: ((TransportError) -> Void)?
  /// Called once, as soon as it is known what the peer does with the log.
  var onHolding: ((PeerAnswer.Holding) -> Void)?

  init(_ replicator: CoreReplicator, _ connection: Connection) {
    self.replicator = replicator
    peer = try? replicator.open(
      on: connection, role: connection.role, handshakeHash: connection.handshakeHash)
  }

  func handle(_ event: MuxEvent, on connection: Connection) throws(ProtomuxError) {
    switch event {
    case .offered(let key):
      isNode = isNode || key.protocolName == CardExchange.protocolName
      connection.mux.reject(key)
    case .opened(let channel, let handshake):
      if let peer, peer.channel == channel { try peer.opened(handshake: handshake, now: connection.now) }
    case .message(let channel, let type, let payload):
      guard let peer, peer.channel == channel else { return }
      try peer.receive(type: type, payload: payload, now: connection.now)
      guard type == MessageType.sync.rawValue, let sync = try? SyncMessage(decoding: Array(payload)) else { return }
      onHolding.take()?(isNode && sync.downloading ? .follows : .keeps)
    case .closed(let channel, _):
      guard let peer, peer.channel == channel else { return }
      peer.closed()
      self.peer = nil
      replicator.flush()
      // The connection serves only this log.
      connection.close()
    }
  }

  func readCompleted(on connection: Connection) { replicator.flush() }

  var nextDeadline: UInt64? {
    [replicator.nextDeadline, peer?.nextDeadline].compactMap { $0 }.min()
  }

  func expire(at now: UInt64, on connection: Connection) {
    peer?.expire(at: now)
    replicator.expire(at: now)
    replicator.flush()
  }

  func closed(_ reason: TransportError) {
    peer?.closed()
    peer = nil
    replicator.flush()
    onClose?(reason)
    onHolding.take()?(.lacks)
  }
}
