import Autobase
import AutobaseClassic
import ByteCoding
import Conflicts
import JSON
import Registry

/// What people look for in single log entries of an order: the node that wrote them, their operations and outcomes.
final class EntryLabels {
  let names: WriterNames
  private let base: Autobase?
  private var isKnown = true
  private let open: () throws -> (OpenLogs, OperationNames)
  private let described: DescribedValues?
  private var opened: (logs: OpenLogs, operations: OperationNames, values: ValueDecoder)?

  /// - Parameters:
  ///   - base: the one that a node keeps in the store.
  ///   - open: called only if an operation is asked for.
  init(
    _ names: WriterNames, _ described: DescribedValues?, base: Autobase? = nil,
    open: @escaping () throws -> (OpenLogs, OperationNames)
  ) {
    self.names = names
    self.described = described
    self.base = base
    self.open = open
  }

  /// - Parameter place: that of a log entry in the order.
  convenience init(
    _ logs: OpenLogs, _ described: DescribedValues?, isKnown: Bool = true, place: @escaping (Checkout) -> Int?
  ) {
    self.init(logs.names, described) {
      var operations = OperationNames(after: logs.start?.view)
      try logs.read { operations.note(logs.inputs, place: place) }
      return (logs, operations)
    }
    self.isKnown = isKnown
  }

  private func source() throws -> (logs: OpenLogs, operations: OperationNames, values: ValueDecoder) {
    if let opened { return opened }
    let (logs, operations) = try open()
    let source = (logs, operations, try ValueDecoder(logs, described))
    opened = source
    return source
  }

  func logs() throws -> OpenLogs { try source().logs }

  /// Nil for a base that is no database.
  func definition() throws -> Definition? { try source().values.definition(source().operations) }

  /// Visits the atomic batches that begin before a place, and returns the database after them.
  @discardableResult
  func forEachBatch(
    of history: OrderHistory, before end: Int, _ body: ([OrderPlace], BatchEffect, any OrderEffects) throws -> Void
  ) throws -> DatabaseView {
    let logs = try source().logs
    let inputs = Dictionary(uniqueKeysWithValues: logs.inputs.map { ($0.key, $0) })
    return try logs.read {
      let effects: any OrderEffects =
        try base.flatMap { RecordedEffects($0, from: history.systemLength) } ?? ReplayedEffects(logs, isKnown: isKnown)
      var batch: [OrderPlace] = []
      for (index, entry) in history.entries.enumerated() {
        if index >= end, batch.isEmpty { break }
        let value = entry.valueLength == nil ? nil : inputs[entry.node.key]?.message(entry.node.length)?.value
        batch.append(
          OrderPlace(
            index: UInt64(index), isIndexed: index < history.indexedCount, node: entry.node, batch: entry.batch,
            value: value, record: nil))
        guard entry.batch <= 1 else { continue }
        try body(batch, effects.next(batch), effects)
        batch = []
      }
      return effects.view
    }
  }

  /// Those of the log entries that hold writes.
  func outcomes(of nodes: [Checkout], in history: OrderHistory) throws -> [Checkout: WriteOutcome] {
    let nodes = Set(try nodes.filter { try operation($0) != nil })
    guard let last = nodes.compactMap(history.position).max(), let definition = try definition() else { return [:] }
    var found: [Checkout: WriteOutcome] = [:]
    try forEachBatch(of: history, before: last + 1) { batch, effect, effects in
      guard batch.contains(where: { nodes.contains($0.node) }) else { return }
      found.merge(effects.outcomes(of: batch, effect, definition)) { $1 }
    }
    return found
  }

  /// Nil unless the log entry holds an operation that can be decoded.
  func operation(_ node: Checkout) throws -> ShownOperation? {
    let (logs, operations, values) = try source()
    return try values.operation(logs.inputs.first { $0.key == node.key }?.message(node.length)?.value, operations)
  }

  /// Adds the members `nodeName` and `operation` to the record of a log entry.
  func add(to object: inout JSONObject, of node: Checkout, withOperation: Bool = true) throws {
    if let name = names.nodes[node.key] { object["nodeName"] = .string(name) }
    if withOperation, let operation = try operation(node) { object["operation"] = operation.json }
  }
}
