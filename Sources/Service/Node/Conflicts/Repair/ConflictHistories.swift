import AutobaseOrder
import ByteCoding
import CompactEncoding
import Database
import Hypercore
import HypercoreCrypto
import JSON

/// Reads the order once, from the last state that the writers of some conflicts had all seen, and keeps the history of each record of
/// those conflicts.
struct ConflictHistories {
  private(set) var records: [[UInt8]: RecordHistory] = [:]
  /// The state at which the histories begin. It is later than wanted if a part of the order is not stored.
  private var start: OrderState
  private(set) var end: OrderState
  /// The last write of a caller under each id that an ignored write has.
  private(set) var attempts: [WriteID: Checkout] = [:]
  private var keys: [[UInt8]: Change] = [:]
  private let lastPlace: UInt64
  private let cache: StepCache
  /// Finds the conflicts that repairs name. A node's index forgets those that have ended.
  private let finder: ConflictFinder
  private var marks: [ConflictID: ConflictMark] = [:]
  /// The last state that the writer of a value had seen, if that is before ``start``.
  private var neededPlace: UInt64?

  /// Nil if nothing of the order is stored from the conflicts on.
  static func read(for conflicts: [Conflict], _ cache: StepCache) throws -> Self? {
    var histories = try Self(of: conflicts, from: cache.order.lastPlace(seenByWritersOf: conflicts.map(\.mark)), cache)
    // A value from a third site may rest on an even earlier state.
    while let known = histories, let place = known.neededPlace {
      histories = try Self(of: conflicts, from: place, cache)
      if histories?.start.place == known.start.place { break }
    }
    return histories
  }

  private init?(of conflicts: [Conflict], from place: UInt64, _ cache: StepCache) throws {
    let order = cache.order
    guard let first = try ifStored({ try order.state(atMost: place) }) ?? order.firstState(after: place) else {
      return nil
    }
    (start, end, self.cache, finder) = (first, first, cache, ConflictFinder(order, after: first))
    lastPlace = conflicts.map(\.mark.place).max() ?? 0
    for conflict in conflicts {
      for change in conflict.changes { keys[try change.target()] = change }
      if conflict.isIgnored, let id = conflict.write.id { attempts[id] = conflict.write.node }
    }
    var seen = SeenEntries(order, from: first)
    while true {
      do {
        guard let step = try order.step(after: end) else { return }
        try take(step, &seen)
        end = step.after
      } catch LogError.blockNotAvailable {
        guard let next = try order.firstState(after: end.place) else { return nil }
        (records, start, end, seen) = ([:], next, next, SeenEntries(order, from: next))
      }
    }
  }

  /// The mark of a conflict that was decided up to a place, as this release makes it.
  mutating func mark(_ id: ConflictID, upTo place: UInt64) throws -> ConflictMark? {
    while marks[id] == nil, finder.state.place <= place, let finding = try finder.next() {
      for mark in finding.marks { marks[mark.id] = mark }
    }
    return marks[id]
  }

  private mutating func take(_ step: OrderStep, _ seen: inout SeenEntries) throws {
    // The clocks of votes are not used here, but each clock makes the next one cheap.
    let clock = try step.applied.last.map { try seen.clock(of: $0, after: step.before) } ?? VectorClock()
    guard step.hasValues || !step.ignored.isEmpty else { return }
    let writes = try cache.writes(of: step)
    for write in writes.writes where write.repaired == nil {
      if let id = write.id, attempts[id] != nil { attempts[id] = write.node }
    }
    func append(_ effect: RecordEffect, isApplied: Bool, seeing clock: VectorClock, to target: [UInt8]) throws {
      let repaired = try effect.write.repaired.flatMap { try mark($0, upTo: step.before.place) }
      let missesStart = !start.heads.allSatisfy(clock.includes)
      if missesStart, neededPlace == nil, !effect.assigned.isEmpty {
        neededPlace = try cache.order.lastPlace(seenBy: clock, upTo: start)
      }
      let new = RecordHistory.Step(
        effect: effect, clock: clock, repaired: repaired, missesStart: missesStart,
        refusal: isApplied ? nil : step.after.heads)
      try history(of: target)?.append(
        new, as: ConflictMark.Write(writes, effect.number), isConcurrent: !step.before.heads.allSatisfy(clock.includes),
        isLate: step.before.place > lastPlace)
    }
    func attempt(_ number: Int, on target: [UInt8]) -> RecordEffect {
      let write = writes.writes[number]
      let change = write.changes?.first { (try? $0.target()) == target }
      return RecordEffect(number, write, change, before: .null, after: .null)
    }
    // A clock for each ignored entry would read their log again and again.
    let lasts = Dictionary(writes.writes.prefix(writes.ignoredCount).map { ($0.node.key, $0.node) }) { $1 }
    let clocks = try lasts.mapValues { try seen.clock(of: $0, after: step.before) }
    for (number, write) in writes.writes.prefix(writes.ignoredCount).enumerated() {
      for target in write.targets where keys[target] != nil {
        let clock = clocks[write.node.key] ?? VectorClock()
        try append(attempt(number, on: target), isApplied: false, seeing: clock, to: target)
      }
    }
    for (index, record) in writes.records.enumerated() where keys[record.target] != nil {
      let applied = Dictionary(try writes.effects(onRecord: index).map { ($0.number, $0) }) { $1 }
      for number in writes.numbers(onRecord: index) {
        let effect = applied[number] ?? attempt(number, on: record.target)
        try append(effect, isApplied: applied[number] != nil, seeing: clock, to: record.target)
      }
    }
  }

  private mutating func history(of target: [UInt8]) throws -> RecordHistory? {
    guard records[target] == nil, let key = keys[target] else { return records[target] }
    let first = try cache.order.view.signed(start.viewLength).get(key.collection, key.value)
    records[target] = RecordHistory(of: key.collection, from: try key.collection.storedJSON(first))
    return records[target]
  }
}
