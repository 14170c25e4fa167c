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
    live.storeProblem = storeProblem(at: now)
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
  private func storeProblem(at now: UInt64) -> LiveStatus.StoreProblem? {
    if let displacement { return .init(displacement) }
    if let problem, !haveCallsFailed || !canWrite(at: now) { return .init(problem) }
    if let lockedOutTime, now >= lockedOutTime + Self.lockMilliseconds, !isOurTurn {
      return .init("another process has been writing to it for \((now - lockedOutTime) / 1_000) s")
    }
    if case .storeFailed(let reason) = node.base.obstacle { return .init(reason) }
    return nil
  }

  /// As long as calls wait for another process.
  private static let lockMilliseconds: UInt64 = 10_000

  /// Tries a write, once a second at most. No call would show that the store works again while a load balancer sends none.
  private func canWrite(at now: UInt64) -> Bool {
    if let storeTrial, storeTrial.hasPassed || now < storeTrial.time + 1_000 { return storeTrial.hasPassed }
    // About as much as a put changes.
    let values: [[UInt8]?] = [[UInt8](repeating: 0, count: 64 << 10), nil]
    let hasPassed = isOurTurn && values.allSatisfy { (try? node.viewLog().setUserData("registry/trial", $0)) != nil }
    storeTrial = (now, hasPassed)
    return hasPassed
  }
}
