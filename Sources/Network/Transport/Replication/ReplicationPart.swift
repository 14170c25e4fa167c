public import Protomux
public import Replication

/// Replicates a store over a connection, as one of its parts. The store belongs to the event loop.
public final class ReplicationPart: ConnectionPart {
  /// The replication on this connection.
  public let stream: ReplicationStream
  private let replicator: StoreReplicator
  private var isDraining = false

  /// Offers all logs and topics in use to the peer. To be called while the connection's session is made.
  public init(_ replicator: StoreReplicator, on connection: Connection, with peer: Peer) {
    self.replicator = replicator
    stream = replicator.attach(
      connection, role: connection.role, handshakeHash: connection.handshakeHash, remotePublicKey: peer.publicKey,
      now: connection.now)
  }

  public func answer(_ key: PairKey, on connection: Connection) throws(ProtomuxError) -> Bool {
    guard !isDraining else { return false }
    return try stream.answer(key, now: connection.now)
  }

  public func owns(_ channel: MuxChannel) -> Bool { stream.owns(channel) }

  public func handle(_ event: MuxEvent, on connection: Connection) throws(ProtomuxError) {
    try stream.handle(event, now: connection.now)
  }

  public func readCompleted(on connection: Connection) { replicator.readCompleted() }

  public func outputTaken(on connection: Connection) { stream.outputTaken() }

  public var nextDeadline: UInt64? { replicator.nextDeadline }

  public func expire(at now: UInt64, on connection: Connection) { replicator.expire(at: now) }

  public var isOverloaded: Bool { stream.isOverloaded }

  /// Closes the channels. Answers already given are still sent, and nothing is lost: missing blocks are requested again
  /// on the next connection.
  public func drain(on connection: Connection) {
    isDraining = true
    stream.close()
  }

  public func closed(_ reason: TransportError) {
    stream.closed()
    replicator.flush()
  }
}
