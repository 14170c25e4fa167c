import ArgumentParser
import Autobase
import Conflicts
import GraphDrawing
import JSON
import Registry
import RegistryNode
import ToolKit

struct ConflictsCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "conflicts", abstract: "List the writes that were stored, and then refused or replaced unseen.")

  @OptionGroup var sources: LogSources
  @OptionGroup var options: OutputOptions

  @Option(name: .customLong("kind"), help: ArgumentHelp("List only one kind.", valueName: "kind"))
  var kind: ConflictKind?

  @Option(
    name: .customLong("since"),
    help: ArgumentHelp("List only those after this position, or this length of the view.", valueName: "position"))
  var since: ConflictPosition?

  @Flag(name: .customLong("requests"), help: "Print the lost writes as requests for `rpc-call --batch write`.")
  var requests = false

  func run() throws {
    let (input, output) = (try ConflictInput(sources, hex: options.hex), Output.standard())
    let finder = try ConflictFinder(input.order, since: since)
    var (gaps, counts) = (ConflictGaps(since: since), ConflictCounts())
    var repairs = RepairRequests(input.order.view) { try output.line(Change.request($0)) }
    while let finding = try finder.next() {
      gaps.add(finding.gap)
      for mark in finding.marks where mark.kind == kind ?? mark.kind && since.map({ mark.position > $0 }) != false {
        guard let conflict = try finder.conflict(at: mark) else {
          gaps.add(0...mark.position.viewLength)
          continue
        }
        if mark.kind == .refused { counts.refused += 1 } else { counts.replaced += 1 }
        if requests {
          try repairs.add(conflict)
        } else {
          let json = try conflict.json(key: options.text) { input.names($0) }
          try options.json ? output.line(json) : writeText(json, to: output)
        }
      }
    }
    gaps.add(finder.remainingGap)
    try repairs.finish()
    if !requests, !options.json, counts != ConflictCounts() {
      try output.line(kind.map { "\(counts.refused + counts.replaced) \($0)" } ?? counts.text)
    }
    try output.flush()
    if repairs.skippedCount > 0 {
      Messages.warning(
        "left out \(counted(repairs.skippedCount, "call")) of programs, models or the schema, which no request can repeat"
      )
      Messages.hint("without --requests, the list shows their requests")
    }
    if repairs.droppedCount > 0 {
      Messages.warning("left out \(counted(repairs.droppedCount, "write")) to collections that were dropped")
      Messages.hint("without --requests, the list shows their records, which you can put into a later collection")
    }
    try input.warn(of: gaps, since: since, after: finder.state)
  }

  private func writeText(_ conflict: JSON, to output: Output) throws {
    func text(_ parts: JSON?...) -> String {
      DisplayText.code(parts.compactMap { $0.map { $0.string ?? $0.text() } }.joined(separator: " "))
    }
    var table = Table()
    table.widen(0, toFit: "replaced")
    table.add(
      text(conflict["outcome"] ?? conflict["kind"]),
      text(conflict["collection"], conflict["key"], "at position", conflict["position"]))
    for title in ["lost", "winner"] {
      guard let side = conflict[title], let operation = side["operation"] else { continue }
      table.add(title, text(side["entry"], operation["name"], operation["request"]))
      if let value = side["value"], !value.isNull, value != operation["request"] {
        table.add("", text("giving", value))
      }
    }
    if let reason = conflict["reason"] { table.add("because", text(reason)) }
    try table.write(to: output)
    try output.line()
  }
}

extension ConflictKind: ExpressibleByArgument {}

extension ConflictPosition: ExpressibleByArgument {
  package init?(argument: String) { self.init(argument) }
}
