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
      let inputs = Dictionary(uniqueKeysWithValues: logs.inputs.map { ($0.key, $0) })
      var sources: [Fixed32: Source] = [:]
      for key in outline.writers {
        guard let log = try inputs[key] ?? logs.log(key) else { continue }
        sources[key] = Source(log: log, fork: log.fork)
      }
      let cores = logs.inputs.map { StreamRecord.core(logs.record($0.key, length: $0.length, fork: $0.fork)) }
      return (start, outline, sources, cores, OperationNames(base), RecordedEffects(base, from: outline.systemLength))
    }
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
