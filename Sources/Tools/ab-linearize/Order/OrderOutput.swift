import Autobase
import AutobaseClassic
import Conflicts
import GraphDrawing
import Hypercore
import HypercoreCrypto
import JSON
import RecordStream
import StoreToolKit
import ToolKit

/// Writes an order as records of `hc-stream(5)` or as lines for people.
struct OrderOutput {
  enum Form {
    /// - Parameter decodes: whether the records of log entries get their operations, outcomes and the names of their nodes.
    case records(StreamWriter, decodes: Bool)
    case text(hex: Bool)
    /// The brief form of the text.
    case list(hex: Bool)
  }

  private let form: Form
  private let logs: OpenLogs
  private var operations: OperationNames
  private let described: DescribedValues?
  private var values: ValueDecoder?
  /// Whether the indexers are unknown, so that no position may be called final.
  private let isUnknown: Bool
  /// Whether a part of the text was written.
  private var hasHeader = false
  /// How many entries at the end of the first order are written; nil for all, and after that order.
  private var tail: UInt64?
  private var replayed: ReplayedEffects?
  private var list = EntryList()

  init(
    _ form: Form, _ logs: OpenLogs, _ operations: OperationNames, _ described: DescribedValues?, tail: UInt64?,
    isUnknown: Bool = false
  ) {
    (self.form, self.logs, self.operations, self.tail, self.isUnknown) = (form, logs, operations, tail, isUnknown)
    self.described = described
  }

  /// Records carry the state after which their places count. People are only told of it. Neither need it for a tail that
  /// begins later.
  func begin(at start: SignedStart?, before order: any OrderedRecords) throws {
    guard let start, firstIndex(in: order) == 0 else { return }
    if case .records(let stream, _) = form {
      try stream.write(start)
    } else {
      warnOfLateStart(at: start.ordered.system.length)
    }
  }

  private func firstIndex(in order: any OrderedRecords) -> UInt64 { order.count - min(order.count, tail ?? .max) }

  mutating func write(_ order: any OrderedRecords) throws {
    defer { tail = nil }
    switch form {
    case .records(let stream, let decodes): try write(order, to: stream, decodes: decodes)
    case .text(let hex): try writeText(order, hex: hex)
    case .list(let hex): try writeList(order, hex: hex)
    }
  }

  /// Writes what a live order has changed, and passes it on at once.
  mutating func write(update: LiveOrder.Update) throws {
    if update.start == 0 { replayed = nil }
    try replayed?.truncate(to: update.start)
    defer { replayed?.settle(update.indexedCount) }
    guard case .records(let stream, _) = form else {
      if update.isTruncation { try writeTruncation(at: update.start) }
      return try write(update)
    }
    if update.isTruncation { try stream.write(.truncate(StreamTruncate(length: update.start))) }
    try write(update)
    try stream.write(StreamOrder(length: update.count, indexedLength: update.indexedCount).record)
    try stream.flush()
    try Output.standard().flush()
  }

  private mutating func writeTruncation(at place: UInt64) throws {
    guard case .list = form else { return try Output.standard().line("\(place) truncate") }
    list.addTruncation(at: place)
  }

  func end() throws { if case .records(let stream, _) = form { try stream.end() } }

  private mutating func write(_ order: any OrderedRecords, to stream: StreamWriter, decodes: Bool) throws {
    for record in order.passed { try stream.write(record) }
    var others = order.others
    let nodes = decodes ? logs.names.nodes : [:]
    let isUnknown = isUnknown
    try forEach(in: order, decodes: decodes) { place, operation, outcome in
      guard var record = place.record else { return }
      if !others.isEmpty, let before = others.removeValue(forKey: place.node) {
        for record in before { try stream.write(record) }
      }
      record.index = place.index
      record.indexed = place.isIndexed
      if isUnknown { record.extra["indexersKnown"] = false }
      if decodes, let name = nodes[place.node.key] { record.extra["nodeName"] = .string(name) }
      if let operation { record.extra["operation"] = operation.json }
      outcome?.add(to: &record.extra)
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
    try forEach(in: order, decodes: true) { place, operation, outcome in
      var value = place.value.map {
        Terminal.isText($0) ? SafeText.message(String(decoding: $0, as: UTF8.self)) : counted($0.count, "byte")
      }
      if let operation {
        let remark = outcome.flatMap { $0.kind == .applied ? nil : $0.kind == .unknown ? "outcome unknown" : $0.text }
        value = DisplayText.code(operation.text) + (remark.map { "  (\($0))" } ?? "")
      }
      table.add(
        "\(place.index)", place.isIndexed ? "indexed" : "tip",
        names.labels[place.node.key] ?? names.full(place.node.key),
        "\(place.node.length)", "\(place.batch)", value ?? "ack")
      try table.writeIfLarge(to: output)
    }
    try table.write(to: output)
    try output.flush()
  }

  private mutating func writeList(_ order: any OrderedRecords, hex: Bool) throws {
    let names = logs.names.shown(logs.inputs.map(\.key), hex: hex, isBrief: true)
    var list = list
    defer { self.list = list }
    // The first lines of a live order leave room for the numbers to grow, and later lines use that room.
    let isFirstUpdate = order is LiveOrder.Update && !hasHeader
    let growth: UInt64 = isFirstUpdate ? 1000 : 1
    hasHeader = true
    let newest = try logs.read { logs.inputs.map { Checkout(key: $0.key, length: max($0.length, 1) * growth) } }
    list.reserve(place: order.count * growth, entries: newest.map { names($0) })
    let values = try decoder()
    let isDatabase = values.definition(operations) != nil
    try forEach(in: order, decodes: true) { place, operation, outcome in
      let text =
        operation.map { OperationText($0, names).summary }
        ?? place.value.map { ValueDecoder.description(ofUndecoded: $0, inDatabase: isDatabase) }
        ?? (place.isVote ? "vote" : "ack")
      try list.add(names(place.node), at: place.index, isIndexed: place.isIndexed, text, outcome)
    }
    try list.flush()
  }

  private mutating func decoder() throws -> ValueDecoder {
    try values?.renew()
    let decoder = try values ?? ValueDecoder(logs, described)
    values = decoder
    return decoder
  }

  private mutating func forEach(
    in order: any OrderedRecords, decodes: Bool, _ body: (OrderPlace, ShownOperation?, WriteOutcome?) throws -> Void
  ) throws {
    let first = firstIndex(in: order)
    guard decodes else { return try order.forEach { if $0.index >= first { try body($0, nil, nil) } } }
    let stored = order as? StoredOrder
    let values = try decoder()
    if stored?.isCopy != false, replayed == nil, described == nil {
      (replayed, operations) = (try ReplayedEffects(logs, isKnown: !isUnknown), OperationNames(after: logs.start?.view))
    }
    let effects: (any OrderEffects)? = stored?.effects ?? replayed
    var batch: [OrderPlace] = []
    try order.forEach { place in
      operations.note(place.value, at: place.index)
      batch.append(place)
      guard place.batch <= 1 else { return }
      var outcomes: [Checkout: WriteOutcome] = [:]
      // The effects get every batch, since later values may show that the base is a database.
      if let effects, let definition = operations.definition {
        outcomes = try logs.read { effects.outcomes(of: batch, effects.next(batch), definition) }
      }
      for place in batch where place.index >= first {
        let operation = try values.operation(place.value, operations)
        let hasOutcome = values.definition(operations) != nil
        try body(place, operation, hasOutcome ? outcomes[place.node] : nil)
      }
      batch = []
    }
    for place in batch where place.index >= first { try body(place, values.operation(place.value, operations), nil) }
  }
}
