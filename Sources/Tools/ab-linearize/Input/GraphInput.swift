import ArgumentParser
import Autobase
import AutobaseClassic
import ByteCoding
import Corestore
import Hypercore
import StoreToolKit
import ToolKit

/// The options that select an order to draw or explain: that of a base in a store, or that of logs given by name, from
/// a pipe or from archives.
///
/// Oplogs are ordered by votes, as in `order`. Classic inputs, and all inputs with `--causal`, are in the order of
/// views: that of the causal stream, oldest node first.
struct GraphInput: ParsableArguments {
  @OptionGroup var inputs: BaseInputs
  @OptionGroup var spec: SpecOptions

  @Option(
    name: .customLong("indexer"),
    help: ArgumentHelp(
      "Treat the writer of this log as an indexer, so that its log entries count as votes. Repeat "
        + "the option for each indexer, in order. Requires --input or piped logs.", valueName: "log"
    ))
  var indexer: [LogReference] = []

  @Flag(
    name: .customLong("causal"),
    help: "Use the classic Autobase's causal order, as `view` does, even if the base has indexers.")
  var causal = false

  @Option(
    name: .customLong("clock"),
    help: ArgumentHelp(
      "In the causal order: end the order at these log entries instead of "
        + "the newest ones. Write LOG:LENGTH[,LOG:LENGTH…].",
      valueName: "clock"))
  var clock: ClockArgument?

  private var sources: LogSources { inputs.sources }

  func validate() throws {
    if sources.isOfBase, sources.base.base == nil, !indexer.isEmpty {
      throw ValidationError(
        "--indexer needs --stdin or --input, because a base in a store already records its indexers")
    }
    if causal, !indexer.isEmpty {
      throw ValidationError("--indexer cannot be combined with --causal, because the causal order does not use votes")
    }
  }

  /// Opens the logs, and computes the order by votes if it is needed.
  ///
  /// - Parameter keptBytes: the number of bytes kept of each value.
  func order(keptBytes: Int, warnsOfStart: Bool = true) throws -> DrawnOrder {
    let described = try spec.read()
    let opened = causal ? nil : try sources.openBase()
    if let opened, opened.isKept {
      try refuseCausalOptions()
      return try baseHistory(opened.store, described, keptBytes)
    }
    let logs = try OpenLogs(sources, in: opened?.store, findsBase: !causal)
    return try logs.naming {
      let mayBeginLater = !causal && indexer.isEmpty
      if mayBeginLater, logs.copiedBase?.hasGaps == true,
        let late = try lateHistory(logs, described, keptBytes, warnsOfStart: warnsOfStart)
      {
        return late
      }
      let hasClassic = try logs.read { try logs.start == nil && logs.inputs.contains(where: isClassic) }
      guard causal || hasClassic && indexer.isEmpty else {
        try refuseCausalOptions()
        let (order, indexers) = try logs.read {
          try hasClassic ? mixedHistory(logs, keptBytes) : oplogHistory(logs, keptBytes)
        }
        if mayBeginLater, case .hidden = indexers,
          let late = try lateHistory(logs, described, keptBytes, warnsOfStart: warnsOfStart)
        {
          return late
        }
        indexers.warn(logs)
        if warnsOfStart { warnOfLateStart(at: order.systemLength) }
        let labels = EntryLabels(logs, described, isKnown: !indexers.isUnknown, place: order.position)
        return .history(order, isKnown: !indexers.isUnknown, labels: labels)
      }
      let base = ClassicAutobase(inputs: logs.inputs)
      try logs.read { try inputs.applyFreezes(to: base, logs) }
      return .causal(logs, base, try clock.map(logs.clock), labels: EntryLabels(logs, described) { _ in nil })
    }
  }

  /// The order of a copy with gaps; nil if the copy has no state from which an order can begin.
  private func lateHistory(
    _ logs: OpenLogs, _ described: DescribedValues?, _ keptBytes: Int, warnsOfStart: Bool
  ) throws -> DrawnOrder? {
    try logs.read {
      guard var late = try LateCopy(logs) else { return nil }
      try refuseCausalOptions()
      try late.findState()
      let order = try late.explaining { try late.order.history(keptBytes: keptBytes) }
      if warnsOfStart { late.warnOfStart() }
      try late.warnOfDoubts()
      return .history(order, isKnown: true, labels: EntryLabels(logs, described, place: order.position))
    }
  }

  private func refuseCausalOptions() throws {
    guard clock != nil || !inputs.freeze.isEmpty else { return }
    throw ToolError(.usage, "--clock and --freeze work only in the causal order", hint: "add --causal")
  }

  private func isClassic(_ log: any CausalLog) throws -> Bool {
    guard log.length > 0 else { return false }
    do {
      let format = NodeFormat.detect(firstBlock: try log.block(at: 0))?.format
      return format == .alpha8 || format == .alpha9
    } catch LogError.blockNotAvailable(let seq, let length) {
      throw ClassicError.unavailable(key: log.key, seq: seq, length: length)
    }
  }

  private func baseHistory(_ store: Corestore, _ described: DescribedValues?, _ keptBytes: Int) throws -> DrawnOrder {
    try store.read {
      let base = try sources.base.open(store)
      let labels = EntryLabels(try WriterNames(store), described, base: base) {
        (try OpenLogs(sources, in: store), OperationNames(base))
      }
      return .history(try base.drawnHistory(keptBytes), isKnown: true, labels: labels)
    }
  }

  /// The order of oplogs, whose messages are read on demand.
  private func oplogHistory(_ logs: OpenLogs, _ keptBytes: Int) throws -> (OrderHistory, KnownIndexers) {
    var keys = SystemKeys()
    func history(_ epochs: [IndexerEpoch]) throws -> OrderHistory {
      if let late = try logs.lateHistory(epochs, keptBytes: keptBytes) { return late }
      var inputs: [Fixed32: any CausalLog] = [:]
      for log in logs.inputs { inputs[log.key] = log }
      return try OrderHistory(
        logs.inputs.map { Checkout(key: $0.key, length: $0.length) }, epochs: epochs, keptBytes: keptBytes
      ) { node in
        guard let block = try inputs[node.key]?.block(at: node.length - 1) else {
          throw LogError.blockNotAvailable(index: node.length - 1, length: 0)
        }
        let message = try decode(node.key, block, Int(node.length) - 1, logs)
        keys.note(message, of: node.key)
        return message
      }
    }
    guard indexer.isEmpty else {
      let named = try KnownIndexers.named(indexer, among: logs)
      let order = try history(named.epochs)
      let found = try named.completed(by: IndexerSearch(logs: logs, systemKeys: keys))
      return (found.epochs == named.epochs ? order : try history(found.epochs), found)
    }
    // Usually the bootstrap writer is the only indexer. Ordering with it reads all messages, which the search needs
    // anyway.
    let first = try IndexerSearch(logs: logs, systemKeys: keys).bootstrap.map { [IndexerEpoch(indexers: [$0])] }
    let order = try history(first ?? KnownIndexers.nobody.epochs)
    let found = try IndexerSearch(logs: logs, systemKeys: keys).find()
    return (found.epochs == first ? order : try history(found.epochs), found)
  }

  /// The order by votes when some inputs are classic and `--indexer` is given.
  private func mixedHistory(_ logs: OpenLogs, _ keptBytes: Int) throws -> (OrderHistory, KnownIndexers) {
    var classic = ClassicHistory()
    var messages: [WriterMessages] = []
    for log in logs.inputs {
      let blocks = try (0..<log.length).map { try log.block(at: $0) }
      if try isClassic(log) {
        try classic.add(KeyedMemoryLog(key: log.key, blocks))
      } else {
        messages.append(
          WriterMessages(key: log.key, messages: try blocks.enumerated().map { try decode(log.key, $1, $0, logs) }))
      }
    }
    for log in logs.inputs {
      let list = classic[log.key].map { node in
        OplogMessage(heads: classic.heads(of: node), batch: node.batch.rest + 1, value: node.value)
      }
      if !list.isEmpty { messages.append(WriterMessages(key: log.key, messages: list)) }
    }
    let named = try KnownIndexers.named(indexer, among: logs)
    return (try OrderHistory(messages, epochs: named.epochs, keptBytes: keptBytes), named)
  }

  private func decode(_ key: Fixed32, _ block: [UInt8], _ seq: Int, _ logs: OpenLogs) throws -> OplogMessage {
    do {
      return try OplogMessage(decoding: block)
    } catch {
      throw UnreadMessage(
        log: logs.text(key), seq: UInt64(seq), block: block, error, isDecrypted: logs.encryption != nil)
    }
  }
}

enum DrawnOrder {
  /// The order by votes, whether the indexers are known, and the labels of its log entries.
  case history(OrderHistory, isKnown: Bool, labels: EntryLabels)
  /// The order of the causal stream, which starts at a clock or else at the newest nodes.
  case causal(OpenLogs, ClassicAutobase, CausalClock?, labels: EntryLabels)
}
