import ArgumentParser
import Autobase
import AutobaseClassic
import Conflicts
import GraphDrawing
import JSON
import ToolKit

struct ExplainCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "explain", abstract: "Explain which write to a record won, or why a log entry has its place.")

  @OptionGroup var input: GraphInput
  @OptionGroup var options: OutputOptions
  @OptionGroup var record: RecordOptions

  @Option(
    name: .customLong("limit"),
    help: ArgumentHelp("With --record: show this many writes (default: 10).", valueName: "n"))
  var limit: Int?

  @Argument(
    help: ArgumentHelp(
      "The log entries to explain, each as WRITER:N; a:2 is the second log entry of the writer a.", valueName: "entry"
    )
  )
  var node: [String] = []

  func validate() throws {
    if node.isEmpty != record.isGiven {
      throw ValidationError("say what to explain: either log entries (such as a:2), or one record with --record")
    }
    if let limit, limit < 1 || !record.isGiven {
      throw ValidationError("--limit needs --record, and must be at least 1")
    }
  }

  func run() throws {
    let order = try input.order(keptBytes: 0)
    let isBrief = Output.standard().isBrief && !options.json
    let writes = try record.writes(in: order, limit: limit)
    switch order {
    case .history(let history, let isKnown, let labels):
      let writers = labels.names
      let names = writers.shown(Array(history.writers), hex: options.hex, isBrief: isBrief)
      if let writes { return try RecordExplanation(writes, labels, names, options).write(to: .standard()) }
      let nodes = try node.map { try writers.entry($0, among: Array(history.writers)) }
      let outcomes = try labels.outcomes(of: nodes, in: history)
      try write(nodes) { node, output in
        guard let explanation = history.explain(node) else { throw history.noPlace(node, names) }
        guard !options.json else {
          let json = ExplanationRecord(options: options, isKnown: isKnown).json(explanation)
          return try output.line(labelled(json, node, labels, outcomes[node]))
        }
        try ExplanationText(names: names, options: options, isKnown: isKnown)
          .write(explanation, try labels.operation(node), outcomes[node], to: output)
      }
    case .causal(let logs, let base, let clock, let labels):
      let names = logs.names.shown(base.inputs.map(\.key), hex: options.hex, isBrief: isBrief)
      let nodes = try node.map { try logs.names.entry($0, among: base.inputs.map(\.key)) }
      try logs.naming {
        let history = try logs.read { try CausalHistory(base, from: clock, keptBytes: 0, isEnough: areFound(nodes)) }
        try write(nodes) { node, output in
          guard let explanation = try logs.read({ try history.explain(node) }) else {
            throw ToolError(.negative, "the log entry \(names(node)) is not part of the merged order")
          }
          guard !options.json else {
            return try output.line(labelled(CausalExplanationRecord(options: options).json(explanation), node, labels))
          }
          try CausalExplanationText(names: names, options: options).write(
            explanation, try labels.operation(node), to: output)
        }
      }
    }
  }

  private func labelled(
    _ record: JSON, _ node: Checkout, _ labels: EntryLabels, _ outcome: WriteOutcome? = nil
  ) throws -> JSON {
    var object = record.object ?? JSONObject()
    try labels.add(to: &object, of: node)
    outcome?.add(to: &object)
    return .object(object)
  }

  private func write(_ nodes: [Checkout], _ body: (Checkout, Output) throws -> Void) throws {
    let output = Output.standard()
    for (i, node) in nodes.enumerated() {
      if i > 0, !options.json { try output.line() }
      try body(node, output)
    }
    try output.flush()
  }

  /// Returns a closure that says when the given nodes have been read, and the one before the oldest of them, too.
  private func areFound(_ nodes: [Checkout]) -> (Checkout, Int) -> Bool {
    var missing = Set(nodes)
    var rest = 2
    return { node, _ in
      missing.remove(node)
      if missing.isEmpty { rest -= 1 }
      return rest <= 0
    }
  }
}
