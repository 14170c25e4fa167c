import ArgumentParser
import AutobaseClassic
import JSON
import StoreToolKit
import ToolKit

struct ClockCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "clock", abstract: "Print the length of each input log.")

  @OptionGroup var inputs: BaseInputs
  @OptionGroup var options: OutputOptions

  @Flag(name: .customLong("latest"), help: "Print the log entries that a new log entry would link to.")
  var latest = false

  @Argument(help: "Print only these input logs (default: all).")
  var log: [LogReference] = []

  func run() throws {
    let logs = try OpenLogs(inputs.sources)
    let clock = try logs.naming {
      try logs.read {
        let base = ClassicAutobase(inputs: logs.inputs)
        try inputs.applyFreezes(to: base, logs)
        let keys = log.isEmpty ? nil : try log.map { try logs.key($0.text) }
        // `latest` refuses a log that is not an input, so call it even when the other clock is printed.
        let newest = LengthClock(try base.latest(keys))
        return latest ? newest : LengthClock(base.clock().entries.filter { keys?.contains($0.key) ?? true })
      }
    }
    let output = Output.standard()
    if options.json {
      try output.line(["clock": ClockText.json(clock) { options.text($0) }])
    } else {
      // The output is valid for --clock, so print a name only if it leads back to the same log.
      try output.line(
        ClockText.line(clock) { key in
          guard !options.hex, let name = logs.name(key), !name.contains(","), (try? logs.key(name)) == key else {
            return options.text(key)
          }
          return name
        })
    }
    try output.flush()
  }
}
