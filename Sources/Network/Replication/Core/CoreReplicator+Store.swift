import ByteCoding
import Hypercore

/// Checks and stores answers, many of them in one transaction.
extension CoreReplicator {
  /// Queues a message that contains only a block. Reads its siblings from `reader`.
  func gather(
    _ value: ArraySlice<UInt8>, at index: UInt64, fork: UInt64, nodeCount: Int, from reader: inout Reader,
    peer: CorePeer, entry: RequestTable.Entry?
  ) throws(DecodingError) {
    let first = gatheredNodes.count
    gatheredNodes.reserveCapacity(first + nodeCount)
    for _ in 0..<nodeCount { gatheredNodes.append(try reader.value()) }
    gatheredByteCount += value.count + 64 * (nodeCount + 1)
    gathered.append(Gathered(peer: peer, entry: entry, block: (index, value, first..<gatheredNodes.count), fork: fork))
  }

  /// Queues any other data.
  func gather(_ proof: Proof, _ entry: RequestTable.Entry?, from peer: CorePeer) {
    gatheredByteCount += (proof.block?.value.count ?? 0) + 1_024
    gathered.append(Gathered(peer: peer, entry: entry, other: OtherAnswer(proof)))
  }

  func gather(_ section: Section, _ entry: RequestTable.Entry, from peer: CorePeer) {
    gatheredByteCount += section.blocks.reduce(0) { $0 + $1.count + 64 }
    gathered.append(Gathered(peer: peer, entry: entry, section: section))
  }

  // MARK: Storing

  /// Maximum height of a tree.
  private static let longestWay = 53
  /// Number of pages with blocks in flight above which empty pages are dropped.
  private static let inFlightPages = 64

  func storeGathered() {
    settleProcessed()
    guard !awaitsMore(), !gathered.isEmpty || mayDropWaiting && !waiting.isEmpty else { return }
    guard !log.context.isWrittenByOthers else {
      // Do not block: this side answers peers meanwhile, but sends no requests.
      storeFailure = (
        "another process is writing to it", sharedTime(notBefore: now + 1, every: settings.turnMilliseconds)
      )
      return
    }
    do {
      if log.keyPair != nil { try absorbDurably() }
      try log.context.write(durability: .relaxed) { try processGathered() }
    } catch {
      storeFailed(error)
      release(processed?.items ?? gathered)
      (processed, gathered, gatheredNodes, gatheredByteCount) = (nil, [], [], 0)
    }
    settleProcessed()
  }

  /// Whether large blocks wait for requested ones, to fill the lanes in which they are hashed.
  private func awaitsMore() -> Bool {
    let end = gatheringEnd.take() ?? now + settings.gatheringMilliseconds
    guard now < end, gatheredByteCount < (gathered.count % 4 == 0 ? 2 << 20 : 8 << 20),
      peers.contains(where: { $0.requests.blockCount > 0 }), !gathered.isEmpty,
      gathered.allSatisfy({ $0.block?.value.count ?? 0 >= 1 << 16 })
    else { return false }
    gatheringEnd = end
    return true
  }

  /// Checks all queued answers and stores the valid ones in the open write transaction. After its commit,
  /// ``settleProcessed()`` must follow; if it fails, ``keepProcessed()``.
  ///
  /// - Parameter isTakenIn: whether the owner uses the data in the same transaction, so that it need not be told.
  func processGathered(isTakenIn: Bool = false) throws {
    mayDropWaiting = false
    var work = ProcessedAnswers(isTakenIn: isTakenIn)
    swap(&work.items, &gathered)
    swap(&work.nodes, &gatheredNodes)
    work.byteCount = gatheredByteCount
    gatheredByteCount = 0
    work.items += waiting
    waiting = []
    processed = work
    try absorb(condition())
    try verifier.refresh()
    processed?.outcomes = try process(work.items, work.nodes)
    processed?.after = try condition()
  }

  /// Queues the answers of a transaction that failed again.
  func keepProcessed() {
    guard let work = processed else { return }
    processed = nil
    (gathered, gatheredNodes, gatheredByteCount) = (work.items, work.nodes, work.byteCount)
    verifier.forget()
  }

  /// Tells peers and callers what came of the answers that a transaction has stored.
  private func settleProcessed() {
    guard let work = processed else { return }
    processed = nil
    let stored = work.outcomes.compactMap { outcome in
      if case .stored = outcome.result { work.items[outcome.item].blocks } else { nil }
    }
    do {
      try log.context.read { try absorb(work.after, stored: Self.joined(stored)) }
    } catch {
      storeFailed(error)
      return release(work.items)
    }
    for outcome in work.outcomes { settle(outcome, of: work) }
    if inFlight.pages.count > Self.inFlightPages { inFlight.removeEmptyPages() }
  }

  /// Makes the requests of answers that could not be stored available again.
  private func release(_ items: [Gathered]) {
    for item in items { if let entry = item.entry { released(entry, by: item.peer, isRefusal: true) } }
  }

  /// Reads changes that were made elsewhere. If the log is signed here, makes them durable first.
  func absorbDurably() throws {
    try durableVersion()
    try log.context.read { try absorb(condition()) }
  }

  private func process(_ items: [Gathered], _ nodes: [TreeNode]) throws -> [Outcome] {
    var outcomes: [Outcome] = []
    outcomes.reserveCapacity(items.count)
    let blocks = items.hashedBlocks()
    var open: [Int] = []
    var isFrozen = false
    for index in items.indices {
      let result = isFrozen ? .stale : try process(items[index], blocks[index], nodes)
      if result.isConflict { isFrozen = true }
      if case .waits = result { open.append(index) } else { outcomes.append(Outcome(item: index, result: result)) }
    }
    // Answers may arrive in any order, so an answer can depend on another one. Try again while that helps, but no
    // more often than a tree is high.
    for _ in 0..<Self.longestWay where !open.isEmpty && !isFrozen {
      var rest: [Int] = []
      for index in open {
        let result = isFrozen ? .stale : try process(items[index], blocks[index], nodes)
        if result.isConflict { isFrozen = true }
        if case .waits = result { rest.append(index) } else { outcomes.append(Outcome(item: index, result: result)) }
      }
      if rest.count == open.count { break }
      open = rest
    }
    if isFrozen { verifier.forget() } else { try verifier.store() }
    return outcomes + open.map { Outcome(item: $0, result: .waits) }
  }

  private func process(_ item: Gathered, _ hashed: HashedBlock?, _ nodes: [TreeNode]) throws -> Outcome.Result {
    if let entry = item.entry, entry.isBackfill, try entry.target < log.cut().start { return .stale }
    do {
      if let block = item.block, let hashed {
        guard item.fork == verifier.fork else { return .stale }
        let siblings = item.ownNodes?[...] ?? nodes[block.nodes]
        switch try verifier.add(hashed, siblings: siblings) {
        case .proven: return .stored
        case .waits: return .waits
        }
      }
      if let section = item.section, let entry = item.entry {
        return try entry.fork == verifier.fork && verifier.store(section, length: entry.length) ? .stored : .stale
      }
      guard let other = item.other else { return .stale }
      try verifier.store()
      defer { try? verifier.refresh() }
      return try process(other.proof, item.entry)
    } catch MerkleError.contradiction(let index) {
      try verifier.store()
      return .contradiction(try log.freeze(contradictedAt: index))
    } catch let error as MerkleError {
      return .failed(error)
    } catch SessionError.storageConflict {
      return .failed(.invalidManifest)
    } catch SessionError.frozen {
      return .stale
    }
  }

  private func process(_ proof: Proof, _ entry: RequestTable.Entry?) throws -> Outcome.Result {
    switch entry?.kind {
    case .reorg?:
      guard proof.fork == reorg?.fork, proof.fork > state.fork else { return .stale }
      return try follow(try log.reorg(proof))
    case .reorgHash?:
      guard proof.fork == reorg?.fork, var search = reorg?.search else { return .stale }
      guard try log.update(&search, with: proof) else { throw MerkleError.forkNotVerifiable }
      return try follow(search)
    case nil where proof.upgrade?.start == 0 && proof.block == nil:
      let verdict = try log.checkConflict(proof)
      if case .conflict = verdict { try log.freeze() }
      return .verdict(verdict)
    case .block? where entry?.isEarlier == true:
      return Outcome.Result(try log.applyEarlier(proof))
    case .upgrade? where entry?.start == 0 && state.length > 0:
      mayHaveUnlinked = true
      return Outcome.Result(try log.applyLater(proof))
    case .link?:
      return Outcome.Result(try log.applyLink(proof))
    default:
      if let manifest = proof.manifest, proof.upgrade == nil { try log.setManifest(manifest) }
      guard proof.block != nil || proof.hash != nil || proof.seek != nil || proof.upgrade != nil else {
        return .stored
      }
      return try log.apply(proof) ? .stored : .stale
    }
  }

  private func follow(_ search: Reorg) throws -> Outcome.Result {
    guard search.isFinished else { return .search(search) }
    try log.commit(search)
    return .followed
  }

  // MARK: After the commit

  private func settle(_ outcome: Outcome, of work: ProcessedAnswers) {
    let item = work.items[outcome.item]
    let peer = item.peer
    var isStale = false
    switch outcome.result {
    case .waits:
      keepWaiting(item, work.nodes)
      return
    case .stored:
      if !work.isTakenIn, item.blocks?.allSatisfy(isBackfill) != true { didChange = true }
      peer.wasUseful(item.byteCount)
      if let byteCount = item.byteCount { traffic.received(byteCount) }
      for block in item.section?.blocks ?? [] {
        peer.traffic.received(block.count)
        traffic.received(block.count)
      }
      if !asks.gets.isEmpty { item.blocks?.forEach(finished) }
      if item.entry?.isEarlier == true { foundEarlier() }
      if let length = item.entry?.replacedLength { onUnconnectedHead?(length) }
    case .failed(let error):
      if item.entry?.kind == .reorg || item.entry?.kind == .reorgHash { reorg = nil }
      peer.failed(error, wasAsked: item.entry != nil)
    case .search(let search):
      reorg?.search = search
      reorg?.isAsked = false
    case .followed:
      reorg = nil
      didChange = true
    case .verdict(let verdict):
      peer.settle(verdict)
      if case .conflict(_, let fork, let own) = verdict { freeze(fork, [own]) }
    case .contradiction(let proofs): freeze(state.fork, proofs)
    case .stale: isStale = true
    }
    if let entry = item.entry { released(entry, by: peer, isRefusal: isStale, isStored: outcome.isStored(item)) }
  }

  /// Keeps an answer whose proof depends on another answer, while that one may still arrive.
  private func keepWaiting(_ item: Gathered, _ nodes: [TreeNode]) {
    guard let entry = item.entry, let block = item.block else { return }
    let isLastHope = !item.peer.requests.entries.contains { $0.kind == .block && $0.sequence < entry.sequence }
    let byteCount = waiting.reduce(block.value.count) { $0 + ($1.byteCount ?? 0) }
    guard !isLastHope, !item.peer.isClosed, waiting.count < settings.maximumRequestsInFlight,
      byteCount <= settings.maximumGatheredByteCount
    else {
      if entry.isBackfill { item.peer.refusesBackfill = true } else { item.peer.countRefusal(isInvalid: true) }
      return released(entry, by: item.peer, isRefusal: false)
    }
    var kept = item
    if kept.ownNodes == nil {
      kept.ownNodes = Array(nodes[block.nodes])
      // Copy the block, because the slice would keep the whole frame in memory.
      kept.block?.value = ArraySlice(Array(block.value))
    }
    waiting.append(kept)
  }
}

extension Gathered {
  var blocks: Range<UInt64>? { section?.range ?? (block?.index ?? other?.proof.block?.index).map { $0..<$0 + 1 } }

  var byteCount: Int? { block?.value.count ?? other?.proof.block?.value.count }
}

extension Outcome {
  func isStored(_ item: Gathered) -> Bool {
    if case .stored = result { item.blocks != nil } else { false }
  }
}

extension Outcome.Result {
  fileprivate init(_ outcome: Hypercore.EarlierOutcome) {
    self =
      switch outcome {
      case .stored: .stored
      case .stale: .stale
      case .conflict(let proofs): .contradiction(proofs)
      }
  }
}

extension RequestTable.Entry {
  /// Whether an answer contains only parts that were requested.
  func isAnswered(by proof: Proof) -> Bool {
    guard proof.fork == fork || kind == .reorg else { return false }
    if proof.upgrade != nil && !hasUpgrade { return false }
    if let block = proof.block, kind != .block || block.index != target { return false }
    switch kind {
    case .block: return proof.hash == nil && proof.seek == nil && (proof.block != nil || hasUpgrade)
    case .seek: return proof.block == nil && (proof.seek == nil || proof.seek?.bytes == target)
    case .hash, .reorgHash: return proof.hash?.index == target
    case .link: return proof.hash?.index == target && proof.seek == nil
    case .upgrade, .reorg, .manifest: return proof.hash == nil && proof.seek == nil
    case .section, .free: return false
    }
  }
}
