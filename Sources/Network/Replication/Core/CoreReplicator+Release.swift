/// Handles requests that no longer wait for an answer.
extension CoreReplicator {
  /// Releases a request that was answered, refused, or lost with its peer. Unless its data was stored, it can be
  /// requested again.
  func released(_ entry: RequestTable.Entry, by peer: CorePeer, isRefusal: Bool, isStored: Bool = false) {
    if entry.hasUpgrade && !entry.isEarlier && upgrade?.peer === peer { upgrade = nil }
    switch entry.kind {
    case .block: releasedBlock(entry, by: peer, isStored: isStored)
    case .section:
      if !isStored { peer.sections.giveUp() }
      inFlight.remove(entry.target..<entry.end)
      // Even a section that was stored may have ended early.
      for peer in peers { peer.rewind(to: entry.target) }
      asks.open += asks.gets.keys.filter((entry.target..<entry.end).contains).sorted()
    case .hash, .seek:
      let bytes = entry.kind == .seek ? entry.target : entry.length
      for number in asks.seeks.indices where asks.seeks[number].bytes == bytes {
        asks.seeks[number].isAsked = false
        if entry.kind == .hash { asks.seeks[number].useless.insert(peer.number) }
      }
    case .reorg, .reorgHash:
      let isCurrent = reorg?.peer === peer && reorg?.fork == entry.fork
      if isRefusal && isCurrent { reorg = nil }
    case .upgrade, .manifest, .link, .free: break
    }
  }

  private func releasedBlock(_ entry: RequestTable.Entry, by peer: CorePeer, isStored: Bool) {
    let index = entry.target
    if isStored {
      inFlight.remove(index)
      if !extraRequests.isEmpty, extraRequests.removeValue(forKey: index) != nil {
        // Other peers need not send the block any more.
        for peer in peers { peer.withdraw(index) }
      }
      return
    }
    peer.endRun()
    mayDropWaiting = true
    if let extra = extraRequests[index] {
      extraRequests[index] = extra > 1 ? extra - 1 : nil
      return
    }
    inFlight.remove(index)
    for peer in peers { peer.rewind(to: index) }
    if asks.gets[index] != nil { asks.open.append(index) }
  }

  /// Drops requests and answers for blocks that were truncated.
  func restart(at cut: UInt64) {
    for peer in peers {
      for entry in peer.restart(at: cut) { released(entry, by: peer, isRefusal: true) }
    }
    waiting.removeAll()
    if let fork = reorg?.fork, fork <= state.fork { reorg = nil }
  }
}
