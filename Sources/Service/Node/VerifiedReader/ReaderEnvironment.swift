package import ByteCoding
package import RegistryClient
package import Transport

/// What a reader needs of the program that it is part of.
package protocol ReaderEnvironment {
  /// Called once, when the first node is needed.
  func connect(timeoutMilliseconds: UInt64) throws -> ConnectionPool
  /// Makes sure that a loop can reach these servers, for which it may need a DHT.
  func prepare(_ loop: TransportLoop, for servers: [PeerAddress]) throws
  /// The peers that announce a log in the DHT, which may be none.
  ///
  /// - Parameter persists: whether to go on until the timeout while no node of the DHT answers.
  func announcers(of log: Fixed32, over connections: ConnectionPool, persists: Bool) throws -> [PeerAddress]
  func seenState(of key: Fixed32) throws -> SeenState?
  func remember(_ state: SeenState, of key: Fixed32)
  /// Called on any thread.
  func report(_ event: ReadEvent)
}

package enum ReadEvent {
  /// One of several servers is left for the next.
  case failover(NodeClient.NoAnswer)
  /// The state is old if the indexers have changed.
  case logsOfIndexersMissing
  /// Nodes sign another history than the one that is read, on this system core.
  case twoClusters(other: Fixed32)
  /// Nodes of another program or release will be called, beginning with this one.
  case unproven(PeerAddress)
  case connected(PeerAddress)
  case opened(length: UInt64)
  case fetched(block: UInt64, byteCount: Int)
  case finished(length: UInt64, blockCount: UInt64, byteCount: UInt64)
}
