package import Database
import Hypercore
package import JSON

/// What to do about open conflicts: a request of the method `write` for each, or the reason why a person must decide
/// (docs/reference/conflicts.md). A request brings back all of a lost write, and erases no later work.
package struct RepairPlan: Sendable {
  package enum Reason: String, Error {
    case refusedWrite, deletedRecord, beforeUpgrade
    case laterWork, secondCreation, lostRepair, unknownOutcome, doesNotFit, sentAgain, missingHistory
    case earlierRelease, notAboutRecords, dropped, modelWithVersions

    package var text: String {
      switch self {
      case .refusedWrite:
        "the write was refused, and its caller may have acted on that; name the conflict to carry it out"
      case .deletedRecord: "the record was deleted, perhaps on purpose; name the conflict to bring the record back"
      case .beforeUpgrade:
        "the conflict arose before all members ran 0.7.0, and may be a mere race; name it to repair it"
      case .laterWork:
        "other writes have changed the record, and repeating the lost write could erase or double their work"
      case .secondCreation:
        "the two writes are about different records with this key; one of the records needs another key"
      case .lostRepair: "the lost write is itself a repair, and other writes may have brought its change back"
      case .unknownOutcome: "the write may have failed at its original node, or may contain a write that was refused"
      case .doesNotFit:
        "the lost change does not fit the current records: a condition, a range or a unique index refuses it"
      case .sentAgain: "the caller has already sent the write again"
      case .missingHistory: "this node lacks a part of the history that the repair depends on; try another node"
      case .earlierRelease:
        "the record was changed later, possibly by a repair that release 0.5.0 made but did not record"
      case .notAboutRecords: "a repair cannot repeat a call of a program, or a change to a model or to the schema"
      case .dropped: "the collection was dropped"
      case .modelWithVersions:
        "repeating the write would delete or create a model that has versions; "
          + "`hc-drive undelete NAME` restores a deleted model"
      }
    }
  }

  /// What a plan may take.
  package struct Scope {
    /// Whether a person has named each of the conflicts.
    let areNamed: Bool
    /// The conflicts from before the last member's upgrade.
    let earlier: Set<ConflictID>
    /// See ``ConflictIndex/untrackedLength``.
    let untrackedLength: UInt64

    package init(areNamed: Bool, earlier: Set<ConflictID> = [], untrackedLength: UInt64) {
      (self.areNamed, self.earlier, self.untrackedLength) = (areNamed, earlier, untrackedLength)
    }
  }

  /// In the order in which to send them.
  package private(set) var requests: [(conflict: ConflictName, request: JSON)] = []
  package private(set) var left: [(conflict: ConflictName, reason: Reason)] = []
  /// False if the node has yet to fetch a part of the history, which may have further conflicts.
  package internal(set) var isComplete = true

  package init(dismissing conflicts: [Conflict]) throws { requests = try conflicts.map { (try $0.name, $0.dismissal) } }

  package init(repairing conflicts: [Conflict], _ scope: Scope, _ finder: ConflictFinder) throws {
    assert(conflicts.allSatisfy { $0.state == .open })
    var reasons: [ConflictID: Reason] = [:]
    for conflict in conflicts { reasons[conflict.mark.id] = Self.obstacle(to: conflict, scope) }
    // The last winner's value is the one that stands, so its losers come first. A refused write would be later work for them.
    let sorted = conflicts.sorted { $0.mark.rank < $1.mark.rank }
    let replaced = sorted.filter { $0.mark.kind == .replaced }.sorted { $0.mark.deciding > $1.mark.deciding }
    var waiting = (replaced + sorted.filter { $0.mark.kind == .refused }).filter { reasons[$0.mark.id] == nil }
    var planner = try waiting.isEmpty ? nil : RepairPlanner(for: waiting, scope, finder.cache)
    // A repair can make room for another one, as a lost delivery does for a lost sale.
    var plannedCount: Int
    repeat {
      plannedCount = requests.count
      waiting = try waiting.filter { conflict in
        do {
          guard case let request?? = try ifStored({ try planner?.request(for: conflict) }) else {
            throw Reason.missingHistory
          }
          requests.append((try conflict.name, request))
          reasons[conflict.mark.id] = nil
        } catch let reason as Reason {
          reasons[conflict.mark.id] = reason
        }
        return reasons[conflict.mark.id] != nil
      }
    } while requests.count > plannedCount
    left = try sorted.compactMap { conflict in try reasons[conflict.mark.id].map { (try conflict.name, $0) } }
    assert(Set(requests.map(\.conflict.id) + left.map(\.conflict.id)).count == conflicts.count)
    assert(requests.count + left.count == conflicts.count)
  }

  /// The reasons that need no history.
  private static func obstacle(to conflict: Conflict, _ scope: Scope) -> Reason? {
    if conflict.changes.isEmpty { return .notAboutRecords }
    if conflict.changes.contains(where: \.collection.isDropped) { return .dropped }
    if conflict.mark.verdict != .lost { return .unknownOutcome }
    if scope.areNamed { return nil }
    if conflict.mark.kind == .refused { return .refusedWrite }
    return scope.earlier.contains(conflict.mark.id) ? .beforeUpgrade : nil
  }
}
