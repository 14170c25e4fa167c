package import AutobaseOrder
package import ByteCoding

/// Makes the moment of silence without which no value becomes final (docs/internals/adr/0040-indexers-take-turns.md).
///
/// A node becomes final only if no indexer has written beside it, which never happens while they write more often than
/// blocks travel. That shows in the graph: all indexers have seen a value, and it is still open. They then take turns
/// until it is final, and while several of them have open values or just had. The first of them *leads*:
///
/// * Each other one appends once, when the leader's newest node has seen all of its log.
/// * The leader appends when each other one has a node that the leader's newest has not seen, and so waits.
///
/// From any state, one of the two may append, and after one round trip the leader writes a node with nothing beside it. The logs
/// are the only messages, and the links set the pace. A wrong guess about who takes part only delays votes.
///
/// A *stranger* is an indexer that takes no turns. If the others are a majority, they keep its nodes out of theirs for a
/// while, as a slower link would: see ``followed``. If they need it, it leads, since following asks nothing of the leader.
/// ``SlowIndexers`` count as strangers if the others are a majority.
package struct Lockstep {
  package enum Turn: Equatable {
    /// The local writer may append at any time.
    case free
    /// The same, and the others wait to learn that it has seen a value.
    case owed
    /// It must append once.
    case own
    /// It must be silent.
    case others
  }

  package private(set) var turn = Turn.free
  /// The writers whose new nodes the local one may take in, with all that these refer to; nil for all writers.
  ///
  /// Only the leader takes in a stranger's nodes, and only once those that it has linked are final. Until then, no node of those
  /// who take turns sees one that competes with the leader's.
  package private(set) var followed: Set<Fixed32>?
  /// When ``note(_:now:isStranger:)`` may come to another result even if no log grows.
  package private(set) var nextDeadline: UInt64?

  /// How long the turns outlast the open values of several indexers. Beginning again would take the grace and several rounds.
  private static let lingerMilliseconds: UInt64 = 80

  private let (grace, patience): (UInt64, UInt64)
  /// Until when the turns go on, because several indexers have had open values during them.
  private var contentionEnd: UInt64 = 0
  private var last: Sightings?
  /// Since when each indexer that takes part has written nothing although values were open.
  private var quietTimes: [Fixed32: UInt64] = [:]
  /// When something last became final, or values became open.
  private var progressTime: UInt64 = 0
  /// The local writer's turns since then, and when the last one ended.
  private var taken: (count: UInt64, time: UInt64) = (0, 0)
  private var slow: SlowIndexers

  /// - Parameters:
  ///   - graceMilliseconds: how long ordinary votes get to make something final.
  ///   - patienceMilliseconds: how long to wait for an indexer. It takes part again with its next node.
  package init(graceMilliseconds: UInt64, patienceMilliseconds: UInt64) {
    (grace, patience) = (graceMilliseconds, patienceMilliseconds)
    slow = SlowIndexers(patienceMilliseconds: patienceMilliseconds)
  }

  /// When to vote if the turn is `owed` or `own`. Turns that lead nowhere slow down, since each one makes the logs longer.
  package var voteTime: UInt64 { taken.time + max(taken.count, 8) - 8 }

  /// Call it after each change of the graph.
  ///
  /// - Parameter sightings: nil while the local writer cannot vote.
  package mutating func note(_ sightings: Sightings?, now: UInt64, isStranger: (Fixed32) -> Bool) {
    let before = turn
    (turn, followed, nextDeadline) = (.free, nil, nil)
    guard let new = sightings, grace > 0, patience > 0 else { return }
    follow(new, wasOwn: before == .own, now: now)
    guard new.hasOpenValues else { return }
    // While several indexers have values, the next ones would cross again.
    let isContended =
      (before == .own || before == .others || now < contentionEnd) && new.indexers.count { $0.oldestLoad != nil } >= 2
    if isContended { contentionEnd = now + Self.lingerMilliseconds }
    let goesOn = isContended || now < contentionEnd
    guard goesOn || now >= progressTime + grace else { return nextDeadline = progressTime + grace }
    quietTimes = quietTimes.filter { now < $0.value + patience }
    nextDeadline = quietTimes.values.min().map { $0 + patience }
    if goesOn, !isContended { nextDeadline = min(nextDeadline ?? .max, contentionEnd) }
    let (all, own) = (new.indexers, new.own)
    let present = all.indices.filter { $0 == own || quietTimes[all[$0].key] != nil }
    var strangers = all.indices.filter { $0 != own && isStranger(all[$0].key) }
    let unfit = strangers + all.indices.filter { slow.contains(all[$0].key, now: now) }
    if present.count(where: { !unfit.contains($0) }) > all.count / 2 { strangers = unfit }
    let known = present.filter { !strangers.contains($0) }
    guard known.count > all.count / 2 else {
      // Several strangers may be nodes that have not heard of each other yet, and must come to the same leader.
      let ordered = strangers.count == 1 ? present.filter(strangers.contains) + known : present
      return turn = Self.turn(new, among: ordered, goesOn: goesOn)
    }
    turn = Self.turn(new, among: known, goesOn: goesOn)
    guard turn == .own || turn == .others, !strangers.isEmpty,
      own != known[0] || strangers.contains(where: { all[own].seen[$0] > all[$0].finalLength })
    else { return }
    followed = Set(all.indices.filter { !strangers.contains($0) }.map { all[$0].key })
  }

  private mutating func follow(_ new: Sightings, wasOwn: Bool, now: UInt64) {
    let old = exchange(&last, with: new)
    var hasProgress = old?.hasOpenValues != true
    if hasProgress { quietTimes = quietTimes.mapValues { _ in now } }
    var grown: [Sightings.Indexer] = []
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

  private static func turn(_ sightings: Sightings, among present: [Int], goesOn: Bool) -> Turn {
    let (all, own) = (sightings.indexers, sightings.own)
    let loads = all.indices.compactMap { place in all[place].oldestLoad.map { (place: place, length: $0) } }
    let isStuck = loads.contains { load in present.allSatisfy { all[$0].seen[load.place] >= load.length } }
    guard isStuck || goesOn, present.count > all.count / 2 else {
      return loads.contains { all[own].seen[$0.place] < $0.length } ? .owed : .free
    }
    func waitsForLeader(_ place: Int) -> Bool { all[present[0]].seen[place] < all[place].length }
    let mayAppend = own == present[0] ? present.dropFirst().allSatisfy(waitsForLeader) : !waitsForLeader(own)
    return mayAppend ? .own : .others
  }
}
