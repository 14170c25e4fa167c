import AutobaseOrder
package import ByteCoding
import Database
import HypercoreCrypto

/// A reason why a compaction must keep the history from some state on.
package struct HistoryHold: Equatable {
  package enum Cause: Equatable {
    /// Listing or repairing a conflict needs the history from the last state that both of its writes had seen.
    case openConflicts(count: Int)
    /// A member has missed writes, and may overwrite them; only their history shows such a loss. Or the member may yet say that a
    /// write of a closed conflict was merely accepted.
    case member(Fixed32, hasBacklog: Bool)
  }

  package let cause: Cause
  /// The states of the view from this length on must stay.
  package let viewLength: UInt64
}

/// Finds the ``HistoryHold``s of a signed order.
package struct HoldSearch {
  private let order: StoredSignedOrder
  private let cache: StepCache

  package init(_ order: StoredSignedOrder) { (self.order, cache) = (order, StepCache(order)) }

  /// - Parameters:
  ///   - index: what the node has found so far. The search adds the rest of the order.
  ///   - isUp: whether a member is known to run. It has then listed its accepted writes.
  package func holdsOfConflicts(_ index: inout ConflictIndex, isUp: (Fixed32) -> Bool) throws -> [HistoryHold] {
    index = try index.fits(order) ? index.beforeFilledGap(in: order) ?? index : ConflictIndex()
    let finder = try index.finder(in: order)
    while try index.advance(finder, in: order, limit: 10_000) {}
    try index.review(finder, in: order)
    let removed = try lastState()?.removed ?? []
    let awaited = index.awaited.byWriter.filter { !isUp($0.key) && !removed.contains($0.key) }.sorted {
      $0.key < $1.key
    }
    let holds = try awaited.map {
      HistoryHold(cause: .member($0, hasBacklog: false), viewLength: try firstKept(for: $1))
    }
    guard !index.open.isEmpty else { return holds }
    let length = try firstKept(for: Array(index.open.values))
    return [HistoryHold(cause: .openConflicts(count: index.open.count), viewLength: length)] + holds
  }

  private func firstKept(for marks: [ConflictMark]) throws -> UInt64 {
    try ifStored { try order.state(atMost: order.lastPlace(seenByWritersOf: marks)) }.map(Self.firstKept) ?? 0
  }

  /// - Parameter isUp: whether a member is known to follow the others. Its next write will then have seen all signed writes.
  package func holdsOfMembers(isUp: (Fixed32) -> Bool) throws -> [HistoryHold] {
    guard let end = try lastState() else { return [] }
    return try end.lengths.keys.sorted().filter { !end.removed.contains($0) }.compactMap { writer in
      let (entry, hasBacklog) = try basis(of: writer, after: end)
      guard hasBacklog || !isUp(writer) else { return nil }
      // If the member's last state is gone already, all that is left may be needed.
      let length = try ifStored { try firstKept(for: entry, upTo: end) } ?? 0
      return length.map { HistoryHold(cause: .member(writer, hasBacklog: hasBacklog), viewLength: $0) }
    }
  }

  /// The newest state whose view is signed, too.
  private func lastState() throws -> OrderState? {
    let place = try order.lastPlace(before: order.end + 1) { ($0?.viewLength ?? 0) <= order.extent.view.length }
    return try ifStored { try order.state(atMost: place) }
  }

  /// The entry of a member that shows what its unsigned and future writes have seen at least: its first unsigned write, or else its
  /// last stored entry.
  private func basis(of writer: Fixed32, after end: OrderState) throws -> (entry: Checkout, hasBacklog: Bool) {
    var entry = Checkout(key: writer, length: end.lengths[writer] ?? 0)
    while case let next = Checkout(key: writer, length: entry.length + 1),
      let message = try ifStored({ try order.message(next) })
    {
      if message.value != nil { return (next, true) }
      entry = next
    }
    return (entry, try order.knownLength(of: writer) > entry.length)
  }

  /// Nil if the entry has seen all signed writes of records.
  private func firstKept(for entry: Checkout, upTo end: OrderState) throws -> UInt64? {
    let seen: VectorClock
    if entry.length == 0 {
      // A member writes only after it has seen its own admission.
      let place = try order.lastPlace(before: end.place) { $0?.lengths[entry.key] == nil }
      seen = try order.state(after: order.state(atMost: place))?.lengths ?? [:]
    } else {
      let isOrdered = end.lengths.includes(entry)
      seen = try order.clock(
        of: entry, after: isOrdered ? order.state(atMost: order.place(before: entry, within: end)) : end)
    }
    let start = try order.state(atMost: order.lastPlace(seenBy: seen, upTo: end))
    var state = start
    while state.place < end.place, let step = try order.step(after: state) {
      if step.hasValues, !step.applied.allSatisfy(seen.includes), try !cache.writes(of: step).records.isEmpty {
        return Self.firstKept(start)
      }
      state = step.after
    }
    return nil
  }

  /// Votes leave the view as it is, so only a shorter view lies before all states of the same length.
  private static func firstKept(_ state: OrderState) -> UInt64 { max(state.viewLength, 1) - 1 }
}
