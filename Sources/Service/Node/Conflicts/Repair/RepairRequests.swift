import ByteCoding
import CompactEncoding
import Database
import JSON

/// Turns open conflicts into requests of the method `write`, one for each conflict (docs/reference/conflicts.md).
///
/// Each request is made for the records as the requests before it leave them. So all requests hold if they are sent in this
/// order, and none erases work that came after the lost write was lost. Later work is known from the order, never from a
/// comparison of values, so a conflict that gets no request now gets none after the other requests were sent.
package struct RepairRequests {
  private typealias Reason = RepairAdvice.Reason

  /// The conflicts that were passed over, since their writes or later ones are not stored.
  package private(set) var missing: [ConflictPosition] = []
  private let finder: ConflictFinder
  private let untrackedLength: UInt64
  private var queue: RepairQueue
  /// The records that the requests so far change, as those requests leave them. An inner nil stands for a deletion.
  private var expected: [[UInt8]: Value?] = [:]
  private var later: LaterWrites
  private let related: RelatedConflicts

  private var view: DatabaseView { finder.cache.order.view }

  /// - Parameters:
  ///   - marks: those of open conflicts, in any order.
  ///   - known: the marks of the other conflicts from the same positions on, whatever their kind and state.
  ///   - untrackedLength: see ``ConflictIndex/untrackedLength``.
  package init(
    for marks: [ConflictMark], among known: [ConflictMark], _ finder: ConflictFinder, untrackedLength: UInt64
  ) throws {
    self.finder = finder
    self.untrackedLength = untrackedLength
    let sorted = marks.sorted { $0.rank < $1.rank }
    let related = RelatedConflicts(known, around: marks, finder)
    self.related = related
    later = try LaterWrites(after: related.withCompanions(sorted), among: known, finder)
    queue = RepairQueue(sorted)
  }

  package var isAtEnd: Bool { queue.isEmpty }

  /// The next conflict, and what can be done about it.
  package mutating func next() throws -> (conflict: Conflict, advice: RepairAdvice)? {
    while let mark = queue.next() {
      if mark.place >= later.completeFrom, let conflict = try finder.conflict(at: mark) {
        if queue.holdsBack(conflict) { continue }
        if let advice = try ifStored({ try advise(on: conflict) }) {
          if queue.postpones(conflict, after: advice) { continue }
          return (conflict, advice)
        }
      }
      missing.append(mark.position)
    }
    return nil
  }

  private mutating func advise(on conflict: Conflict) throws -> RepairAdvice {
    do {
      switch conflict.cause {
      case .replaced(let record, let loser, let winner):
        try requireRepairable(conflict, [Change(.delete, record.collection, record.key)])
        let (request, spared) = try restore(loser, over: winner, in: record, conflict.mark)
        return .request(request, without: spared)
      case .refused(let outcome):
        guard let changes = conflict.write.changes else { return .left(.notAboutRecords) }
        try requireRepairable(conflict, changes)
        if later.unaware.overwritten.contains(conflict.mark.id) { return .left(.laterWork) }
        let id = try outcome.kind == .ignored ? unusedID(of: conflict) : nil
        let request = try Resolution.repair(of: conflict.mark.id, by: resend(changes, conflict.mark), usingUp: id)
        return .request(request, without: [])
      }
    } catch let reason as Reason {
      return .left(reason)
    }
  }

  /// Throws the reasons that do not depend on the kind of the conflict.
  private func requireRepairable(_ conflict: Conflict, _ changes: [Change]) throws {
    if changes.contains(where: \.collection.isDropped) { throw Reason.dropped }
    switch conflict.mark.verdict {
    case .lost: break
    case .secondCreation: throw Reason.secondCreation
    case .overwritesUnseenWork: throw Reason.unseenWork
    case .unknownAtItsNode, .refusedAtItsNode: throw Reason.unknownOutcome
    }
    let isUntracked = conflict.mark.position.viewLength <= untrackedLength
    if isUntracked, try changes.contains(where: { try hasChanged([[]], of: $0, since: conflict.mark) }) {
      throw Reason.earlierRelease
    }
  }

  /// A deletion of a model's entry also takes the versions that were published since, and a new entry brings none back
  /// from the trash.
  private func spareVersions(from change: Change, over present: Value?) throws {
    let createsOrDeletes = change.kind == (present == .none ? .put : .delete)
    guard change.collection.isEntries, createsOrDeletes, let name = change.value["name"].string else { return }
    let versions = VersionTable(view.bee)
    let isInTrash = try change.kind == .put && versions.trash(of: name).contains(where: \.isWholeModel)
    if try isInTrash || versions.has(name) { throw Reason.modelWithVersions }
  }

  /// Notes what a change in a request will make of its record.
  private mutating func expect(_ change: Change, from present: Value?, to result: Value?, _ mark: ConflictMark) throws {
    try expected[change.target()] = .some(result)
    let before = try change.collection.storedJSON(present)
    let after = try change.collection.storedJSON(result)
    try later.work.expect(change, from: before, to: after, repairing: mark.id)
  }

  // MARK: Replaced writes

  private mutating func restore(
    _ loser: RecordEffect, over winner: RecordEffect, in record: StepWrites.Record, _ mark: ConflictMark
  ) throws -> (request: JSON, sparedFields: [String]) {
    let collection = record.collection
    let present: Value? = try expected[record.target] ?? view.get(collection, record.key)
    // A write that has overwritten a repair came after the first conflict, so that write is later work itself.
    let isWinnerLater = loser.write.repaired != nil
    guard let present, !loser.after.isNull, !winner.after.isNull else {
      if isWinnerLater { throw Reason.laterWork }
      return (try restoreWhole(loser, over: winner, in: record, present, mark), [])
    }
    if later.work.hasReusedKey(record.target, after: mark.deciding) { throw Reason.laterWork }
    let paths = Self.lostPaths(of: loser, to: winner, superseded: mark.superseded)
    let stored = try collection.storedJSON(present)
    // The result of a later lost call contains these parts of the write. If that result stays lost, a person may have restored
    // it by hand, so not even a sum may come back by itself.
    let contained = RecordEffect.overlap(loser.changed, winner.overwritten).filter(Set(mark.superseded).covers)
    let stillLost = try contained.filter {
      try related.successor(of: mark, at: $0, present: stored, later.work) == .staysLost
    }
    let repair: FieldRepair
    do {
      repair = try FieldRepair(of: loser, at: paths, in: present, collection) { path in
        let hasWinnersValue = stored.member(at: path) == winner.after.member(at: path)
        return !isWinnerLater && hasWinnersValue && later.work.isAsLeft(by: mark.deciding, at: path, of: record.target)
      }
    } catch Reason.alreadyThere where !contained.isEmpty {
      throw stillLost.isEmpty ? Reason.superseded : .laterWork
    }
    var spared = repair.sparedFields
    for field in stillLost.compactMap({ $0.first?.text }) where !spared.contains(field) { spared.append(field) }
    try expect(repair.patch, from: .some(present), to: .some(repair.result), mark)
    return (try Resolution.repair(of: mark.id, by: [repair.patch]), spared)
  }

  /// Repeats a lost deletion, or brings a deleted record back.
  ///
  /// A deleted record comes back as it was before the deletion, with all writes that were lost to it. The requests for the other
  /// ones of those writes change nothing more, and only end their conflicts. So no sum counts twice, whichever request comes first.
  private mutating func restoreWhole(
    _ loser: RecordEffect, over winner: RecordEffect, in record: StepWrites.Record, _ present: Value?,
    _ mark: ConflictMark
  ) throws -> JSON {
    let collection = record.collection
    let now = try collection.storedJSON(present)
    let deletes = !winner.after.isNull
    // Also true if a repair has brought the deleted record back, and nothing has changed that record since.
    let isUntouched = later.work.isAsLeft(by: mark.deciding, at: [], of: record.target)
    let isBack = !deletes && isUntouched && now == winner.before
    if now.isNull, loser.after.isNull { throw Reason.alreadyThere }
    guard isBack || now == winner.after else { throw Reason.laterWork }
    if now.isNull, later.work.hasDeleted(record.target, after: mark.deciding) { throw Reason.laterWork }
    if deletes, !isUntouched || later.work.hasLostWrite(to: record.target, after: mark.deciding) {
      throw Reason.laterWork
    }
    let wanted: Value? = try deletes ? .none : .some(collection.record(winner.before))
    let change = Change(restoring: wanted, over: present, in: collection)
    try spareVersions(from: change, over: present)
    try expect(change, from: present, to: wanted, mark)
    return try Resolution.repair(of: mark.id, by: [change])
  }

  /// The parts of a record that a write has lost to a winner.
  ///
  /// - Parameter superseded: the parts that writes between the two had overwritten. Those have conflicts of their own.
  private static func lostPaths(
    of loser: RecordEffect, to winner: RecordEffect, superseded: [FieldPath]
  ) -> [FieldPath] {
    var paths =
      loser.isWhole && winner.isWhole
      ? RecordEffect.differences(loser.after, winner.after) : RecordEffect.overlap(loser.changed, winner.overwritten)
    paths.removeAll(where: Set(superseded).covers)
    // If both writes have set a field as a whole, a mixture of their members would be a value that nobody wrote.
    let (lost, won) = (Set(loser.assigned), Set(winner.assigned))
    return paths.map { path in
      let field = Array(path.prefix(1))
      let isWhole = lost.covers(field) && won.covers(field) && !superseded.contains { $0.starts(with: field) }
      return isWhole ? field : path
    }
  }

  // MARK: Refused writes

  /// The id under which the caller of an ignored write can still send that write again; nil if there is none.
  private func unusedID(of conflict: Conflict) throws -> WriteID? {
    guard let id = conflict.write.id else { return nil }
    if later.work.hasRepeated(id, after: conflict.mark.loser) { throw Reason.sentAgain }
    var table = IdempotencyTable(view)
    switch try table.outcome(of: id) {
    case nil: return id
    case .held: throw Reason.sentAgain
    // The order has refused a repair under this id, so a retry is refused, too.
    case .refused: return nil
    }
  }

  /// The changes that send a transaction again with its own conditions. A change that overwrites without looking gets a condition.
  private mutating func resend(_ asked: [Change], _ mark: ConflictMark) throws -> [Change] {
    var changes = asked
    var results: [(change: Change, before: Value?, after: Value?)] = []
    var holds = true
    for (index, change) in asked.enumerated() {
      if try hasChanged(change.blindPaths, of: change, since: mark) { throw Reason.laterWork }
      // A creation would undo the later deletion of the record that was in its way.
      if case .absent = change.condition, try hasChanged([[]], of: change, since: mark) {
        throw try record(of: change, at: mark) == .none ? Reason.laterWork : .secondCreation
      }
      let target = try change.target()
      let present: Value? = try expected[target] ?? view.get(change.collection, change.value)
      if change.kind == .patch, try hasLostItsRecord(change, mark, present: present) { throw Reason.laterWork }
      try spareVersions(from: change, over: present)
      // A patch of a missing record is refused in any case.
      if !change.blindPaths.isEmpty, change.kind != .patch || present != .none {
        changes[index].condition = .init(present)
      }
      if let result = try changes[index].result(on: present) {
        results.append((change, present, result))
      } else {
        holds = false
      }
    }
    guard holds else { return changes }
    for result in results { try expect(result.change, from: result.before, to: result.after, mark) }
    return changes
  }

  /// Whether later work has deleted the record that a refused patch was meant for, or has given its key to another record.
  private func hasLostItsRecord(_ patch: Change, _ mark: ConflictMark, present: Value?) throws -> Bool {
    let target = try patch.target()
    guard later.work.hasCreatedOrDeleted(target, after: mark.deciding) else { return false }
    if try present == .none || record(of: patch, at: mark) == .none { return true }
    return later.work.hasReusedKey(target, after: mark.deciding)
  }

  /// The record of a change, as it was after the order had decided a conflict.
  private func record(of change: Change, at mark: ConflictMark) throws -> Value? {
    try view.signed(mark.position.viewLength).get(change.collection, change.value)
  }

  /// Whether later work has changed parts of a record, even if those have their former values again.
  private func hasChanged(_ paths: [FieldPath], of change: Change, since mark: ConflictMark) throws -> Bool {
    try later.work.hasChanged(paths, of: change.target(), after: mark.deciding)
  }
}

extension Change {
  /// What the change makes of a record. The outer nil stands for a refusal, and the inner nil for no record.
  fileprivate func result(on record: Value?) throws -> Value?? {
    switch condition {
    case nil: break
    case .absent: if record != .none { return .none }
    case .unchanged(let read): if try collection.storedJSON(record) != collection.storedJSON(read) { return .none }
    }
    switch kind {
    case .put: return .some(.some(value))
    case .delete: return .some(.none)
    case .patch:
      guard let record, let patched = try? patching(record) else { return .none }
      return .some(.some(patched))
    }
  }
}
