package import CompactEncoding
package import JSON

/// Sorts the records of a query, and keeps only as many as its limit needs.
package struct TopRecords: Sendable {
  private let query: Query
  private let order: [RecordCollection.Field]
  private var items: [(place: [Value], record: Value)] = []
  /// Exclusive bounds of the page: the cursor, and the first record that is known to be beyond the limit.
  private let start: [Value]?
  private var end: [Value]?

  package init(_ query: Query) {
    (self.query, order) = (query, query.order)
    start = query.after.map { after in
      query.order.map { field in after.first { $0.field == field }.map { field.normal($0.value) } }
        .prefix { $0 != .none }.compactMap(\.self)
    }
  }

  private func precedes(_ a: [Value], _ b: [Value]) -> Bool {
    for (one, other) in zip(a, b) {
      let sign = one.order(other)
      if sign != 0 { return (sign < 0) != query.reverse }
    }
    return false
  }

  package mutating func add(_ record: Value) {
    let place = order.map { $0.normal($0.value(in: record)) }
    guard start.map({ precedes($0, place) }) != false, end.map({ precedes(place, $0) }) != false else { return }
    items.append((place, record))
    if items.count / 2 > max(query.limit, 64) { trim() }
  }

  private mutating func trim() {
    items = items.sorted { precedes($0.place, $1.place) }
    guard items.count > query.limit else { return }
    end = items[query.limit].place
    items.removeLast(items.count - query.limit)
  }

  /// The first records in their order, and whether others follow.
  package mutating func finish() -> (records: [Value], hasMore: Bool) {
    trim()
    return (items.map(\.record), end != nil)
  }

  /// The cursor of a record, for `after`.
  package func position(of record: Value) throws(DecodingError) -> JSON {
    try query.collection.position(of: record, by: order)
  }
}
