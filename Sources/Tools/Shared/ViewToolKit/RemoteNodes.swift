package import ByteCoding
package import HypercoreCrypto
package import RegistryClient
import ToolKit
import Transport
package import TransportToolKit

/// The way of one command to other nodes. All its calls, reads of views and downloads share one connection to each node.
/// Nothing is started before the first of them.
package final class RemoteNodes {
  package let dht: DHTOptions
  package let timeoutMilliseconds: UInt64
  /// The store that keeps the blocks of views; nil to keep them only in memory.
  package var directory: String?
  package var isVerbose = false
  /// Gives the key to prove when the user has named no identity; nil for a random one.
  package var defaultKeyPair: () -> KeyPair? = { nil }

  private var started: NodeConnections?
  /// A connection can carry a log only once.
  private var views: [Fixed32: SparseView] = [:]

  package init(dht: DHTOptions, timeoutMilliseconds: UInt64) {
    (self.dht, self.timeoutMilliseconds) = (dht, timeoutMilliseconds)
  }

  /// - Parameter servers: those that are to be reached, for which a DHT may be needed.
  package func connections(to servers: [ServerArgument] = []) throws -> NodeConnections {
    let connections =
      try started
      ?? NodeConnections(
        as: Identity.keyPair() ?? defaultKeyPair() ?? .random(), timeoutMilliseconds: timeoutMilliseconds,
        on: .forClients())
    started = connections
    try connections.loop.find(servers, in: dht)
    return connections
  }

  /// The peers that announce a log in the DHT, which may be none.
  package func announcers(of log: Fixed32, persists: Bool = false) throws -> [ServerArgument] {
    try connections().loop.announcers(of: log, in: dht, timeoutMilliseconds: timeoutMilliseconds, persists: persists)
  }

  package func client(_ servers: [ServerArgument], persists: Bool = true) throws -> NodeClient {
    NodeClient(servers.map(\.peer), over: try connections(to: servers), persists: persists) {
      Messages.warning($0.toolError.message)
    }
  }

  /// A view with the newest head that some peers have.
  ///
  /// - Parameters:
  ///   - peers: when there are none, the nodes that announce the view in the DHT.
  ///   - mayHaveEnded: whether a view will do that its indexers have left.
  /// - Throws: ``ToolError`` with status 3 when no peer can be reached or none has the view, 4 when all reachable peers
  ///   have other keys; ``ReplacedView``.
  package func view(_ key: Fixed32, at peers: [ServerArgument], mayHaveEnded: Bool) throws -> SparseView {
    let connections = try connections(to: peers)
    let view = try views[key] ?? SparseView(key, over: connections, directory: directory, isVerbose: isVerbose)
    views[key] = view
    try view.open(at: peers, mayHaveEnded: mayHaveEnded) { try announcers(of: $0) }
    return view
  }

  /// Forgets a view that has ended.
  func close(view key: Fixed32) { views.removeValue(forKey: key)?.close() }

  func disconnect() { started?.close() }
}
