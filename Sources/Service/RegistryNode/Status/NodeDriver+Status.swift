import Autobase
package import ByteCoding
import Hypercore
import Replication

extension NodeDriver {
  /// The state of the node, and what it waits for.
  ///
  /// - Parameters:
  ///   - peers: the peers that the node was told to connect to.
  ///   - others: further reasons to wait, such as a full disk.
  ///   - search: the outcome of the last search in a DHT, as a reason to wait while no peer is connected.
  public func status(
    at now: UInt64, peers: [LiveStatus.Peer] = [], others: [NodeWait] = [], search: NodeWait? = nil,
    turnedAwayCount: Int = 0
  ) throws -> NodeStatus {
    let roles = Dictionary(wanted.map { ($0.key, $0.role) }) { first, _ in first }
    var live = LiveStatus()
    live.logs = replicator.coreReplicators.map { core in
      let (key, status) = (core.log.key, core.status)
      let role =
        switch roles[key] {
        case .writer?: key == node.localKey ? "local" : "writer"
        case .view(let name)?: name
        case .fastForward?: "fast-forward"
        case nil: nil as String?
        }
      return NodeStatus.Log(
        key: key, role: role, isOfRegistry: isOfRegistry(core.log), length: status.length,
        contiguousLength: status.contiguousLength, reachedLength: status.contiguousLength,
        remoteLength: status.remoteLength, peerCount: status.peers.count { $0.isOpen }, isFrozen: status.isFrozen,
        waits: status.waits.map { "\($0)" })
    }
    live.peers = peers
    live.search = peers.contains(where: \.isConnected) ? nil : search
    live.turnedAwayCount = turnedAwayCount
    live.nodes = nodes(at: now)
    live.replicatingCount = replicator.streams.count { stream in
      replicator.coreReplicators.contains { stream.peer(of: $0)?.isOpen == true }
    }
    live.storeProblem = storeProblem
    let waited = standstill.milliseconds(at: now)
    if waited >= settings.cards.voteMilliseconds { live.standstill = waited }
    return try NodeStatus(node, live: live, others: others)
  }

  /// Whether the peer with this server key is connected, and shows no sign of belonging to the registry.
  package func isForeign(_ server: Fixed32) -> Bool {
    !cards.isOpen(with: server)
      && replicator.streams.contains { $0.remotePublicKey == server && foreignPeers.contains($0) }
  }

  /// Why the node cannot continue, or why the last write failed.
  private var storeProblem: LiveStatus.StoreProblem? {
    if let displacement { return .init(displacement) }
    // A problem that calls have met stays until a call can write. The base notices earlier that it is over.
    if let problem, !haveCallsFailed { return .init(problem) }
    if case .storeFailed(let reason) = node.base.obstacle { return .init(reason) }
    return nil
  }
}
