import CompactEncoding
package import Database
import HyperDB
import IndexEncoder
import JSON

/// Answers a query from the index in slices of work, between which a node serves other callers.
package struct IndexScan: Sendable {
  /// The key range is split into parts with at most this many chunks of each run. A slice ends only between parts.
  package var partChunkCount = 64
  /// A page ends once this many records had to be decoded.
  package var maximumCheckCount = RecordCount.maximumCheckCount

  private let index: QueryIndex
  private let plan: QueryPlan
  private let definition: Definition
  private let onlyCounts: Bool
  /// The parts that remain to be read; nil before the first slice.
  private var parts: ArraySlice<KeyRange>?
  private var sorted: SortedScan?
  private var page = QueryIndex.Page()
  private var (size, decodedCount) = (0, 0)

  /// Whether this scan should run a plan in place of the bee. The bee is better at unfiltered ranges of primary keys,
  /// and at long scans of a secondary index, which this scan cannot slice.
  package static func suits(_ plan: QueryPlan, onlyCounts: Bool) -> Bool {
    let readsOnlyItsPage = plan.isExact && !plan.sortsInMemory
    return plan.range.index == nil ? !readsOnlyItsPage : readsOnlyItsPage && !onlyCounts
  }

  /// - Parameter definition: the schema by which the rows of the index were made.
  package init(_ plan: QueryPlan, in index: QueryIndex, of definition: Definition, onlyCounts: Bool) {
    (self.index, self.plan, self.definition, self.onlyCounts) = (index, plan, definition, onlyCounts)
    sorted = plan.sortsInMemory ? SortedScan(plan) : nil
  }

  /// - Parameter work: the budget of this slice, in the unit of ``RecordScan``.
  /// - Returns: nil when the budget ends before the page does.
  /// - Throws: when a file is damaged. The bee still has the answer.
  package mutating func advance(work: inout Int) throws -> QueryPage? {
    guard work > 0 else { return nil }
    let (query, range) = (plan.query, plan.range)
    guard range.index == nil else {
      page = try index.page(range, of: definition, search: nil, maximumCheckCount: .max, where: nil)
      work -= 1 + page.count / 2
      return try reply(after: page.last)
    }
    let prefilter = RowPrefilter(query.search, query.conditions, of: definition.collection(range.collection.fullName))
    parts = try parts ?? split(definition.database.keys(of: range.name, range.bounds))
    while work > 0, let part = range.reverse ? parts?.popLast() : parts?.popFirst() {
      work -= 16
      if onlyCounts, let count = try prefilter.flatMap({ try count(part, by: $0) }) {
        page.count += count
        continue
      }
      var (rows, rowCount) = (try RowScan(index.runs, part, reverse: range.reverse, prefilter: prefilter), 0)
      while let row = try rows.next() {
        rowCount += 1
        if try take(row, isSure: prefilter?.verdict(row.abbreviations) == true) {
          return try reply(after: row.record(by: definition))
        }
      }
      work -= rowCount / 16
    }
    guard parts?.isEmpty == true else { return nil }
    return try (sorted?.page()).map { QueryPage($0) } ?? reply(after: .none)
  }

  /// Counts the matches in a part by abbreviated keys alone. Nil unless the part consists of whole chunks of one run,
  /// and no other run has a key in it.
  private func count(_ part: KeyRange, by prefilter: RowPrefilter) throws -> Int? {
    guard let lower = part.gte, let upper = part.lt, part.gt == nil else { return nil }
    var count: Int?
    for run in index.runs {
      let (first, end) = (run.chunkCount(upTo: lower[...]) - 1, run.chunkCount(upTo: upper[...]) - 1)
      guard count == nil, first >= 0, run.places[first].firstKey == lower, run.places[end].firstKey == upper else {
        var rows = try RowScan([run], part)
        if try rows.next(withDeleted: true) != nil { return nil }
        continue
      }
      var sum = 0
      for chunk in first..<end {
        guard let found = try prefilter.count(in: run.abbreviations(chunk), rowCount: run.places[chunk].count) else {
          return nil
        }
        sum += found
      }
      count = sum
    }
    return count
  }

  /// - Returns: whether the answer ends with this row.
  private mutating func take(_ row: Row, isSure: Bool) throws -> Bool {
    if !isSure || sorted != nil {
      let record = try row.record(by: definition)
      let isWanted = plan.query.passesConditions(record)
      guard sorted == nil else {
        if isWanted { sorted?.top.add(record) }
        return false
      }
      decodedCount += 1
      if !isWanted { return decodedCount >= maximumCheckCount }
    }
    page.count += 1
    guard !onlyCounts else { return decodedCount >= maximumCheckCount }
    if page.count > 1 { page.records.append(UInt8(ascii: ",")) }
    page.records += row.json
    size += row.size
    return page.count == plan.range.limit || size >= RecordScan.maximumPageSize
  }

  private mutating func reply(after last: Value?) throws -> QueryPage {
    page.last = last
    return try page.reply(in: plan.range, onlyCounts: onlyCounts)
  }

  private func split(_ whole: KeyRange) -> ArraySlice<KeyRange> {
    let (lower, upper) = ((whole.gt ?? whole.gte ?? [])[...], (whole.lt ?? whole.lte ?? [0xff])[...])
    let cuts = index.runs.flatMap { run in
      stride(from: partChunkCount, to: run.places.count, by: partChunkCount).map { run.places[$0].firstKey }
    }.filter { compare(lower, $0[...]) < 0 && compare($0[...], upper) < 0 }
    var parts = [whole]
    for cut in cuts.sorted(by: { compare($0[...], $1[...]) < 0 }) {
      (parts[parts.count - 1].lt, parts[parts.count - 1].lte) = (cut, nil)
      parts.append(KeyRange(gte: cut, lt: whole.lt, lte: whole.lte))
    }
    return parts[...]
  }
}
