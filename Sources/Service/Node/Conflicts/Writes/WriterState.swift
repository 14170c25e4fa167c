import AutobaseOrder
import ByteCoding
import Database
import Hyperbee
import HypercoreCrypto

/// The database as one writer saw it while that writer missed the writes of others.
///
/// No log has that state. It is computed again in memory: the last state that lacks none of the missed writes is continued with
/// the writes that the writer had seen, in their signed order. It tells whether a refused write had held at its own node.
final class WriterState {
  /// A site may have been away for millions of writes. The computation gives up when its blocks take so much memory.
  private static let maximumByteCount = 64 << 20

  private let cache: StepCache
  /// The state of the order up to which all steps were taken or missed.
  private var reached: OrderState
  /// Nil until the writer has missed a write.
  private var memory: (log: OverlaidLog, view: DatabaseView)?
  /// False after a write that cannot be computed here, such as the call of a program.
  private var isExact = true
  /// For each log, the first entry with an operation that the writer has missed.
  private var firstMissed: [Fixed32: Checkout] = [:]

  /// - Parameter start: a state all of whose writes the writer had seen.
  init(from start: OrderState, _ cache: StepCache) {
    reached = start
    self.cache = cache
  }

  /// Whether this state can go on to a step of its writer, who had seen a clock, and first missed an entry after a place.
  func continues(to step: OrderStep, seeing clock: VectorClock, missingFrom place: UInt64) -> Bool {
    place <= reached.place && reached.place <= step.before.place && !firstMissed.values.contains(where: clock.includes)
  }

  /// Judges refused, repeated or ignored writes of one step and one writer, who had seen the entries of a clock.
  func judge(_ numbers: [Int], of writes: StepWrites, seeing clock: VectorClock) throws -> [Int: ConflictMark.Verdict] {
    let isRemoved = numbers.contains { $0 < writes.ignoredCount }
    while reached.place < writes.step.before.place, let step = try cache.order.step(after: reached) {
      try take(step, clock, isRemoved) { _, _ in }
    }
    // An ignored write has no outcome in the signed order, so it needs the computation even if its writer missed nothing.
    if isRemoved { try beginMemory(at: writes.step.before) }
    let byEntry = Dictionary(grouping: numbers) { writes.writes[$0].node }
    var verdicts: [Int: ConflictMark.Verdict] = [:]
    try take(writes.step, clock, isRemoved) { entry, blocks in
      for number in byEntry[entry] ?? [] { verdicts[number] = try verdict(on: writes.writes[number], blocks) }
    }
    return verdicts
  }

  /// - Parameter blocks: those that the write's log entry has made in memory.
  private func verdict(on write: LoggedWrite, _ blocks: Range<UInt64>) throws -> ConflictMark.Verdict {
    guard let view = memory?.view else { return .refusedAtItsNode }
    // A node logs a write without an id only after the write has held there.
    guard write.id != nil else { return .lost }
    guard isExact else { return .unknownAtItsNode }
    return try write.outcome(blocks, nil, view).kind == .applied ? .lost : .refusedAtItsNode
  }

  /// Applies the entries of a step that the writer had seen, and notes the others.
  ///
  /// - Parameter isRemoved: whether the writer had been removed without knowing it, and so had applied ignored entries.
  private func take(
    _ step: OrderStep, _ clock: VectorClock, _ isRemoved: Bool, afterEach body: (Checkout, Range<UInt64>) throws -> Void
  ) throws {
    let ignored = isRemoved ? step.ignored : []
    // A clock does not tell which ignored entries of another removed node the writer had seen.
    if try ignored.contains(where: { try !clock.includes($0) && cache.order.message($0).value != nil }) {
      isExact = false
    }
    for entry in ignored + (step.hasValues ? step.applied : []) {
      guard let value = try cache.order.message(entry).value else { continue }
      if clock.includes(entry) {
        try body(entry, apply(value, of: entry))
      } else {
        try beginMemory(at: step.before)
        if firstMissed[entry.key] == nil { firstMissed[entry.key] = entry }
      }
    }
    reached = step.after
  }

  private func beginMemory(at state: OrderState) throws {
    guard memory == nil else { return }
    let signed = cache.order.view
    let log = OverlaidLog(signed.bee.log, length: state.viewLength)
    memory = (
      log, DatabaseView(log, initial: try signed.storedDefinition(at: state.viewLength), cacheByteCount: 1 << 20)
    )
  }

  /// - Returns: the blocks that the operation has made.
  private func apply(_ message: [UInt8], of entry: Checkout) throws -> Range<UInt64> {
    guard let (log, view) = memory, isExact else { return 0..<0 }
    let start = log.length
    let origin = DatabaseRule.Origin(Ticket(entry), isFirst: false)
    do {
      // Changes of the members leave the records as they are, so their host can be an empty one.
      try DatabaseRule().apply(message, from: origin, to: view, host: MembershipHost(AppliedMembers()))
    } catch is CannotApply {
      isExact = false
    }
    if log.appendedByteCount > Self.maximumByteCount { isExact = false }
    return start..<log.length
  }
}
