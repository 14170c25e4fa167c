import AutobaseOrder
import ByteCoding
import HypercoreCrypto

/// Tells which log entries each step of an order had seen. It remembers the clocks of recent steps, and finds older ones
/// by walking back along the order.
struct SeenEntries {
  /// The clocks may lack entries before this place, since a part of the order is not stored.
  private(set) var exactFrom: UInt64 = 0
  private let order: any SignedOrder
  /// The state before the first step.
  private let first: OrderState
  private var (recent, older) = ([Checkout: VectorClock](), [Checkout: VectorClock]())

  private static let recentCount = 1_024

  init(_ order: any SignedOrder, from first: OrderState) { (self.order, self.first) = (order, first) }

  /// The clock of the last entry of the batch that follows a state.
  mutating func clock(of entry: Checkout, after state: OrderState) throws -> VectorClock {
    var clock = try references(of: entry, to: state)
    if !state.heads.allSatisfy(clock.includes) {
      for (writer, length) in clock {
        let head = Checkout(key: writer, length: length)
        let known = try recent[head] ?? older[head] ?? walkBack(from: head, within: state)
        recent[head] = known
        clock.include(known)
      }
    }
    for state in [first, state] where state.heads.allSatisfy(clock.includes) { clock.include(state.lengths) }
    clock.include(entry)
    if recent.count >= Self.recentCount { (older, recent) = (recent, [:]) }
    recent[entry] = clock
    return clock
  }

  /// The entries of a state that a later entry names, directly or through other later ones.
  private func references(of entry: Checkout, to state: OrderState) throws -> VectorClock {
    var (found, read, open) = (VectorClock(), state.lengths, [entry])
    while let next = open.popLast() {
      if state.lengths.includes(next) { found.include(next) }
      while !read.includes(next) {
        let length = read[next.key] ?? 0
        // Only the first entry of a batch names other logs.
        let message = try order.message(Checkout(key: next.key, length: length + 1))
        read[next.key] = length + min(max(message.batch, 1), next.length - length)
        open += message.heads
      }
    }
    return found
  }

  /// Follows the references of an entry back to a state of which it had seen everything.
  private mutating func walkBack(from entry: Checkout, within present: OrderState) throws -> VectorClock {
    var clock = [entry.key: entry.length]
    var state = try order.firstState(after: order.place(before: entry, within: present)) ?? present
    while !state.heads.allSatisfy(clock.includes) {
      let earlier = try ifStored {
        let earlier = try order.state(atMost: state.place - 1)
        for (writer, length) in state.lengths {
          let seen = Checkout(key: writer, length: min(length, clock[writer] ?? 0))
          if !earlier.lengths.includes(seen) { clock.include(try references(of: seen, to: earlier)) }
        }
        return earlier
      }
      guard let earlier else {
        exactFrom = max(exactFrom, state.place)
        return clock
      }
      state = earlier
    }
    clock.include(state.lengths)
    return clock
  }
}

extension SignedOrder {
  func clock(of entry: Checkout, after state: OrderState) throws -> VectorClock {
    var seen = SeenEntries(self, from: state)
    return try seen.clock(of: entry, after: state)
  }

  /// The place of the last state that a clock includes, or else the last one that is not stored.
  func lastPlace(seenBy clock: VectorClock, upTo end: OrderState) throws -> UInt64 {
    try lastPlace(before: end.place + 1) { $0?.heads.allSatisfy(clock.includes) != false }
  }

  /// The same for all writes of some conflicts.
  func lastPlace(seenByWritersOf marks: [ConflictMark]) throws -> UInt64 {
    // A later entry of a log has seen all that an earlier one has.
    var firsts: [Fixed32: (entry: Checkout, before: OrderState)] = [:]
    for place in Set(marks.flatMap { [$0.loser.place, $0.place] }).sorted() {
      guard case let step?? = try ifStored({ try step(after: state(atMost: place)) }) else { continue }
      for entry in step.ignored + step.applied where firsts[entry.key] == nil {
        firsts[entry.key] = (entry, step.before)
      }
    }
    let places = try firsts.values.map { entry, before in
      try ifStored { try lastPlace(seenBy: clock(of: entry, after: before), upTo: before) } ?? 0
    }
    return places.min() ?? 0
  }
}
