import CompactEncoding
package import Database
import JSON

/// Turns lost writes into requests of the method `write`, which hold only while their records are as they are now.
package struct RepairRequests {
  /// How many lost writes are no changes of records: those of programs, models and the schema.
  package private(set) var skippedCount = 0
  private let view: DatabaseView
  private let emit: ([Change]) throws -> Void
  /// The record as the writes would make it that have lost it to one winner. They share a request, since the condition
  /// of a second one would fail.
  private var pending: (mark: ConflictMark, record: StepWrites.Record, now: Value?, wanted: Value?)?
  /// The records after the requests for ignored writes, which build on each other.
  private var expected: [[UInt8]: Value?] = [:]

  package init(_ view: DatabaseView, emit: @escaping ([Change]) throws -> Void) {
    (self.view, self.emit) = (view, emit)
  }

  package mutating func add(_ conflict: Conflict) throws {
    if pending?.mark.winner != conflict.mark.winner || pending?.mark.record != conflict.mark.record { try finish() }
    switch conflict.cause {
    case .replaced(let record, let loser, _):
      let now = try view.get(record.collection, record.key)
      let wanted = try redo(loser, on: pending == nil ? now : pending?.wanted, record.collection)
      pending = (conflict.mark, record, now, wanted)
    case .refused(let outcome):
      guard var changes = conflict.write.changes else { return skippedCount += 1 }
      if outcome.kind == .ignored {
        // Its caller may have sent it to another node since.
        if try conflict.write.isDecided(in: view) { return }
        changes = try changes.map { try chained($0) }
      } else if changes.count == 1, changes[0].kind != .patch, changes[0].condition == nil {
        changes[0].condition = .init(try view.get(changes[0].collection, changes[0].value))
      }
      try emit(changes)
    }
  }

  /// Call it after the last conflict.
  package mutating func finish() throws {
    guard let (_, record, now, wanted) = pending.take(),
      try record.collection.storedJSON(now) != record.collection.storedJSON(wanted)
    else { return }
    try emit([Change(wanted == .none ? .delete : .put, record.collection, wanted ?? record.key, if: .init(now))])
  }

  private func redo(_ lost: RecordEffect, on value: Value?, _ collection: RecordCollection) throws -> Value? {
    guard !lost.after.isNull else { return .none }
    guard let value, !lost.isWhole, var object = try collection.json(value).object else {
      return .some(try collection.record(lost.after))
    }
    if let patched = try? lost.change?.patching(value) { return .some(patched) }
    // A program, or a patch whose conditions fail now, gets its fields back as it left them.
    for name in lost.changed.compactMap(\.first?.text) { object[name] = lost.after[name] }
    return .some(try collection.record(.object(object)))
  }

  private mutating func chained(_ asked: Change) throws -> Change {
    var change = asked
    let before = try expected[change.target()] ?? view.get(change.collection, change.value)
    change.condition = change.condition ?? .init(before)
    let after: Value? =
      switch change.kind {
      case .put: .some(change.value)
      case .delete: .none
      case .patch: before.map { (try? asked.patching($0)) ?? $0 }
      }
    expected[try change.target()] = .some(after)
    return change
  }
}

extension Change.Condition {
  fileprivate init(_ record: Value?) { self = record.map(Self.unchanged) ?? .absent }
}
