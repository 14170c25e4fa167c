import Autobase
import ByteCoding
import Hypercore
import HypercoreCrypto
import Registry

/// Notices that a node computes another view than the other members, and brings it back (docs/adr/0041-views-that-differ.md).
///
/// * A node whose view no quorum can sign moves to a state that one has signed. If there is none, it computes the unsigned
///   part again once its programs have changed.
/// * After a move it applies the operations that it has skipped, for a check. If a block differs, the ``DivergenceRecord`` says so
///   until the programs change.
final class DivergenceDetector {
  var onNotice: (_ text: String, _ event: String) -> Void = { _, _ in }
  /// The last card of a member. Those in the store lag by seconds, in which a new node would take all others for strangers.
  var card: (Fixed32) -> NodeCard? = { _ in nil }
  private(set) var nextDeadline: UInt64? = 0
  /// The log entries that the check waits for.
  private(set) var wantedBlocks: [FetchedBlock] = []

  private let node: RegistryNode
  /// The base when ``follow(at:)`` last saw it.
  private var seen: (changes: UInt64, moves: UInt64, signed: Checkout)
  /// When the node last set out for the state of the others; nil once it has arrived.
  private var departure: UInt64?
  /// Since when the check has lacked blocks.
  private var lackTime: UInt64?
  private var replacementCount = 0
  private var awaitsViews = false

  private static let lookMilliseconds: UInt64 = 1_000
  /// Peers may have cleared the blocks that the node asks for.
  private static let patienceMilliseconds: UInt64 = 15_000
  /// How far back a node checks that has no reason for doubt. A batch of log entries is two blocks.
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

  /// Call it after each change of the base, before the node votes.
  func follow(at now: UInt64) throws {
    if seen.moves != base.fastForwardCount {
      try planCheck()
      // Not at once: a new node between two lines of cores may move with each step.
      (departure, nextDeadline, awaitsViews) = (nil, now + 100, base.awaitsViews)
    } else if seen.changes != base.changeCount || seen.signed.length != base.signedLength {
      nextDeadline = nextDeadline ?? now + Self.lookMilliseconds
    }
    seen = (base.changeCount, base.fastForwardCount, Checkout(key: base.systemKey, length: base.signedLength))
  }

  private func planCheck() throws {
    var record = try node.viewRecord()
    guard record.state == .sound else { return }
    let (end, old) = (base.signedLength, seen.signed)
    let sample = end - min(end, Self.sampleLength)
    // A twin core differs before its beginning.
    let start = departure == nil ? max(sample, old.length) : old.key == base.systemKey ? old.length : sample
    guard start < end, departure != nil || base.awaitsViews || mayDiffer() else { return }
    record.state = .unchecked(start..<end)
    // In this order, the next attempt does both if the store fails one.
    if !base.isIndexer { try base.setAbstains(true) }
    try node.save(record)
  }

  /// Nodes of this program compute the same, unless the database leaves operations to others.
  private func mayDiffer() -> Bool {
    strangerCount() > 0 || (try? node.records.definition().programs.isEmpty) != true
  }

  /// The indexers that send no cards.
  private func strangerCount() -> Int {
    base.activeIndexers.count { $0 != node.localKey && card($0) == nil }
  }

  /// - Parameter claim: the longest head of the system view that a peer has announced.
  func step(at now: UInt64, claim: () -> Checkout?) throws {
    guard nextDeadline ?? .max <= now || awaitsViews && !base.awaitsViews else { return }
    (nextDeadline, wantedBlocks) = (now + Self.lookMilliseconds, [])
    // A block that it read now would be fetched alone, and the download would stand back for it.
    awaitsViews = base.awaitsViews
    guard !awaitsViews, base.info.members > 0, base.obstacle == nil, let fingerprint = try? fingerprint() else {
      return
    }
    base.signsAllValues = fingerprint != Fixed32()
    let stored = try node.viewRecord()
    var record = stored
    let isOutnumbered = try base.dissent()?.isOutnumbered == true
    // A program may have been replaced, used and put back between two looks.
    let count = node.application.programs?.replacementCount ?? 0
    if exchange(&replacementCount, with: count) != count { record.fingerprint = Fixed32() }
    let isChanged = fingerprint != record.fingerprint
    // Nothing tells the node that a file has arrived, so it keeps looking.
    let awaitsPrograms = base.isPendingIndexer && !base.canApplyAll()
    switch record.state {
    case .unchecked where awaitsPrograms: break
    case .unchecked(let range): record.state = try check(range, at: now)
    case .differs where isChanged: record.state = .sound
    case .differs, .sound: break
    }
    if isOutnumbered, let state = try base.prevailingState(claim: claim()) {
      if departure.map({ now >= $0 + Self.patienceMilliseconds }) ?? true {
        departure = now
        base.giveWay(to: state, now: now)
      }
    } else if isOutnumbered, isChanged {
      try base.recompute()
      record.fingerprint = fingerprint
      onNotice("My programs have changed, so I have computed the unsigned part of the view again", "recomputed")
    }
    let view = try base.view(RegistryView.name)
    if record.parting != nil || view.signedLength == view.length {
      record.fingerprint = fingerprint
    } else if record.fingerprint != fingerprint {
      // The unsigned part is now the work of two programs, also if the first one comes back.
      record.fingerprint = Fixed32()
    }
    if record != stored { try node.save(record) }
    if let entry = record.parting, stored.parting == nil {
      onNotice("I compute another view than the majority, first at \(node.text(of: entry))", "diverged")
    }
    try base.setAbstains(abstains(record, isOutnumbered: isOutnumbered))
    if !isOutnumbered, record.state == .sound, !awaitsPrograms { nextDeadline = nil }
  }

  /// JavaScript indexers choose a quorum before they check its signatures, so a wrong one stops them. Ours need to see it.
  private func abstains(_ record: DivergenceRecord, isOutnumbered: Bool) -> Bool {
    guard base.isIndexer else { return isOutnumbered || record.state != .sound }
    return isOutnumbered && strangerCount() > base.activeIndexerCount / 2
  }

  /// Zeros for a database without programs, so that its nodes need no record.
  private func fingerprint() throws -> Fixed32 {
    let all = try node.definition().programs + node.records.definition().programs
    let marks = Set(all.compactMap { node.application.programs?.fingerprint(of: $0) })
    return all.isEmpty ? Fixed32() : Blake2b.hash(marks.sorted().flatMap(\.bytes))
  }

  /// Checks the next few operations.
  private func check(_ range: Range<UInt64>, at now: UInt64) throws -> DivergenceRecord.State {
    guard base.isIndexer || mayDiffer() else { return .sound }
    var (done, count) = (range.lowerBound, 0)
    do {
      let (batches, replay) = (try base.appliedBatches(in: range, limit: Self.entriesPerStep), try Replay(node))
      guard !batches.isEmpty else { return .sound }
      let missing = batches.flatMap { batch in batch.missing.map { FetchedBlock(core: batch.writer, index: $0 - 1) } }
      wantedBlocks = Array(missing.prefix(1_024))
      for batch in batches.prefix(while: \.missing.isEmpty) where count < Self.entriesPerStep {
        if let entry = try replay.parting(in: batch) { return .differs(at: entry) }
        (done, count) = (batch.systemLength, count + batch.values.count)
      }
      if done == range.lowerBound, now >= (lackTime ?? now) + Self.patienceMilliseconds { return giveUp() }
    } catch is CannotApply {
      // The node says which program it lacks when it needs it.
      return giveUp()
    } catch LogError.blockNotAvailable {
      if now >= (lackTime ?? now) + Self.patienceMilliseconds { return giveUp() }
    }
    (lackTime, nextDeadline) = done > range.lowerBound ? (nil, now + 20) : (lackTime ?? now, now + 50)
    return .unchecked(done..<range.upperBound)
  }

  private func giveUp() -> DivergenceRecord.State {
    (lackTime, wantedBlocks) = (nil, [])
    onNotice("I lack blocks or a program to check that I compute the view that I have taken over", "unchecked")
    return .sound
  }
}
