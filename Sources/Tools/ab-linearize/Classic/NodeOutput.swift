import AutobaseClassic
import ByteCoding
import Hypercore
import HypercoreCrypto
import JSON
import RecordStream
import StoreToolKit
import ToolKit

/// Writes the nodes of a causal stream or a read stream, as records of `hc-stream(5)` or as lines for people.
final class NodeOutput {
  private let logs: OpenLogs
  private let options: RecordOutputOptions
  private let lines: Output
  private let records: StreamWriter?
  private let clocks = ClockWriter()
  private var sources: [Fixed32: (log: any CausalLog, format: NodeFormat?)] = [:]
  /// The number of times that each input had been truncated when reading began.
  private var epochs: [Fixed32: UInt64] = [:]
  private var labels: [Fixed32: String] = [:]
  private var labelWidth = 0

  init(_ logs: OpenLogs, _ options: RecordOutputOptions) throws {
    self.logs = logs
    self.options = options
    lines = Output.standard()
    records = options.text ? nil : try StreamWriter(lines, framing: options.stream.framing)
    for log in logs.inputs { epochs[log.key] = log.epoch }
  }

  enum Item {
    case record(StreamNode)
    case line(String)
  }

  /// Reads a node's block and converts the node to its output form.
  ///
  /// - Parameter place: the node's position in the causal order, if known.
  func item(_ node: InputNode, place: CausalNode? = nil) throws -> Item {
    records == nil ? .line(line(node)) : .record(try record(node, place))
  }

  func write(_ item: Item) throws {
    switch item {
    case .record(let record): try records?.write(.node(record))
    case .line(let line):
      try lines.line(lines.briefWidth.map { BriefText.cut(SafeText.terminal(line), to: $0) } ?? line)
    }
  }

  private func record(_ node: InputNode, _ place: CausalNode?) throws -> StreamNode {
    guard let (log, format) = try source(node.key) else { throw ClassicError.notAnInput(node.key) }
    // The node was decoded earlier, and its block is read only now. After a truncation it could be a different block.
    guard epochs[node.key] == log.epoch else { throw ClassicError.truncated(key: node.key) }
    let block = try log.block(at: node.seq)
    var record: StreamNode
    if format == .v7 {
      record = try StreamNode(core: node.key, seq: node.seq, fork: log.fork, block: block)
    } else {
      let heads = node.clock.entries.filter { $0.key != node.key }
      record = StreamNode(
        core: node.key, seq: node.seq, fork: log.fork, block: block,
        heads: heads.map { Checkout(key: $0.key, length: $0.seq + 1) }, batch: node.batch.rest + 1,
        value: node.value, optimistic: false)
    }
    record.extra["clock"] = clocks.json(node.clock)
    if let place {
      record.extra["prefix"] = clocks.json(place.clock)
      record.extra["operations"] = .integer(Int64(clamping: place.operations))
    }
    return record
  }

  private func source(_ key: Fixed32) throws -> (log: any CausalLog, format: NodeFormat?)? {
    if let source = sources[key] { return source }
    guard let log = logs.inputs.first(where: { $0.key == key }) else { return nil }
    if epochs[key] == nil { epochs[key] = log.epoch }
    sources[key] = (log, NodeFormat.detect(firstBlock: try log.block(at: 0))?.format)
    return sources[key]
  }

  /// A line with the writer, the length and the value.
  private func line(_ node: InputNode) -> String {
    let value = node.value.map {
      Terminal.isText($0) ? SafeText.line(String(decoding: $0, as: UTF8.self)) : counted($0.count, "byte")
    }
    let name = "\(label(node.key)):\(node.seq + 1)"
    labelWidth = max(labelWidth, name.count)
    return name + String(repeating: " ", count: labelWidth - name.count + 2) + (value ?? "(no value)")
  }

  private func label(_ key: Fixed32) -> String {
    if let label = labels[key] { return label }
    let label = logs.label(key, hex: options.hex)
    labels[key] = label
    return label
  }

  func flush() throws {
    try records?.flush()
    try lines.flush()
  }

  func end() throws {
    try records?.end()
    try lines.flush()
  }
}
