import ArgumentParser
import AutobaseClassic
import ToolKit

struct ReadCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "read", abstract: "Print the log entries of the inputs, oldest first.")

  @OptionGroup var inputs: BaseInputs
  @OptionGroup var options: RecordOutputOptions

  @Flag(
    name: [.customLong("live"), .customLong("follow")],
    help: "Keep printing values as they are appended, including those of logs that become inputs later.")
  var live = false

  @Flag(name: .customLong("tail"), help: "Skip the existing log entries, and begin at the end of each input log.")
  var tail = false

  @Option(
    name: .customLong("checkpoint"),
    help: ArgumentHelp("Save the progress in this file, and resume from there on the next run.", valueName: "file"),
    completion: .file())
  var checkpoint: String?

  @Flag(name: .customLong("resolve"), help: "Also read logs that are not inputs, if a log entry links to them.")
  var resolve = false

  @Flag(name: .customLong("no-wait"), help: "Skip inputs whose next block is missing.")
  var noWait = false

  @Option(
    name: .customLong("timeout"),
    help: ArgumentHelp("How long to wait for a missing block (default: 30s).", valueName: "time"))
  var timeout: DurationArgument?

  @Flag(name: .customLong("acks"), help: "Also print log entries without a value (acknowledgements).")
  var acks = false

  func validate() throws {
    if noWait, timeout != nil { throw ValidationError("only one of --no-wait and --timeout can be given") }
  }

  func run() throws {
    if live { _ = try Signals.catchEndOfStream() }
    let logs = try OpenLogs(inputs.sources, isLive: live || !noWait && !inputs.sources.isPiped)
    let base = ClassicAutobase(inputs: logs.inputs)
    try logs.naming {
      try inputs.applyFreezes(to: base, logs)
      let file = checkpoint.map { Checkpoint(path: $0) }
      var stream = ReadStream.Options()
      stream.isLive = live
      stream.isTail = tail
      stream.waits = !noWait
      stream.includesAcks = acks
      stream.offersUnresolved = true
      stream.checkpoint = try file?.load() ?? ReadCheckpoint()
      var reader = InputReader(
        logs, base, base.readStream(stream), output: try NodeOutput(logs, options), checkpoint: file,
        resolves: resolve)
      try reader.resume(from: stream.checkpoint)
      try reader.run(
        isLive: live, timeoutMilliseconds: inputs.sources.isPiped ? 0 : Settings.timeoutMilliseconds(timeout))
    }
    try Signals.passOnTermination()
  }
}
