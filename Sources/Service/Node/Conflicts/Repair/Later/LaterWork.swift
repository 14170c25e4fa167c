import ByteCoding
import Database
import HypercoreCrypto
import JSON

/// Where the order has last changed the records of some conflicts, and where it has last repeated their ignored writes.
struct LaterWork {
  typealias Write = ConflictMark.Write

  private struct History {
    /// The last write that has changed each path. The repair of a refused write stands at the place of that write, so the
    /// repairs of a record may be sent one by one, but not backwards. Other repairs bring back what came before all of them.
    var changes: [FieldPath: Write] = [:]
    var deletion: (write: Write, record: JSON)?
    /// The last write that has given the key to another record than the deleted one.
    var creation: Write?
    /// The last refused or ignored write that may have held at its own node.
    var lostWrite: Write?
    var origins = FieldOrigins()

    mutating func take(_ step: FieldOrigins.Step) {
      if step.after.isNull, !step.before.isNull { deletion = (step.place, step.before) }
      // The repair of a refused write creates a record of its own, even if that record equals the deleted one.
      let isAnotherRecord = step.after != deletion?.record || step.isRepair && step.restored == nil
      if step.before.isNull, !step.after.isNull, isAnotherRecord { creation = step.place }
      origins.take(step)
    }
  }

  /// The place of the requests that are yet to be sent: after all writes of the order.
  private static let future = Write(place: .max, number: 0)

  private var histories: [[UInt8]: History] = [:]
  /// The refused and ignored writes to those records, whatever the state of their conflicts.
  private var refused: [ConflictID: Write] = [:]
  /// The last write of a caller with each of the ids that ignored writes have.
  private var attempts: [WriteID: Write] = [:]
  /// The lost write of each known conflict of the kind `replaced`.
  private var replaced: [ConflictID: Write] = [:]
  /// The known refused writes that their own nodes would have refused, too.
  private var closed: Set<Write> = []
  /// The watched conflicts whose lost write is a call of a program.
  private var lostCalls: Set<ConflictID> = []
  /// The record after the repair of each of those calls.
  private var repairedCalls: [ConflictID: JSON] = [:]

  init(among known: [ConflictMark]) {
    for mark in known where mark.kind == .replaced { replaced[mark.id] = mark.loser }
    for mark in known where mark.verdict == .refusedAtItsNode { closed.insert(mark.loser) }
  }

  mutating func watch(_ conflict: Conflict) throws {
    switch conflict.cause {
    case .replaced(let record, let loser, _):
      histories[record.target] = History()
      if loser.write.isProgram { lostCalls.insert(conflict.mark.id) }
    case .refused(let outcome):
      for target in conflict.write.targets { histories[target] = History() }
      if outcome.kind == .ignored, let id = conflict.write.id { attempts[id] = conflict.mark.loser }
    }
  }

  mutating func take(_ writes: StepWrites, _ standings: WriteStandings) throws {
    for (number, write) in writes.writes.enumerated() {
      let place = Write(writes, number)
      if let id = write.id, write.repaired == nil, let last = attempts[id], write.node != writes.node(at: last) {
        attempts[id] = max(last, place)
      }
      if write.targets.contains(where: { histories[$0] != nil }), try writes.isRefused(number) {
        refused[ConflictMark(refused: number, of: writes, .lost).id] = place
        let isLost =
          try !closed.contains(place)
          && (number < writes.ignoredCount || standings.standing(of: write.node) == .accepted)
        for target in write.targets where isLost { histories[target]?.lostWrite = place }
      }
    }
    for (number, record) in writes.records.enumerated() {
      guard var history = histories[record.target] else { continue }
      for effect in try writes.effects(onRecord: number) {
        add(effect, at: Write(writes, effect.number), to: &history)
        if let id = effect.write.repaired, lostCalls.contains(id) { repairedCalls[id] = effect.after }
      }
      histories[record.target] = history
    }
  }

  /// Takes a change that a request will make, so that the advice on the next conflicts is the same before and after it is sent.
  mutating func expect(_ change: Change, from before: JSON, to after: JSON, repairing id: ConflictID) throws {
    let step = FieldOrigins.Step(
      before: before, after: after, place: Self.future, isRepair: true, restored: replaced[id],
      summedFields: change.summedFields)
    try histories[change.target()]?.take(step)
    if lostCalls.contains(id) { repairedCalls[id] = after }
  }

  private func add(_ effect: RecordEffect, at place: Write, to history: inout History) {
    let restored = effect.write.repaired.flatMap { replaced[$0] }
    history.take(
      FieldOrigins.Step(
        before: effect.before, after: effect.after, place: place, isRepair: effect.write.repaired != nil,
        restored: restored,
        summedFields: effect.change?.summedFields ?? []))
    var counted: Write? = place
    if let conflict = effect.write.repaired { counted = refused[conflict] }
    guard let counted else { return }
    for path in effect.changed { history.changes[path] = max(history.changes[path] ?? counted, counted) }
  }

  /// Whether work that came after a write has changed one of these parts of a record.
  func hasChanged(_ paths: [FieldPath], of target: [UInt8], after write: Write) -> Bool {
    let changed = (histories[target]?.changes ?? [:]).filter { $0.value > write }
    return !RecordEffect.overlap(paths, Array(changed.keys)).isEmpty
  }

  /// Whether a part of a record still has its value from a write. Here, the repairs of other writes count as changes, too.
  func isAsLeft(by write: Write, at path: FieldPath, of target: [UInt8]) -> Bool {
    histories[target]?.origins.isAsLeft(by: write, at: path) ?? false
  }

  /// The record as the repair of a lost call of a program has left it; nil if there is no such repair.
  func record(afterRepairOfCall id: ConflictID) -> JSON? { repairedCalls[id] }

  func hasCreatedOrDeleted(_ target: [UInt8], after write: Write) -> Bool {
    histories[target]?.changes[[]].map { $0 > write } ?? false
  }

  /// Whether the order has refused or ignored a later write to a record. The repair of that write may need the record.
  func hasLostWrite(to target: [UInt8], after write: Write) -> Bool {
    histories[target]?.lostWrite.map { $0 > write } ?? false
  }

  func hasDeleted(_ target: [UInt8], after write: Write) -> Bool {
    histories[target]?.deletion.map { $0.write > write } ?? false
  }

  func hasReusedKey(_ target: [UInt8], after write: Write) -> Bool {
    histories[target]?.creation.map { $0 > write } ?? false
  }

  /// Whether a caller has sent an ignored write again. The view forgets that when the id expires.
  func hasRepeated(_ id: WriteID, after write: Write) -> Bool { attempts[id].map { $0 > write } ?? false }
}

extension StepWrites {
  /// The log entry of a write; nil if the write belongs to another step. All operations of one attempt share an entry.
  fileprivate func node(at write: ConflictMark.Write) -> Checkout? {
    write.place == step.before.place ? writes[write.number].node : nil
  }
}
