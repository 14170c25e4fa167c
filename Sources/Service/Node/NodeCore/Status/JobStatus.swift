import Corestore
package import JSON

/// The state of a node's scheduled backups or compactions. Times are in milliseconds, by the node's clock.
package struct JobStatus: Sendable {
  /// When the last successful run began; nil before the first.
  package var time: UInt64?
  package var age: UInt64?
  /// Whether a run is under way, or waits to start.
  package var isDue = false
  package var isRunning = false
  /// Why the last run failed; nil if it succeeded.
  package var failure: String?
  /// The warnings of the last run.
  package var warnings: [String] = []
  /// What the node waits for before it starts a run that is due.
  package var delay: String?
  /// What a check has found in the folder of the backups, until a snapshot has replaced it.
  package var damage: String?
  package var needsOperator = false

  package init() {}

  /// One line for people.
  package var text: String {
    let last = age.map { "last succeeded " + Age.text(milliseconds: $0) } ?? "no run has succeeded yet"
    return [
      last, isRunning ? "running now" : delay.map { "the next run waits for \($0)" }, failure.map { "failed: \($0)" },
      damage.map { "its folder is damaged: \($0)" },
    ]
    .compactMap(\.self).joined(separator: "; ") + warnings.map { "; warning: \($0)" }.joined()
  }

  func wait(_ reason: NodeStatus.Reason) -> NodeWait? {
    needsOperator ? NodeWait(reason, "a \(reason.rawValue): \(text)") : nil
  }

  package var json: JSON {
    func number(_ value: UInt64?) -> JSON { value.map { .integer(Int64(clamping: $0)) } ?? .null }
    return [
      "time": number(time), "age": number(age), "due": .bool(isDue), "running": .bool(isRunning),
      "failure": failure.map { .string($0) } ?? .null, "waits": delay.map { .string($0) } ?? .null,
      "healthy": .bool(!needsOperator), "warnings": .array(warnings.map { .string($0) }),
      "damage": damage.map { .string($0) } ?? .null,
    ]
  }

  init(_ json: JSON) {
    (time, age) = (json["time"]?.unsigned, json["age"]?.unsigned)
    damage = json["damage"]?.string
    warnings = json["warnings"]?.array?.compactMap(\.string) ?? []
    (isDue, isRunning) = (json["due"]?.bool == true, json["running"]?.bool == true)
    (failure, delay, needsOperator) = (json["failure"]?.string, json["waits"]?.string, json["healthy"]?.bool == false)
  }
}
