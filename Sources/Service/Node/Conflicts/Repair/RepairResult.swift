package import JSON

/// What has become of a ``RepairPlan``, as `registry-admin repair --json` and HTTP report it.
package struct RepairResult: Sendable {
  package let plan: RepairPlan
  package let isDryRun: Bool
  /// The node's reasons, by the numbers of the requests that have not taken effect.
  package var failures: [Int: String] = [:]

  package init(_ plan: RepairPlan, isDryRun: Bool) { (self.plan, self.isDryRun) = (plan, isDryRun) }

  package var json: JSON {
    let sent = plan.requests.enumerated().map { number, item in
      JSON.object(
        JSONObject(
          item.conflict.members + [failures[number].map { ("reason", .string($0)) } ?? ("request", item.request)]))
    }
    return [
      "ended": .array(sent.indices.filter { failures[$0] == nil }.map { sent[$0] }),
      "failed": .array(failures.keys.sorted().map { sent[$0] }), "left": .array(plan.leftJSON),
      "dryRun": .bool(isDryRun),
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
