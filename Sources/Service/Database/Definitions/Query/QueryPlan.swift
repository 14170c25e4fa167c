import CompactEncoding
import IndexEncoder
package import JSON

/// One way to answer a ``Query``: the range to read, and what is left to do with its records.
package struct QueryPlan: Sendable {
  package private(set) var query: Query
  package private(set) var range: RecordRange
  /// Whether the range has another order than the query asks for; see ``TopRecords``.
  package private(set) var sortsInMemory = false
  /// The positions of the conditions that all records of the range fulfil.
  private var decided: Set<Int> = []
  /// The cost of the plan, compared lexicographically. Lower is better.
  fileprivate var rank: [Int] = []

  /// Whether all records of the range are wanted.
  package var isExact: Bool { query.search == nil && !checksFields }
  package var checksFields: Bool { decided.count < query.conditions.count }

  /// Fails if a tuple bound or the cursor of the query does not fit the key of this index.
  fileprivate init?(_ asked: Query, by index: RecordCollection.Index?) {
    query = asked
    range = RecordRange(asked.collection, index: index, limit: asked.limit, reverse: asked.reverse)
    let (key, conditions) = (range.key, asked.conditions)
    let places = key.map(asked.equality).prefix { $0 != nil }.compactMap(\.self)
    let fixed: FieldValues = places.map { (conditions[$0].field, conditions[$0].value) }
    decided = Set(places)
    /// A bound from these values and the equality conditions; nil unless their fields are a prefix of the key.
    func bound(_ values: FieldValues) -> Value? {
      let all = values + fixed.filter { one in !values.contains { $0.field == one.field } }
      return all.count <= key.count && all.allSatisfy { key.prefix(all.count).contains($0.field) } ? Value(all) : .none
    }
    func isTaken(_ side: Criterion.Comparison) -> Bool {
      (side.isLower ? range.bounds.gt ?? range.bounds.gte : range.bounds.lt ?? range.bounds.lte) != .none
    }
    for comparison in Criterion.Comparison.allCases {
      guard let values = asked.bounds[comparison] else { continue }
      guard let value = bound(values) else { return nil }
      range.bounds[comparison] = .some(value)
      // A tuple bound may contradict an equality condition, which must then be checked for each record.
      if values.contains(where: { one in fixed.contains { $0.field == one.field } }) { decided = [] }
    }
    let next = key.dropFirst(fixed.count).first
    for (place, condition) in conditions.enumerated()
    where condition.field == next && condition.comparison.isRange && condition.fitsKey && !isTaken(condition.comparison)
    {
      range.bounds[condition.comparison] = bound([(condition.field, condition.value)])
      decided.insert(place)
    }
    let hasRange = isTaken(.gt) || isTaken(.lt)
    if let next, next.mayBeNone, !isTaken(.gt), decided.count > places.count {
      range.bounds.gt = bound([(next, .null)])
    }
    if !fixed.isEmpty {
      (range.bounds.gte, range.bounds.lte) = (range.bounds.gte ?? Value(fixed), range.bounds.lte ?? Value(fixed))
    }

    sortsInMemory = !asked.sort.isEmpty && !asked.order.starts(with: key.filter { asked.equality($0) == nil })
    if var after = asked.after, !sortsInMemory {
      // The cursor may come from another plan, with other fields.
      if !asked.sort.isEmpty {
        after = key.compactMap { field in
          after.first { $0.field == field } ?? asked.equality(field).map { (field, conditions[$0].value) }
        }
      }
      guard let value = bound(after), asked.sort.isEmpty || after.count == key.count else { return nil }
      range.continueAfter(value)
    }
    if sortsInMemory, let after = asked.after, let first = asked.order.first,
      !after.contains(where: { $0.field == first })
    {
      return nil
    }
    rank = [
      asked.sort.isEmpty ? conditions.indices.count { conditions[$0].isBound && !decided.contains($0) } : 0,
      fixed.count == key.count ? 0 : 1, -fixed.count, hasRange ? 0 : 1, sortsInMemory ? 1 : 0, index == nil ? 0 : 1,
      places.first ?? 0,
    ]
  }

  /// The output of `explain`: the range that is read, and the checks that remain.
  package var json: JSON {
    func texts(_ isDecided: Bool) -> JSON {
      .array(
        query.conditions.enumerated().filter { decided.contains($0.offset) == isDecided }.map { _, condition in
          let value = (try? query.collection.types.json(condition.value, condition.field.type)) ?? .null
          return .string("\(condition.field.path)\(condition.comparison.sign)\(value.isNull ? "" : value.text())")
        })
    }
    return [
      "index": range.index.map { .string($0.name) } ?? .null, "readsAll": .bool(range.bounds == Bounds()),
      "range": texts(true), "checks": texts(false), "searches": .bool(query.search != nil),
      "sortsInMemory": .bool(sortsInMemory),
    ]
  }
}

extension Query {
  /// The possible plans, the best first. Later ones are fallbacks for a state in which an index is incomplete.
  package var plans: [QueryPlan] {
    let indexes: [RecordCollection.Index?] = index == nil ? [nil] + collection.indexes.map(Optional.some) : [index]
    return indexes.compactMap { QueryPlan(self, by: $0) }.sorted { $0.rank.lexicographicallyPrecedes($1.rank) }
  }

  /// The fields that decide the order of a sorted query. The key comes last, so that each record has one place.
  var order: [RecordCollection.Field] {
    (sort + collection.key).reduce(into: []) { if equality($1) == nil, !$0.contains($1) { $0.append($1) } }
  }

  /// The position of a condition that fixes a field.
  fileprivate func equality(_ field: RecordCollection.Field) -> Int? {
    conditions.firstIndex { $0.comparison == .eq && $0.fitsKey && $0.field == field }
  }
}
