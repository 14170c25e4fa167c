package import ByteCoding
package import RegistryClient
package import Transport

/// # VerifiedReader
///
/// Reads a database from nodes that it does not trust: ``RemoteRegistry`` finds the newest state that they prove,
/// ``SparseView`` fetches the blocks of each read with their proofs, and ``ProofFile`` keeps an answer with all that proves it. The methods
/// block, and print nothing.
///
/// This is the way of one reader to the nodes. All its calls, reads of views and downloads share one connection to each.
/// Nothing is started before the first of them.
package final class RemoteNodes {
  package let timeoutMilliseconds: UInt64

  let environment: any ReaderEnvironment
  private let directory: String?
  private var started: ConnectionPool?
  /// A connection can carry a log only once.
  private var views: [Fixed32: SparseView] = [:]

  /// - Parameter directory: the store that keeps the blocks of views; nil to keep them only in memory.
  package init(_ environment: any ReaderEnvironment, timeoutMilliseconds: UInt64, directory: String? = nil) {
    (self.environment, self.timeoutMilliseconds, self.directory) = (environment, timeoutMilliseconds, directory)
  }

  /// - Parameter servers: those that are to be reached.
  package func connections(to servers: [PeerAddress] = []) throws -> ConnectionPool {
    let connections = try started ?? environment.connect(timeoutMilliseconds: timeoutMilliseconds)
    started = connections
    try environment.prepare(connections.loop, for: servers)
    return connections
  }

  package func announcers(of log: Fixed32, persists: Bool = false) throws -> [PeerAddress] {
    try environment.announcers(of: log, over: connections(), persists: persists)
  }

  package func client(_ servers: [PeerAddress], persists: Bool = true) throws -> NodeClient {
    NodeClient(servers, over: try connections(to: servers), persists: persists) { [environment] in
      environment.report(.failover($0))
    }
  }

  /// A view with the newest head that some peers have.
  ///
  /// - Parameters:
  ///   - peers: when there are none, the nodes that announce the view in the DHT.
  ///   - mayHaveEnded: whether a view will do that its indexers have left.
  /// - Throws: ``ReadFailure``, ``ReplacedView``, or an error of `NodeClient`.
  package func view(_ key: Fixed32, at peers: [PeerAddress], mayHaveEnded: Bool) throws -> SparseView {
    let view = try view(key, over: connections(to: peers))
    try view.open(at: peers, mayHaveEnded: mayHaveEnded) { try announcers(of: $0) }
    return view
  }

  /// Asks for the head of a view, and does not wait for it.
  func beginView(_ key: Fixed32, at peers: [PeerAddress]) throws {
    try view(key, over: connections(to: peers)).offer(to: peers)
  }

  private func view(_ key: Fixed32, over connections: ConnectionPool) throws -> SparseView {
    let view = try views[key] ?? SparseView(key, over: connections, directory: directory, environment)
    views[key] = view
    return view
  }

  /// Forgets a view that has ended.
  func close(view key: Fixed32) { views.removeValue(forKey: key)?.close() }

  func disconnect() { started?.close() }
}
