package import CompactEncoding
package import Definitions
package import HyperDB
package import JSON

/// Counts the records of a selection: `{"count":N}`.
///
/// After ``maximumCheckCount`` records, the answer has the number so far, and `next`. Where the bounds alone
/// decide, it counts keys without reading their records, and gets about ``keysPerCheck`` times as far.
package struct RecordCount: ListScan {
  private var query: RecordRange
  /// Whether all records within the bounds are wanted.
  private let countsKeys: Bool
  private var count = 0
  private var checksLeft = maximumCheckCount

  package static let maximumCheckCount = 200_000
  private static let keysPerCheck = 4

  package init(_ query: RecordRange, countsKeys: Bool) { (self.query, self.countsKeys) = (query, countsKeys) }

  package mutating func answer(in database: HyperDB, work: inout Int, where isWanted: (Value) -> Bool) throws -> JSON? {
    // The list that somebody waits for may come later in the same batch.
    let spared = work / 2
    guard work > 0 else { return nil }
    var found = try query.records(in: database)
    while work > spared {
      if countsKeys {
        // Only the last record of this part is read, for its place.
        let checks = min(work - spared, checksLeft) - 1
        let skipped = try found.skip(checks * Self.keysPerCheck)
        count += skipped
        work -= skipped / Self.keysPerCheck
        checksLeft -= checks
      }
      guard let record = try found.next() else { return ["count": .integer(Int64(count))] }
      if isWanted(record) { count += 1 }
      query.continueAfter(record)
      work -= RecordScan.work(for: record)
      checksLeft -= 1
      if checksLeft == 0 { return ["count": .integer(Int64(count)), "next": try query.position(of: record)] }
    }
    return nil
  }
}
