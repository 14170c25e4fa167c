import ByteCoding
import Hypercore
public import Protomux

extension CorePeer {
  /// Processes a message. Its effects are complete after the next ``CoreReplicator/flush()``.
  ///
  /// - Throws: an error that must end the connection.
  public func receive(type: UInt64, payload: ArraySlice<UInt8>, now: UInt64 = 0) throws(ProtomuxError) {
    replicator.advance(to: now)
    if let failure { throw failure }
    guard isActive, let type = MessageType(rawValue: type) else { return }
    do {
      try receive(type, payload)
    } catch let error as DecodingError {
      guard let version = Manifest.unknownVersion(error) else { throw .decoding(error) }
      receiveNewerManifest(version, payload)
    } catch let error as ProtomuxError {
      throw error
    } catch {
      replicator.storeFailed(error)
    }
    replicator.needsFlush(self)
  }

  private func receive(_ type: MessageType, _ payload: ArraySlice<UInt8>) throws {
    var reader = Reader(payload.span.bytes)
    switch type {
    case .sync: receive(try SyncMessage(from: &reader))
    case .request: try receive(try RequestMessage(from: &reader))
    case .cancel: queue.cancel(try CancelMessage(from: &reader).request)
    case .data: try receiveData(payload)
    case .noData: receive(try NoDataMessage(from: &reader))
    case .want: try receive(try WantMessage(from: &reader))
    case .unwant: remoteWants.remove(try WantMessage(from: &reader))
    case .bitfield: receive(try BitfieldMessage(from: &reader))
    case .range: receive(try RangeMessage(from: &reader))
    case .extension:
      let name = try reader.string()
      try receiveExtension(name, payload.dropFirst(reader.position))
    }
  }

  // MARK: State

  private func receive(_ sync: SyncMessage) {
    if sync.fork != remote.fork || sync.length > remote.length { askAgain() }
    remote = sync
    let isFirst = !hasSynced
    hasSynced = true
    if !sync.downloading && !replicator.announcesDownloading { return close() }
    owesSync = sync.fork == replicator.state.fork && replicator.state.length > sync.length
    // Two histories of the same length look alike until one of them grows. A writer that was restored from an older
    // copy must find out before it appends.
    let looksAlike = sync.fork == replicator.state.fork && sync.length == replicator.state.length
    if isFirst, looksAlike, replicator.log.keyPair != nil { probe() }
  }

  /// Maximum number of blocks that a range message can add above the mark. This side can ask about the others.
  private static let longestRange: UInt64 = 1 << 22

  private func receive(_ range: RangeMessage) {
    if !range.drop && range.start == 0 {
      (hasOpenWant, owesHoldings) = (false, false)
      cursor = min(cursor, have.contiguous)
      have.raise(to: range.length)
    } else if range.drop {
      lose(range.start..<range.start + range.length)
    } else {
      let length = range.start <= have.contiguous ? range.length : min(range.length, Self.longestRange)
      have.insert(range.start..<range.start + length)
      cursor = min(cursor, range.start)
    }
  }

  /// Removes blocks that the peer does not have. The state of the blocks between them and the mark becomes unknown.
  private func lose(_ range: Range<UInt64>) {
    if range.lowerBound < have.contiguous { localWants.forget(range.lowerBound..<have.contiguous) }
    have.remove(range)
  }

  private func receive(_ bitfield: BitfieldMessage) {
    (hasOpenWant, owesHoldings) = (false, false)
    guard bitfield.start % 32 == 0 else { return }
    cursor = min(cursor, bitfield.start)
    let end = bitfield.start + 32 * UInt64(bitfield.words.count)
    if end < have.contiguous { localWants.forget(end..<have.contiguous) }
    var start = bitfield.start
    for word in bitfield.words {
      have.replace(from: start, with: word)
      start += 32
    }
    have.advance()
  }

  private func receiveExtension(_ name: String, _ payload: ArraySlice<UInt8>) throws {
    if !name.isEmpty { lastExtensionReceived = name }
    if lastExtensionReceived == SectionMessage.name { return try Sections.receive(payload, from: self) }
    replicator.extensions[lastExtensionReceived]?(self, Array(payload))
  }

  // MARK: Requests of the peer

  private func receive(_ request: RequestMessage) throws(ProtomuxError) {
    try checkQueue()
    queue.append(request)
  }

  private func receive(_ want: WantMessage) throws(ProtomuxError) {
    guard want.any || want.length <= RemoteWants.maximumLength else { return }
    try checkQueue()
    remoteWants.insert(want)
    queue.append(want)
  }

  private func checkQueue() throws(ProtomuxError) {
    let limit = replicator.settings.maximumQueuedRequests
    guard queue.count < limit else {
      throw .violation("the other side sent too many requests: more than \(limit) are waiting for an answer")
    }
  }

  // MARK: Answers

  /// The end of the blocks that the peer has without a gap from a block on. That is where it may know a signed head.
  private func endOfRun(from index: UInt64) -> UInt64 {
    if index < have.contiguous { return have.contiguous }
    let limit = index + Self.longestRun
    var end = index
    while end < limit, have.contains(end) { end += 1 }
    return end
  }

  /// The most blocks to look at for the end of a run.
  private static let longestRun: UInt64 = 4_096
  private static let refusedRunLimit = 256

  private func receive(_ refusal: NoDataMessage) {
    guard let entry = requests.entry(refusal.request) else { return }
    requests.remove(refusal.request)
    if entry.kind == .link { return }
    if entry.isBackfill {
      if entry.kind == .block { refusesBackfill = true }
      return replicator.released(entry, by: self, isRefusal: true)
    }
    if entry.kind == .block && entry.fork == remote.fork && refusal.reason != .invalidRequest {
      let length = min(endOfRun(from: entry.target), remote.length)
      if entry.target < length && (entry.isEarlier ? length < entry.length : unproven == nil) {
        unproven = (entry.target, length, replicator.now + replicator.settings.earlierRetryMilliseconds)
      }
      if entry.target < length, !refusedRuns.contains(where: { $0.contains(entry.target) }) {
        refusedRuns = refusedRuns.suffix(Self.refusedRunLimit - 1) + [entry.target..<length]
      }
      // The peer may have the block and be unable to prove it. So let it announce the block again.
      localWants.forget(entry.target..<entry.target + 1)
      // Ignore the announcement: request the block again only after the peer announces it again.
      lose(entry.target..<entry.target + 1)
    }
    if entry.hasUpgrade && !entry.isEarlier { takesBlockWithHead = false }
    countRefusal(isInvalid: refusal.reason == .invalidRequest)
    replicator.released(entry, by: self, isRefusal: true)
  }

  /// Counts a refusal, at most one for each flush, because one event at the peer may affect many requests. A useful
  /// answer resets the count.
  func countRefusal(isInvalid: Bool) {
    guard refusalRound != replicator.round else { return }
    refusalRound = replicator.round
    if isInvalid { invalidRefusals += 1 } else { refusals += 1 }
    let limit = replicator.settings.maximumRefusals
    guard max(refusals, invalidRefusals) >= limit, pause == nil else { return }
    (pause, pauseEnd) = (.refusals(limit: limit), replicator.now + replicator.settings.refusalPauseMilliseconds)
  }

  private func receiveData(_ payload: ArraySlice<UInt8>) throws {
    var reader = Reader(payload.span.bytes)
    guard try reader.uint() == 1 else {
      return receive(try DataMessage(decoding: payload.span.bytes))
    }
    // The most common answer contains only a block. Read it without copying its bytes and nodes into new arrays.
    let id = try reader.uint()
    let fork = try reader.uint()
    let index = try reader.uint()
    let count = try reader.uint()
    guard count <= UInt64(reader.remaining) else {
      throw DecodingError.outOfBounds(needed: count, remaining: reader.remaining)
    }
    let start = payload.startIndex + reader.position
    let value = payload[start..<start + Int(count)]
    let tail = payload[value.endIndex...]
    var rest = Reader(tail.span.bytes)
    let nodeCount = try rest.count(minimumSize: 34)
    if id == 0 {
      guard acceptsPush(fork: fork) else { return }
      return try replicator.gather(
        value, at: index, fork: fork, nodeCount: nodeCount, from: &rest, peer: self, entry: nil)
    }
    guard let entry = requests.entry(id), entry.kind == .block, !entry.hasUpgrade else {
      return receive(try DataMessage(decoding: payload.span.bytes))
    }
    guard entry.target == index, entry.fork == fork else { return receiveMismatch(id, entry) }
    requests.remove(id)
    delivered(value.count, for: entry)
    try replicator.gather(value, at: index, fork: fork, nodeCount: nodeCount, from: &rest, peer: self, entry: entry)
  }

  private func acceptsPush(fork: UInt64) -> Bool {
    replicator.allowsPush && replicator.announcesDownloading && fork == replicator.state.fork
  }

  /// Processes any other answer, a pushed head, or a proof that another history exists.
  private func receive(_ message: DataMessage) {
    let proof = message.proof
    if message.request == 0 {
      guard proof.upgrade?.start == 0 && proof.block == nil || acceptsPush(fork: proof.fork) else { return }
      return replicator.gather(proof, nil, from: self)
    }
    guard let entry = requests.entry(message.request) else { return }
    if replicator.allowsPush, entry.hasUpgrade, let start = proof.upgrade?.start, start < entry.start {
      // The reference proves an upgrade from what it has sent before when this side accepts pushes. It answers the next
      // request as usual.
      requests.remove(message.request)
      countRefusal(isInvalid: false)
      return replicator.released(entry, by: self, isRefusal: true)
    }
    guard entry.isAnswered(by: proof) else { return receiveMismatch(message.request, entry) }
    requests.remove(message.request)
    replicator.gather(proof, entry, from: self)
  }

  /// Stops asking the peer for a log whose manifest cannot be read. The other logs of the connection go on.
  private func receiveNewerManifest(_ version: UInt64, _ payload: ArraySlice<UInt8>) {
    pause =
      pause
      ?? .invalidData(
        "the log's manifest has version \(version), but this version of hypertools "
          + "reads only versions up to \(Manifest.newestVersion)")
    var reader = Reader(payload.span.bytes)
    guard (try? reader.uint()) != nil, let id = try? reader.uint(), let entry = requests.entry(id) else { return }
    receiveMismatch(id, entry)
  }

  func receiveMismatch(_ id: UInt64, _ entry: RequestTable.Entry) {
    requests.remove(id)
    replicator.released(entry, by: self, isRefusal: true)
    if pause == nil { pause = .invalidData("a response does not match its request") }
  }

  // MARK: Results of answers

  /// Counts a useful answer. `byteCount` is the size of its block, if it has one.
  func wasUseful(_ byteCount: Int?) {
    refusals = 0
    invalidRefusals = 0
    guard let byteCount else { return }
    traffic.received(byteCount)
    window = min(window + 1, replicator.settings.maximumRequestsInFlight)
  }

  /// Handles an invalid answer: sends no more requests to the peer, unless the answer may merely be outdated.
  func failed(_ error: MerkleError, wasAsked: Bool) {
    endRun()
    if !wasAsked && replicator.allowsPush { return }
    malformedAnswers += 1
    let isHarmless = error.code == "INVALID_OPERATION" && malformedAnswers < replicator.settings.maximumRefusals
    guard !isHarmless, pause == nil else { return }
    pause = .invalidData("\(error)")
    probe()
  }

  /// Handles the result of a conflict check.
  func settle(_ verdict: ConflictVerdict) {
    // A peer with the same history may have sent an outdated answer, but that is no excuse for many of them.
    if case .none = verdict, isProbing, case .invalidData? = pause,
      malformedAnswers < replicator.settings.maximumRefusals
    {
      pause = nil
    }
    if case .invalid = verdict { hasSentFalseHead = true }
    isProbing = false
  }

  /// Ignores a fork that the peer did not prove in time.
  func passOver(fork: UInt64) { unprovenFork = fork }
}
