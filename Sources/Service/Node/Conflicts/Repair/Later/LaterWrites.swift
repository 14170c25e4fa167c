import AutobaseOrder
import ByteCoding
import Database
import Hypercore
import HypercoreCrypto

/// What the order has after some conflicts, as far as their repairs depend on it.
///
/// The present records do not tell who has changed them, or whether a key was deleted and used again. So this type reads the
/// order once, from the first conflict to the end, and hands each step to its two parts.
struct LaterWrites {
  var work: LaterWork
  private(set) var unaware = UnawareWrites()
  /// The place after the last part of the order that is not stored. Nothing is certain about a conflict before that place.
  private(set) var completeFrom: UInt64 = 0
  /// The verdicts on refused writes.
  private var verdicts: [ConflictMark.Write: ConflictMark.Verdict] = [:]

  /// - Parameter known: the marks of other conflicts, which may be those of later writes.
  init(after marks: [ConflictMark], among known: [ConflictMark], _ finder: ConflictFinder) throws {
    work = LaterWork(among: known + marks)
    for mark in known where mark.kind == .refused { verdicts[mark.loser] = mark.verdict }
    var start: UInt64?
    for mark in marks {
      guard let conflict = try finder.conflict(at: mark) else { continue }
      try work.watch(conflict)
      try unaware.watch(conflict)
      start = min(start ?? .max, mark.place)
    }
    if let start { try read(from: start, finder.cache) }
  }

  private mutating func read(from start: UInt64, _ cache: StepCache) throws {
    let order = cache.order
    var state = try order.state(atMost: start)
    var seen = SeenEntries(order, from: state)
    while true {
      do {
        guard let step = try order.step(after: state) else { break }
        try take(step, cache, &seen)
        state = step.after
      } catch LogError.blockNotAvailable {
        let next = try order.firstState(after: state.place)
        completeFrom = next?.place ?? .max
        guard let next else { return }
        state = next
        seen = SeenEntries(order, from: next)
      }
    }
    try readUnsigned(after: state, in: order, &seen)
  }

  private mutating func take(_ step: OrderStep, _ cache: StepCache, _ seen: inout SeenEntries) throws {
    // The clocks of votes are not used here, but each clock makes the next one cheap.
    let clock = try step.applied.last.map { try seen.clock(of: $0, after: step.before) } ?? VectorClock()
    guard step.hasValues || !step.ignored.isEmpty else { return }
    let writes = try cache.writes(of: step)
    try work.take(writes, cache.standings)
    guard !step.before.heads.allSatisfy(clock.includes) else { return }
    for (number, write) in writes.writes.enumerated().dropFirst(writes.ignoredCount) where unaware.concerns(write) {
      guard try writes.outcome(of: number).kind == .refused else {
        try unaware.take(write, seeing: clock)
        continue
      }
      // A caller who was told of the refusal does not count on the write.
      guard try cache.standings.standing(of: write.node) == .accepted else { continue }
      switch verdicts[ConflictMark.Write(writes, number)] {
      case .lost: try unaware.take(write, seeing: clock, hasRequest: true)
      case .overwritesUnseenWork, .unknownAtItsNode, .secondCreation: try unaware.take(write, seeing: clock)
      // The write has held nowhere, or is a repair.
      case .refusedAtItsNode, nil: break
      }
    }
  }

  /// The deletion of a missing record changes no view, so nodes need not sign it until another write follows.
  private mutating func readUnsigned(
    after state: OrderState, in order: any SignedOrder, _ seen: inout SeenEntries
  ) throws {
    let definition = try order.view.definition()
    for (writer, length) in state.lengths where !state.removed.contains(writer) {
      var entry = Checkout(key: writer, length: length + 1)
      while let message = try ifStored({ try order.message(entry) }) {
        for write in LoggedWrite.all(in: [(entry, message.value)], definition) where unaware.concerns(write) {
          guard let clock = try ifStored({ try seen.clock(of: entry, after: state) }) else { continue }
          try unaware.take(write, seeing: clock)
        }
        entry = Checkout(key: writer, length: entry.length + 1)
      }
    }
  }
}
