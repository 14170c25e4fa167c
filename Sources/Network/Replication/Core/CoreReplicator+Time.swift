extension CoreReplicator {
  // MARK: Slow peers

  /// Requests the blocks of a peer that has sent none for a while from another peer that is idle.
  func hotswap() throws {
    guard peers.count > 1 else { return }
    for slow in peers where slow.requests.blockCount > 0 {
      takeSections(from: slow)
      // One that was asked for together with a head counts, too, once another peer has sent the head.
      let late = slow.requests.entries.filter {
        $0.kind == .block && slow.lateTime(of: $0) <= now && !$0.isEarlier && $0.target < state.length
          && inFlight.contains($0.target)
      }
      guard !late.isEmpty else { continue }
      for fast in peers where fast !== slow && fast.canBeAsked && fast.requests.count == 0 {
        // The second peer may be silent as well.
        let awaited = Set(
          peers.flatMap { peer in
            peer.requests.entries.filter { $0.kind == .block && peer.lateTime(of: $0) > now }.map(\.target)
          })
        for entry in late.filter({ fast.have.contains($0.target) && !awaited.contains($0.target) }).prefix(16) {
          _ = try fast.ask(for: entry.target, priority: 1)
        }
      }
    }
  }

  /// Leaves the late sections of a peer to one that is idle.
  private func takeSections(from slow: CorePeer) {
    let idle = peers.filter { $0.canBeAsked && $0.requests.count == 0 }.map(\.have.contiguous).max() ?? 0
    let late = slow.requests.cancel { $0.kind == .section && $0.end <= idle && slow.lateTime(of: $0) <= now }
    for (_, entry) in late { released(entry, by: slow, isRefusal: true) }
    if !late.isEmpty { runSoon() }
  }

  /// When another peer may be asked for data that a slow peer has not sent. Requests that are already late need no
  /// deadline: they are checked whenever a message arrives, and nothing else could make another peer available.
  private var hotswapDeadline: UInt64? {
    guard peers.count > 1 else { return nil }
    let (wait, now) = (settings.hotswapMilliseconds, now)
    var earliest = UInt64.max
    for peer in peers where peer.requests.blockCount > 0 {
      for entry in peer.requests.entries where entry.hasBlock && peer.lateTime(of: entry) > now {
        earliest = min(earliest, peer.lateTime(of: entry))
      }
    }
    if let upgrade, upgrade.time + wait > now { earliest = min(earliest, upgrade.time + wait) }
    return earliest == .max ? nil : earliest
  }

  // MARK: Time

  /// When to call ``expire(at:)`` next, in milliseconds of the clock that ``CorePeer`` uses.
  public var nextDeadline: UInt64? {
    if isDelayed { return now }
    // Every turn of an event loop asks for this, so it allocates nothing.
    var earliest = UInt64.max
    for peer in peers { if let time = peer.nextDeadline { earliest = min(earliest, time) } }
    if let storeFailure { earliest = min(earliest, storeFailure.retry) }
    if let time = frozen.nextDeadline { earliest = min(earliest, time) }
    if let gatheringEnd { earliest = min(earliest, gatheringEnd) }
    if rightOfWay.end > now { earliest = min(earliest, rightOfWay.end) }
    if let time = foreign.time { earliest = min(earliest, time) }
    if let hotswapDeadline { earliest = min(earliest, hotswapDeadline) }
    if let stalled, stalled + settings.hotswapMilliseconds > now {
      earliest = min(earliest, stalled + settings.hotswapMilliseconds)
    }
    if let reorg, reorg.isAsked, reorg.time + settings.forkTimeoutMilliseconds > now {
      earliest = min(earliest, reorg.time + settings.forkTimeoutMilliseconds)
    }
    return earliest == .max ? nil : earliest
  }

  /// Runs everything that is due at `now`.
  public func expire(at now: UInt64) {
    advance(to: now)
    if let failure = storeFailure, failure.retry <= now { storeFailure = nil }
    for peer in peers { peer.expire(at: now) }
    flush()
  }
}
