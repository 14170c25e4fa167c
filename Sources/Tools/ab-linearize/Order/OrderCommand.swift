import ArgumentParser
import Autobase
import RecordStream
import StoreToolKit
import ToolKit

struct OrderCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "order", abstract: "Print the log entries of several logs in their merged order.")

  @OptionGroup var sources: LogSources
  @OptionGroup var spec: SpecOptions

  @Option(
    name: .customLong("indexer"),
    help: ArgumentHelp(
      "Treat this log as an indexer, and count its log entries as votes. Repeat the "
        + "option for each indexer; the order of the options matters.",
      valueName: "log"))
  var indexer: [LogReference] = []

  @OptionGroup var stream: StreamOptions

  @Flag(name: .customLong("text"), help: "Print readable text instead of JSON records.")
  var text = false

  @Flag(name: .customLong("json"), help: "Print JSON records, which is the default.")
  var json = false

  @Option(name: .customLong("tail"), help: ArgumentHelp("Begin with the last n log entries.", valueName: "n"))
  var tail: UInt64?

  @Flag(name: .customLong("decode"), help: "Add the decoded operation and the writer's name to each printed record.")
  var decode = false

  @Flag(
    name: [.customLong("live"), .customLong("follow")],
    help: "Keep running as the logs grow, and print how the order changes."
  )
  var live = false

  @Flag(name: .customLong("hex"), help: "With --text: write keys in hex instead of z-base-32.")
  var hex = false

  @Argument(help: "The logs, by name or key (default: all writers of the base).")
  var log: [LogReference] = []

  func validate() throws {
    if text, stream.frames { throw ValidationError("only one of --text and --frames can be given") }
    if json, text || stream.frames { throw ValidationError("--json cannot be combined with --text or --frames") }
    if live, !indexer.isEmpty {
      throw ValidationError("--indexer cannot be combined with --live, which finds the indexers itself")
    }
    if live, !sources.archive.isEmpty {
      throw ValidationError("--live cannot be combined with --archive, because an archive does not grow")
    }
  }

  func run() throws {
    Heap.growsInLargeSteps()
    let described = try spec.read()
    if live {
      return try LiveOrder(OpenLogs(sources, log, isLive: true)).run(form(), described, tail: tail)
    }
    let opened = log.isEmpty && indexer.isEmpty ? try sources.openBase() : nil
    if let opened, opened.isKept {
      let stored = try StoredOrder(sources, in: opened.store, withState: !text)
      try write(stored, after: stored.start, stored.logs, stored.operations, described)
      return try LeftOver.report(stored.gaps)
    }
    let copy = try opened.map { try OpenLogs(sources, in: $0.store) }
    if let copy, copy.copiedBase?.hasGaps == true, try writeFromLaterState(copy, described) { return }
    let (input, logs) = try OrderInput.read(sources, log, open: copy)
    let indexers = try input.indexers(logs, named: indexer.isEmpty ? nil : KnownIndexers.named(indexer, among: logs))
    if case .hidden = indexers, let copy, try writeFromLaterState(copy, described) { return }
    let epochs = indexers.epochs
    let order =
      try epochs.count == 1 && logs.start == nil
      ? NodeOrder(input.logs, indexers: epochs[0].indexers)
      : NodeOrder(logs.lateHistory(epochs) ?? OrderHistory(input.logs, epochs: epochs))
    indexers.warn(logs)
    try write(
      CollectedOrder(order: order, input: input), after: logs.start, logs, OperationNames(), described,
      isUnknown: indexers.isUnknown)
    try LeftOver.report(order.gaps, unfinished: input.unfinished, fetchedBy: logs.wholeCopyCommand)
  }

  /// Writes the order of a copy with gaps. Returns false if the copy has no state from which an order can begin.
  private func writeFromLaterState(_ logs: OpenLogs, _ described: DescribedValues?) throws -> Bool {
    guard let stored = try logs.read({ try StoredOrder(copy: logs, withState: !text) }) else { return false }
    try write(stored, after: stored.start, logs, stored.operations, described)
    try LeftOver.report(stored.gaps, fetchedBy: logs.wholeCopyCommand)
    return true
  }

  /// - Parameter isUnknown: whether the indexers are unknown, so that no position may be called final.
  private func write(
    _ order: any OrderedRecords, after start: SignedStart?, _ logs: OpenLogs, _ operations: OperationNames,
    _ described: DescribedValues?, isUnknown: Bool = false
  ) throws {
    Heap.keepToTheEnd(order)
    var output = OrderOutput(try form(), logs, operations, described, tail: tail, isUnknown: isUnknown)
    try output.begin(at: start, before: order)
    try output.write(order)
    try output.end()
  }

  private func form() throws -> OrderOutput.Form {
    guard text else { return .records(try StreamWriter(stream), decodes: decode || spec.isGiven) }
    return Output.standard().isBrief ? .list(hex: hex) : .text(hex: hex)
  }
}
