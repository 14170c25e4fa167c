import Basics
import Conflicts
import GraphDrawing
import JSON
import Registry
import ToolKit

/// The output of `conflicts --requests`: the requests, and warnings about the conflicts that get none.
enum RepairReport {
  /// How many conflicts are named for each reason. A large merge would otherwise bury the other reasons.
  private static let namedCount = 20

  static func write(_ plan: RepairPlan, to output: Output) throws {
    for (_, request) in plan.requests { try output.line(request) }
    try output.flush()
    for (reason, conflicts) in plan.leftByReason {
      let text = QuotedCommand.aimingAll(in: reason.text, at: .here)
      for conflict in conflicts.prefix(namedCount) {
        Messages.warning("needs your decision: \(conflict.id), \(DisplayText.code(conflict.subject)): \(text)")
      }
      if conflicts.count > namedCount {
        Messages.warning("needs your decision: \(counted(conflicts.count - namedCount, "more conflict")): \(text)")
      }
    }
    guard !plan.left.isEmpty else { return }
    Messages.hint(
      "\(here: "ab-linearize conflicts --open") shows the values in these conflicts. --id ID names a conflict, "
        + "and --dismissals --id ID prints the request that gives its write up")
  }
}
