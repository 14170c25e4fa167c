package import ProtomuxRPC
import RegistryCalls

/// Decides when a caller with several servers settles for one without a majority: only after it has tried all the others.
package struct MajoritySearch<Server: Hashable> {
  private let serverCount: Int
  private var tried: Set<Server> = []

  package init(serverCount: Int) { self.serverCount = serverCount }

  /// Notes a server that has failed, or has no majority.
  package mutating func noteTried(_ server: Server) { tried.insert(server) }

  /// Whether to use a server that has just shown that it has no majority.
  package mutating func settles(for server: Server) -> Bool {
    // A server comes round again only after all others that are still in use.
    !tried.insert(server).inserted || tried.count >= serverCount
  }

  /// Begins a new search, since a server that had a majority may lose it.
  package mutating func reset() { tried = [] }
}

extension RPCError {
  /// Sends a call on to the next server. This server has stored nothing.
  package static let lacksMajority = requestFailed(
    Cause("the node has no majority of the indexers", code: FailureCode.noMajority.rawValue))
}
