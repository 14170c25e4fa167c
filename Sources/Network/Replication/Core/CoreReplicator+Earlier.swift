import Hypercore

/// Fetches blocks that no peer can prove under our head, but only under a shorter one.
///
/// This side may have the newest head without its blocks, while peers have only an older head with its blocks. They
/// cannot prove blocks under a head that they do not know. So if no blocks arrive for a while, this side requests
/// the older head from such a peer, together with a block. The nodes of that proof cover the log up to that head,
/// and the blocks below it can then be requested as usual.
///
/// The request is for an upgrade from length 0, with the first missing block: its proof contains the roots of the
/// blocks before it, so that a different history is detected. If the peer lacks this block, or if the manifest
/// fixes the start of the log, the upgrade starts at the first missing block instead.
///
/// A peer with the same length as ours, or more, may be in the same situation. It announces blocks but refuses to
/// send them. Then this side requests the head up to which the peer has all blocks.
///
/// A peer with a longer head that it cannot prove from our length may still be able to prove a shorter one. If not, this
/// side takes over the longer head as if it had none, and keeps its own as an earlier one.
///
/// No peer is asked twice for the same length within ``ReplicationSettings/earlierRetryMilliseconds``.
extension CoreReplicator {
  /// Requests a shorter head if nothing else has helped for a while.
  func scheduleEarlier() throws {
    guard let next = try earlierRequest() else {
      stalled = nil
      return
    }
    let since = stalled ?? now
    stalled = since
    stalledBlock = next.block
    guard since + settings.hotswapMilliseconds <= now else { return }
    stalled = nil
    if let block = next.block { markInFlight(block) } else { upgrade = (next.peer, next.length, now) }
    next.peer.askForEarlier(next.length, from: next.start, with: next.block)
  }

  /// Makes all blocks available for new requests, because a shorter head was stored and proves more of them.
  func foundEarlier() {
    stalled = nil
    for peer in peers { peer.askAgain() }
  }

  /// Allows new requests for unproven blocks after some time, or once the block has arrived from elsewhere.
  func forgetUnproven() throws {
    for peer in peers {
      guard let unproven = peer.unproven, try unproven.end <= now || local.contains(unproven.index) else { continue }
      peer.askAgain()
    }
  }

  /// A shorter head that would help while no blocks are on their way, and the block to request with it, if any.
  private func earlierRequest() throws -> (peer: CorePeer, block: UInt64?, start: UInt64, length: UInt64)? {
    guard state.length > 0, state.knowsManifest else { return nil }
    if wantsHead, upgrade == nil, let peer = peers.first(where: offersLess) {
      return (peer, nil, state.length, peer.have.contiguous)
    }
    if wantsHead, upgrade == nil, let peer = peers.first(where: offersUnconnected) {
      return (peer, nil, 0, peer.remote.length)
    }
    guard !local.isComplete else { return nil }
    let able = peers.filter {
      earlierLength(of: $0) > local.contiguous && $0.canBeAsked && $0.remote.fork == state.fork
    }
    guard !able.isEmpty, !peers.contains(where: isAnswering) else { return nil }
    let start = max(local.contiguous, state.prologueLength)
    for peer in able {
      let length = earlierLength(of: peer)
      guard length > start, length <= state.length, let block = try earlierBlock(start..<length, of: peer) else {
        continue
      }
      // A peer that lacks earlier blocks cannot prove an upgrade that begins among them.
      let isPlain = state.prologueLength == 0 && (block == start || peer.have.contiguous <= start)
      guard try isPlain || log.hasRoots(of: start) else { return nil }
      return (peer, block, isPlain ? 0 : start, length)
    }
    return nil
  }

  /// The length of the shorter head that a peer may be able to prove; 0 if there is none, or if it was requested
  /// recently.
  private func earlierLength(of peer: CorePeer) -> UInt64 {
    var length = peer.remote.length < state.length ? peer.remote.length : 0
    if peer.isUnproving, let unproven = peer.unproven { length = unproven.length }
    return peer.wasAsked(forHead: length) ? 0 : length
  }

  /// Whether a peer has more blocks but cannot prove its own head from our length.
  private func offersLess(_ peer: CorePeer) -> Bool {
    let length = peer.have.contiguous
    return isUnconnected(peer) && length > state.length && length < peer.remote.length
      && !peer.wasAsked(forHead: length)
  }

  /// Whether a peer has a longer head that it can only prove to a reader without any.
  func offersUnconnected(_ peer: CorePeer) -> Bool {
    isUnconnected(peer) && !peer.wasAsked(forHead: peer.remote.length)
  }

  /// Whether a peer has a longer head but cannot prove it from our length.
  private func isUnconnected(_ peer: CorePeer) -> Bool {
    let remote = peer.remote
    return remote.length > state.length && !remote.canUpgrade && remote.remoteLength == state.length
      && remote.fork == state.fork && peer.canBeAsked
  }

  /// Whether a peer was asked for a block only recently.
  private func isAnswering(_ peer: CorePeer) -> Bool {
    peer.requests.blockCount > 0
      && peer.requests.entries.contains { $0.hasBlock && $0.time + settings.hotswapMilliseconds > now }
  }

  /// A wanted block of a range that is not stored and that the peer has.
  private func earlierBlock(_ range: Range<UInt64>, of peer: CorePeer) throws -> UInt64? {
    if let index = peer.unproven?.index, try isWanted(index, in: range) { return index }
    for index in asks.gets.keys.sorted() where peer.have.contains(index) {
      if try isWanted(index, in: range) { return index }
    }
    for wanted in policyRanges + [try fillable(backfill)] {
      var start = max(range.lowerBound, wanted.lowerBound)
      let end = min(range.upperBound, wanted.upperBound)
      while start < end, let index = peer.have.first(in: start..<end) {
        start = try local.firstMissing(from: index)
        if start == index { return index }
      }
    }
    return nil
  }

  private func isWanted(_ index: UInt64, in range: Range<UInt64>) throws -> Bool {
    try range.contains(index) && (policyWants(index) || asks.gets[index] != nil) && !local.contains(index)
  }
}
