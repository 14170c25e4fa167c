import JSON
import RegistryNode
import ToolKit

extension RotateCommand {
  /// - Parameter verdict: nil when nothing was appended.
  func report(_ plan: Plan, _ verdict: Verdict?, _ access: RemainingAccess) throws {
    let output = Output.standard()
    if options.json {
      let given = [plan.lost, plan.new].map { plan.evidence.nodes.name($0).map { JSON.string($0) } ?? .null }
      try output.line([
        "operation": "rotate", "lost": .string(options.text(plan.lost)), "new": .string(options.text(plan.new)),
        "lostName": given[0], "newName": given[1], "appended": .bool(verdict != nil),
        "final": plan.isDone ? .bool(plan.isFinal) : verdict.map { .bool($0.isFinal) } ?? .null,
        "dryRun": .bool(isDryRun),
        "safe": .bool(plan.refusal == nil), "quorum": .array(plan.stages.map { $0.object(options) }),
        "remainingAccess": access.json,
      ])
      return try output.flush()
    }
    let names = plan.evidence.nodes.shortNames(options)
    let (lost, new) = (text(plan.lost, plan), text(plan.new, plan))
    if plan.isDone {
      try output.line(
        plan.isFinal
          ? "\(new) has already taken the place of \(lost)" + (plan.isPlain ? ", without a vote" : "")
          : "The replacement of \(lost) by \(new) is already recorded, but not final yet.", naming: names)
      return try output.flush()
    }
    try Quorum.write(plan.stages, plan.evidence, options, new: plan.new, to: output)
    if let verdict {
      if verdict.isFinal {
        try output.line("Successfully replaced the writer \(lost) by \(new).", naming: names)
        try output.line(
          plan.isPlain
            ? "Like the old one, the new node has no vote."
            : plan.isKnown
              ? "The new node is an indexer. This changes the key of the database's view."
              : "The new node becomes an indexer automatically once it has caught up. "
                + "This will change the key of the database's view.",
          naming: names)
      } else {
        try output.line("The replacement of \(lost) by \(new) is recorded, but not in effect yet:", naming: names)
        try output.line(plan.evidence.nodes.beside(verdict.wait), naming: names)
      }
    } else if plan.refusal == nil {
      try output.line("would replace writer \(lost) by \(new)", naming: names)
    }
    try output.flush()
    if plan.refusal == nil, plan.evidence.nodes.isMeasured, !plan.evidence.isMeasuredUp(plan.new) {
      Messages.hint("this node has not heard from \(new): start it, so that it can replace \(lost)")
    }
  }
}
