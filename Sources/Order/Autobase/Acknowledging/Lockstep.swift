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

  private let (grace, patience): (UInt64, UInt64)
  /// Until when the turns go on, because several indexers have had open values during them.
  private var contentionEnd: UInt64 = 0
  private var last: IndexerClocks?
  /// Since when each indexer that takes part has written nothing although values were open.
  private var quietTimes: [Fixed32: UInt64] = [:]
  /// When something last became final, or values became open.
  private var progressTime: UInt64 = 0
  /// The local writer's turns since then, and when the last one ended.
  private var taken: (count: UInt64, time: UInt64) = (0, 0)
  private var slow: SlowIndexers

  /// - Parameters:
  ///   - graceMilliseconds: how long ordinary votes get to make something final.
  ///   - patienceMilliseconds: how long to wait for an indexer. It takes part again with its next entry.
  package init(graceMilliseconds: UInt64, patienceMilliseconds: UInt64) {
    (grace, patience) = (graceMilliseconds, patienceMilliseconds)
    slow = SlowIndexers(patienceMilliseconds: patienceMilliseconds)
  }

  /// When to vote if the turn is `owed` or `own`. Turns that lead nowhere slow down, since each one makes the logs longer.
  package var voteTime: UInt64 { taken.time + max(taken.count, 8) - 8 }

  /// Decides whose turn it is. Call it after each change of the graph.
  ///
  /// - Parameter clocks: nil while the local writer cannot vote.
  package mutating func update(_ clocks: IndexerClocks?, now: UInt64, takesTurns: (Fixed32) -> Bool) {
    let before = turn
    defer {
      assert(followed == nil || turn == .own || turn == .others, "Outside the turns, all logs are ordered")
      assert(nextDeadline ?? .max > now, "A deadline that has passed would wake the node without end")
    }
    (turn, followed, nextDeadline) = (.free, nil, nil)
    guard let new = clocks, grace > 0, patience > 0 else { return }
    trackProgress(new, wasOwn: before == .own, now: now)
    guard new.hasOpenValues else { return }
    // While several indexers have values, the next ones would cross again.
    let isContended =
      (before == .own || before == .others || now < contentionEnd)
      && new.indexers.count { $0.oldestOpenValue != nil } >= 2
    if isContended { contentionEnd = now + Self.lingerMilliseconds }
    let continues = isContended || now < contentionEnd
    guard continues || now >= progressTime + grace else { return nextDeadline = progressTime + grace }
    quietTimes = quietTimes.filter { now < $0.value + patience }
    nextDeadline = quietTimes.values.min().map { $0 + patience }
    if continues, !isContended { nextDeadline = min(nextDeadline ?? .max, contentionEnd) }
    let (all, own) = (new.indexers, new.own)
    let present = all.indices.filter { $0 == own || quietTimes[all[$0].key] != nil }
    var nonParticipants = all.indices.filter { $0 != own && !takesTurns(all[$0].key) }
    let withSlow = nonParticipants + all.indices.filter { slow.contains(all[$0].key, now: now) }
    if present.count(where: { !withSlow.contains($0) }) > all.count / 2 { nonParticipants = withSlow }
    let participants = present.filter { !nonParticipants.contains($0) }
    guard participants.count > all.count / 2 else {
      // Several non-participants may be machines that have not heard of each other yet, and must come to the same leader.
      let ordered = nonParticipants.count == 1 ? present.filter(nonParticipants.contains) + participants : present
      return turn = Self.turn(new, among: ordered, continues: continues)
    }
    turn = Self.turn(new, among: participants, continues: continues)
    guard turn == .own || turn == .others, !nonParticipants.isEmpty,
      own != participants[0] || nonParticipants.contains(where: { all[own].seen[$0] > all[$0].finalLength })
    else { return }
    followed = Set(all.indices.filter { !nonParticipants.contains($0) }.map { all[$0].key })
  }

  private mutating func trackProgress(_ new: IndexerClocks, wasOwn: Bool, now: UInt64) {
    let old = exchange(&last, with: new)
    var hasProgress = old?.hasOpenValues != true
    if hasProgress { quietTimes = quietTimes.mapValues { _ in now } }
    var grown: [IndexerClocks.Indexer] = []
    for (place, indexer) in new.indexers.enumerated() {
      guard let before = old?.indexers.first(where: { $0.key == indexer.key }) else { continue }
      if indexer.finalLength != before.finalLength { hasProgress = true }
      guard indexer.length > before.length else { continue }
      if place == new.own {
        slow.noteOwnAppend(length: indexer.length, now: now)
        if wasOwn { taken = (taken.count + 1, now) }
      } else {
        grown.append(indexer)
      }
    }
    if hasProgress { (progressTime, taken.count) = (now, 0) }
    for indexer in grown {
      quietTimes[indexer.key] = now
      slow.judge(indexer.key, seen: indexer.seen[new.own], progressTime: progressTime, now: now)
    }
  }

  private static func turn(_ clocks: IndexerClocks, among present: [Int], continues: Bool) -> Turn {
    let (all, own) = (clocks.indexers, clocks.own)
    assert(present.contains(own), "The local writer is always among those that take turns")
    let values = all.indices.compactMap { place in all[place].oldestOpenValue.map { (place: place, length: $0) } }
    let isStuck = values.contains { value in present.allSatisfy { all[$0].seen[value.place] >= value.length } }
    guard isStuck || continues, present.count > all.count / 2 else {
      return values.contains { all[own].seen[$0.place] < $0.length } ? .owed : .free
    }
    func waitsForLeader(_ place: Int) -> Bool { all[present[0]].seen[place] < all[place].length }
    let mayAppend = own == present[0] ? present.dropFirst().allSatisfy(waitsForLeader) : !waitsForLeader(own)
    return mayAppend ? .own : .others
  }
}
