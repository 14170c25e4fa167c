package import ByteCoding
package import RegistryClient
package import Transport

/// What a program provides to a verifying reader: connections, peer discovery, remembered states and reporting.
package protocol ReaderEnvironment {
  /// Makes the connection pool. Called once, when the first node is needed.
  func connect(timeoutMilliseconds: UInt64) throws -> ConnectionPool
  /// Makes sure that a loop can reach these servers, for which it may need a DHT.
  func prepare(_ loop: TransportLoop, for servers: [PeerAddress]) throws
  /// The peers that announce a log in the DHT, which may be none.
  ///
  /// - Parameter persists: whether to retry until the timeout while no node of the DHT answers.
  func announcers(of log: Fixed32, over connections: ConnectionPool, persists: Bool) throws -> [PeerAddress]
  func seenState(of key: Fixed32) throws -> SeenState?
  func remember(_ state: SeenState, of key: Fixed32)
  /// Receives progress and warnings. Called on any thread.
  func report(_ event: ReadEvent)
}

/// Progress and warnings of a verifying reader.
package enum ReadEvent {
  /// A server did not answer, so the reader fails over to the next.
  case failover(NodeClient.NoAnswer)
  /// The nodes lack the logs of most indexers, so the state that is read is stale if the indexers have changed.
  case logsOfIndexersMissing
  /// Some nodes sign a different history from the one that is read. `other` is the key of their system core.
  case twoClusters(other: Fixed32)
  /// The reader will call nodes that cannot prove their membership, since they run another program. The
  /// address is that of the first.
  case unproven(PeerAddress)
  case connected(PeerAddress)
  case opened(length: UInt64)
  case fetched(block: UInt64, byteCount: Int)
  case finished(length: UInt64, blockCount: UInt64, byteCount: UInt64)
}
