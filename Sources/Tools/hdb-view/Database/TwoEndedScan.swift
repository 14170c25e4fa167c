import CompactEncoding
import Definitions
import HyperDB
import IndexEncoder
import Pipelines
import ToolKit

/// Reads all records of a collection, in no certain order.
///
/// Fetching and checking blocks takes most of the time. So in a long collection, a second thread reads from the end,
/// through its own connection to the store, until it meets the first one.
struct TwoEndedScan {
  let opened: OpenView
  let reading: Reading
  /// Opens the same view once more; nil to read with one thread, in the order of the keys.
  var reopen: (() throws -> OpenView)?

  private struct Progress {
    /// The last record that was handed on from the start, and from the end.
    var last: [Value?] = [.none, .none]
    var isDone = false
  }

  private static let portionSize = 500
  /// Reading this many portions takes about as long as opening the view.
  private static let portionsAlone = 4

  /// - Parameter body: runs on either thread, one call at a time. It gets a record, and whether that was read from the end.
  func forEach(in entry: SpecificationEntry, _ body: @escaping (Value, Bool) throws -> Void) throws {
    let progress = Monitor(Progress())
    var (second, count) = (Pipeline<Void>?.none, 0)
    try read(entry, fromEnd: false, progress, body) {
      count += 1
      guard count == Self.portionsAlone, let reopen else { return }
      guard let hash = try? opened.read({ try reading.state.treeHash(at: reading.length) }) else { return }
      second = Pipeline { [length = reading.length] in
        // Unsigned blocks may have been replaced meanwhile. Then the first thread goes on alone.
        guard let other = try? reopen(), let same = try? other.reading(at: .number(length)),
          (try? other.read { try same.state.treeHash(at: length) }) == hash
        else { return }
        try TwoEndedScan(opened: other, reading: same).read(entry, fromEnd: true, progress, body) {}
      }
      try second?.submit(())
    }
    try second?.drain()
  }

  private func read(
    _ entry: SpecificationEntry, fromEnd: Bool, _ progress: Monitor<Progress>, _ body: (Value, Bool) throws -> Void,
    afterPortion: () throws -> Void
  ) throws {
    // An error ends the other thread, too.
    defer { progress.change { $0.isDone = true } }
    let (key, side) = (try reading.specification.records(of: entry).key, fromEnd ? 1 : 0)
    var records = try opened.read { try reading.database.find(entry.name, reverse: fromEnd) }
    while true {
      let portion = try opened.read {
        let portion = Portion(limit: Self.portionSize) { try records.next() }
        if let failure = portion.failure { throw failure }
        return portion.elements
      }
      let isDone = try progress.change { progress in
        if progress.isDone { return true }
        // Stays so if `body` throws.
        progress.isDone = true
        let reached = progress.last[1 - side].map { record in key.map { $0.value(in: record) } }
        for record in portion {
          if let reached, zip(key, reached).allSatisfy({ $0.value(in: record) == $1 }) { return true }
          try body(record, fromEnd)
        }
        (progress.last[side], progress.isDone) = (portion.last, portion.isEmpty)
        return portion.isEmpty
      }
      if isDone { return }
      try afterPortion()
    }
  }
}
