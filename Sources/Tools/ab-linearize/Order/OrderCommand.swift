import ArgumentParser
import Autobase
import ByteCoding
import HypercoreCrypto
import RecordStream
import StoreToolKit
import ToolKit

struct OrderCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "order", abstract: "Write the entries of several logs in their order.")

  @OptionGroup var sources: LogSources

  @Option(
    name: .customLong("indexer"),
    help: ArgumentHelp("A writer whose log entries are votes; repeatable, in order.", valueName: "log"))
  var indexer: [LogReference] = []

  @OptionGroup var stream: StreamOptions

  @Flag(name: .customLong("text"), help: "Write lines for people instead of records.")
  var text = false

  @Flag(name: .customLong("hex"), help: "With --text: write keys in hex instead of z-base-32.")
  var hex = false

  @Argument(help: "The logs, by name or key (default: all writers of the base).")
  var log: [LogReference] = []

  func validate() throws {
    if text, stream.frames { throw ValidationError("only one of --text and --frames can be given") }
  }

  func run() throws {
    Heap.growsInLargeSteps()
    let opened = log.isEmpty && indexer.isEmpty ? try sources.openBase() : nil
    if let opened, opened.isKept {
      let stored = try StoredOrder(sources, in: opened.store)
      try write(stored)
      return try LeftOver.report(stored.gaps)
    }
    let (input, logs) = try OrderInput.read(sources, log, in: opened?.store)
    let indexers = try indexer.isEmpty ? input.indexers(logs) : KnownIndexers.named(indexer, among: logs)
    let epochs = indexers.epochs
    let order =
      try epochs.count == 1
      ? NodeOrder(input.logs, indexers: epochs[0].indexers) : NodeOrder(OrderHistory(input.logs, epochs: epochs))
    indexers.warn()
    try write(CollectedOrder(order: order, input: input), isUnknown: indexers.isUnknown)
    try LeftOver.report(order.gaps, unfinished: input.unfinished)
  }

  /// - Parameter isUnknown: whether the indexers are unknown, so that no position may be called final.
  private func write(_ order: any OrderedRecords, isUnknown: Bool = false) throws {
    Heap.keepToTheEnd(order)
    let output = OrderOutput(
      order: order, isUnknown: isUnknown, keyText: hex ? { $0.description } : { KeyIdentifier.encode($0) })
    try text ? output.writeText() : output.writeRecords(stream)
  }
}
