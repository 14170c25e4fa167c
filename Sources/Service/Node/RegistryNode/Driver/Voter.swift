import Autobase
import ByteCoding
import Hypercore

/// Decides when an indexer appends.
///
/// | part | decides |
/// |---|---|
/// | `VotePacer` | whether a vote is due at all, or the indexer rests because nobody waits |
/// | `Acknowledger` | at which random time to vote |
/// | `Lockstep` | whose turn it is, once such votes make nothing final |
/// | `VoteReserve` | whether to let a JavaScript indexer answer first |
final class Voter {
  /// Calls may append while the node's log is shorter than `length`, or when they have waited for `delayMilliseconds`.
  struct Permit: Equatable {
    let length: UInt64
    let delayMilliseconds: UInt64
    /// See ``Lockstep/followed``.
    var followed: Set<Fixed32>?
  }

  /// What the heartbeat of a writer says about its part in the voting.
  private struct Abilities {
    /// Whether the writer sends no heartbeats, like a JavaScript node.
    let isForeign: Bool
    let takesTurns: Bool

    init(_ heartbeat: NodeCard?) {
      isForeign = heartbeat == nil
      takesTurns = heartbeat != nil && heartbeat?.capabilities?.takesTurns != false
    }
  }

  /// Whether calls that write are waiting for the node's turn.
  var areWritesHeld: () -> Bool = { false }
  /// See ``Backlogs/isMerging(_:now:)``.
  var isMerging: (Fixed32, _ now: UInt64) -> Bool = { _, _ in false }
  /// The last heartbeat of a writer.
  var card: (Fixed32) -> NodeCard? = { _ in nil }
  /// When calls may append; nil while they may do so at any time.
  private(set) var permit: Permit?

  private let node: RegistryNode
  private var base: Autobase { node.base }
  private let delayMilliseconds: UInt64
  private var pacer: VotePacer
  private let acknowledger: Acknowledger
  private var lockstep: Lockstep
  private var reserve: VoteReserve
  private var catchingUp = CatchingUp()
  /// Until when the node's next entry is kept for the waiting writes, which count as a vote, too. The time is limited, since
  /// all of those writes may be refused.
  private var writesFirstEnd: UInt64 = 0
  /// A cache, since a stage reads heartbeats from the store, which is slow.
  private var knownAbilities: [Fixed32: (abilities: Abilities, expiry: UInt64)] = [:]

  private static let writesFirstMilliseconds: UInt64 = 50
  private static let cacheMilliseconds: UInt64 = 250

  init(_ node: RegistryNode, settings: NodeDriver.Settings, generator: any RandomNumberGenerator) {
    self.node = node
    delayMilliseconds = settings.writeDelayMilliseconds
    pacer = VotePacer(spacingMilliseconds: settings.voteSpacingMilliseconds)
    acknowledger = Acknowledger(node.base, settings: settings.acknowledging, generator: generator)
    lockstep = Lockstep(
      graceMilliseconds: settings.acknowledging.intervalMilliseconds, patienceMilliseconds: delayMilliseconds)
    reserve = VoteReserve(patienceMilliseconds: settings.voteReserveMilliseconds)
  }

  /// When to call ``vote(at:)``.
  var nextDeadline: UInt64? {
    // Checks that cannot lead to a vote would only make the acknowledger back off.
    if node.isUnconfirmed { return nil }
    let deadline = [voteTime, lockstep.nextDeadline, pacer.restEnd].compactMap(\.self).min()
    return deadline.map { max($0, catchingUp.nextLook) }
  }

  private var voteTime: UInt64? {
    guard pacer.restEnd == nil else { return nil }
    return switch lockstep.turn {
    case .free: acknowledger.nextDeadline.map { max($0, writesFirstEnd, reserve.holdEnd ?? 0) }
    case .owed: max(lockstep.voteTime, writesFirstEnd, reserve.holdEnd ?? 0)
    case .own: max(lockstep.voteTime, writesFirstEnd)
    case .others: nil
    }
  }

  func isDue(_ now: UInt64) -> Bool {
    nextDeadline ?? .max <= now && !catchingUp.postpones(missing: base.missingNodeCount, now: now)
  }

  /// Postpones the next vote, since more blocks will probably follow those that have just arrived.
  func bump(at now: UInt64) { acknowledger.bump(now: now) }

  /// Notes that somebody waits for a signature. Call ``update(at:)`` afterwards.
  func hearRequest(at now: UInt64) { pacer.hearRequest(now: now) }

  /// Whether the indexers take turns because several of them write. Writes then wait for the votes of all indexers, also of
  /// those that have not noticed the turns.
  func needsAllVotes(at now: UInt64) -> Bool { permit != nil && lockstep.isContended(now: now) }

  /// Updates the time of the next vote, and ``permit``. Call it after each change of the base.
  func update(at now: UInt64) throws {
    defer { assert(pacer.restEnd == nil || permit == nil, "No write waits for an indexer that rests") }
    if pacer.restEnd != nil {
      // The votes of the last round may have crossed. The other indexers then see a stuck value, and begin to take turns.
      updateTurns(at: now)
      pace(at: now)
      guard pacer.restEnd == nil else { return }
      // Only now is a vote due, so the checks and the grace count from here.
      acknowledger.restart(now: now)
      if permit == nil { lockstep.restart() }
    }
    try acknowledger.update(now: now)
    updateTurns(at: now)
    pace(at: now)
  }

  private func updateTurns(at now: UInt64) {
    let clocks = base.indexerClocks
    lockstep.update(clocks, now: now) { abilities(of: $0, now).takesTurns && !isMerging($0, now) }
    // The pieces of a backlog have seen nothing of the local log, and each needs a vote.
    reserve.update(clocks, now: now) { abilities(of: $0, now).isForeign && !isMerging($0, now) }
    base.intake.followed = lockstep.followed
    updatePermit(at: now)
  }

  private func pace(at now: UInt64) {
    pacer.update(base, now: now) {
      let isTakingTurns = permit != nil
      return isTakingTurns || base.hasOpenEntries { needsPromptAnswers($0, now) }
    }
  }

  /// Whether the entries of a writer must not wait for the end of a rest. Each piece of a backlog needs a round of votes, and
  /// somebody may be waiting at a JavaScript member, which cannot request votes.
  private func needsPromptAnswers(_ writer: Fixed32, _ now: UInt64) -> Bool {
    guard writer != node.localKey else { return false }
    return isMerging(writer, now) || abilities(of: writer, now).isForeign
  }

  private func updatePermit(at now: UInt64) {
    let before = permit
    switch lockstep.turn {
    case .free, .owed:
      permit = nil
      let haveTurnsEnded = before != nil
      if haveTurnsEnded { acknowledger.resume(now: now) }
      if haveTurnsEnded || !areWritesHeld() { letHeldWritesGoFirst(now) }
    case .own:
      permit = Permit(
        length: (base.local?.length ?? 0) + 1, delayMilliseconds: delayMilliseconds, followed: lockstep.followed)
      let isNewTurn = permit?.length != before?.length
      if isNewTurn { letHeldWritesGoFirst(now) }
    case .others: permit = Permit(length: 0, delayMilliseconds: delayMilliseconds, followed: lockstep.followed)
    }
    assert(permit == nil || delayMilliseconds > 0, "A node without a write delay takes no turns")
  }

  private func letHeldWritesGoFirst(_ now: UInt64) {
    writesFirstEnd = areWritesHeld() ? now + Self.writesFirstMilliseconds : 0
  }

  private func abilities(of writer: Fixed32, _ now: UInt64) -> Abilities {
    if let known = knownAbilities[writer], now < known.expiry { return known.abilities }
    let abilities = Abilities(card(writer))
    knownAbilities[writer] = (abilities, now + Self.cacheMilliseconds)
    return abilities
  }

  /// Votes if that is due and helps. Call ``update(at:)`` before and after.
  func vote(at now: UInt64) throws {
    guard voteTime ?? .max <= now else { return }
    assert(lockstep.turn != .others, "No vote is due in the turn of another indexer")
    if lockstep.turn == .free { try acknowledger.run(now: now) } else { try node.appendVote(as: .vote) }
  }
}
