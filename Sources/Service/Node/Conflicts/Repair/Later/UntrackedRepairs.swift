import ByteCoding
import Database
import JSON

/// Finds the writes that look like repairs by release 0.5.0, which did not record its repairs.
///
/// Only a sum can come back twice, since the request for any other change has a condition. For the sums that a record had lost
/// in one merge, that release sent one conditional put. It sent a refused write again as it was, which no log tells from a new
/// write of a caller. The search ends with the first `resolve`: all members had been upgraded by then.
struct UntrackedRepairs {
  enum Evidence {
    case none
    /// A later write may be a repair, but may as well be ordinary work.
    case weak
    /// A later conditional put has added exactly what was lost.
    case strong
  }

  private struct Field {
    /// What each winner has taken from the field.
    var lostTotals: [ConflictMark.Write: Double] = [:]
    /// For each amount that conditional puts have added, what the last of those puts had seen.
    var puts: [Double: VectorClock] = [:]
    /// What any of those puts had seen.
    var seenByPuts = VectorClock()
  }

  /// The fields with lost sums, by their records.
  private var fields: [[UInt8]: [String: Field]] = [:]
  /// For the changes of each refused write with a sum, what the last write with equal changes had seen.
  private var resent: [JSON: VectorClock] = [:]
  private var hasEnded = false

  mutating func watch(_ conflict: Conflict) throws {
    if case .replaced(let record, let loser, _) = conflict.cause, let winner = conflict.mark.winner {
      for name in loser.change?.summedFields ?? [] {
        fields[record.target, default: [:]][name, default: Field()].lostTotals[winner, default: 0] += loser.gain(name)
      }
    } else if let changes = try Self.summingChanges(of: conflict.write) {
      resent[changes] = VectorClock()
    }
  }

  mutating func take(_ writes: StepWrites, seeing clock: VectorClock, in view: DatabaseView) throws {
    guard !hasEnded, !fields.isEmpty || !resent.isEmpty else { return }
    hasEnded = try view.signed(writes.step.before.viewLength).lastEndedConflict() != nil
    guard !hasEnded else { return }
    for (number, record) in writes.records.enumerated() {
      guard let names = fields[record.target]?.keys.map(\.self) else { continue }
      for effect in try writes.effects(onRecord: number) where effect.isPlainConditionalPut {
        for name in names where effect.gain(name) != 0 {
          fields[record.target]?[name]?.puts[effect.gain(name)] = clock
          fields[record.target]?[name]?.seenByPuts.include(clock)
        }
      }
    }
    for (number, write) in writes.writes.enumerated() where !resent.isEmpty && write.repaired == nil {
      guard let changes = try Self.summingChanges(of: write), resent[changes] != nil else { continue }
      if try writes.outcome(of: number).kind == .applied { resent[changes] = clock }
    }
  }

  func evidence(about conflict: Conflict) throws -> Evidence {
    func knowsConflict(_ clock: VectorClock?) -> Bool { clock.map { conflict.heads.allSatisfy($0.includes) } ?? false }
    guard case .replaced(let record, let loser, _) = conflict.cause, let winner = conflict.mark.winner else {
      return try knowsConflict(Self.summingChanges(of: conflict.write).flatMap { resent[$0] }) ? .weak : .none
    }
    var evidence = Evidence.none
    for name in loser.change?.summedFields ?? [] {
      guard let field = fields[record.target]?[name] else { continue }
      if knowsConflict(field.lostTotals[winner].flatMap { field.puts[$0] }) { return .strong }
      if knowsConflict(field.seenByPuts) { evidence = .weak }
    }
    return evidence
  }

  /// The changes of a write without their conditions, which a repair may have added. Nil if no change has a sum.
  private static func summingChanges(of write: LoggedWrite) throws -> JSON? {
    guard var changes = write.changes, changes.contains(where: { !$0.summedFields.isEmpty }) else { return .none }
    for index in changes.indices { changes[index].condition = nil }
    return .some(try Change.request(changes))
  }
}

extension RecordEffect {
  /// By how much the write has raised a field.
  fileprivate func gain(_ field: String) -> Double { (after[field]?.double ?? 0) - (before[field]?.double ?? 0) }

  fileprivate var isPlainConditionalPut: Bool {
    guard let change, case .unchanged = change.condition else { return false }
    return change.kind == .put && write.repaired == nil && write.changes?.count == 1
  }
}
