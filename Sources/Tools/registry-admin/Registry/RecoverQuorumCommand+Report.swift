import Autobase
import CompactEncoding
import JSON
import NodeAdmin
import Registry
import RegistryNode
import StoreToolKit
import ToolKit

/// Reports what it means to continue without a quorum, before and after the change.
extension RecoverQuorumCommand {
  /// - Parameter result: the outcome, and the new key of the view; nil when nothing was appended.
  func report(_ plan: Plan, _ result: (verdict: Verdict, viewKey: Fixed32)?) throws {
    let output = Output.standard()
    if options.json {
      func list(_ keys: [Fixed32]) -> JSON { .array(keys.map { .string(options.text($0)) }) }
      try output.line([
        "operation": "recover-quorum", "lost": list(plan.recovery.lost),
        "indexers": list(plan.recovery.replacement?.indexers ?? []),
        "appended": .bool(result != nil), "final": result.map { .bool($0.verdict.isFinal) } ?? .null,
        "dryRun": .bool(isDryRun), "safe": .bool(plan.recovery.objection == nil),
        "oldViewKey": .string(options.text(plan.viewKey)),
        "viewKey": result.map { .string(options.text($0.viewKey)) } ?? .null,
        "quorum": .array(plan.recovery.stages.map { $0.object(options) }),
      ])
      return try output.flush()
    }
    let names = plan.evidence.nodes.shortNames(options)
    let lost = plan.recovery.lost.map { text($0, plan) }.joined(separator: ", ")
    guard let replacement = plan.recovery.replacement else {
      try output.line("The \(plan.noun) already works without \(lost).", naming: names)
      try output.flush()
      return try hintAtRemoval(plan)
    }
    try Quorum.write(plan.recovery.stages, plan.evidence, options, to: output)
    if let result {
      try output.line("The \(plan.noun) continues without \(lost).", naming: names)
      if !result.verdict.isFinal {
        try output.line(
          plan.evidence.nodes.beside("The change is not final yet: \(result.verdict.wait)."), naming: names)
      }
      try output.line(
        "The database view key is now \(options.text(result.viewKey)). Readers that use --base switch to "
          + "it automatically; JavaScript readers of the old view key get no more updates.", naming: names)
    } else if !lost.isEmpty {
      try output.line("would continue without \(lost):", naming: names)
      try tell(plan, names, to: output)
    }
    try output.flush()
    guard result != nil else { return }
    if plan.recovery.closesDatabase {
      Messages.warning(
        "the \(plan.noun) is now private as a precaution, because no member has told this node its setting")
      Messages.hint("\(here: "registry-admin privacy public") lets everybody read it")
    }
    if replacement.indexers.count < 3 {
      Messages.hint(
        "add nodes with \(here: "registry-admin add-writer NEW"), so that the "
          + "\(plan.noun) can survive the loss of an indexer again")
    }
    if plan.recovery.outdated.isEmpty {
      let decider =
        replacement.indexers.first.flatMap { $0 == plan.evidence.localKey ? nil : text($0, plan) } ?? "this node"
      let (returning, them) =
        plan.recovery.lost.count == 1
        ? ("the lost node comes", "it an indexer") : ("the lost nodes come", "them indexers")
      Messages.hint(
        "if \(returning) back, the \(plan.noun) automatically merges the writes that were "
          + "made there. You can then use `add-writer` to make \(them) again"
          + (replacement.indexers.count > 1 ? "" : "; until then \(decider) is the only indexer"))
    } else {
      Messages.hint(
        "before you remove any lost node, run "
          + "`registry-admin confirm\(try storeOption()) \(plan.recovery.outdated.map { options.text($0) }.joined(separator: " "))`. "
          + "Some lost nodes might run software that does not support this recovery; such nodes would stop if they "
          + "came back"
      )
    }
    try hintAtRemoval(plan)
  }

  private func storeOption() throws -> String {
    location.isNamed ? " --store \(SafeText.word(try location.resolve().path))" : ""
  }

  private func hintAtRemoval(_ plan: Plan) throws {
    // By key, since a successor often takes the name.
    for key in plan.recovery.lost where !plan.removed.contains(key) {
      Messages.hint(
        "\(plan.evidence.nodes.name(key) ?? "a lost node") is still a member; if it is gone for good, run "
          + "`registry-admin remove-writer\(try storeOption()) \(options.text(key))`")
    }
  }

  private func tell(_ plan: Plan, _ names: ShortNames, to output: Output) throws {
    var table = Table()
    let entries = plan.entryCount.map { $0 == 1 ? "the only entry" : "all \($0) entries" } ?? "all records"
    let open = plan.status.tipLength
    table.add(
      "kept",
      "\(entries) of this node"
        + (open == 0 ? "" : "; the order of the newest \(counted(open, "change")) may still change"))
    for key in plan.recovery.lost {
      let length = plan.status.writers.first { $0.key == key }?.length ?? 0
      let who = output.isBrief ? names[key] : text(key, plan)
      table.add(
        "given up", "the writes of \(who) after block \(length) of its log, unless a remaining node has them")
    }
    if plan.hasGrants {
      table.add("check", "`registry-admin grants`: revocations made at a lost node may be missing")
    }
    table.add(
      "changes", "the database view key: JavaScript readers of \(options.text(plan.viewKey)) get no more updates")
    table.add(
      "first", "make sure that no lost node is running: such a node would sign writes separately until it reconnects")
    table.add("instead", NodeWait.newAddressAdvice)
    try table.write(to: output)
  }
}
