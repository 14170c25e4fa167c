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
  }

  private var histories: [[UInt8]: History] = [:]
  /// The refused and ignored writes to those records, whatever the state of their conflicts.
  private var refused: [ConflictID: Write] = [:]
  /// The last write of a caller with each of the ids that ignored writes have.
  private var attempts: [WriteID: Write] = [:]

  mutating func watch(_ conflict: Conflict) throws {
    switch conflict.cause {
    case .replaced(let record, _, _): histories[record.target] = History()
    case .refused(let outcome):
      for target in conflict.write.targets { histories[target] = History() }
      if outcome.kind == .ignored, let id = conflict.write.id { attempts[id] = conflict.mark.loser }
    }
  }

  mutating func take(_ writes: StepWrites) throws {
    for (number, write) in writes.writes.enumerated() {
      let place = Write(writes, number)
      if let id = write.id, write.repaired == nil, let last = attempts[id], write.node != writes.node(at: last) {
        attempts[id] = max(last, place)
      }
      if write.targets.contains(where: { histories[$0] != nil }), try writes.isRefused(number) {
        refused[ConflictMark(refused: number, of: writes, .lost).id] = place
      }
    }
    for (number, record) in writes.records.enumerated() {
      guard var history = histories[record.target] else { continue }
      for effect in try writes.effects(onRecord: number) {
        add(effect, at: Write(writes, effect.number), to: &history)
      }
      histories[record.target] = history
    }
  }

  private func add(_ effect: RecordEffect, at place: Write, to history: inout History) {
    if effect.after.isNull, !effect.before.isNull { history.deletion = (place, effect.before) }
    if effect.before.isNull, !effect.after.isNull, effect.after != history.deletion?.record { history.creation = place }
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

  func hasCreatedOrDeleted(_ target: [UInt8], after write: Write) -> Bool {
    histories[target]?.changes[[]].map { $0 > write } ?? false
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
