import ArgumentParser
import Conflicts
import GraphDrawing
import JSON
import NodeAdmin
import Registry
import StoreToolKit
import ToolKit

struct RepairCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "repair", abstract: "Bring back the writes that were lost when the members' logs were merged.")

  @OptionGroup var location: StoreLocation
  @OptionGroup var confirmation: Confirmation

  @Option(
    name: .customLong("id"),
    help: ArgumentHelp(
      "Take only the conflict whose id begins with this prefix; repeatable. A refused write or a deleted record comes back only "
        + "if you name its conflict.", valueName: "id"))
  var ids: [String] = []

  @Option(
    name: .customLong("collection"),
    help: ArgumentHelp("Take only the conflicts of this collection; repeatable.", valueName: "name"))
  var collections: [String] = []

  @Flag(name: .customLong("dismiss"), help: "Give the lost writes up, instead of bringing them back.")
  var dismisses = false

  @Flag(name: .customLong("dry-run"), help: "Say what would be done, and change nothing.")
  var isDryRun = false

  @Flag(name: .customLong("json"), help: "Print the result as JSON.")
  var isJSON = false

  @Option(help: ArgumentHelp("How long to wait for history, and for each signature (default: 30s).", valueName: "time"))
  var timeout: DurationArgument?

  func run() throws {
    let choice = try ConflictChoice(ids: ids, collections: collections)
    _ = try location.openNode(isReadOnly: true)
    let node = try RepairNode(
      directory: location.resolve().path,
      timeoutMilliseconds: UInt64(Settings.timeoutMilliseconds(timeout, default: 30_000)))
    var plan = try node.plan(choice, dismisses: dismisses)
    let output = Output.standard()
    let verb = dismisses ? "dismiss" : "repair"
    let asks = confirmation.isNeeded && !isDryRun && !plan.requests.isEmpty
    if !isJSON || asks { try show(plan, verb, to: output) }
    if asks {
      try confirmation.ask("\(verb) \(counted(plan.requests.count, "conflict"))", otherwise: "nothing was changed")
      // The requests compare values, which callers may have changed while the person was reading.
      let shown = lines(ofRequestsIn: plan)
      plan = try node.plan(choice, dismisses: dismisses)
      guard lines(ofRequestsIn: plan) == shown else {
        throw ToolError(
          .temporary, "nothing was changed, because the records have changed meanwhile", hint: "run the command again")
      }
    }
    let result = try isDryRun ? RepairResult(plan, isDryRun: true) : node.carryOut(plan)
    if isJSON { try output.line(result.json) } else { try output.line(summary(of: result, verb)) }
    try output.flush()
    try conclude(result, areNamed: choice.namesConflicts)
  }

  private func show(_ plan: RepairPlan, _ verb: String, to output: Output) throws {
    if !plan.requests.isEmpty { try output.line("To \(verb):") }
    for line in lines(ofRequestsIn: plan) { try output.line(line) }
    for (reason, conflicts) in plan.leftByReason {
      try output.line("Left to you, because \(QuotedCommand.aimingAll(in: reason.text, at: .here)):")
      for conflict in conflicts { try output.line(Self.line(of: conflict)) }
    }
    try output.flush()
  }

  private func lines(ofRequestsIn plan: RepairPlan) -> [String] {
    plan.requests.map { conflict, request in
      let changes = dismisses ? [] : request["changes"]?.array ?? []
      return Self.line(of: conflict) + changes.map { "  " + Self.text(of: $0, in: conflict) }.joined(separator: ";")
    }
  }

  private static func line(of conflict: ConflictName) -> String {
    "  \("\(conflict.id)".prefix(12))  \(DisplayText.code(conflict.subject))"
  }

  /// A change without its conditions, which only guard against other writes.
  private static func text(of change: JSON, in conflict: ConflictName) -> String {
    guard let (kind, collection) = change.object?.first(where: { Change.Kind(rawValue: $0.0) != nil }) else {
      return ""
    }
    let record = conflict.withDatesAsText(change["record"] ?? change["key"] ?? .null, of: collection.string ?? "")
    let fields = record.object?.compactMap { name, value -> (String, JSON)? in
      guard PatchSection(rawValue: name) != .conditions, conflict.record?.key[name] == .none else { return nil }
      guard kind == "patch", value["eq"] != .none else { return (name, value) }
      return value["add"].map { (name, ["add": $0]) } ?? value["set"].map { (name, $0) }
    }
    let text = RecordText(.object(JSONObject(fields ?? [])), keyPaths: [], keepsNulls: kind == "patch").fieldsText(
      .whole)
    if kind == "patch", text.isEmpty { return "nothing is missing" }
    let name = conflict.record == nil ? DisplayText.code(collection.string ?? "") : ""
    return [kind, name, text].filter { !$0.isEmpty }.joined(separator: " ")
  }

  private func summary(of result: RepairResult, _ verb: String) -> String {
    let endedCount = result.ended.count
    let openCount = result.plan.left.count + result.failures.count
    guard endedCount + openCount > 0 || !result.plan.isComplete else {
      return "No conflict\(collections.isEmpty ? "" : " of that collection") is open."
    }
    let done = isDryRun ? "Would \(verb)" : dismisses ? "Dismissed" : "Repaired"
    return "\(done) \(counted(endedCount, "conflict"))\(openCount > 0 ? "; \(openCount) left open" : "")."
  }

  private func conclude(_ result: RepairResult, areNamed: Bool) throws {
    for (number, reason) in result.failures.sorted(by: { $0.key < $1.key }) {
      let conflict = result.plan.requests[number].conflict
      Messages.warning("\(conflict.id), \(DisplayText.code(conflict.subject)): \(reason)")
    }
    guard result.plan.isComplete else {
      throw ToolError(
        .temporary, "further conflicts may be open, because this node has not fetched all history yet",
        hint: "run the command again later, or at another node")
    }
    guard result.failures.isEmpty else {
      throw ToolError(
        .refused, "the node has refused \(counted(result.failures.count, "request"))",
        hint: "run the command again for a new plan")
    }
    guard !result.plan.left.isEmpty else { return }
    let hint =
      "\(here: "ab-linearize conflicts --open") shows the lost values. --id ID names a conflict, and --dismiss --id ID gives "
      + "its write up"
    guard areNamed else { return Messages.hint(hint) }
    throw ToolError(.refused, "\(counted(result.plan.left.count, "named conflict")) cannot be repaired", hint: hint)
  }
}
