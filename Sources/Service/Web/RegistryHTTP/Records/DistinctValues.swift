import CompactEncoding
import HyperDB
import JSON
import Registry

/// Lists the different values that the first field of a key or an index has in a selection: `{"values":[…]}`.
///
/// It jumps over all other records with a value that it has found. So without filters, the work grows with the number
/// of values, not with that of the records.
struct DistinctValues: ListScan {
  private var query: RecordRange
  private var values: [JSON] = []
  private var byteCount = 0
  private var checksLeft = RecordList.maximumCheckCount
  /// The cursor from which the next page continues.
  private var place: JSON?

  /// What it costs to start a search in the tree.
  private static let jumpWork = 8

  init(_ query: RecordRange) { self.query = query }

  mutating func answer(in database: HyperDB, work: inout Int, where isWanted: (Value) -> Bool) throws -> JSON? {
    guard work > 0 else { return nil }
    let path = query.key[0].path
    var found = try query.records(in: database)
    while work > 0 {
      guard let record = try found.next() else { return ["values": .array(values)] }
      if let place, values.count == query.limit || byteCount >= RecordScan.maximumPageSize || checksLeft <= 0 {
        return ["values": .array(values), "next": place]
      }
      work -= RecordScan.work(for: record)
      checksLeft -= 1
      let position = try query.position(of: record)
      guard isWanted(record) else {
        query.continueAfter(record)
        place = position
        continue
      }
      let value = position[path] ?? .null
      values.append(value)
      byteCount += value.utf8().count
      place = .object(JSONObject([(path, value)]))
      query.continueAfterAll(like: record)
      found = try query.records(in: database)
      work -= Self.jumpWork
    }
    return nil
  }
}
