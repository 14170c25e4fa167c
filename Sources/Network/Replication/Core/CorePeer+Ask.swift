import Hypercore

/// Requests for blocks (docs/reference/formats/wire.md §8.3), and their cancellation.
extension CorePeer {
  /// Whether this side may send requests to the peer.
  var canBeAsked: Bool {
    isActive && hasSynced && pause == nil && remote.uploading && requests.hasRoom
      && (remote.fork == replicator.state.fork || !replicator.state.knowsManifest)
  }

  /// Whether the peer can send a manifest that this side lacks.
  var tellsManifest: Bool { !replicator.state.knowsManifest && remote.hasManifest }

  /// Sends a request. It is for our fork unless the entry names another one.
  func ask(_ request: ProofRequest, _ entry: RequestTable.Entry, priority: UInt64 = 0) {
    var entry = entry
    entry.time = replicator.now
    entry.isBackfill = entry.hasBlock && replicator.isBackfill(entry.target)
    entry.load = pace.load(ofSize: blockByteCount, beside: requests.blockCount)
    entry.start = request.upgrade?.start ?? 0
    if entry.fork == 0 { entry.fork = replicator.state.fork }
    if entry.hasBlock, requests.blockCount == 0 { silenceCheck = replicator.now + silenceLimit }
    let id = requests.insert(entry)
    send(.request, RequestMessage(id: id, fork: entry.fork, request: request, priority: priority))
  }

  func askForManifest() {
    wasAskedForManifest = true
    ask(ProofRequest(manifest: true), .init(kind: .manifest, fork: remote.fork))
  }

  /// Whether the peer was asked for this head only recently.
  func wasAsked(forHead length: UInt64) -> Bool { unconnected[length].map { $0 > replicator.now } ?? false }

  /// Requests a head that a usual request would not lead to, alone or together with a block.
  func askForEarlier(_ length: UInt64, from start: UInt64, with block: UInt64?) {
    let now = replicator.now
    unconnected = unconnected.filter { $0.value > now }
    unconnected[length] = now + replicator.settings.earlierRetryMilliseconds
    var request = ProofRequest(upgrade: .init(start: start, length: length - start))
    var entry = RequestTable.Entry(kind: .upgrade, hasUpgrade: true, length: length)
    if let block {
      request.block = .init(index: block, nodes: 0)
      entry.kind = .block
      entry.isEarlier = true
      entry.target = block
    } else if start == 0 {
      entry.replacedLength = replicator.state.length
    }
    ask(request, entry)
  }

  // MARK: Blocks

  /// The likely size of the next block. One log can have runs of small blocks and of large ones.
  private var blockByteCount: Int {
    let average = replicator.state.tree.byteLength / max(1, replicator.state.length)
    return max(1, recentByteCount, Int(min(average, 1 << 24)))
  }

  var isSpacing: Bool { requests.blockCount > 0 && replicator.now < nextAsk }

  /// Maximum number of block requests in flight.
  private var blockLimit: Int {
    let (settings, size) = (replicator.settings, blockByteCount)
    let paced = min(pace.count(ofSize: size), pace.spacing(ofSize: size) > 0 ? requests.blockCount + 1 : .max)
    return isSpacing
      ? 0 : min(window, paced, max(4, settings.maximumBytesInFlight / size), settings.maximumRequestsInFlight)
  }

  /// Notes the answer to a request for a block.
  func delivered(_ byteCount: Int, for entry: RequestTable.Entry) {
    (lastDelivery, recentByteCount) = (replicator.now, max(byteCount, recentByteCount / 8 * 7))
    pace.answered(after: lastDelivery - entry.time, load: entry.load, size: blockByteCount, at: lastDelivery)
  }

  /// When a request counts as late. One that waits behind others which are answered is not.
  func lateTime(of entry: RequestTable.Entry) -> UInt64 {
    max(entry.time, lastDelivery) + replicator.settings.hotswapMilliseconds
  }

  /// Requests blocks that the download policy wants, up to the limit.
  func askForWanted() throws {
    let local = replicator.local
    guard remote.fork == replicator.state.fork, !local.isComplete else { return }
    let limit = blockLimit
    guard requests.blockCount < limit else { return }
    let ranges = replicator.policyRanges
    let isSingle = ranges.count == 1
    for range in ranges where !range.isEmpty {
      let start = try local.firstMissing(from: max(range.lowerBound, isSingle ? cursor : 0))
      guard start < range.upperBound else { continue }
      let stop = try askForAll(start..<range.upperBound, limit: limit)
      if isSingle { cursor = stop }
      if requests.blockCount >= limit { return }
    }
  }

  /// Requests blocks of the backfill, and leaves half of the limit to others.
  func askForBackfill() throws {
    guard case let range = try replicator.fillable(replicator.backfill), !range.isEmpty, !refusesBackfill else {
      return
    }
    try withoutWaiting { _ = try askForAll(range, limit: (blockLimit + 1) / 2) }
  }

  /// Requests blocks of a range in order.
  ///
  /// - Returns: the index at which to continue.
  private func askForAll(_ range: Range<UInt64>, limit: Int) throws -> UInt64 {
    let replicator = replicator
    var word = range.lowerBound >> 6
    while word << 6 < range.upperBound {
      if !have.mayContain(page: word / Bitfield.wordsPerPage) {
        let next = have.nextPage(behind: word / Bitfield.wordsPerPage)
        wantMissing(word << 6..<min(next.map { $0 * Bitfield.pageSize } ?? .max, range.upperBound))
        guard let next else { return range.upperBound }
        word = next * Bitfield.wordsPerPage
        continue
      }
      let open =
        ~(try replicator.local.word(word)) & ~replicator.inFlight.word(word) & Bitfield.mask(of: range, word: word)
      var candidates = open & have.word(word)
      if candidates == .max, let end = try Sections.ask(self, from: word << 6, before: range.upperBound) {
        guard end > word << 6 else { return end }
        word = end >> 6
        continue
      }
      if open != candidates { wantMissing(word << 6..<min((word + 1) << 6, range.upperBound)) }
      while candidates != 0 {
        let index = word << 6 + UInt64(candidates.trailingZeroBitCount)
        guard requests.blockCount < limit else { return index }
        if let run = unprovableRun(at: index) {
          candidates &= ~Bitfield.mask(of: run, word: word)
          continue
        }
        candidates &= candidates - 1
        guard try ask(for: index) else { return range.upperBound }
      }
      word += 1
    }
    return range.upperBound
  }

  /// Requests a block that the peer has.
  ///
  /// - Returns: false if the peer cannot prove the block.
  func ask(for index: UInt64, priority: UInt64 = 0) throws -> Bool {
    guard unprovableRun(at: index) == nil, let levels = try levels(to: index) else { return false }
    replicator.markInFlight(index)
    nextAsk = replicator.now + pace.spacing(ofSize: blockByteCount)
    ask(
      ProofRequest(block: .init(index: index, nodes: levels), manifest: tellsManifest),
      .init(kind: .block, target: index), priority: priority)
    return true
  }

  /// The run around a block, if the peer has refused its first block and then announced that block again. The peer then
  /// has the run only under a shorter head, and may still prove the blocks after the gap that follows it.
  private func unprovableRun(at index: UInt64) -> Range<UInt64>? {
    refusedRuns.first { $0.contains(index) && have.contains($0.lowerBound) }
  }

  /// The number of siblings to request with a block. They must lead to a node that is either known or arrives with
  /// a block that the peer was asked for earlier.
  ///
  /// Blocks that are requested one after the other form a *run*. The proof of the first block reaches up to a known
  /// subtree A, and contains every subtree of A to the right of its path. So a later block i of A is the first
  /// block of a subtree that is already proven. This subtree has 2^t blocks, where t is the number of trailing zero
  /// bits of i, so t siblings lead up to it.
  ///
  /// - Returns: nil if the peer's log is too short to prove the block.
  private func levels(to index: UInt64) throws -> UInt64? {
    if run.next == index, index < run.end {
      run.next = index + 1
      return UInt64(index.trailingZeroBitCount)
    }
    let levels = try replicator.log.missingNodes(block: index)
    var top = 2 * index
    for _ in 0..<levels { top = FlatTree.parent(top) }
    let end = FlatTree.rightSpan(top) / 2 + 1
    guard end <= remote.length || remote.length >= replicator.state.length else { return nil }
    run = (index + 1, end)
    return levels
  }

  // MARK: Asking again

  /// Makes blocks from this index on available for new requests.
  func rewind(to index: UInt64) { cursor = min(cursor, index) }

  /// Makes all blocks that the peer has available for new requests, including those that it could not prove.
  func askAgain() {
    cursor = 0
    unproven = nil
    refusedRuns = []
  }

  /// Ends the current run, so that the next block starts a new one.
  func endRun() { run = (.max, 0) }

  @discardableResult
  func withdraw(_ index: UInt64) -> [RequestTable.Entry] {
    let found = requests.cancel { $0.kind == .block && !$0.hasUpgrade && $0.target == index }
    for (id, _) in found { send(.cancel, CancelMessage(request: id)) }
    return found.map(\.entry)
  }

  /// Forgets requests for blocks that were truncated from our log.
  func restart(at cut: UInt64) -> [RequestTable.Entry] {
    endRun()
    rewind(to: cut)
    let fork = replicator.state.fork
    return requests.cancel { entry in
      let isReorg = entry.kind == .reorg || entry.kind == .reorgHash
      return (entry.fork != fork || entry.target >= cut || entry.end > cut) && (!isReorg || entry.fork <= fork)
    }.map(\.entry)
  }
}
