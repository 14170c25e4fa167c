import Hypercore

/// Decides which requests to send to which peer (docs/reference/formats/wire.md §8.3, §8.4).
extension CoreReplicator {
  /// Sends requests. Call it inside a read transaction.
  func schedule() throws {
    if let failure = storeFailure {
      guard now >= failure.retry else { return }
      storeFailure = nil
    }
    guard !state.isFrozen else { return }
    scheduleReorg()
    try forgetUnproven()
    for peer in peers where peer.canBeAsked {
      scheduleHead(peer)
      try scheduleSeeks(peer)
    }
    try scheduleGets()
    for peer in peers where peer.canBeAsked && now >= rightOfWay.end {
      try peer.askForWanted()
      try peer.askForBackfill()
    }
    try hotswap()
    try scheduleEarlier()
    try scheduleLinks()
  }

  // MARK: The head

  var wantsHead: Bool {
    downloadPolicy != .none || !asks.updates.isEmpty || !asks.seeks.isEmpty
      || asks.open.contains { $0 >= state.length }
  }

  /// Requests a newer head, together with a new block if one is wanted; or only the manifest.
  private func scheduleHead(_ peer: CorePeer) {
    guard wantsHead else { return }
    // Ask one peer at a time, and another one if it does not answer.
    if let upgrade, upgrade.peer === peer || upgrade.time + settings.hotswapMilliseconds > now { return }
    // Two silent peers must not take turns while a third one would answer.
    if upgrade != nil, peer.requests.entries.contains(where: { $0.kind != .free && $0.hasUpgrade && !$0.isEarlier }) {
      return
    }
    let remote = peer.remote
    if remote.length == 0 && peer.tellsManifest && !peer.wasAskedForManifest { return peer.askForManifest() }
    guard remote.fork == state.fork, remote.length > state.length, remote.canUpgrade,
      remote.remoteLength == state.length
    else { return }
    var request = ProofRequest(
      upgrade: .init(start: state.length, length: remote.length - state.length), manifest: peer.tellsManifest)
    var entry = RequestTable.Entry(kind: .upgrade, hasUpgrade: true, length: remote.length)
    if let seek = asks.seeks.first, seek.bytes >= unpaddedByteLength {
      request.seek = .init(bytes: seek.bytes, padding: UInt64(log.padding))
      entry.kind = .seek
      entry.target = seek.bytes
    } else if let index = newBlock(peer) {
      request.block = .init(index: index, nodes: 0)
      entry.kind = .block
      entry.target = index
      markInFlight(index)
    }
    upgrade = (peer, remote.length, now)
    peer.ask(request, entry)
  }

  /// A wanted block after our end that the peer has. Nil while the manifest is unknown, or while our log is shorter
  /// than its prologue: that has to be proven first, without later blocks.
  private func newBlock(_ peer: CorePeer) -> UInt64? {
    guard state.knowsManifest, state.length >= state.prologueLength, peer.takesBlockWithHead else { return nil }
    let new = state.length..<peer.remote.length
    let newest = peer.remote.length - 1
    let isWanted = asks.open.first { new.contains($0) && peer.have.contains($0) && !inFlight.contains($0) }
    if let isWanted {
      asks.open.removeAll { $0 == isWanted }
      return isWanted
    }
    return policyWants(newest) && peer.have.contains(newest) && !inFlight.contains(newest)
      ? newest : nil
  }

  private var unpaddedByteLength: UInt64 {
    let paddings = state.length &* UInt64(log.padding)
    return state.tree.byteLength - min(state.tree.byteLength, paddings)
  }

  // MARK: Seeks

  private func scheduleSeeks(_ peer: CorePeer) throws {
    guard peer.remote.fork == state.fork else { return }
    for number in asks.seeks.indices where !asks.seeks[number].isAsked {
      let seek = asks.seeks[number]
      guard !seek.useless.contains(peer.number), peer.understandsSeeks || log.padding == 0,
        case .unresolved(let span) = try log.seekResult(bytes: seek.bytes), !span.isEmpty
      else { continue }
      guard let index = firstHeld(span, by: peer) else {
        peer.want(span, any: true)
        continue
      }
      // The span's blocks form exactly one subtree.
      let request = ProofRequest(
        hash: .init(index: 2 * index, nodes: UInt64(span.count.trailingZeroBitCount)),
        seek: .init(bytes: seek.bytes, padding: UInt64(log.padding)))
      asks.seeks[number].isAsked = true
      peer.ask(request, .init(kind: .hash, target: 2 * index, length: seek.bytes))
    }
  }

  /// A block of a range that the peer has and that is not stored here; if all are stored, any block that the peer has.
  private func firstHeld(_ range: Range<UInt64>, by peer: CorePeer) -> UInt64? {
    var start = range.lowerBound
    while let index = peer.have.first(in: start..<range.upperBound) {
      if (try? local.contains(index)) != true { return index }
      start = index + 1
    }
    return peer.have.first(in: range)
  }

  // MARK: Blocks

  private func scheduleGets() throws {
    guard !asks.open.isEmpty else { return }
    var rest: [UInt64] = []
    let able = peers.filter { $0.canBeAsked && $0.remote.fork == state.fork }
    for index in asks.open {
      if asks.gets[index] == nil { continue }
      if inFlight.contains(index) {
        // The download policy was first, but the reader will want another block next.
        rightOfWay.claim(at: now, for: settings.yieldMilliseconds)
        continue
      }
      if try local.contains(index) {
        rest.append(index)
        continue
      }
      var isSent = false
      for peer in able.sorted(by: { $0.requests.count < $1.requests.count }) where !isSent {
        if index < state.length, peer.have.contains(index) {
          guard peer.requests.blockCount < settings.maximumRequestsInFlight else { continue }
          isSent = try peer.ask(for: index, priority: 1)
          if isSent { rightOfWay.claim(at: now, for: settings.yieldMilliseconds) }
        } else if index < max(peer.remote.length, state.length), !peer.have.contains(index) {
          peer.want(index..<index + 1)
        }
      }
      if !isSent { rest.append(index) }
    }
    asks.open = rest
  }

  func policyWants(_ index: UInt64) -> Bool {
    switch downloadPolicy {
    case .none, .head: false
    case .everything: kept(0 ..< .max).contains(index)
    case .ranges(let ranges): ranges.contains { kept($0).contains(index) }
    }
  }

  var policyRanges: [Range<UInt64>] {
    switch downloadPolicy {
    case .none, .head: []
    case .everything: [kept(0 ..< .max).clamped(to: 0..<state.length)]
    case .ranges(let ranges): ranges.map { kept($0).clamped(to: 0..<state.length) }
    }
  }

  private func kept(_ range: Range<UInt64>) -> Range<UInt64> {
    respectsCut && range.followsEnd ? range.clamped(to: state.keptStart ..< .max) : range
  }

  func markInFlight(_ index: UInt64) {
    if inFlight.contains(index) { extraRequests[index, default: 0] += 1 } else { inFlight.insert(index) }
  }
}
