import CompactEncoding
import HyperDB
import Hyperbee
import IndexEncoder
import JSON
import Registry

/// Lists the records of a selection by their last change, the newest first.
///
/// It reads the log of the view backwards, and takes each change that is still the last one of its record. `next` is
/// `{"seq":BLOCK}`. A page has the limits of a ``RecordScan``, where each block counts as one checked record.
struct NewestRecords: ListScan {
  private let query: RecordRange
  /// The block before which to go on.
  private var end: UInt64
  /// Accessed only on the node's event loop.
  private nonisolated(unsafe) let past: HistoryIterator.Past
  private var records: [JSON] = []
  private var byteCount = 0
  private var blocksLeft = RecordList.maximumCheckCount

  /// The number of blocks to read between two checks of the work budget.
  private static let stride: UInt64 = 16

  init(_ query: RecordRange, before end: UInt64, _ past: HistoryIterator.Past) {
    (self.query, self.end, self.past) = (query, end, past)
  }

  mutating func answer(in database: HyperDB, work: inout Int, where isWanted: (Value) -> Bool) throws -> JSON? {
    let name = query.collection.fullName
    // Block 0 is the header of the log.
    while end > 1 {
      guard blocksLeft > 0 else { return page }
      guard work > 0 else { return nil }
      let start = max(end, Self.stride + 1) - Self.stride
      var changes = try database.changes(Bounds(gte: Int64(start), lt: Int64(end)), reverse: true)
      changes.extras = .init(past: past)
      while let change = try changes.next() {
        work -= RecordScan.work(for: change.value)
        guard change.kind == .insert, change.collection == name, isWanted(change.value) else { continue }
        let last = try database.changes(of: name, change.value, before: .max, limit: 1, reading: 1).changes.first
        work -= 4
        guard last?.sequence == change.sequence else { continue }
        guard records.count < query.limit, byteCount < RecordScan.maximumPageSize else { return page }
        let json = try query.collection.json(change.value)
        records.append(json)
        byteCount += json.utf8().count
        end = change.sequence
      }
      end = start
      blocksLeft -= Int(Self.stride)
      work -= Int(Self.stride) / 2
    }
    return ["records": .array(records)]
  }

  private var page: JSON { ["records": .array(records), "next": ["seq": .integer(Int64(end))]] }
}
