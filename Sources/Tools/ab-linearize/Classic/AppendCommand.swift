import ArgumentParser
import AutobaseClassic
import Corestore
import Hypercore
import JSON
import StoreToolKit
import ToolKit

struct AppendCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "append", abstract: "Append values to an input log, with links to the newest log entry of each input.")

  @OptionGroup var inputs: BaseInputs
  @OptionGroup var options: OutputOptions

  @Option(
    name: .customLong("local-input"),
    help: ArgumentHelp("The input log to append to; not needed if there is only one input.", valueName: "log"))
  var localInput: LogReference?

  @Option(
    name: .customLong("clock"),
    help: ArgumentHelp(
      "Link the new values to these log entries instead of the newest ones. "
        + "Write LOG:LENGTH[,LOG:LENGTH…], or '' for no links.",
      valueName: "clock"))
  var clock: ClockArgument?

  @Flag(name: .customLong("batch"), help: "Append all values as one batch.")
  var batch = false

  @Flag(name: .customLong("text"), help: "Read the lines as text, and store them as UTF-8. --encoding implies it.")
  var text = false

  @OptionGroup var encoding: InputEncoding.Options

  @Flag(name: .customLong("create"), help: "Create the input log if it does not exist.")
  var create = false

  @Argument(help: "The values (default: the lines of standard input).")
  var value: [String] = []

  func validate() throws {
    if encoding.given != nil, !value.isEmpty {
      throw ValidationError("--encoding is for standard input, so it cannot be combined with values as arguments")
    }
    if inputs.sources.isPiped {
      throw ValidationError("append cannot be used with --stdin or --archive, because it writes to a log in a store")
    }
    if inputs.sources.base.encryption.file != nil {
      throw ValidationError(
        "append cannot be used with --encryption-key, because the logs of a classic Autobase are not encrypted")
    }
    if inputs.sources.input.isEmpty, localInput == nil {
      throw ValidationError("name the input logs with --input, or the log to append to with --local-input")
    }
    if inputs.sources.input.count > 1, localInput == nil {
      throw ValidationError("there are several input logs: choose the log to append to with --local-input")
    }
  }

  func run() throws {
    let store = try inputs.sources.location.open(create: create)
    guard let name = localInput ?? inputs.sources.input.first else { preconditionFailure("validated before") }
    if create { try AppendCommand.make(name, in: store) }
    let logs = try OpenLogs(inputs.sources, localInput.map { [$0] } ?? [], in: store)
    guard let target = try logs.exact(name) as? Hypercore else { preconditionFailure("a store has such logs") }
    guard target.isWritable else { throw ClassicError.notWritable(target.key).toolError(logs.text) }
    try WriteGuard(store).admit(target)
    try logs.naming {
      let base = ClassicAutobase(inputs: logs.inputs, localInput: target)
      try inputs.applyFreezes(to: base, logs)
      let links = try clock.map(logs.clock)
      try links.map { try warn(of: $0, logs) }
      var count = 0
      do {
        try forEachCommit { batches in
          // Find the newest nodes in the same transaction that links to them, so that no other process can append in
          // between.
          let appended: [(length: UInt64, clock: CausalClock)] = try store.write {
            try batches.map { values in
              let clock = try links ?? base.latest()
              return (try base.append(values, clock: links), clock)
            }
          }
          count += batches.count
          if options.json { try tell(appended, of: target) }
        }
      } catch let error as any ToolErrorConvertible {
        throw count == 0 ? error : partlyDone(logs.named(error) as? any ToolErrorConvertible ?? error, count)
      }
    }
  }

  private func tell(_ appended: [(length: UInt64, clock: CausalClock)], of target: Hypercore) throws {
    let output = Output.standard()
    for (length, clock) in appended {
      try output.line([
        "core": .string(options.text(target.key)), "length": .integer(Int64(length)),
        "clock": ClockText.json(LengthClock(clock)) { options.text($0) },
      ])
    }
    try output.flush()
  }

  private func partlyDone(_ error: any ToolErrorConvertible, _ count: Int) -> PartlyDone {
    PartlyDone(
      error, done: "only the first \(count == 1 ? "value was" : "\(count) values were") appended",
      next: "`tail -n +\(count + 1)` prints the rest of the input")
  }

  /// Warns about a link to a node that is not stored. It may be right, but after a typing error every view waits for
  /// that node indefinitely.
  private func warn(of links: CausalClock, _ logs: OpenLogs) throws {
    for entry in links.entries {
      guard let length = try logs.log(entry.key)?.length, length <= entry.seq else { continue }
      let name = logs.text(entry.key)
      Messages.warning(
        "the new values will not appear in views until log entry \(entry.seq + 1) of the log \(name) "
          + "exists: --clock refers to that log entry, but the log's length is only \(length)"
      )
    }
  }

  /// Passes on the batches of each commit: all values as one batch, or each available value as its own batch.
  private func forEachCommit(_ body: ([[[UInt8]]]) throws -> Void) throws {
    guard value.isEmpty else {
      let values = value.map { Array($0.utf8) }
      return try body(batch ? [values] : values.map { [$0] })
    }
    var reader = try LineRecords(
      path: "-", framing: text || encoding.given != nil ? .textLines : .lines, encoding: encoding.chosen,
      limit: Hypercore.maximumBlockSize)
    var all: [[UInt8]] = []
    while true {
      let values = try reader.nextBatch(maximum: 1000, bytes: 4 << 20)
      if values.isEmpty { break }
      if batch { all += values } else { try body(values.map { [$0] }) }
    }
    if !all.isEmpty { try body([all]) }
  }

  static func make(_ reference: LogReference, in store: Corestore) throws {
    guard reference.key == nil else { return }
    let (folder, name) = reference.name(in: store)
    try store.write { if try !folder.has(name: name) { _ = try folder.get(name: name) } }
  }
}
