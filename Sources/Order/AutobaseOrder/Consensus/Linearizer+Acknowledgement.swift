package import ByteCoding

extension Linearizer {
  /// Whether an active indexer should acknowledge, so that open values become final (docs/reference/formats/autobase.md §4.5).
  ///
  /// - Parameters:
  ///   - key: the indexer.
  ///   - isPending: whether a change of the indexers is applied but not indexed yet.
  package func shouldAcknowledge(_ key: Fixed32, isPending: Bool) -> Bool {
    guard let own = window(key), own.indexer != nil else { return false }
    // An entry of a writer without a vote can only become final through an indexer's entry that links it.
    let hasHeadOfNonIndexer = heads.contains { $0.writer.indexer == nil }
    if hasHeadOfNonIndexer { return true }
    let hasSeenEverything = heads.count == 1 && heads[0].writer === own
    if hasSeenEverything { return false }
    let needsDecision = isPending || tip.valueCount > 0
    guard needsDecision else { return false }

    let owesVote = consensus.indexerTails().contains { $0.writer !== own && consensus.needsVote(of: own, for: $0) }
    if owesVote { return true }
    return heads.contains { $0.writer !== own && knowsMore($0, than: own, isPending: isPending) }
  }

  /// Whether another writer's head has seen votes for an open value that the indexer's newest entry has not seen.
  ///
  /// The search goes back from the head, and stops on each path at the first entry of an indexer that must become final.
  private func knowsMore(_ head: Node, than own: WriterWindow, isPending: Bool) -> Bool {
    assert(head.writer !== own, "An indexer is compared only with other writers")
    guard let placeOfHead = head.writer.indexer else { return false }
    let newest = own.newest
    let visit = nextVisit()
    var stack = [head]
    head.visit = visit
    while let entry = stack.popLast() {
      let mustBecomeFinal = entry.value != nil || isPending
      if mustBecomeFinal, let placeOfEntry = entry.writer.indexer, head.clock[placeOfEntry] >= entry.length {
        // The head's writer votes for all entries that the head has seen. So the head knows more if the indexer's newest
        // entry has not seen this entry.
        guard let newest, let ownPlace = own.indexer else { return true }
        let hasSeenEntry = newest.clock[placeOfEntry] >= entry.length
        guard hasSeenEntry else { return true }
        if consensus.knowsMore(head, placeOfHead, than: newest, ownPlace, of: entry) { return true }
        continue
      }
      for dependency in entry.dependencies where dependency.visit != visit {
        dependency.visit = visit
        stack.append(dependency)
      }
    }
    return false
  }
}

extension Consensus {
  /// Whether `head` has seen a vote for `entry` that `newest` has not seen. Both have seen `entry` itself, and so each
  /// is the vote of its own writer.
  ///
  /// A *place* is the position of an entry's writer among the indexers.
  fileprivate func knowsMore(
    _ head: Node, _ placeOfHead: Int, than newest: Node, _ placeOfNewest: Int, of entry: Node
  ) -> Bool {
    assert(sees(head, entry) && sees(newest, entry), "Only entries that have seen an entry can know votes for it")
    for voter in indexers.indices {
      let headKnowsVote = voter == placeOfHead || hasVote(of: voter, for: entry, seenBy: head)
      guard headKnowsVote else { continue }
      let newestKnowsVote = voter == placeOfNewest || hasVote(of: voter, for: entry, seenBy: newest)
      if !newestKnowsVote { return true }
    }
    return false
  }

  /// Whether `viewer` has seen a vote for `entry` by the indexer at the place `voter`.
  private func hasVote(of voter: Int, for entry: Node, seenBy viewer: Node) -> Bool {
    let seenLength = viewer.clock[voter]
    let hasSeenMoreOfVoter = seenLength > 0 && entry.clock[voter] < seenLength
    guard hasSeenMoreOfVoter, let vote = indexers[voter].node(seenLength) else { return false }
    return sees(vote, entry)
  }

  /// Whether the oldest open entry of another indexer still lacks the vote of `own`, or the confirmation by `own` that the
  /// entry has a quorum.
  fileprivate func needsVote(of own: WriterWindow, for tail: Node) -> Bool {
    assert(tail.writer !== own, "An entry is the vote of its own writer")
    guard let place = own.indexer else { return false }
    // The first open entry of `own` that the tail has not seen. No earlier entry can be a vote for the tail.
    let nextLength = max(tail.clock[place], own.offset) + 1
    guard let next = own.node(nextLength) else { return true }

    guard sees(next, tail) else {
      // The two entries are concurrent. The tail then needs only that some entry of `own` has seen it.
      guard let newest = own.newest else { return true }
      return !sees(newest, tail)
    }
    let isVote = isStrictlyNewer(tail, next)
    guard isVote else { return false }
    let hasQuorum = acknowledgements(tail).count >= majority
    guard hasQuorum else { return false }
    return confirmation(by: place, of: tail) == .unseen
  }
}
