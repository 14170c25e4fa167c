import ArgumentParser
import Autobase
import AutobaseClassic
import ByteCoding
import Conflicts
import GraphDrawing
import ToolKit

struct GraphCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "graph", abstract: "Draw the log entries as a graph, with their references and votes.")

  enum Format: String, CaseIterable, ExpressibleByArgument {
    case text, dot, svg, ndjson
  }

  @OptionGroup var input: GraphInput
  @OptionGroup var options: OutputOptions
  @OptionGroup var record: RecordOptions

  @Option(
    name: .customLong("format"), help: "The output format: text, svg, dot (for graphviz) or ndjson (default: text).")
  var format: Format?

  @Option(
    name: .customLong("around"),
    help: ArgumentHelp("Show the log entries before and after this log entry, such as a:2.", valueName: "entry"))
  var around: String?

  @Option(name: .customLong("since"), help: ArgumentHelp("Begin at this place in the order.", valueName: "length"))
  var since: Int?

  @Option(
    name: .customLong("limit"),
    help: ArgumentHelp(
      "Show at most this many log entries (default: 200; all for ndjson). With "
        + "--fold, show at most this many lines (default: 40).",
      valueName: "n"))
  var limit: Int?

  @Flag(
    name: .customLong("fold"),
    help: """
      Show an overview. It draws only each writer's first log entry, the last final log entry, and the \
      log entries that merge long branches of the graph. The others are only counted.
      """)
  var fold = false

  @Flag(name: .customLong("values"), help: "Show the beginning of each value.")
  private var showsValues = false

  @Option(
    name: .customLong("width"),
    help: ArgumentHelp("The width of the text drawing, in characters (default: the terminal's width).", valueName: "n"))
  var width: Int?

  @Flag(name: .customLong("ascii"), help: "Draw text with ASCII characters only.")
  var ascii = false

  private var isBrief: Bool { Output.standard().isBrief && !options.json && format ?? .text == .text }
  private var values: Bool { showsValues || input.spec.isGiven || isBrief }

  func validate() throws {
    if around != nil, since != nil { throw ValidationError("only one of --around and --since can be given") }
    if record.isGiven, around != nil || since != nil || fold {
      throw ValidationError("--record cannot be given with --around, --since or --fold")
    }
    if let limit, limit < 1 { throw ValidationError("--limit must be at least 1") }
    if let since, since < 0 { throw ValidationError("--since must be at least 0") }
    if let width, width < 20 { throw ValidationError("--width must be at least 20") }
    if options.json, let format, format != .ndjson {
      throw ValidationError("--json cannot be combined with a --format other than ndjson")
    }
  }

  func run() throws {
    let format = options.json ? .ndjson : format ?? .text
    // For people, the beginning of a value is enough; programs get the whole value.
    let keptBytes = values ? (format == .ndjson ? .max : 256) : 0
    let order = try input.order(keptBytes: keptBytes)
    let writes = try record.writes(in: order, limit: limit)
    switch order {
    case .history(let history, let isKnown, let labels):
      let writers = labels.names
      let names = writers.shown(Array(history.writers), hex: options.hex, isBrief: isBrief && !ascii)
      if let writes {
        let graph = try OrderGraph(writes, briefNames: isBrief ? names : nil)
        return try draw(graph, names, labels, format, isKnown: isKnown, writes.outcomes)
      }
      let window = try window(writers, Array(history.writers), format)
      if let node = window.around, history.position(node) == nil { throw history.noPlace(node, names) }
      try draw(OrderGraph(history, window.selection(history, names)), names, labels, format, isKnown: isKnown)
      try LeftOver.report(history.gaps)
    case .causal(let logs, let base, let clock, let labels):
      let names = logs.names.shown(base.inputs.map(\.key), hex: options.hex, isBrief: isBrief && !ascii)
      let window = try window(logs.names, base.inputs.map(\.key), format)
      // Build the graph in the transaction but draw it outside, since writing may wait for the reader of the output.
      let graph = try logs.naming {
        try logs.read {
          let history = try CausalHistory(base, from: clock, keptBytes: keptBytes, isEnough: window.isEnough())
          return OrderGraph(history, try window.selection(history, names))
        }
      }
      try draw(graph, names, labels, format)
    }
  }

  /// The requested part of the order. By default, people see at most a few screens.
  private func window(_ names: WriterNames, _ writers: [Fixed32], _ format: Format) throws -> GraphWindow {
    GraphWindow(
      around: try around.map { try names.entry($0, among: writers) }, since: since,
      limit: limit ?? (fold ? 40 : format == .ndjson ? nil : 200), isFolded: fold)
  }

  /// An operation as words, or a text without quotation marks and their escapes. Nil for any other value.
  private func briefMeaning(of row: OrderGraph.Row, _ operation: ShownOperation?, _ names: NodeNames) -> String? {
    if let operation { return OperationText(operation, names).summary }
    guard let start = row.value, !start.isEmpty, Terminal.isText(start) else { return nil }
    return String(decoding: start, as: UTF8.self) + (start.count == row.valueLength ? "" : "…")
  }

  private func draw(
    _ graph: OrderGraph, _ names: NodeNames, _ labels: EntryLabels, _ format: Format, isKnown: Bool = true,
    _ outcomes: [Checkout: WriteOutcome] = [:]
  ) throws {
    var graph = graph
    for row in graph.rows.indices where self.values && format != .ndjson && !record.isGiven {
      let operation = try labels.operation(graph.rows[row].node)
      graph.rows[row].meaning = isBrief ? briefMeaning(of: graph.rows[row], operation, names) : operation?.text
    }
    if isBrief, ascii {
      for row in graph.rows.indices {
        graph.rows[row].meaning = graph.rows[row].meaning?.map { $0 == "…" ? "..." : String($0) }.joined()
      }
    }
    let values = self.values || record.isGiven && format != .ndjson
    let output = Output.standard()
    let write = { (line: String) in try output.line(line) }
    switch format {
    case .text:
      var style = GraphStyle(
        width: width ?? output.briefWidth ?? Terminal.columns, isASCII: ascii || !Terminal.isUTF8,
        hasColour: output.hasColour, showsValues: values)
      style.isBrief = isBrief
      try GraphText(graph, names, style).write { try output.line(drawn: $0) }
    case .dot: try GraphDot(graph, names, showsValues: values).write(write)
    case .svg: try GraphVector(graph, names, title: "Order of log entries", showsValues: values).write(write)
    case .ndjson:
      try GraphRecords(
        graph: graph, labels: labels, outcomes: outcomes, options: options, showsValues: values, isKnown: isKnown
      ).write(
        to: output)
    }
    try output.flush()
  }
}
