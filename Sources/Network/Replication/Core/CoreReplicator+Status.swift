import Hypercore

extension CoreReplicator {
  /// The current state of the replication.
  public var status: CoreReplicationStatus {
    let heads = remoteHeads
    let newest = heads.max { ($0.fork, $0.length) < ($1.fork, $1.length) }
    return CoreReplicationStatus(
      key: log.key, length: state.length, contiguousLength: local.contiguous, fork: state.fork,
      remoteLength: remoteLength, newestFork: newest?.fork ?? 0, newestForkLength: newest?.length ?? 0,
      outdatedLength: heads.lazy.filter { $0.fork < self.state.fork }.map(\.length).max() ?? 0,
      isFrozen: state.isFrozen,
      peers: peers.map(\.status), waits: waits)
  }

  private var remoteLength: UInt64 {
    peers.lazy.filter { $0.hasSynced && $0.remote.fork == self.state.fork }.map(\.remote.length).max() ?? 0
  }

  /// The greatest length that a peer claims, if the log is shorter.
  package var claimedLength: UInt64? { remoteLength > state.length ? remoteLength : nil }

  /// Whether peers have told what they have, and none has a block.
  package func isAbsentAtPeers(_ index: UInt64) -> Bool {
    peers.allSatisfy { $0.hasSynced && !$0.owesHoldings && !$0.have.contains(index) }
  }

  /// Whether peers have told what they have, and none can continue the blocks that are stored from `start` on.
  package func hasAllOfPeers(from start: UInt64) throws -> Bool {
    let open = peers.filter(\.isOpen)
    guard open.contains(where: \.hasSynced), claimedLength == nil else { return false }
    let next = try local.firstMissing(from: start)
    return open.allSatisfy { $0.remote.length <= next || !$0.owesHoldings && !$0.have.contains(next) }
  }

  private var waits: [CoreReplicationStatus.Wait] {
    if state.isFrozen { return [.frozen] }
    var waits: [CoreReplicationStatus.Wait] = []
    if let storeFailure { waits.append(.store(storeFailure.reason)) }
    let missing = missingBlocks
    guard downloadPolicy != .none || !asks.isEmpty else { return waits }
    if peers.isEmpty { return waits + [.peer] }
    if !peers.contains(where: \.isOpen) { return waits + [.channel(peers: peers.count)] }
    if !peers.contains(where: \.hasSynced) { return waits + [.sync(peers: peers.count)] }
    if let reorg { waits.append(.reorg(fork: reorg.fork, peer: reorg.peer.number)) }
    if let upgrade {
      waits.append(.upgrade(length: upgrade.length, peer: upgrade.peer.number))
    } else if let ahead = peers.first(where: {
      $0.isActive && $0.pause == nil && $0.remote.fork == state.fork && $0.remote.length > state.length
    }) {
      waits.append(.upgradeOffer(length: ahead.remote.length, peer: ahead.number))
    }
    for seek in asks.seeks { waits.append(.seek(bytes: seek.bytes)) }
    let silent = peers.count { $0.isActive && $0.owesHoldings }
    if silent > 0 {
      // Peers that have not said yet which blocks they have may have the missing ones.
      waits.append(.sync(peers: silent))
    } else if stalled != nil, let stalledBlock {
      // A peer has the block, and is about to be asked for it under a shorter head.
      waits.append(.blocks(stalledBlock..<stalledBlock + 1, count: 1, peers: 1))
    } else if let missing {
      waits.append(missing)
    }
    let busy = peers.filter { $0.requests.blockCount > 0 }
    if !busy.isEmpty {
      let targets = busy.flatMap { $0.requests.entries.filter { $0.hasBlock && !$0.isBackfill }.map(\.target) }
      if let low = targets.min(), let high = targets.max() {
        waits.append(.blocks(low..<high + 1, count: targets.count, peers: busy.count))
      }
    }
    return waits
  }

  private var missingBlocks: CoreReplicationStatus.Wait? {
    var count = asks.open.count
    var bounds = asks.open.isEmpty ? nil : (asks.open.min() ?? 0, asks.open.max() ?? 0)
    if case .everything = downloadPolicy, !local.isComplete, !peers.contains(where: { $0.requests.blockCount > 0 }) {
      count += Int(state.length - local.contiguous)
      bounds = (min(bounds?.0 ?? .max, local.contiguous), max(bounds?.1 ?? 0, state.length - 1))
    }
    return bounds.map { .holder($0.0..<$0.1 + 1, count: count) }
  }
}

extension CorePeer {
  var status: CoreReplicationStatus.Peer {
    CoreReplicationStatus.Peer(
      number: number, isOpen: isOpen, hasSynced: hasSynced, length: remote.length, contiguousLength: have.contiguous,
      fork: remote.fork, requestsInFlight: requests.count, requestsQueued: queue.count,
      blocksUploaded: traffic.blocksUploaded, blocksDownloaded: traffic.blocksDownloaded,
      bytesUploaded: traffic.bytesUploaded, bytesDownloaded: traffic.bytesDownloaded, pause: pause,
      hasManifest: remote.hasManifest, isProbed: isProbing, hasSentFalseHead: hasSentFalseHead)
  }
}
