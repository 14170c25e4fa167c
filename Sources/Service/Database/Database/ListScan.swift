package import CompactEncoding
package import Definitions
package import HyperDB
package import JSON

/// Finds the answer to a list in parts, between which the node answers its other callers.
package protocol ListScan: Sendable {
  /// - Parameter work: how much this part may do, in the unit of ``RecordScan``.
  /// - Returns: the answer, with `next` if it goes on; nil when the work is used up before.
  mutating func answer(in database: HyperDB, work: inout Int, where isWanted: (Value) -> Bool) throws -> JSON?
}

extension RecordScan: ListScan {
  package mutating func answer(in database: HyperDB, work: inout Int, where isWanted: (Value) -> Bool) throws -> JSON? {
    try advance(in: database, work: &work, where: isWanted)?.json(for: query)
  }
}

/// Reads the whole range of a plan for each page, since any record may be the next one.
package struct SortedScan: ListScan {
  private var range: RecordRange
  package var top: TopRecords

  package init(_ plan: QueryPlan) { (range, top) = (plan.range, TopRecords(plan.query)) }

  package mutating func answer(in database: HyperDB, work: inout Int, where isWanted: (Value) -> Bool) throws -> JSON? {
    guard work > 0 else { return nil }
    var found = try range.records(in: database)
    while let record = try found.next() {
      if isWanted(record) { top.add(record) }
      work -= RecordScan.work(for: record)
      guard work <= 0 else { continue }
      range.continueAfter(record)
      return nil
    }
    return try page()
  }

  package mutating func page() throws -> JSON {
    var ((records, hasMore), size) = (top.finish(), 0)
    let page = records.prefix { exchange(&size, with: size + $0.roughSize) < RecordScan.maximumPageSize }
    var object = JSONObject([("records", .array(try page.map { try range.collection.json($0) }))])
    if hasMore || page.count < records.count, let last = page.last { object["next"] = try top.position(of: last) }
    return .object(object)
  }
}

extension RecordRange {
  package func records(in database: HyperDB) throws -> RecordIterator {
    try database.find(name, bounds, reverse: reverse)
  }
}
