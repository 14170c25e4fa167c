import Autobase
import ByteCoding
import Hypercore

/// Decides when an indexer appends: it votes at the random times of an `Acknowledger`, or takes turns in a `Lockstep`.
final class Voter {
  /// Calls may append while the node's log is shorter than `length`, or when they have waited for `delayMilliseconds`.
  struct Permit: Equatable {
    let length: UInt64
    let delayMilliseconds: UInt64
    /// See ``Lockstep/followed``.
    var followed: Set<Fixed32>?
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
  private let acknowledger: Acknowledger
  private var lockstep: Lockstep
  private var catchingUp = CatchingUp()
  /// Until when the node's next entry is reserved for the waiting writes, which count as a vote, too. The reservation expires,
  /// since all of those writes may be refused.
  private var reservedTime: UInt64 = 0
  /// A cache of whether each indexer takes turns. A stage reads heartbeats from the store, which is slow.
  private var participation: [Fixed32: (takesTurns: Bool, expiry: UInt64)] = [:]

  private static let reservedMilliseconds: UInt64 = 50
  private static let cacheMilliseconds: UInt64 = 250

  init(_ node: RegistryNode, settings: NodeDriver.Settings, generator: any RandomNumberGenerator) {
    self.node = node
    delayMilliseconds = settings.writeDelayMilliseconds
    acknowledger = Acknowledger(node.base, settings: settings.acknowledging, generator: generator)
    lockstep = Lockstep(
      graceMilliseconds: settings.acknowledging.intervalMilliseconds, patienceMilliseconds: delayMilliseconds)
  }

  /// When to call ``vote(at:)``.
  var nextDeadline: UInt64? {
    // Checks that cannot lead to a vote would only make the acknowledger back off.
    if node.isUnconfirmed { return nil }
    return [voteTime, lockstep.nextDeadline].compactMap(\.self).min().map { max($0, catchingUp.nextLook) }
  }

  private var voteTime: UInt64? {
    switch lockstep.turn {
    case .free: acknowledger.nextDeadline.map { max($0, reservedTime) }
    case .owed, .own: max(lockstep.voteTime, reservedTime)
    case .others: nil
    }
  }

  func isDue(_ now: UInt64) -> Bool {
    nextDeadline ?? .max <= now && !catchingUp.postpones(missing: base.missingNodeCount, now: now)
  }

  /// Postpones the next vote, since more blocks will probably follow those that have just arrived.
  func bump(at now: UInt64) { acknowledger.bump(now: now) }

  /// Updates the time of the next vote, and ``permit``. Call it after each change of the base.
  func update(at now: UInt64) throws {
    try acknowledger.update(now: now)
    lockstep.update(base.indexerClocks, now: now) { takesTurns($0, now) && !isMerging($0, now) }
    base.intake.followed = lockstep.followed
    let before = permit
    switch lockstep.turn {
    case .free, .owed:
      permit = nil
      let haveTurnsEnded = before != nil
      if haveTurnsEnded { acknowledger.resume(now: now) }
      if haveTurnsEnded || !areWritesHeld() { reserveForHeldWrites(now) }
    case .own:
      permit = Permit(
        length: (base.local?.length ?? 0) + 1, delayMilliseconds: delayMilliseconds, followed: lockstep.followed)
      let isNewTurn = permit?.length != before?.length
      if isNewTurn { reserveForHeldWrites(now) }
    case .others: permit = Permit(length: 0, delayMilliseconds: delayMilliseconds, followed: lockstep.followed)
    }
    assert(permit == nil || delayMilliseconds > 0, "A node without a write delay takes no turns")
  }

  private func reserveForHeldWrites(_ now: UInt64) {
    reservedTime = areWritesHeld() ? now + Self.reservedMilliseconds : 0
  }

  private func takesTurns(_ indexer: Fixed32, _ now: UInt64) -> Bool {
    if let known = participation[indexer], now < known.expiry { return known.takesTurns }
    let takesTurns = card(indexer).map { $0.capabilities?.takesTurns != false } ?? false
    participation[indexer] = (takesTurns, now + Self.cacheMilliseconds)
    return takesTurns
  }

  /// Votes if that is due and helps. Call ``update(at:)`` before and after.
  func vote(at now: UInt64) throws {
    guard voteTime ?? .max <= now else { return }
    assert(lockstep.turn != .others, "No vote is due in the turn of another indexer")
    if lockstep.turn == .free { try acknowledger.run(now: now) } else { try node.appendVote(as: .vote) }
  }
}
