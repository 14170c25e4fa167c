import AutobaseClassic
import GraphDrawing
import HypercoreCrypto
import JSON
import RecordStream
import ToolKit

/// Writes an order as records of `hc-stream(5)` or as lines for people.
struct OrderOutput {
  enum Form {
    /// - Parameter decodes: whether the records of log entries get their operations and the names of their nodes.
    case records(StreamWriter, decodes: Bool)
    case text(hex: Bool)
  }

  private let form: Form
  private let logs: OpenLogs
  private var operations: OperationNames
  /// Whether the indexers are unknown, so that no position may be called final.
  private let isUnknown: Bool
  private var hasHeader = false

  init(_ form: Form, _ logs: OpenLogs, _ operations: OperationNames = OperationNames(), isUnknown: Bool = false) {
    (self.form, self.logs, self.operations, self.isUnknown) = (form, logs, operations, isUnknown)
  }

  mutating func write(_ order: any OrderedRecords) throws {
    switch form {
    case .records(let stream, let decodes): try write(order, to: stream, decodes: decodes)
    case .text(let hex): try writeText(order, hex: hex)
    }
  }

  /// Writes what a live order has changed, and passes it on at once.
  mutating func write(update: LiveOrder.Update) throws {
    guard case .records(let stream, _) = form else {
      if update.isTruncation { try Output.standard().line("\(update.start) truncate") }
      return try write(update)
    }
    if update.isTruncation { try stream.write(.truncate(StreamTruncate(length: update.start))) }
    try write(update)
    try stream.write(StreamOrder(length: update.count, indexedLength: update.indexedCount).record)
    try stream.flush()
    try Output.standard().flush()
  }

  func end() throws { if case .records(let stream, _) = form { try stream.end() } }

  private mutating func write(_ order: any OrderedRecords, to stream: StreamWriter, decodes: Bool) throws {
    for record in order.passed { try stream.write(record) }
    var others = order.others
    let nodes = decodes ? logs.names.nodes : [:]
    try order.forEach { place in
      guard var record = place.record else { return }
      if !others.isEmpty, let before = others.removeValue(forKey: place.node) {
        for record in before { try stream.write(record) }
      }
      record.index = place.index
      record.indexed = place.isIndexed
      if isUnknown { record.extra["indexersKnown"] = false }
      if decodes, let name = nodes[place.node.key] { record.extra["nodeName"] = .string(name) }
      if decodes, let operation = operation(at: place) { record.extra["operation"] = operation.json }
      try stream.write(.node(record))
    }
    // The remaining records preceded nodes without a position, or followed all nodes.
    for node in others.keys.sorted(by: { ($0.key, $0.length) < ($1.key, $1.length) }) {
      for record in others[node] ?? [] { try stream.write(record) }
    }
    for record in order.lastOthers { try stream.write(record) }
  }

  /// Writes one line per node: its position, whether it is final, the writer and length, the blocks left in its batch,
  /// and its value.
  private mutating func writeText(_ order: any OrderedRecords, hex: Bool) throws {
    let output = Output.standard()
    var table = Table(
      ("", .right), ("", .left), ("writer", .left), ("length", .right), ("batch", .right), ("value", .left))
    if hasHeader { table = Table(columns: [.right, .left, .left, .right, .right, .left]) }
    hasHeader = true
    table.widen(0, toFit: "\(max(order.count, 1) - 1)")
    for (column, title) in [(1, "indexed"), (2, "writer"), (3, "length"), (4, "batch")] {
      table.widen(column, toFit: title)
    }
    let names = logs.names.drawn(logs.inputs.map(\.key), hex: hex)
    try order.forEach { place in
      var value = place.value.map {
        Terminal.isText($0) ? SafeText.message(String(decoding: $0, as: UTF8.self)) : counted($0.count, "byte")
      }
      if let operation = operation(at: place) { value = DisplayText.code(operation.text) }
      table.add(
        "\(place.index)", place.isIndexed ? "indexed" : "tip",
        names.labels[place.node.key] ?? names.full(place.node.key),
        "\(place.node.length)", "\(place.batch)", value ?? "ack")
      try table.writeIfLarge(to: output)
    }
    try table.write(to: output)
    try output.flush()
  }

  private mutating func operation(at place: OrderPlace) -> ShownOperation? {
    operations.note(place.value, at: place.index)
    return operations(place.value)
  }
}
