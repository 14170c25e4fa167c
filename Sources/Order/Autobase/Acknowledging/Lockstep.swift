package import AutobaseOrder
package import ByteCoding

/// Lets the indexers take turns at appending, so that values become final under load
/// (docs/internals/adr/0040-indexers-take-turns.md).
///
/// A log entry becomes final only if no indexer has appended concurrently, which never happens while they append more often
/// than blocks travel. That shows in the graph: all indexers have seen a value, and it is still open. They then take turns
/// until it is final, and while several of them have open values or just had. The first of them is the *leader*:
///
/// * Each other one appends once, when the leader's newest entry has seen all of its log.
/// * The leader appends when each other one has an entry that the leader's newest has not seen, and so waits.
///
/// From any state, one of the two may append, and after one round trip the leader appends an entry with no concurrent one. The
/// logs are the only messages, and the links set the pace. A wrong guess about who takes part only delays votes.
///
/// A *non-participant* is an indexer that takes no turns, such as a JavaScript node. If the others are a majority, they
/// postpone ordering its entries, as a slower link would: see ``followed``. If they need it, it leads, since a leader need
/// not know the protocol. ``SlowIndexers`` count as non-participants if the others are a majority.
package struct Lockstep {
  package enum Turn: Equatable {
    /// The local writer may append at any time.
    case free
    /// The local writer may append at any time, and the others wait to learn that it has seen a value.
    case owed
    /// The local writer must append once.
    case own
    /// The local writer must not append.
    case others
  }

  package private(set) var turn = Turn.free
  /// The writers whose new entries the local one may order, with all that these refer to; nil for all writers.
  ///
  /// Only the leader orders a non-participant's entries, and only once those that it has linked are final. Until then, no
  /// participant links an entry that competes with the leader's.
  package private(set) var followed: Set<Fixed32>?
  /// When ``update(_:now:takesTurns:)`` may come to another result even if no log grows.
  package private(set) var nextDeadline: UInt64?

  /// How long the turns outlast the open values of several indexers. Beginning again would take the grace and several rounds.
  private static let lingerMilliseconds: UInt64 = 80
  /// How many turns in a row may lead nowhere before each further one is delayed.
  private static let promptTurnCount: UInt64 = 8

  private let graceMilliseconds: UInt64
  private let patienceMilliseconds: UInt64
  /// Until when the turns go on, because several indexers have had open values during them.
  private var contentionEnd: UInt64 = 0
  /// The clocks of the last update.
  private var last: IndexerClocks?
  /// For each indexer that takes part: since when it has written nothing although values were open.
  private var quietTimes: [Fixed32: UInt64] = [:]
  /// When something last became final, or values became open.
  private var progressTime: UInt64 = 0
  /// How many turns the local writer has taken since ``progressTime``.
  private var takenCount: UInt64 = 0
  /// When the local writer last took a turn.
  private var takenTime: UInt64 = 0
  private var slow: SlowIndexers

  /// - Parameters:
  ///   - graceMilliseconds: how long ordinary votes get to make something final.
  ///   - patienceMilliseconds: how long to wait for an indexer. That indexer takes part again with its next entry.
  package init(graceMilliseconds: UInt64, patienceMilliseconds: UInt64) {
    self.graceMilliseconds = graceMilliseconds
    self.patienceMilliseconds = patienceMilliseconds
    slow = SlowIndexers(patienceMilliseconds: patienceMilliseconds)
  }

  /// When to vote if the turn is `owed` or `own`. Turns that lead nowhere slow down, since each one makes the logs longer.
  package var voteTime: UInt64 { takenTime + max(takenCount, Self.promptTurnCount) - Self.promptTurnCount }

  /// Whether the turns go on because several indexers have open values, or just had.
  package func isContended(now: UInt64) -> Bool { now < contentionEnd }

  /// Counts the grace, and the patience for each indexer, from the next update. Call it after a rest of a ``VotePacer``, during
  /// which no vote was due.
  package mutating func restart() { last = nil }

  /// Decides whose turn it is. Call it after each change of the graph.
  ///
  /// - Parameters:
  ///   - clocks: nil while the local writer cannot vote.
  ///   - takesTurns: whether an indexer knows this protocol, and has not been told to keep out of it.
  package mutating func update(_ clocks: IndexerClocks?, now: UInt64, takesTurns: (Fixed32) -> Bool) {
    let before = turn
    defer {
      assert(followed == nil || turn == .own || turn == .others, "Outside the turns, all logs are ordered")
      assert(nextDeadline ?? .max > now, "A deadline that has passed would wake the node without end")
    }
    turn = .free
    followed = nil
    nextDeadline = nil
    let isEnabled = graceMilliseconds > 0 && patienceMilliseconds > 0
    guard let clocks, isEnabled else { return }
    trackProgress(clocks, wasOwn: before == .own, now: now)
    guard clocks.hasOpenValues else { return }

    // While several indexers have open values, their next values would cross again, so the turns go on.
    let wasTakingTurns = before == .own || before == .others || isContended(now: now)
    let haveSeveralValues = wasTakingTurns && clocks.indexers.count { $0.oldestOpenValue != nil } >= 2
    if haveSeveralValues { contentionEnd = now + Self.lingerMilliseconds }
    let continues = isContended(now: now)
    let graceEnd = progressTime + graceMilliseconds
    guard continues || now >= graceEnd else {
      nextDeadline = graceEnd
      return
    }

    quietTimes = quietTimes.filter { now < $0.value + patienceMilliseconds }
    nextDeadline = quietTimes.values.min().map { $0 + patienceMilliseconds }
    if continues, !haveSeveralValues { nextDeadline = min(nextDeadline ?? .max, contentionEnd) }
    chooseTurn(clocks, continues: continues, now: now, takesTurns: takesTurns)
  }

  /// Finds the indexers that take turns, and sets ``turn`` and ``followed``. All numbers are places in the list of indexers.
  private mutating func chooseTurn(
    _ clocks: IndexerClocks, continues: Bool, now: UInt64, takesTurns: (Fixed32) -> Bool
  ) {
    let all = clocks.indexers
    let own = clocks.own
    func isMajority(_ count: Int) -> Bool { count > all.count / 2 }
    let present = all.indices.filter { $0 == own || quietTimes[all[$0].key] != nil }
    var nonParticipants = all.indices.filter { $0 != own && !takesTurns(all[$0].key) }
    let withSlow = nonParticipants + all.indices.filter { slow.contains(all[$0].key, now: now) }
    let canSpareSlow = isMajority(present.count { !withSlow.contains($0) })
    if canSpareSlow { nonParticipants = withSlow }
    let participants = present.filter { !nonParticipants.contains($0) }

    guard isMajority(participants.count) else {
      // A single non-participant leads. Several may be nodes that have not heard of each other yet, and all nodes must come
      // to the same leader, so the order of the list decides then.
      let ordered = nonParticipants.count == 1 ? present.filter(nonParticipants.contains) + participants : present
      turn = Self.turn(clocks, among: ordered, continues: continues)
      return
    }
    turn = Self.turn(clocks, among: participants, continues: continues)
    let isTakingTurns = turn == .own || turn == .others
    guard isTakingTurns, !nonParticipants.isEmpty else { return }
    let isLeader = own == participants[0]
    let linksOpenNonParticipant = nonParticipants.contains { all[own].seen[$0] > all[$0].finalLength }
    let mayOrderAll = isLeader && !linksOpenNonParticipant
    if !mayOrderAll { followed = Set(all.indices.filter { !nonParticipants.contains($0) }.map { all[$0].key }) }
  }

  /// Compares the clocks with the last ones, to learn what has become final and which indexers have appended.
  private mutating func trackProgress(_ new: IndexerClocks, wasOwn: Bool, now: UInt64) {
    let old = exchange(&last, with: new)
    // While no value was open, no indexer had a reason to write, so that time counts against none.
    let wasIdle = old?.hasOpenValues != true
    if wasIdle { quietTimes = quietTimes.mapValues { _ in now } }
    var hasProgress = wasIdle
    var grown: [IndexerClocks.Indexer] = []
    for (place, indexer) in new.indexers.enumerated() {
      guard let before = old?.indexers.first(where: { $0.key == indexer.key }) else { continue }
      if indexer.finalLength != before.finalLength { hasProgress = true }
      guard indexer.length > before.length else { continue }
      guard place == new.own else {
        grown.append(indexer)
        continue
      }
      slow.noteOwnAppend(length: indexer.length, now: now)
      if wasOwn {
        takenCount += 1
        takenTime = now
      }
    }
    if hasProgress {
      progressTime = now
      takenCount = 0
    }
    for indexer in grown {
      quietTimes[indexer.key] = now
      slow.judge(indexer.key, seen: indexer.seen[new.own], progressTime: progressTime, now: now)
    }
  }

  /// The local writer's turn among the indexers at the places `present`, of which the first one leads.
  ///
  /// - Parameter continues: whether to take turns even if no value is stuck.
  private static func turn(_ clocks: IndexerClocks, among present: [Int], continues: Bool) -> Turn {
    let all = clocks.indexers
    let own = clocks.own
    assert(present.contains(own), "The local writer is always among those that take turns")
    let values = all.indices.compactMap { place in all[place].oldestOpenValue.map { (place: place, length: $0) } }
    // A value is stuck if it is still open although all present indexers have seen it.
    let isStuck = values.contains { value in present.allSatisfy { all[$0].seen[value.place] >= value.length } }
    let hasMajority = present.count > all.count / 2
    guard isStuck || continues, hasMajority else {
      let hasUnseenValue = values.contains { all[own].seen[$0.place] < $0.length }
      return hasUnseenValue ? .owed : .free
    }
    let leader = present[0]
    func waitsForLeader(_ place: Int) -> Bool { all[leader].seen[place] < all[place].length }
    let mayAppend = own == leader ? present.dropFirst().allSatisfy(waitsForLeader) : !waitsForLeader(own)
    return mayAppend ? .own : .others
  }
}
