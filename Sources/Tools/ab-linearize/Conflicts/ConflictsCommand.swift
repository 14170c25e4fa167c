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
    commandName: "conflicts",
    abstract: "List stored writes that were later refused, or that lost to a concurrent write.")

  @OptionGroup var sources: LogSources
  @OptionGroup var options: OutputOptions

  @Option(name: .customLong("kind"), help: ArgumentHelp("List only conflicts of this kind.", valueName: "kind"))
  var kind: ConflictKind?

  @Option(
    name: .customLong("since"),
    help: ArgumentHelp(
      "List only conflicts after this position. You can also give the position as a length of the view, in blocks.",
      valueName: "position"))
  var since: ConflictPosition?

  @Flag(name: .customLong("open"), help: "List only conflicts that nobody has repaired or dismissed.")
  var isOpen = false

  @Option(
    name: .customLong("id"),
    help: ArgumentHelp("Select the conflict whose id begins with this prefix; repeatable.", valueName: "id"))
  var ids: [String] = []

  @Flag(
    name: .customLong("requests"), help: "Print requests that repair the open conflicts, for `rpc-call --batch write`.")
  var requests = false

  @Flag(
    name: .customLong("dismissals"),
    help: "Print requests that dismiss the open conflicts, for `rpc-call --batch write`.")
  var dismissals = false

  func validate() throws {
    if requests, dismissals { throw ValidationError("only one of --requests and --dismissals can be given") }
  }

  func run() throws {
    let output = Output.standard()
    var choice = try ConflictChoice(ids: ids)
    let input = try ConflictInput(
      sources, hex: options.hex, isBrief: output.isBrief && !options.json, isFresh: requests)
    let selection = ConflictSelection(kind: kind, since: since, isOpen: isOpen || requests || dismissals)
    let finder = try ConflictFinder(input.order, since: since)
    var (gaps, counts) = (ConflictGaps(since: since), ConflictCounts())
    var open: [Conflict] = []
    while let finding = try finder.next() {
      gaps.add(finding.gap)
      for mark in finding.marks.filter(selection.includes) {
        guard let conflict = try finder.conflict(at: mark) else {
          gaps.add(0...mark.position.viewLength)
          continue
        }
        guard conflict.state == .open || !selection.isOpen else { continue }
        guard try choice.takes(conflict) else { continue }
        if requests {
          open.append(conflict)
        } else {
          counts.add(conflict)
          try write(conflict, input, to: output)
        }
      }
    }
    gaps.add(finder.remainingGap)
    if requests {
      let scope = RepairPlan.Scope(areNamed: choice.namesConflicts, untrackedLength: input.untrackedLength)
      try RepairReport.write(RepairPlan(repairing: open, scope, finder), to: output)
    } else if !dismissals, !options.json, counts != ConflictCounts() {
      try output.line(kind.map { "\(counts.refused + counts.replaced) \($0)" } ?? counts.text)
      try output.line("\(counts.open) open")
    }
    try output.flush()
    try input.warn(of: gaps, since: since, after: finder.state)
    try choice.requireAllFound(isOpen: selection.isOpen)
  }

  private func write(_ conflict: Conflict, _ input: ConflictInput, to output: Output) throws {
    guard !dismissals else { return try output.line(conflict.dismissal) }
    let json = try conflict.json(key: options.text) { input.names($0) }
    guard !options.json else { return try output.line(json) }
    try ConflictText(conflict: json, definition: conflict.definition, names: input.names).write(to: output)
  }
}

extension ConflictCounts {
  fileprivate mutating func add(_ conflict: Conflict) {
    if conflict.mark.kind == .refused { refused += 1 } else { replaced += 1 }
    if conflict.state == .open { open += 1 }
  }
}

extension ConflictKind: ExpressibleByArgument {}

extension ConflictPosition: ExpressibleByArgument {
  package init?(argument: String) { self.init(argument) }
}
