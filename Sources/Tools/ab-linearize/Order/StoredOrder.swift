import Autobase
import AutobaseClassic
import ByteCoding
import Corestore
import Hypercore
import RecordStream
import Registry
import StoreToolKit
import ToolKit

/// The order of a base in a store.
///
/// The places are found in one transaction. The blocks are read afterwards, a few in each transaction: writing them may
/// wait for the reader of the output, and a long transaction would keep SQLite from reclaiming its write-ahead log.
struct StoredOrder: OrderedRecords {
  /// A writer's log, and its fork when the places were found.
  private struct Source {
    let log: any CausalLog
    let fork: UInt64
  }

  private static let stepCount = 1024
  private static let stepByteCount = 4 << 20

  let logs: OpenLogs
  let operations: OperationNames
  let effects: RecordedEffects?
  let start: SignedStart?
  /// Whether the store has only copies of the logs, and so no record of what each log entry has done.
  private(set) var isCopy = false
  private let outline: OrderOutline
  private let sources: [Fixed32: Source]
  let passed: [StreamRecord]
  var others: [Checkout: [StreamRecord]] { [:] }
  var lastOthers: [StreamRecord] { [] }
  var count: UInt64 { outline.count }
  var gaps: [NodeOrder.Gap] { outline.gaps }

  /// - Parameter withState: whether an order that lacks its beginning gets a ``start``.
  init(_ options: LogSources, in store: Corestore, withState: Bool) throws {
    let logs = try OpenLogs(options, in: store)
    self.logs = logs
    (start, outline, sources, passed, operations, effects) = try store.read {
      let base = try options.base.open(store)
      var (start, outline) = (SignedStart?.none, try base.orderOutline())
      if withState, outline.systemLength > 0 {
        do { start = try base.signedStart(view: RegistryView.name) } catch LogError.blockNotAvailable {
          // The order is still of use to people, and `hdb-view apply` refuses it by its first entry.
          if outline.count == 0 { throw ToolError.startIsMissing }
          Messages.warning(ToolError.startIsMissing.message)
        }
      }
      if let length = start?.ordered.system.length, length < outline.systemLength {
        outline = try base.orderOutline(of: base.writers(), after: length)
      }
      warnOfLateStart(at: outline.systemLength)
      let effects = RecordedEffects(base, from: outline.systemLength)
      return (start, outline, try Self.sources(outline, logs), Self.cores(logs), OperationNames(base), effects)
    }
  }

  /// The order of a copy with gaps; nil if the copy has no state from which an order can begin. Call it while reading.
  ///
  /// - Parameter withState: as above.
  init?(copy logs: OpenLogs, withState: Bool) throws {
    guard var late = try LateCopy(logs) else { return nil }
    try late.findState()
    let outline = try late.explaining(late.order.outline)
    late.warnOfStart()
    try late.warnOfDoubts()
    self.logs = logs
    self.outline = outline
    operations = OperationNames(after: logs.start?.view)
    effects = nil
    start = withState ? logs.start : nil
    sources = try Self.sources(outline, logs)
    passed = Self.cores(logs)
    isCopy = true
  }

  private static func sources(_ outline: OrderOutline, _ logs: OpenLogs) throws -> [Fixed32: Source] {
    let inputs = Dictionary(uniqueKeysWithValues: logs.inputs.map { ($0.key, $0) })
    var sources: [Fixed32: Source] = [:]
    for key in outline.writers {
      guard let log = try inputs[key] ?? logs.log(key) else { continue }
      sources[key] = Source(log: log, fork: log.fork)
    }
    return sources
  }

  private static func cores(_ logs: OpenLogs) -> [StreamRecord] {
    logs.inputs.map { .core(logs.record($0.key, length: $0.length, fork: $0.fork)) }
  }

  func forEach(_ body: (OrderPlace) throws -> Void) throws {
    var nodes = outline.nodes.enumerated().makeIterator()
    while true {
      let places: Portion<OrderPlace> = try logs.read {
        Portion(limit: Self.stepCount, byteLimit: Self.stepByteCount, byteCount: { $0.record?.block.count ?? 0 }) {
          guard let (index, node) = nodes.next() else { return nil }
          let record = try record(node)
          return OrderPlace(
            index: UInt64(index), isIndexed: index < outline.indexedCount, node: node, batch: record.batch,
            value: record.value, record: record)
        }
      }
      if places.isEnd { return }
      try places.forEach(body)
    }
  }

  private func record(_ node: Checkout) throws -> StreamNode {
    let seq = node.length - 1
    do {
      guard let source = sources[node.key] else { throw LogError.blockNotAvailable(index: seq, length: 0) }
      guard source.log.fork == source.fork else { throw LogTruncated(name: logs.text(node.key)) }
      let block = try source.log.block(at: seq)
      return StreamNode(
        core: node.key, seq: seq, fork: source.fork, block: block, message: try OplogMessage(decoding: block))
    } catch LogError.blockNotAvailable(_, let length) {
      throw ClassicError.unavailable(key: node.key, seq: seq, length: length).toolError(logs.text)
    }
  }
}
