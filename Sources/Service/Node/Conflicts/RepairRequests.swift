import CompactEncoding
package import Database
import JSON

/// Turns lost writes into requests of the method `write`, which hold only while their records are as they are now.
package struct RepairRequests {
  /// The writes that have lost one record in one merge. They share a request, since the condition of a second would fail.
  private struct Repair {
    let record: StepWrites.Record
    /// That of the first winner. A write that comes after it was lost in another merge.
    let place: UInt64
    /// Each with the parts of the record that its winners have overwritten.
    var losers: [ConflictMark.Write: (effect: RecordEffect, paths: [FieldPath])] = [:]
  }

  /// How many lost writes are no changes of records: those of programs, models and the schema.
  package private(set) var skippedCount = 0
  /// How many lost writes belong to collections that were dropped.
  package private(set) var droppedCount = 0
  private let view: DatabaseView
  private let emit: ([Change]) throws -> Void
  private var repairs: [Repair] = []
  private var lastRepairs: [[UInt8]: Int] = [:]
  /// They are sent last: one that holds now would make the condition of a repair fail.
  private var refused: [[Change]] = []
  /// The records after the requests for ignored writes, which build on each other.
  private var expected: [[UInt8]: Value?] = [:]

  package init(_ view: DatabaseView, emit: @escaping ([Change]) throws -> Void) {
    (self.view, self.emit) = (view, emit)
  }

  package mutating func add(_ conflict: Conflict) throws {
    switch conflict.cause {
    case .replaced(let record, let loser, let winner):
      guard !record.collection.isDropped else { return droppedCount += 1 }
      let mark = conflict.mark
      var number = repairs.count
      if let last = lastRepairs[record.target], mark.loser.place < repairs[last].place { number = last }
      if number == repairs.count { repairs.append(Repair(record: record, place: mark.place)) }
      lastRepairs[record.target] = number
      let paths: [FieldPath] =
        loser.isWhole && winner.isWhole ? [[]] : RecordEffect.overlap(loser.changed, winner.overwritten)
      repairs[number].losers[mark.loser, default: (effect: loser, paths: [])].paths += paths
    case .refused(let outcome):
      guard var changes = conflict.write.changes else { return skippedCount += 1 }
      guard !changes.contains(where: \.collection.isDropped) else { return droppedCount += 1 }
      if outcome.kind == .ignored {
        // Its caller may have sent it to another node since.
        if try conflict.write.isDecided(in: view) { return }
        changes = try changes.map { try chained($0) }
      } else if changes.count == 1, changes[0].kind != .patch, changes[0].condition == nil {
        changes[0].condition = .init(try view.get(changes[0].collection, changes[0].value))
      }
      refused.append(changes)
    }
  }

  /// Emits the requests. Call it after the last conflict.
  package func finish() throws {
    for repair in repairs {
      let (collection, key) = (repair.record.collection, repair.record.key)
      let now: Value? = try view.get(collection, key)
      var (wanted, isPutBack) = (now, false)
      let losers = repair.losers.sorted { ($0.key.place, $0.key.number) < ($1.key.place, $1.key.number) }
      for (_, loser) in losers {
        // Putting a whole record back also undoes what the later writes had kept.
        let paths = isPutBack ? loser.paths + loser.effect.changed : loser.paths
        wanted = try redo(loser.effect, at: paths, on: wanted, collection)
        if paths.contains(where: \.isEmpty) { isPutBack = true }
      }
      guard try collection.storedJSON(now) != collection.storedJSON(wanted) else { continue }
      try emit([Change(restoring: wanted, over: now, in: collection)])
    }
    for changes in refused { try emit(changes) }
  }

  /// Makes a lost write again, but only in the fields of some paths. The others may have kept its sums, or have newer work.
  private func redo(
    _ lost: RecordEffect, at paths: [FieldPath], on value: Value?, _ collection: RecordCollection
  ) throws -> Value? {
    guard !lost.after.isNull else { return .none }
    guard let value, !paths.contains(where: \.isEmpty), case let object = try collection.json(value),
      object.object != nil
    else {
      return .some(try collection.record(lost.after))
    }
    // A put, a program, or a patch whose conditions fail now, gets its fields back as it left them.
    var source = lost.after
    if lost.change?.kind == .patch, let patched = try? lost.change?.patching(value) {
      source = try collection.json(patched)
    }
    func record(isWhole: Bool) throws -> Value {
      try collection.record(
        paths.reduce(object) { Self.copying($1[...], from: source, to: $0, isWhole: isWhole) ?? $0 })
    }
    // A struct that was cleared cannot come back without its required fields.
    if let narrow = try? record(isWhole: false) { return .some(narrow) }
    return .some(try record(isWhole: true))
  }

  /// `target` with what `source` has at a path, and otherwise unchanged.
  ///
  /// - Parameter isWhole: whether an object on the way that `target` lacks is copied with all its members.
  private static func copying(
    _ path: FieldPath.SubSequence, from source: JSON?, to target: JSON?, isWhole: Bool
  ) -> JSON? {
    let empty = isWhole || source?.object == nil ? nil : JSONObject()
    guard let name = path.first?.text, var object = target?.object ?? empty else { return source }
    object[name] = copying(path.dropFirst(), from: source?[name], to: object[name], isWhole: isWhole)
    return .object(object)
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
