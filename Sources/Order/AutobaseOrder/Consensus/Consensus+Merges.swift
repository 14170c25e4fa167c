extension Consensus {
  /// Checks the merges whose missing votes may have arrived.
  func recount() {
    watches.shifted(indexers)
    while let (merge, place) = watches.next() {
      guard merge.isOpen, !merge.hasMajority else { continue }
      merge.isWatched[place] = false
      renewWatch(merge, place)
    }
  }

  /// Watches just enough missing votes: as long as none of them arrives, the merge has no majority.
  func startWatching(_ merge: Merge) {
    var needed = indexers.count - majority + 1
    for i in indexers.indices where needed > 0 && i != merge.place {
      // The node is new, so no other indexer has seen it yet.
      merge.isWatched[i] = true
      watches.add(.seen(by: i, writer: merge.place, length: merge.node.length), merge, i)
      needed -= 1
    }
    if needed > 0 { hasMajority(merge) }
  }

  /// Handles a watched vote that may have arrived: watches another missing vote instead, or finds that the merge has a
  /// majority.
  private func renewWatch(_ merge: Merge, _ place: Int) {
    ballot.open(merge.node, by: merge.place)
    for k in -1..<indexers.count {
      let i = k < 0 ? place : k
      if merge.isWatched[i] || i == merge.place { continue }

      guard let reason = ballot.missingVote(of: i) else { continue }
      merge.isWatched[i] = true
      watches.add(reason, merge, i)
      return
    }
    hasMajority(merge)
  }

  private func hasMajority(_ merge: Merge) {
    merge.hasMajority = true
    // The list is sorted. Search from its end, since the merge is usually among the newest.
    var index = voted.count
    while index > 0, let other = voted[index - 1].merge, other.order > merge.order { index -= 1 }
    voted.insert(merge.node, at: index)
  }
}
