import Database
package import JSON

/// What has become of a ``RepairPlan``, as `registry-admin repair --json` and HTTP report it.
package struct RepairResult: Sendable {
  package let plan: RepairPlan
  package let isDryRun: Bool
  /// The node's reasons, by the numbers of the requests whose conflicts stay open.
  package private(set) var failures: [Int: String] = [:]
  /// The numbers of the requests whose conflicts somebody else has ended first.
  private var overtaken: Set<Int> = []

  package init(_ plan: RepairPlan, isDryRun: Bool) { (self.plan, self.isDryRun) = (plan, isDryRun) }

  package mutating func note(refusal reason: String, of number: Int) {
    if reason == WriteRefusal.conflictHasEnded.description {
      overtaken.insert(number)
    } else {
      failures[number] = reason
    }
  }

  /// The numbers of the requests that have ended their conflicts, or would.
  package var ended: [Int] { plan.requests.indices.filter { failures[$0] == nil && !overtaken.contains($0) } }

  package var json: JSON {
    func item(_ number: Int, _ member: (String, JSON)) -> JSON {
      .object(JSONObject(plan.requests[number].conflict.members + [member]))
    }
    return [
      "ended": .array(ended.map { item($0, ("request", plan.requests[$0].request)) }),
      "failed": .array(failures.sorted { $0.key < $1.key }.map { item($0, ("reason", .string($1))) }),
      "left": .array(plan.leftJSON), "complete": .bool(plan.isComplete), "dryRun": .bool(isDryRun),
    ]
  }
}

extension RepairPlan {
  /// In the order of the first conflict with each reason.
  package var leftByReason: [(reason: Reason, conflicts: [ConflictName])] {
    let groups = Dictionary(grouping: left.indices) { left[$0].reason }.sorted { $0.value[0] < $1.value[0] }
    return groups.map { reason, numbers in (reason, numbers.map { left[$0].conflict }) }
  }

  var leftJSON: [JSON] {
    left.map { .object(JSONObject($0.members + [("code", .string($1.rawValue)), ("reason", .string($1.text))])) }
  }
}
