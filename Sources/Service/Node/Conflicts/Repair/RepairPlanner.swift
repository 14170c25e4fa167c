import AutobaseOrder
import ByteCoding
import CompactEncoding
import Database
import Hyperbee
import Hypercore
import HypercoreCrypto
import JSON

/// Makes the requests of a ``RepairPlan``. Each request is applied to a copy of the database in memory, so all of them hold if they
/// are sent in this order, and a second plan finds nothing more to bring back.
struct RepairPlanner {
  private typealias Reason = RepairPlan.Reason

  private var histories: ConflictHistories
  private let view: DatabaseView
  private let scope: RepairPlan.Scope

  /// Nil if the history of the conflicts is not stored.
  init?(for conflicts: [Conflict], _ scope: RepairPlan.Scope, _ cache: StepCache) throws {
    guard let histories = try ConflictHistories.read(for: conflicts, cache) else { return nil }
    let (signed, length) = (cache.order.view, histories.end.viewLength)
    (self.histories, self.scope) = (histories, scope)
    view = DatabaseView(
      OverlaidLog(signed.bee.log, length: min(length, signed.bee.log.length)),
      initial: try signed.storedDefinition(at: length), cacheByteCount: 1 << 20)
  }

  /// - Throws: a ``RepairPlan/Reason`` if the conflict gets no request.
  mutating func request(for conflict: Conflict) throws -> JSON {
    guard let mark = try histories.mark(conflict.mark.id, upTo: conflict.mark.place) else {
      throw Reason.missingHistory
    }
    let records = try conflict.changes.map { try history(of: $0, in: mark) }
    let present = try conflict.changes.map { try view.get($0.collection, $0.value) }
    let changes =
      try mark.kind == .replaced
      ? [ReplacedRepair(mark, records[0], present: present[0]).change(isNamed: scope.areNamed)]
      : conflict.changes.indices.map { try resending(conflict.changes[$0], of: mark, records[$0], over: present[$0]) }
    let id = try unusedID(of: conflict)
    for (change, record) in zip(changes, present) { try spareVersions(from: change, over: record) }
    try apply(changes)
    for (index, change) in changes.enumerated() {
      let (before, after) = try (present[index], view.get(change.collection, change.value))
      let effect = try RecordEffect(
        0, conflict.write, change, before: change.collection.storedJSON(before),
        after: change.collection.storedJSON(after))
      try records[index].append(RecordHistory.Step(effect: effect, clock: nil, repaired: mark), as: nil)
    }
    return try Resolution.repair(of: mark.id, by: changes, usingUp: id)
  }

  private func history(of change: Change, in mark: ConflictMark) throws -> RecordHistory {
    guard let history = try histories.records[change.target()] else { throw Reason.missingHistory }
    for case let write? in [mark.loser, mark.winner] {
      guard let number = history[write], !history.steps[number].missesStart else { throw Reason.missingHistory }
    }
    if mark.position.viewLength <= scope.untrackedLength, let last = history[mark.deciding],
      history.steps[(last + 1)...].contains(where: { !$0.isRepair && !$0.effect.changed.isEmpty })
    {
      throw Reason.earlierRelease
    }
    return history
  }

  private func apply(_ changes: [Change]) throws {
    let rule = DatabaseRule()
    do { try rule.check(changes, isEdit: true, in: view) } catch is WriteRefusal { throw Reason.doesNotFit }
    let message = try DatabaseOperation.mergeEdit(changes, replies: false).encoded()
    let outcome = try rule.apply(message, from: nil, to: view, host: MembershipHost(AppliedMembers()))
    assert(outcome == .applied)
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

  // MARK: Refused writes

  /// A change of a refused write, with its own conditions. A change that overwrites without looking gets a condition.
  private func resending(
    _ change: Change, of mark: ConflictMark, _ history: RecordHistory, over present: Value?
  ) throws -> Change {
    guard let own = history[mark.loser] else { throw Reason.missingHistory }
    let refused = history.steps[own]
    assert(refused.refusal != nil)
    let blind = change.condition == nil ? refused.effect.assigned : []
    for (number, step) in history.steps.enumerated() where step.refusal == nil && !history.knows(own, of: number) {
      if change.kind == .patch || change.condition != nil, step.creates || step.deletes { throw Reason.laterWork }
      if blind.contains(where: step.effect.changed.touches) { throw Reason.laterWork }
      // The write's own site may have passed the write on, or taken it back, while the write seemed to hold.
      let written = refused.effect.assigned + refused.effect.summed
      if step.reliesOn(refused), written.contains(where: step.effect.assigned.touches) { throw Reason.laterWork }
    }
    var guarded = change
    // A patch of a missing record is refused in any case.
    if !blind.isEmpty, change.kind != .patch || present != .none { guarded.condition = .init(present) }
    return guarded
  }

  /// The id under which the caller of an ignored write can still send that write again; nil if there is none.
  private func unusedID(of conflict: Conflict) throws -> WriteID? {
    guard conflict.isIgnored, let id = conflict.write.id else { return nil }
    // The view forgets a retry when its id expires.
    guard histories.attempts[id] == conflict.write.node else { throw Reason.sentAgain }
    var table = IdempotencyTable(view)
    switch try table.outcome(of: id) {
    case nil: return id
    case .held: throw Reason.sentAgain
    // The order has refused a repair under this id, so a retry is refused, too.
    case .refused: return nil
    }
  }
}
