import AutobaseClassic
import ByteCoding
import JSON
import RecordStream
import ToolKit

/// Writes a linearized view after each update, as records of `hc-stream(5)` or as lines with its values.
final class ViewOutput {
  private let name: String
  private let core: Fixed32?
  private let unwrap: Bool
  private let status: Bool
  private let lines = Output.standard()
  private let records: StreamWriter?
  private let clocks = ClockWriter()

  init(name: String, core: Fixed32?, _ options: RecordOutputOptions, unwrap: Bool, status: Bool) throws {
    self.name = name
    self.core = core
    self.unwrap = unwrap
    self.status = status
    records = options.text ? nil : try StreamWriter(lines, framing: options.stream.framing)
  }

  /// Writes the changes of an update.
  ///
  /// - Parameter known: the number of blocks that the reader of the output already has; nil when nothing was written
  ///   yet.
  func write(_ view: ViewSnapshot, _ update: ViewStatus, known: UInt64?, _ logs: OpenLogs) throws {
    let kept = known.map { $0 - min(update.removed, $0) } ?? 0
    let isNews = known == nil || kept != known || kept != view.length
    guard isNews else { return }
    if let records {
      try records.write(.view(state(view, update)))
      if let known, kept < known, !status { try records.write(.truncate(StreamTruncate(view: name, length: kept))) }
    } else if status {
      try lines.line("added \(update.added), removed \(update.removed), length \(view.length)")
    } else if let known, kept < known {
      try lines.flush()
      Messages.warning(
        "the order has changed, so the values printed after the first "
          + "\(counted(kept, "block")) of the view are no longer valid")
    }
    if !status { try writeBlocks(view, from: kept, logs) }
    try records?.flush()
    try lines.flush()
  }

  private func state(_ view: ViewSnapshot, _ update: ViewStatus) -> StreamView {
    var record = StreamView(view: name, core: core, length: view.length)
    record.extra["added"] = .integer(Int64(clamping: update.added))
    record.extra["removed"] = .integer(Int64(clamping: update.removed))
    return record
  }

  private func writeBlocks(_ view: ViewSnapshot, from start: UInt64, _ logs: OpenLogs) throws {
    var next = start
    while next < view.length {
      // Write nodes outside of the transaction, since writing may wait for the reader of the output.
      let nodes: Portion<OutputNode> = try logs.read {
        try view.reading {
          var seq = next
          return Portion(limit: 256) {
            guard seq < view.length else { return nil }
            defer { seq += 1 }
            return try view.node(at: seq)
          }
        }
      }
      try nodes.forEach { node in
        if let records {
          try records.write(.append(block(node, at: next)))
        } else {
          try lines.writeData(node.value)
          try lines.line()
        }
        next += 1
      }
    }
  }

  private func block(_ node: OutputNode, at seq: UInt64) -> StreamAppend {
    var record = StreamAppend(view: name, seq: seq, value: node.value)
    guard !unwrap else { return record }
    record.extra["change"] = clocks.key(node.change)
    record.extra["batch"] = .integer(Int64(clamping: node.batch.rest + 1))
    record.extra["clock"] = clocks.json(node.clock)
    record.extra["operations"] = .integer(Int64(clamping: node.operations))
    return record
  }

  func end() throws {
    try records?.end()
    try lines.flush()
  }
}
