import CompactEncoding
package import Database
import HyperDB
import IndexEncoder
import JSON

/// Answers a call of `list-C` from the index, in parts between which the node answers its other callers.
package struct IndexScan: Sendable {
  /// Of each run, in one part of the keys.
  package var partChunkCount = 64

  private let index: QueryIndex
  private let plan: QueryPlan
  private let definition: Definition
  private let onlyCounts: Bool
  /// The ranges of keys that are left; nil before the first one.
  private var parts: ArraySlice<KeyRange>?
  private var sorted: SortedScan?
  private var page = QueryIndex.Page()
  private var (size, decodedCount) = (0, 0)

  /// Whether the index is better at a plan than the bee. That counts keys without reading them, and yields between the records
  /// that an index of its own leads to.
  package static func suits(_ plan: QueryPlan, onlyCounts: Bool) -> Bool {
    let readsOnlyItsPage = plan.isExact && !plan.sortsInMemory
    return plan.range.index == nil ? !readsOnlyItsPage : readsOnlyItsPage && !onlyCounts
  }

  /// - Parameter definition: that of the index.
  package init(_ plan: QueryPlan, in index: QueryIndex, of definition: Definition, onlyCounts: Bool) {
    (self.index, self.plan, self.definition, self.onlyCounts) = (index, plan, definition, onlyCounts)
    sorted = plan.sortsInMemory ? SortedScan(plan) : nil
  }

  /// - Parameter work: how much this part may do, in the unit of ``RecordScan``.
  /// - Returns: nil when the work is used up before.
  /// - Throws: when a file is damaged. The bee still has the answer.
  package mutating func reply(work: inout Int) throws -> [UInt8]? {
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
    return try sorted?.page().utf8() ?? reply(after: .none)
  }

  /// Counts by sketches alone. Nil unless the part is whole chunks of one run, in which no other has a key.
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
      if !isWanted { return decodedCount >= RecordCount.maximumCheckCount }
    }
    page.count += 1
    guard !onlyCounts else { return decodedCount >= RecordCount.maximumCheckCount }
    if page.count > 1 { page.records.append(UInt8(ascii: ",")) }
    page.records += row.json
    size += row.size
    return page.count == plan.range.limit || size >= RecordScan.maximumPageSize
  }

  private func reply(after last: Value?) throws -> [UInt8] {
    try page.reply(onlyCounts: onlyCounts, next: last.map { try plan.range.position(of: $0) })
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
