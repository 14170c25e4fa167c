import Protomux
import Transport

/// Reports the events of a connection to the job. As the last part of the connection, it is called after the
/// replication has stored new blocks.
private final class JobPart: ConnectionPart {
  private let job: ReplicationJob
  private let connection: Connection
  private let dialled: PeerAddress?

  init(_ job: ReplicationJob, on connection: Connection, dialled: PeerAddress?) {
    self.job = job
    self.connection = connection
    self.dialled = dialled
    job.connections[ObjectIdentifier(connection)] = connection
    job.connected(to: dialled, at: connection.now)
  }

  func answer(_ key: PairKey, on connection: Connection) -> Bool { false }
  func owns(_ channel: MuxChannel) -> Bool { false }
  func handle(_ event: MuxEvent, on connection: Connection) {}
  func readCompleted(on connection: Connection) { job.readCompleted(at: connection.now) }
  func outputTaken(on connection: Connection) { job.look(at: connection.now) }
  var nextDeadline: UInt64? { job.nextDeadline }
  func expire(at now: UInt64, on connection: Connection) { job.expire(at: now) }

  func closed(_ reason: TransportError) {
    job.connections[ObjectIdentifier(connection)] = nil
    job.lost(connection.peer?.publicKey, dialled: dialled, reason, at: connection.now)
  }

  /// The line outlives the job, and its other users are more patient.
  func drain(on connection: Connection) {
    if dialled != nil { connection.limitSilence(to: TransportSettings().idleTimeoutMilliseconds) }
  }
}

extension ReplicationJob {
  /// Lets a new connection take part.
  ///
  /// - Parameter dialled: the peer among the ``Dials`` that it leads to.
  func parts(with peer: Peer, on connection: Connection, dialled: PeerAddress? = nil) -> [any ConnectionPart] {
    [ReplicationPart(replicator, on: connection, with: peer), JobPart(self, on: connection, dialled: dialled)]
  }
}
