import Hypercore

/// Follows higher forks (docs/reference/formats/wire.md §8.6), and handles conflicting histories (§8.7).
extension CoreReplicator {
  /// Requests the head of the highest fork that a peer has, then hashes until the common history is known.
  func scheduleReorg() {
    if let reorg, reorg.isAsked, reorg.time + settings.forkTimeoutMilliseconds <= now {
      reorg.peer.passOver(fork: reorg.fork)
      self.reorg = nil
    }
    guard settings.followsForks, downloadPolicy != .none || !asks.isEmpty else { return }
    let able = peers.filter {
      $0.isActive && $0.hasSynced && $0.pause == nil && $0.remote.uploading && $0.remote.length > 0
        && $0.remote.fork > max(state.fork, $0.unprovenFork) && $0.remote.fork <= forkLimit && $0.requests.hasRoom
    }
    if let best = able.max(by: { $0.remote.fork < $1.remote.fork }), best.remote.fork > reorg?.fork ?? state.fork {
      reorg = ReorgSearch(peer: best, fork: best.remote.fork, isAsked: true, time: now)
      return best.ask(
        ProofRequest(upgrade: .init(start: 0, length: best.remote.length), manifest: !state.knowsManifest),
        .init(kind: .reorg, hasUpgrade: true, fork: best.remote.fork))
    }
    guard let reorg, !reorg.isAsked, let want = reorg.search?.want else { return }
    let peer = reorg.peer
    guard peer.isActive, peer.pause == nil, peer.remote.fork == reorg.fork else {
      self.reorg = nil
      return
    }
    let index = peer.have.first(in: want.blocks) ?? want.blocks.lowerBound
    self.reorg?.isAsked = true
    self.reorg?.time = now
    peer.ask(
      ProofRequest(hash: .init(index: 2 * index, nodes: want.nodes)),
      .init(kind: .reorgHash, fork: reorg.fork, target: 2 * index))
  }

  // MARK: Conflicts

  /// Sends the proofs of two histories to all peers at that fork, and stops.
  func freeze(_ fork: UInt64, _ proofs: [Proof]) {
    didChange = true
    state.isFrozen = true
    for peer in peers where peer.isActive && peer.remote.fork == fork {
      for proof in proofs { peer.send(.data, DataMessage(request: 0, proof: proof)) }
    }
    stop()
  }

  /// Closes all channels and fails all requests, because the log is frozen.
  func stop() {
    for peer in peers { peer.close() }
    failAll(.frozen)
  }
}
