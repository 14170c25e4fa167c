import Autobase
import ByteCoding
import Hypercore
import Registry

/// The part of a node that orders log entries, applies them, votes and signs. It knows of peers only by ``ReplicationState``.
///
/// Its steps throw what the store and the base throw; ``NodeDriver`` decides when to take them again.
final class OrderPart {
  var onEvent: (NodeEvent) -> Void = { _ in }
  /// Returns the latest state from the ``PeerPart``.
  var peerState: () -> ReplicationState = { ReplicationState() }
  var counter = EntryCounter()
  let voter: Voter
  let divergence: DivergenceDetector

  private let node: RegistryNode
  private let settings: NodeDriver.Settings
  /// The number of fast-forwards, and the length of the system view, at the last report.
  private var moves: (count: UInt64, length: UInt64)
  /// The indexed length, and until when its last change shows that the node keeps up.
  private var progress: (length: UInt64, end: UInt64)
  private var countTime: UInt64?
  /// Whether the last ordering skipped logs (see ``Lockstep/followed``), and since when they may be ordered.
  private var deferral: (isOn: Bool, end: UInt64?) = (false, nil)
  private var watch = BacklogWatch()
  /// The limits of the last hold, which stay until a fast-forward has had its chance to skip the held entries.
  private var held: [Fixed32: Int]?
  private var releaseTime: UInt64?
  var adoption = CutAdoption()
  private var seen: SeenMembers
  private var lookupCount: UInt64 = 0
  private var changeCount: UInt64 = 0
  private var voteRequestCount: UInt64 = 0
  /// The announcements that the base has processed.
  private var hinted: (hints: Set<Autobase.Hint>, count: UInt64) = ([], 0)

  /// State that changes seldom. Changes are reported as events.
  private struct SeenMembers: Equatable {
    var isIndexer: Bool
    var isWriter: Bool
    var viewKey: Fixed32?
    /// Members that are not removed.
    var count: UInt64

    init(_ node: RegistryNode) {
      isIndexer = node.base.isIndexer
      isWriter = node.base.isWritable
      count = node.base.info.members
      viewKey = try? node.base.view(RegistryView.name).key
    }
  }

  init(_ node: RegistryNode, settings: NodeDriver.Settings, generator: any RandomNumberGenerator) {
    self.node = node
    self.settings = settings
    voter = Voter(node, settings: settings, generator: generator)
    divergence = DivergenceDetector(node)
    moves = (node.base.fastForwardCount, node.base.length)
    progress = (node.base.indexedLength, 0)
    seen = SeenMembers(node)
    node.base.tellsSignatures = true
    voter.isMerging = { [unowned self] in watch.backlogs.isMerging($0, now: $1) }
  }

  // MARK: Time

  /// When ``advance(at:together:)`` has work to do even if nothing happens.
  var advanceTime: UInt64? {
    [
      watch.backlogs.isHolding ? nil : node.base.fastForwardDeadline, node.base.recoveryDeadline, countTime,
      deferral.end, divergence.nextDeadline, watch.backlogs.nextDeadline, releaseTime,
    ]
    .compactMap(\.self).min()
  }

  // MARK: Steps

  /// Brings the base up to date.
  ///
  /// - Parameter together: runs the ordering and a vote that is due in one transaction, and says whether that succeeded.
  ///   It fails for example when a block of a view is missing. The work is then done in separate steps.
  func advance(at now: UInt64, together: (() throws -> Void) -> Bool = { _ in false }) throws {
    let before = hinted
    node.base.hear(peerState().company)
    let isDone = together {
      try orderAndApply(at: now)
      try voter.update(at: now)
      if voter.isDue(now) { try voter.vote(at: now) }
    }
    do {
      if !isDone {
        hinted = before
        try orderAndApply(at: now)
      }
    } catch  where error is LogError || error is AutobaseError {
      // No peer may still have the blocks that ordering lacks. A fast-forward to a signed state needs none of them.
      guard try fastForward(now) else { throw error }
    }
    try divergence.step(at: now) { peerState().system }
    if !watch.backlogs.isHolding {
      try fastForward(now)
      if held != nil, !node.base.isFastForwarding { (held, releaseTime) = (nil, now) }
    }
    // If the end of the node's log may be lost, it writes again once peers have confirmed where the log ends.
    if node.base.isRecovering {
      try node.base.confirmLocalLength(node.mayEndRecovery ? peerState().ownLog : [], now: now)
    }
  }

  func vote(at now: UInt64) throws {
    try orderAndApply(at: now)
    try voter.update(at: now)
    try voter.vote(at: now)
  }

  /// Updates voting, the divergence check, compaction and record counts after a step, or after a commit by calls.
  func settle(at now: UInt64) throws {
    try divergence.follow(at: now)
    try voter.update(at: now)
    let isDeferring = node.base.intake.followed != nil
    deferral = (deferral.isOn || isDeferring, deferral.isOn && !isDeferring ? now : nil)
    let isAdopting = try adoption.step(node.base)
    try counter.step(node)
    countTime = counter.isCounting || isAdopting ? now + settings.turnMilliseconds : nil
  }

  /// Orders and applies new log entries. The commit waits for the disk only if it contains entries of this node.
  private func orderAndApply(at now: UInt64) throws {
    let peerState = peerState()
    let hints =
      peerState.announcementCount == hinted.count
      ? peerState.hints.filter { !hinted.hints.contains($0) } : peerState.hints
    if !hints.isEmpty { try node.base.hint(hints) }
    for (writer, message) in peerState.signatures { node.base.hear(signatures: message, from: writer) }
    hearVoteRequests(count: peerState.voteRequestCount, at: now)
    deferral = (node.base.intake.followed != nil, nil)
    limitIntake(at: now)
    try node.base.advance()
    if !hints.isEmpty { hinted = (Set(peerState.hints), peerState.announcementCount) }
  }

  /// - Parameter count: how many requests for votes the node has noted since its start.
  func hearVoteRequests(count: UInt64, at now: UInt64) {
    if exchange(&voteRequestCount, with: count) != count { voter.hearRequest(at: now) }
  }

  private func limitIntake(at now: UInt64) {
    let wasHolding = watch.backlogs.isHolding
    watch.update(node.base, now: now)
    if watch.backlogs.isHolding { held = watch.backlogs.limits }
    releaseTime = wasHolding && !watch.backlogs.isHolding ? now : nil
    node.base.intake.limits = held ?? watch.backlogs.limits
  }

  /// Jumps to a state that a quorum has signed, when it is far ahead of what is applied here.
  ///
  /// - Returns: whether it did.
  @discardableResult
  private func fastForward(_ now: UInt64) throws -> Bool {
    let base = node.base
    if let system = peerState().system, system.length > base.length {
      base.noteRemoteLength(of: system.key, system.length)
    }
    if progress.length != base.indexedLength { progress = (base.indexedLength, now + 3_000) }
    // Each fast-forward of a new indexer would give it more to check before it gets its vote.
    let takesPart = base.local?.length ?? 0 > 0 || base.isPendingIndexer
    base.isInStep = now < progress.end && takesPart && base.missingNodeCount <= CatchingUp.usualCount
    return try base.fastForward(now: now)
  }

  // MARK: Results

  /// Reports fast-forwards, and changes of the node's role and view key, as events.
  ///
  /// - Returns: what the base needs of peers now.
  func report() -> ReplicationDemand {
    let (before, base) = (seen, node.base)
    // While a worker repeats a step, memory holds the half of it that was given up.
    if case .waiting = base.delegation {} else { seen = SeenMembers(node) }
    if moves.count != base.fastForwardCount { onEvent(.fastForward(from: moves.length, to: base.length)) }
    moves = (base.fastForwardCount, base.length)
    if seen.isWriter != before.isWriter || seen.count != before.count { changeCount += 1 }
    if seen.isWriter != before.isWriter { onEvent(seen.isWriter ? .becameWriter : .ceasedToBeWriter) }
    if seen.viewKey != before.viewKey { onEvent(.viewMoved) }
    if seen.isIndexer != before.isIndexer { onEvent(seen.isIndexer ? .becameIndexer : .ceasedToBeIndexer) }
    // The base has missed announcements during a fast-forward.
    if base.takeLookupRequest() { lookupCount += 1 }
    let blocks = base.unreadBlocks.map { FetchedBlock(core: $0.core, index: $0.index) } + divergence.wantedBlocks
    var cores = base.wantedCores
    // The check also replays the entries of removed writers, whose logs the base no longer follows.
    for key in divergence.wantedLogs where !cores.contains(where: { $0.key == key && $0.isActive }) {
      cores = cores.preferring([key: []])
    }
    return ReplicationDemand(
      cores: cores, blocks: blocks, lookupCount: lookupCount, changeCount: changeCount,
      signatures: base.toldSignatures, permit: voter.permit, limits: base.intake.limits)
  }
}
