import ArgumentParser
import AutobaseClassic
import ToolKit

struct CausalCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "causal", abstract: "Print the log entries of the inputs, newest first.")

  @OptionGroup var inputs: BaseInputs
  @OptionGroup var options: RecordOutputOptions

  @Option(
    name: .customLong("clock"),
    help: ArgumentHelp(
      "Start at these log entries, LOG:LENGTH[,LOG:LENGTH…], instead of the newest.", valueName: "clock"))
  var clock: ClockArgument?

  @Option(name: .customLong("limit"), help: ArgumentHelp("Stop after this many log entries.", valueName: "n"))
  var limit: Int?

  @Flag(name: .customLong("acks"), help: "Also print log entries without a value (acknowledgements).")
  var acks = false

  func validate() throws {
    if let limit, limit < 0 { throw ValidationError("--limit must be at least 0") }
  }

  func run() throws {
    let logs = try OpenLogs(inputs.sources)
    let output = try NodeOutput(logs, options)
    try logs.naming {
      let base = ClassicAutobase(inputs: logs.inputs)
      try inputs.applyFreezes(to: base, logs)
      var stream = try logs.read { try base.causalStream(from: clock.map(logs.clock), includesAcks: acks) }
      var left = limit ?? .max
      while left > 0 {
        // Write nodes outside of the transaction, since writing may wait for the reader of the output.
        let nodes = try logs.read {
          Portion(limit: min(left, 256)) { try stream.next().map { try output.item($0.node, place: $0) } }
        }
        if nodes.isEnd { break }
        try nodes.forEach(output.write)
        left -= nodes.elements.count
      }
    }
    try output.end()
  }
}
