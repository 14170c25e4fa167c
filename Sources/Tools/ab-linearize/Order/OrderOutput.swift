import Autobase
import ByteCoding
import JSON
import RecordStream
import ToolKit

/// Writes an order as records of `hc-stream(5)` or as lines for people.
struct OrderOutput {
  let order: any OrderedRecords
  /// Whether the indexers are unknown, so that no position may be called final.
  let isUnknown: Bool
  let keyText: (Fixed32) -> String

  func writeRecords(_ options: StreamOptions) throws {
    let stream = try StreamWriter(options)
    for record in order.passed { try stream.write(record) }
    var others = order.others
    try order.forEach { place in
      guard var record = place.record else { return }
      if !others.isEmpty, let before = others.removeValue(forKey: place.node) {
        for record in before { try stream.write(record) }
      }
      record.index = place.index
      record.indexed = place.isIndexed
      if isUnknown { record.extra["indexersKnown"] = false }
      try stream.write(.node(record))
    }
    // The remaining records preceded nodes without a position, or followed all nodes.
    for node in others.keys.sorted(by: { ($0.key, $0.length) < ($1.key, $1.length) }) {
      for record in others[node] ?? [] { try stream.write(record) }
    }
    for record in order.lastOthers { try stream.write(record) }
    try stream.end()
  }

  /// Writes one line per node: its position, whether it is final, the writer and length, the blocks left in its batch,
  /// and its value.
  func writeText() throws {
    let output = Output.standard()
    var table = Table(
      ("", .right), ("", .left), ("writer", .left), ("length", .right), ("batch", .right), ("value", .left))
    table.widen(0, toFit: "\(max(order.count, 1) - 1)")
    try order.forEach { place in
      let value = place.value.map {
        Terminal.isText($0) ? Messages.escape(String(decoding: $0, as: UTF8.self)) : counted($0.count, "byte")
      }
      table.add(
        "\(place.index)", place.isIndexed ? "indexed" : "tip", keyText(place.node.key), "\(place.node.length)",
        "\(place.batch)", value ?? "ack")
      try table.writeIfLarge(to: output)
    }
    try table.write(to: output)
    try output.flush()
  }
}
