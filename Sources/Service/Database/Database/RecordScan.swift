package import CompactEncoding
package import Definitions
package import HyperDB
package import JSON

/// Collects one page of records in parts, between which a node answers its other callers.
///
/// A page ends at the limit of the query, at ``maximumPageSize``, or after ``maximumCheckCount`` records. So it can have
/// fewer records than were asked for, or none, although more follow. The scan holds nothing of the database.
package struct RecordScan: Sendable {
  package struct Page: Sendable {
    package let records: [Value]
    /// The last record that was checked; nil on the last page.
    package let last: Value?

    /// The reply to `list-C`.
    package func json(for query: RecordRange) throws -> JSON {
      var object = JSONObject([("records", .array(try records.map { try query.collection.json($0) }))])
      object["next"] = try last.map { try query.position(of: $0) }
      return .object(object)
    }
  }

  /// In bytes.
  package static let maximumPageSize = 512 << 10
  package static let maximumCheckCount = 10_000

  package private(set) var query: RecordRange
  private var records: [Value] = []
  private var last: Value?
  private var byteCount = 0
  /// How many more records may be checked.
  private var checksLeft: Int

  package init(_ query: RecordRange, maximumCheckCount: Int = maximumCheckCount) {
    (self.query, checksLeft) = (query, maximumCheckCount)
  }

  /// What it costs to check a record.
  package static func work(for record: Value) -> Int { 1 + record.roughSize >> 10 }

  /// - Parameter work: how much this part may do. A record takes one, and one more for each KiB of it.
  /// - Returns: the page; nil when the work is used up before.
  package mutating func advance(
    in database: HyperDB, work: inout Int, where isWanted: (Value) throws -> Bool = { _ in true }
  ) throws -> Page? {
    guard work > 0 else { return nil }
    if let last { query.continueAfter(last) }
    var found = try query.records(in: database)
    while let record = try found.next() {
      if records.count == query.limit || byteCount >= Self.maximumPageSize || checksLeft == 0 {
        return Page(records: records, last: last)
      }
      guard work > 0 else { return nil }
      let size = record.roughSize
      (checksLeft, work, last) = (checksLeft - 1, work - 1 - size >> 10, record)
      guard try isWanted(record) else { continue }
      records.append(record)
      byteCount += size
    }
    return Page(records: records, last: nil)
  }
}

extension Value {
  package var roughSize: Int {
    switch self {
    case .string(let text): 1 + text.utf8.count
    case .bytes(let bytes): 1 + bytes.count
    case .array(let items): items.reduce(1) { $0 + $1.roughSize }
    case .object(let record): record.values.reduce(1) { $0 + $1.roughSize }
    default: 2
    }
  }
}
