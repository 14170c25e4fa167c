import ByteCoding
import Hypercore
import Protomux

/// Announces local blocks and heads to the peer (docs/reference/formats/wire.md §6.2, §6.4), and sends unrequested messages.
extension CorePeer {
  /// Sends the local state once both sides have opened the channel.
  func greet() {
    let local = replicator.local
    carrier.mux.cork()
    sendSync()
    if local.contiguous > 0 {
      send(.range, RangeMessage(start: 0, length: local.contiguous))
      if local.isComplete { toldComplete = local.length }
    }
    carrier.mux.uncork(unwrapsSingle: true)
    carrier.setNeedsFlush()
  }

  func announce(_ gains: [CoreReplicator.Change], _ drops: [CoreReplicator.Change], hasNewHead: Bool) {
    let local = replicator.local
    if drops.isEmpty, hasNewHead { pushNews(gains) }
    if drops.isEmpty, local.isComplete || continuesLateBlocks(gains, hasNewHead: hasNewHead), mayHearLater {
      if !local.isComplete, let new = gains.first?.range {
        lateBlocks = (lateBlocks ?? new).lowerBound..<new.upperBound
      }
      lateNews =
        lateNews ?? sharedTime(notBefore: replicator.now + Self.lateMilliseconds + 1, every: Self.lateMilliseconds)
      return
    }
    if lateNews != nil { announceLate() }
    for drop in drops {
      toldComplete = nil
      // The peer has not announced its own copies while this side had them.
      localWants.forget(drop.range)
      rewind(to: drop.range.lowerBound)
      send(.range, RangeMessage(drop: true, start: drop.range.lowerBound, length: UInt64(drop.range.count)))
    }
    let syncsFirst = hasNewHead && (toldCanUpgrade || !drops.isEmpty)
    if syncsFirst { sendSync() }
    if local.isComplete && local.length > 0 {
      // Announce each complete length once. After a mere truncation, the peer already knows about the remaining blocks.
      let isKnown = toldComplete == local.length || gains.isEmpty && !drops.isEmpty
      toldComplete = local.length
      if !isKnown { send(.range, RangeMessage(start: 0, length: local.length)) }
    } else {
      for gain in gains { announce(gain.range) }
    }
    if hasNewHead ? !syncsFirst : offersMore { sendSync() }
  }

  /// Announces blocks near the end to every peer, and others only to peers that want them.
  private func announce(_ range: Range<UInt64>) {
    if range.lowerBound + Self.newestBlocks < replicator.local.length && !remoteWants.contains(range) { return }
    guard !have.contains(range) else { return }
    send(.range, RangeMessage(start: range.lowerBound, length: UInt64(range.count)))
  }

  static let newestBlocks: UInt64 = 256

  /// Announcements that can wait are sent together, at multiples of this time.
  private static let lateMilliseconds: UInt64 = 50
  /// A peer that has requested none of so many newest blocks from here gets them elsewhere.
  private static let blocksWithoutRequest: UInt64 = 32

  /// Whether the peer probably has the new blocks of this log, so that it need not be woken for each of them: it gets
  /// them from their writer, or computes them. A peer from which this side fetches blocks must always know our length.
  private var mayHearLater: Bool {
    let replicator = replicator
    guard replicator.settings.pushesNewBlocks, replicator.log.keyPair == nil, hasSynced,
      remote.fork == replicator.state.fork
    else { return false }
    return (remote.allowPush || replicator.downloadPolicy == .none)
      && lastServed + Self.blocksWithoutRequest < replicator.state.length
  }

  /// Whether the news of a log with gaps only extend its end, so that one range can announce them with the postponed ones.
  private func continuesLateBlocks(_ gains: [CoreReplicator.Change], hasNewHead: Bool) -> Bool {
    guard let new = gains.first?.range else { return !hasNewHead && lateNews != nil }
    return gains.count == 1 && new.upperBound == replicator.state.length
      && new.lowerBound == lateBlocks?.upperBound ?? new.lowerBound
  }

  /// Sends the announcements that were postponed.
  func announceLate() {
    lateNews = nil
    let local = replicator.local
    if local.isComplete { toldComplete = local.length }
    if !have.contains(0..<local.contiguous) { send(.range, RangeMessage(start: 0, length: local.contiguous)) }
    if let blocks = lateBlocks.take(), !local.isComplete, !have.contains(blocks) {
      send(.range, RangeMessage(start: blocks.lowerBound, length: UInt64(blocks.count)))
    }
    sendSync()
    carrier.setNeedsFlush()
  }

  func sendSync() {
    let state = replicator.state
    let isDownloading = replicator.announcesDownloading
    owesSync = false
    toldCanUpgrade = canUpgrade
    if !toldCanUpgrade, isBeforeCut, !exchange(&isReportedBehind, with: true) { replicator.onPeerBeforeCut?(self) }
    toldAllowPush = replicator.allowsPush && isDownloading
    send(
      .sync,
      SyncMessage(
        fork: state.fork, length: state.length, remoteLength: remote.fork == state.fork ? remote.length : 0,
        canUpgrade: toldCanUpgrade, uploading: replicator.settings.uploads, downloading: isDownloading,
        hasManifest: state.hasManifest,
        allowPush: toldAllowPush))
  }

  /// Whether the upgrade from the peer's length to ours can be proven; true until the peer has sent its length.
  private var canUpgrade: Bool {
    guard hasSynced else { return true }
    guard remote.fork == replicator.state.fork else { return false }
    if remote.length == 0 { return true }
    guard remote.length < replicator.state.length else { return false }
    return (try? replicator.log.provesUpgrade(from: remote.length)) ?? false
  }

  /// Whether the peer wants news of the log, and its head is older than the history that this side keeps.
  private var isBeforeCut: Bool {
    remote.downloading && remote.fork == replicator.state.fork
      && remote.length < min(replicator.state.keptStart, replicator.state.length)
  }

  /// Whether an upgrade that could not be proven at the last sync can be proven now.
  private var offersMore: Bool { !toldCanUpgrade && remote.length < replicator.state.length && canUpgrade }

  // MARK: Unrequested messages

  func sendExtension(_ name: String, payload: (inout Writer) -> Void) {
    let isSame = lastExtensionSent.isExactly(name)
    lastExtensionSent = name
    try? carrier.mux.send(type: MessageType.extension.rawValue, on: channel) { writer in
      writer.string(isSame ? "" : name)
      payload(&writer)
    }
    carrier.setNeedsFlush()
  }

  /// Maximum number of new blocks to send without a request.
  private static let maximumNews = 256

  /// Sends new blocks of a log that is signed here, provided that the peer accepts them and has all blocks before them.
  /// It then need not request them.
  private func pushNews(_ gains: [CoreReplicator.Change]) {
    let state = replicator.state
    guard replicator.settings.pushesNewBlocks, replicator.log.keyPair != nil, remote.allowPush, remote.downloading,
      remote.fork == state.fork, gains.count == 1, let new = gains.first?.range, new.upperBound == state.length,
      new.count <= Self.maximumNews,
      new.lowerBound == max(remote.length, pushed.fork == state.fork ? pushed.length : 0)
    else { return }
    // Other programs may check the blocks in any order, so each needs its whole proof there.
    let checksInOrder = new.count > 2 && Sections.areKnown(to: self)
    for index in new {
      // The peer requests the rest.
      guard takesOutput, (try? push(index, followsPrevious: checksInOrder && index > new.lowerBound)) != nil else {
        return
      }
    }
  }

  /// - Parameter followsPrevious: whether the peer gets the previous block first. Its proof has the largest node that begins here.
  func push(_ index: UInt64, followsPrevious: Bool = false) throws {
    let state = replicator.state
    let known = max(remote.length, pushed.fork == state.fork ? pushed.length : 0)
    var request = ProofRequest(block: .init(index: index, nodes: 0), manifest: known == 0)
    if index >= known {
      request.upgrade = .init(start: known, length: state.length - known)
      pushed = (state.length, state.fork)
    } else {
      let all = MerkleTree.maximumMissingNodes(below: 2 * index, length: known)
      request.block?.nodes = followsPrevious ? min(all, UInt64(index.trailingZeroBitCount)) : all
    }
    send(.data, DataMessage(request: 0, proof: try replicator.log.proof(for: request)))
    carrier.setNeedsFlush()
  }

  /// Requests a proof of the common length, to check whether the peer has another history.
  func probe() {
    let length = min(replicator.state.length, remote.length)
    guard length > 0, isActive, !isProbing else { return }
    isProbing = true
    send(
      .request,
      RequestMessage(id: 0, fork: remote.fork, request: ProofRequest(upgrade: .init(start: 0, length: length))))
  }
}
