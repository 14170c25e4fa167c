import CompactEncoding
import Hyperbee
import IndexEncoder
import JSON
import ToolKit

/// Writes entries of a view's B-tree as they are, with keys and values in hex.
struct RawWriter {
  private let opened: OpenView
  private let options: OutputOptions
  private let output = Output.standard()

  init(_ opened: OpenView, _ options: OutputOptions) { (self.opened, self.options) = (opened, options) }

  /// - Parameter operation: `put` or `del`, for a change.
  func write(_ entry: Hyperbee.Entry, operation: String? = nil) throws {
    guard options.json else {
      return try output.line("\(entry.sequence) \(operation.map { $0 + " " } ?? "")\(text(entry))")
    }
    var object = JSONObject([("seq", .integer(Int64(entry.sequence)))])
    if let operation { object["op"] = .string(operation) }
    (object["key"], object["value"]) = (.string(Hex.encode(entry.key)), value(entry))
    try output.line(.object(object))
  }

  /// Writes the changes in some blocks, and returns their number.
  @discardableResult
  func writeChanges(of state: ViewState, in blocks: Range<UInt64>, reverse: Bool = false, limit: Int?) throws -> Int {
    var count = 0
    var changes = try opened.read {
      try Hyperbee(state.log).history(
        Bounds(gte: Int64(max(1, blocks.lowerBound)), lt: Int64(blocks.upperBound)), reverse: reverse, limit: limit)
    }
    try opened.forEach({ try changes.next() }) {
      count += 1
      try write($0.entry, operation: $0.kind.rawValue)
    }
    try flush()
    return count
  }

  /// Writes the entries that differ between two lengths, and returns whether there are any.
  func writeDifferences(of state: ViewState, from left: UInt64, to right: UInt64) throws -> Bool {
    var differs = false
    var differences = try opened.read { try Hyperbee(state.log).at(left).diff(right) }
    try opened.forEach({ try differences.next() }) { difference in
      guard let entry = difference.left ?? difference.right else { return }
      differs = true
      if options.json {
        return try output.line([
          "key": .string(Hex.encode(entry.key)), "before": value(difference.left), "after": value(difference.right),
        ])
      }
      if let entry = difference.left { try output.line("- " + text(entry)) }
      if let entry = difference.right { try output.line("+ " + text(entry)) }
    }
    try flush()
    return differs
  }

  func flush() throws { try output.flush() }

  private func value(_ entry: Hyperbee.Entry?) -> JSON { entry?.value.map { .string(Hex.encode($0)) } ?? .null }

  private func text(_ entry: Hyperbee.Entry) -> String {
    "\(Hex.encode(entry.key)) \(entry.value.map { Hex.encode($0) } ?? "-")"
  }
}
