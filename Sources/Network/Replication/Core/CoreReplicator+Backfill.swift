import Hypercore

/// Fetches old blocks that nobody waits for.
///
/// They are requested after all others, are no reason to wait in the ``status``, and do not call ``onChange``. A peer that
/// refuses one, as after its compaction, is still asked for other blocks. None is stored below the log's cut, even if it
/// was requested before.
extension CoreReplicator {
  /// Replaces the range to fetch, and cancels the requests for the previous one.
  package func setBackfill(_ range: Range<UInt64>, at now: UInt64 = 0) {
    advance(to: now)
    backfill = range
    for peer in peers {
      peer.refusesBackfill = false
      for (_, entry) in peer.requests.cancel(where: \.isBackfill) { released(entry, by: peer, isRefusal: false) }
    }
    runSoon()
  }

  /// Asks the peers which blocks of a range they have, unless that is known. Call ``flush()`` afterwards.
  ///
  /// - Returns: whether all have answered, and the head has arrived.
  package func learnHolders(of range: Range<UInt64>) -> Bool {
    for peer in peers where peer.canBeAsked { peer.withoutWaiting { peer.wantMissing(range) } }
    return (state.length >= range.upperBound || claimedLength == nil)
      && peers.allSatisfy { $0.hasSynced && !$0.hasOpenWant }
  }

  /// The first block of a range that is missing here, and that a peer would send.
  package func firstOffered(in range: Range<UInt64>) throws -> UInt64? {
    guard case let range = try fillable(range), !range.isEmpty, !state.isFrozen else { return nil }
    let sources = peers.filter { $0.canBeAsked && !$0.refusesBackfill }
    for word in range.lowerBound >> 6...(range.upperBound - 1) >> 6 {
      let held = sources.reduce(UInt64(0)) { $0 | $1.have.word(word) } & Bitfield.mask(of: range, word: word)
      guard held != 0, case let offered = try held & ~local.word(word), offered != 0 else { continue }
      return word << 6 + UInt64(offered.trailingZeroBitCount)
    }
    return nil
  }

  /// The part of a range between the log's cut and its end.
  func fillable(_ range: Range<UInt64>) throws -> Range<UInt64> {
    try range.isEmpty ? range : range.clamped(to: min(log.cut().start, state.length)..<state.length)
  }

  func isBackfill(_ index: UInt64) -> Bool {
    backfill.contains(index) && !policyWants(index) && asks.gets[index] == nil
  }
}
