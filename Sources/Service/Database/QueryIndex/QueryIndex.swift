package import CompactEncoding
package import Database
import HyperDB
import IndexEncoder

/// # QueryIndex
///
/// Answers lists and searches of any database without its bee, and from any thread (docs/internals/adr/0038).
///
/// The index stores the keys of the bee in sorted files, the ``Run``s. Beside each record it keeps its JSON, its
/// searchable text, and an ``AbbreviatedKey`` of each field. An ``IndexBuilder`` makes the runs from the signed part of
/// the view, which is never reordered. An ``IndexTip`` adds a run in memory for later blocks. A value of this type is
/// one state of the view.
package struct QueryIndex: Sendable {
  package struct Page {
    /// The JSON of the records, with commas between them; empty when they are only counted.
    package var records: [UInt8] = []
    package var count = 0
    /// The record after which the list goes on; nil at its end.
    package var last: Value?

    package func reply(in range: RecordRange, onlyCounts: Bool) throws -> QueryPage {
      try QueryPage(onlyCounts ? .count(count) : .printed(records), next: last.map { try range.position(of: $0) })
    }
  }

  /// Iterates over the records in the range of a plan that the prefilter does not rule out. The caller checks the conditions.
  package struct Candidates {
    private var rows: RecordRows
    private let definition: Definition

    package init(for query: Query, in range: RecordRange, of index: QueryIndex, _ definition: Definition) throws {
      let prefilter = RowPrefilter(query.search, query.conditions, of: definition.collection(range.collection.fullName))
      (rows, self.definition) = (try RecordRows(index.runs, range, definition, prefilter), definition)
    }

    /// - Throws: when a file is damaged.
    package mutating func next() throws -> Value? { try rows.next()?.record(by: definition) }
  }

  /// The runs, newest first.
  var runs: [Run] = []

  package init() {}

  /// The length of the view that the runs cover, including its header block.
  package var length: UInt64 { runs.first?.origin.blocks.upperBound ?? 1 }

  /// Whether a read has found a file damaged.
  package var isDamaged: Bool { runs.contains(where: \.isDamaged) }

  /// The page that a ``RecordScan`` would find. Rows that the ``RowPrefilter`` skips do not count as checked, so a
  /// selective query needs fewer pages.
  ///
  /// - Parameters:
  ///   - conditions: for the prefilter. `isWanted` must check them, too.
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

/// Iterates over the record rows in a range that match the search. In a range of primary keys, the rows also pass the
/// conditions of the prefilter.
private struct RecordRows {
  /// After this many misses through a secondary index, it is faster to search all records once and keep the matching
  /// keys.
  private static let maximumMissCount = 128

  private let runs: [Run]
  private let search: TextSearch?
  private var keys: RowScan
  /// The range of all primary keys of the collection; nil unless a secondary index is read.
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
      if missCount == Self.maximumMissCount { matches = try allMatches(in: records) }
    }
    return nil
  }

  /// The keys of all records that match the search; nil when matches are so common that single lookups are faster.
  private func allMatches(in records: KeyRange) throws(Run.Damage) -> Set<ArraySlice<UInt8>>? {
    var (scan, found) = (try RowScan(runs, records, prefilter: RowPrefilter(search)), Set<ArraySlice<UInt8>>())
    while let row = try scan.next() {
      guard found.count < 20_000 else { return nil }
      // Copied, since a slice would keep its whole chunk in memory.
      found.insert(Array(row.key)[...])
    }
    return found
  }
}
