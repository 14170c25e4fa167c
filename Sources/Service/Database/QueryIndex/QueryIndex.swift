package import CompactEncoding
package import Database
import HyperDB
import IndexEncoder
package import JSON

/// # QueryIndex
///
/// Answers lists and searches of any database without its bee, and from any thread (docs/adr/0038).
///
/// It has the keys of the bee in sorted files, the ``Run``s, and beside each record its JSON, the text that is searched, and a ``AbbreviatedKey`` of each field. An
/// ``IndexBuilder`` makes the runs from the signed part of the view, which is never reordered. An ``IndexTip`` adds a run in memory
/// for the blocks after these. A value of this type is one state of the view.
package struct QueryIndex: Sendable {
  package struct Page {
    /// The JSON of the records, with commas between them; empty when they are only counted.
    package var records: [UInt8] = []
    package var count = 0
    /// The record after which the list goes on; nil at its end.
    package var last: Value?

    /// As `list-C` replies.
    package func reply(onlyCounts: Bool = false, member: String = "records", next: JSON?) -> [UInt8] {
      var body: [UInt8] = []
      body.reserveCapacity(records.count + 256)
      body += (onlyCounts ? "{\"count\":\(count)" : "{\"\(member)\":[").utf8
      body += records
      body += ((onlyCounts ? "" : "]") + (next == nil ? "" : ",\"next\":")).utf8
      next?.write(to: &body)
      body += "}".utf8
      return body
    }
  }

  /// The newest first.
  var runs: [Run] = []

  package init() {}

  /// The number of blocks that it stands for, the header among them.
  package var length: UInt64 { runs.first?.origin.blocks.upperBound ?? 1 }

  /// Whether a reader has found one of its files changed.
  package var isDamaged: Bool { runs.contains(where: \.isDamaged) }

  /// The records that a ``RecordScan`` would find. Those that a ``RowPrefilter`` passes over do not count as checked, so it needs fewer
  /// pages for rare ones.
  ///
  /// - Parameters:
  ///   - conditions: some that `isWanted` checks.
  ///   - isWanted: nil if the query and the search decide alone. No record is decoded then.
  ///   - onlyCounts: whether to go on beyond the limit of the query.
  /// - Throws: when a file is damaged. The bee still has the answer.
  package func page(
    _ query: RecordRange, of definition: Definition, search: TextSearch?, conditions: [Criterion] = [],
    onlyCounts: Bool = false, maximumCheckCount: Int, where isWanted: ((Value) -> Bool)?
  ) throws -> Page {
    let prefilter = RowPrefilter(search, conditions, of: definition.collection(query.collection.fullName))
    var (scan, page) = (try RecordRows(runs, query, definition, prefilter), Page())
    var (checkCount, size) = (0, 0)
    while let row = try scan.next() {
      checkCount += 1
      if try isWanted?(row.record(by: definition)) != false {
        page.count += 1
        if !onlyCounts {
          if page.count > 1 { page.records.append(UInt8(ascii: ",")) }
          page.records += row.json
          size += row.size
        }
      }
      guard
        checkCount == maximumCheckCount || !onlyCounts && page.count == query.limit
          || size >= RecordScan.maximumPageSize
      else { continue }
      var rest = query
      page.last = try row.record(by: definition)
      page.last.map { rest.continueAfter($0) }
      if prefilter != nil { scan = try RecordRows(runs, rest, definition, nil) }
      if try !onlyCounts && scan.next() == nil { page.last = nil }
      break
    }
    return page
  }
}

extension Row {
  func record(by definition: Definition) throws -> Value {
    guard let found = try definition.database.record(key: Array(key), value: Array(value)) else { throw Run.Damage() }
    return found.record
  }
}

/// The rows of the records of a query that match a search. Without an index, they also pass the rest of a sieve.
private struct RecordRows {
  /// After so many records of an index that do not match, it is faster to search all records first.
  private static let patience = 128

  private let runs: [Run]
  private let search: TextSearch?
  private var keys: RowScan
  /// For a query by an index: the range of the records, the way to them, and once they are known, the keys of those that match.
  private let records: KeyRange?
  private var finder: RowFinder
  private var matches: Set<ArraySlice<UInt8>>?
  private var missCount = 0

  init(_ runs: [Run], _ query: RecordRange, _ definition: Definition, _ prefilter: RowPrefilter?) throws {
    (self.runs, search, finder) = (runs, prefilter?.search, RowFinder(runs))
    let (schema, name) = (definition.database, query.collection.fullName)
    records = try query.index.map { _ in try schema.keys(of: name, Bounds()) }
    keys = try RowScan(
      runs, schema.keys(of: query.index?.fullName ?? name, query.bounds), reverse: query.reverse,
      prefilter: records == nil ? prefilter : nil)
  }

  mutating func next() throws(Run.Damage) -> Row? {
    guard let records else { return try keys.next() }
    while let key = try keys.next()?.value {
      if matches?.contains(key) == false { continue }
      guard let row = try finder.row(key), !row.isDeleted else { return nil }
      if search?.occurs(in: row.text) != false { return row }
      missCount += 1
      if missCount == Self.patience { matches = try allMatches(in: records) }
    }
    return nil
  }

  /// Nil when they are so many that the index soon leads to the next.
  private func allMatches(in records: KeyRange) throws(Run.Damage) -> Set<ArraySlice<UInt8>>? {
    var (scan, found) = (try RowScan(runs, records, prefilter: RowPrefilter(search)), Set<ArraySlice<UInt8>>())
    while let row = try scan.next() {
      guard found.count < 20_000 else { return nil }
      // A slice would keep its chunk.
      found.insert(Array(row.key)[...])
    }
    return found
  }
}
