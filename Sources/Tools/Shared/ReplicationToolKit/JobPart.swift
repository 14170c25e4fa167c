package import Protomux
package import Transport

/// Reports the events of a connection to the job. As the last part of the connection, it is called after the
/// replication has stored new blocks.
package final class JobPart: ConnectionPart {
  private let job: ReplicationJob
  private let connection: Connection

  package init(_ job: ReplicationJob, on connection: Connection) {
    self.job = job
    self.connection = connection
    job.connected(at: connection.now)
  }

  package func answer(_ key: PairKey, on connection: Connection) -> Bool { false }
  package func owns(_ channel: MuxChannel) -> Bool { false }
  package func handle(_ event: MuxEvent, on connection: Connection) {}
  package func readCompleted(on connection: Connection) { job.look(at: connection.now) }
  package func outputTaken(on connection: Connection) { job.look(at: connection.now) }
  package var nextDeadline: UInt64? { job.nextDeadline }
  package func expire(at now: UInt64, on connection: Connection) { job.expire(at: now) }
  package func closed(_ reason: TransportError) { job.disconnected("\(reason)", at: connection.now) }
}
