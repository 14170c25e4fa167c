import Autobase
import ByteCoding
import Hypercore
import HypercoreCrypto
import Registry

/// Detects that a node's view has diverged from the other members', and repairs it
/// (docs/internals/adr/0041-views-that-differ.md).
///
/// * A node whose view no quorum can sign fast-forwards to a state that a quorum has signed. If there is none, it
///   recomputes the unsigned part once its programs have changed.
/// * After a fast-forward the node replays the operations that it skipped. If a block differs, the ``DivergenceRecord``
///   says so until the programs change.
final class DivergenceDetector {
  var onNotice: (_ text: String, _ event: String) -> Void = { _, _ in }
  /// Returns the latest card of a member. Stored cards lag by seconds, during which a new node would assume that the
  /// others send none.
  var card: (Fixed32) -> NodeCard? = { _ in nil }
  private(set) var nextDeadline: UInt64? = 0
  /// The log entries that the check waits for.
  private(set) var wantedBlocks: [FetchedBlock] = []
  /// The logs of which the running check has wanted entries.
  private(set) var wantedLogs: [Fixed32] = []

  private let node: RegistryNode
  /// The base when ``follow(at:)`` last saw it.
  private var seen: (changes: UInt64, moves: UInt64, signed: Checkout)
  /// When the node last began a fast-forward to the majority's state; nil once it has completed.
  private var repairStart: UInt64?
  /// Since when the check has lacked blocks.
  private var missingSince: UInt64?
  private var replacementCount = 0
  private var awaitsViews = false
  /// Since when a new indexer has waited for its vote, and the causes that it has logged.
  private var voteWait: (since: UInt64, causes: Set<String>)?

  private static let pollMilliseconds: UInt64 = 1_000
  /// How long to wait for blocks before retrying a fast-forward or giving up a check: peers may have cleared them.
  private static let timeoutMilliseconds: UInt64 = 15_000
  /// How many blocks of the system view a node checks when it suspects no divergence. A batch of entries is two blocks.
  private static let sampleLength: UInt64 = 2_000
  private static let entriesPerStep = 128

  init(_ node: RegistryNode) {
    self.node = node
    seen = (
      node.base.changeCount, node.base.fastForwardCount,
      Checkout(key: node.base.systemKey, length: node.base.signedLength)
    )
  }

  private var base: Autobase { node.base }

  /// Schedules the next check. Call it after each change of the base, before the node votes.
  func follow(at now: UInt64) throws {
    if seen.moves != base.fastForwardCount {
      try planCheck()
      // Delay the check: a new node between two chains of system cores may fast-forward at every step.
      (repairStart, nextDeadline, awaitsViews) = (nil, now + 100, base.awaitsViews)
    } else if seen.changes != base.changeCount || seen.signed.length != base.signedLength {
      nextDeadline = nextDeadline ?? now + Self.pollMilliseconds
    }
    seen = (base.changeCount, base.fastForwardCount, Checkout(key: base.systemKey, length: base.signedLength))
  }

  private func planCheck() throws {
    var record = try node.divergenceRecord()
    guard record.state == .sound else { return }
    let (end, old) = (base.signedLength, seen.signed)
    let sample = end - min(end, Self.sampleLength)
    // After a divergence, a different system core may differ before its own start, so the old length is no guide.
    let start = repairStart == nil ? max(sample, old.length) : old.key == base.systemKey ? old.length : sample
    guard start < end, repairStart != nil || base.awaitsViews || mayDiffer() else { return }
    record.state = .unchecked(start..<end)
    // Abstain before saving, so that the next attempt repeats both if the store fails in either.
    if !base.isIndexer { try base.setAbstains(true) }
    try node.save(record)
  }

  /// Whether views can diverge at all: only if an indexer runs other software, or the database uses programs.
  private func mayDiffer() -> Bool {
    cardlessIndexerCount() > 0 || (try? node.records.definition().programs.isEmpty) != true
  }

  /// The number of other indexers that send no cards, such as JavaScript nodes.
  private func cardlessIndexerCount() -> Int {
    base.activeIndexers.count { $0 != node.localKey && card($0) == nil }
  }

  /// Continues the check or the repair, if a step is due.
  ///
  /// - Parameter claim: the longest head of the system view that a peer has announced.
  func step(at now: UInt64, claim: () -> Checkout?) throws {
    guard nextDeadline ?? .max <= now || awaitsViews && !base.awaitsViews else { return }
    (nextDeadline, wantedBlocks) = (now + Self.pollMilliseconds, [])
    // Wait for the views to download: a block read now would be fetched on its own, and delay the download.
    awaitsViews = base.awaitsViews
    explainVoteWait(at: now)
    guard !awaitsViews, base.info.members > 0, base.obstacle == nil, let fingerprint = try? fingerprint() else {
      return
    }
    base.signsAllValues = fingerprint != Fixed32()
    let stored = try node.divergenceRecord()
    var record = stored
    let isOutnumbered = try base.dissent()?.isOutnumbered == true
    // A program may have been replaced, used and put back between two steps.
    let count = node.application.programs?.replacementCount ?? 0
    if exchange(&replacementCount, with: count) != count { record.fingerprint = Fixed32() }
    let isChanged = fingerprint != record.fingerprint
    // Nothing tells the node that a program file has arrived, so it polls.
    let awaitsPrograms = base.isPendingIndexer && !base.canApplyAll()
    switch record.state {
    case .unchecked where awaitsPrograms: break
    case .unchecked(let range): record.state = try check(range, at: now)
    case .differs where isChanged: record.state = .sound
    case .differs, .sound: break
    }
    if record.state == .sound || record.parting != nil { wantedLogs = [] }
    if isOutnumbered, let state = try base.prevailingState(claim: claim()) {
      if repairStart.map({ now >= $0 + Self.timeoutMilliseconds }) ?? true {
        repairStart = now
        base.giveWay(to: state, now: now)
      }
    } else if isOutnumbered, isChanged {
      try base.recompute()
      record.fingerprint = fingerprint
      onNotice("This node's programs have changed, so it has recomputed the unsigned part of the view", "recomputed")
    }
    let view = try base.view(RegistryView.name)
    if record.parting != nil || view.signedLength == view.length {
      record.fingerprint = fingerprint
    } else if record.fingerprint != fingerprint {
      // Two sets of programs have now computed the unsigned part, so no fingerprint may match, not even the first.
      record.fingerprint = Fixed32()
    }
    if record != stored { try node.save(record) }
    if let entry = record.parting, stored.parting == nil {
      onNotice("This node's view differs from the view of the majority, first at \(node.text(of: entry))", "diverged")
    }
    try base.setAbstains(abstains(record, isOutnumbered: isOutnumbered))
    if !isOutnumbered, record.state == .sound, !awaitsPrograms { nextDeadline = nil }
  }

  /// Logs why a new indexer has no vote yet, unless that is over in a moment.
  private func explainVoteWait(at now: UInt64) {
    guard base.withholdsFirstNode, base.isWritable else { return voteWait = nil }
    let since = voteWait?.since ?? now
    voteWait = voteWait ?? (now, [])
    let cause: String
    if let missing = node.missingProgramsText {
      // Only the operator can end this wait.
      cause = "it has the programs of the schema; \(missing)"
    } else if now < since + 2 * Self.pollMilliseconds {
      return
    } else if awaitsViews {
      cause = "it has downloaded the whole view"
    } else if base.canApplyAll() {
      cause = "it has checked that it computes the same view as the other members"
    } else {
      cause = "it has the programs of the schema; `registry-admin status` lists them"
    }
    if voteWait?.causes.insert(cause).inserted == true { onNotice("This node can vote once \(cause)", "no-vote") }
  }

  /// Whether the node should abstain. JavaScript indexers choose a quorum before they check its signatures, so a wrong
  /// signature stops them. Indexers of this program need to see it, to detect the divergence.
  private func abstains(_ record: DivergenceRecord, isOutnumbered: Bool) -> Bool {
    guard base.isIndexer else { return isOutnumbered || record.state != .sound }
    return isOutnumbered && cardlessIndexerCount() > base.activeIndexerCount / 2
  }

  /// A hash of the database's programs. All zeros if it has none, so that its nodes need not store a record.
  private func fingerprint() throws -> Fixed32 {
    let all = try node.definition().programs + node.records.definition().programs
    let marks = Set(all.compactMap { node.application.programs?.fingerprint(of: $0) })
    return all.isEmpty ? Fixed32() : Blake2b.hash(marks.sorted().flatMap(\.bytes))
  }

  /// Checks the next few operations.
  private func check(_ range: Range<UInt64>, at now: UInt64) throws -> DivergenceRecord.State {
    // A check that ends must not pass its waiting time on to the next one, which would give up at once.
    let since = missingSince.take() ?? now
    guard base.isIndexer || mayDiffer() else { return .sound }
    var (done, count) = (range.lowerBound, 0)
    do {
      let (batches, replay) = (try base.appliedBatches(in: range, limit: Self.entriesPerStep), try Replay(node))
      guard !batches.isEmpty else { return .sound }
      let missing = batches.flatMap { batch in batch.missing.map { FetchedBlock(core: batch.writer, index: $0 - 1) } }
      wantedBlocks = Array(missing.prefix(1_024))
      wantedLogs = Set(wantedLogs + wantedBlocks.map(\.core)).sorted(by: <)
      for batch in batches.prefix(while: \.missing.isEmpty) where count < Self.entriesPerStep {
        if let entry = try replay.parting(in: batch) { return .differs(at: entry) }
        (done, count) = (batch.systemLength, count + batch.values.count)
      }
      if done == range.lowerBound, now >= since + Self.timeoutMilliseconds { return giveUp() }
    } catch is CannotApply {
      // A missing program is reported when the node needs it to apply a new entry.
      return giveUp()
    } catch LogError.blockNotAvailable {
      if now >= since + Self.timeoutMilliseconds { return giveUp() }
    }
    (missingSince, nextDeadline) = done > range.lowerBound ? (nil, now + 20) : (since, now + 50)
    return .unchecked(done..<range.upperBound)
  }

  private func giveUp() -> DivergenceRecord.State {
    wantedBlocks = []
    onNotice(
      "Cannot check the downloaded view by computing it again, because this node lacks some blocks or a program",
      "unchecked")
    return .sound
  }
}
