package import ByteCoding

/// When peers are dialled (docs/reference/formats/hyperdht.md §10.1).
extension Swarm {
  /// Takes note that an attempt has ended without a connection.
  package func failed(_ key: Fixed32, because reason: Connection.Failure, now: UInt64) {
    // If the peer has dialled meanwhile, the attempt no longer matters.
    guard let peer = peer(key), let start = peer.dialTime else { return }
    // An attempt through a DHT takes seconds to fail, which must not add to the time until a peer is noticed.
    retry(peer, from: peer.rank.isNamed ? now : start, because: reason)
  }

  /// Counts a failure. Forgets a peer that is given up, so that the next search may find it anew.
  func retry(_ peer: Peer, from time: UInt64, because reason: Connection.Failure) {
    peer.rank.failureCount += 1
    schedule(peer, from: time, because: reason)
    let isRemembered = peer.rank.isProven && time < peer.lastSeen + SwarmLimits.memory
    if peer.rank.wait == nil, !isRemembered { peers.removeAll { $0 === peer } }
    onChange?(peer)
  }

  func schedule(_ peer: Peer, from time: UInt64, because reason: Connection.Failure?) {
    guard isRunning else { return peer.state = .idle }
    peer.state = .waiting(until: time + UInt64.random(in: wait(peer.rank), using: &generator), because: reason)
  }

  private func wait(_ rank: PeerRank) -> ClosedRange<UInt64> {
    if rank.isNamed, let namedWait { return namedWait(rank.failureCount) }
    guard rank.failureCount > 0 else { return 0...SwarmLimits.firstWait }
    let longest = rank.wait ?? SwarmLimits.longestWait
    // The last tenth is left for the attempt itself.
    return longest * 2 / 3...longest * 9 / 10
  }

  /// From when on the limits allow an attempt to reach a peer that was found; nil while there are enough connections.
  var nextTurn: UInt64? {
    guard peers.count(where: { $0.connection != nil || $0.dialTime != nil }) < SwarmLimits.connectionCount else {
      return nil
    }
    let starts = peers.compactMap { $0.rank.isNamed ? nil : $0.dialTime }.sorted(by: >)
    return starts.dropFirst(SwarmLimits.parallelCount - 1).first.map { $0 + SwarmLimits.patience } ?? 0
  }

  func dialTime(of peer: Peer, turn: UInt64?) -> UInt64? {
    guard let due = peer.dueTime else { return nil }
    return peer.rank.isNamed ? due : turn.map { max($0, due) }
  }

  func dial(at now: UInt64) -> [Fixed32] {
    var keys: [Fixed32] = []
    while let peer = nextPeer(at: now) {
      peer.state = .connecting(since: now)
      keys.append(peer.key)
    }
    return keys
  }

  /// Of the peers that are due, the one with the highest priority that has waited longest.
  private func nextPeer(at now: UInt64) -> Peer? {
    let turn = nextTurn
    func place(_ peer: Peer) -> (Int, UInt64) { (-(peer.rank.priority ?? 0), peer.dueTime ?? 0) }
    return peers.filter { dialTime(of: $0, turn: turn) ?? .max <= now }.min { place($0) < place($1) }
  }
}
