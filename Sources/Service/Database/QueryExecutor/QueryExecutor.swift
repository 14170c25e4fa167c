package import CompactEncoding
package import Database
import HyperDB
import JSON
package import QueryIndex

/// # QueryExecutor
///
/// Runs a ``Query`` for calls, HTTP and `hdb-view`. It chooses the best plan whose index is complete. It reads the ``QueryIndex``
/// where that is faster, and the bee where the query index is missing or turns out damaged.
///
/// | reader | takes the result by |
/// |---|---|
/// | the node's event loop | ``advance(in:work:index:where:)``: one page, in slices of work |
/// | a query thread | ``page(from:)``: one page, at once |
/// | a tool | a ``Cursor``: all records of one state |
package struct QueryExecutor: Sendable {
  /// Every plan of the query needs an index that is still being filled, or was dropped.
  package struct IncompleteIndex: Error { package let range: RecordRange }

  /// The query index of the state that is read, and the schema by which its rows were made.
  package typealias Index = (rows: QueryIndex, definition: Definition)

  package let plan: QueryPlan
  private let onlyCounts: Bool
  private let maximumCheckCount: Int
  private var beeScan: any ListScan
  /// Answers in place of the bee, until it meets a damaged file.
  private var indexScan: IndexScan?
  private var hasCustomScan = false
  private var hasStarted = false

  /// - Parameters:
  ///   - plans: the candidates, the best first; at least one.
  ///   - view: the state to read; nil for a database of another program, which does not track incomplete indexes.
  ///   - collection: the collection as it was in that state, if the plans were made by a newer schema.
  ///   - maximumCheckCount: a page of records ends after so many were checked, even if it is not full.
  /// - Throws: ``IncompleteIndex``, and errors of the log.
  package init(
    _ plans: [QueryPlan], in view: DatabaseView?, asOf collection: RecordCollection? = nil, onlyCounts: Bool = false,
    maximumCheckCount: Int = RecordScan.maximumCheckCount
  ) throws {
    let chosen = try plans.first { plan in
      guard let view, let name = plan.range.index?.fullName else { return true }
      guard let collection else { return try !view.isIncomplete(for: plan.range) }
      return try collection.index(name).map { try !view.isIncomplete(for: RecordRange(collection, index: $0)) } == true
    }
    guard let plan = chosen else { throw IncompleteIndex(range: plans[0].range) }
    (self.plan, self.onlyCounts, self.maximumCheckCount) = (plan, onlyCounts, maximumCheckCount)
    beeScan =
      if onlyCounts { RecordCount(plan.range, countsKeys: plan.isExact) } else if plan.sortsInMemory {
        SortedScan(plan)
      } else { RecordScan(plan.range, maximumCheckCount: maximumCheckCount) }
  }

  /// Replaces the scan of the plan, for answers that are neither its records nor their count.
  package mutating func use(_ scan: any ListScan) { (beeScan, hasCustomScan) = (scan, true) }

  /// Does the next slice of work. Between slices, the executor holds nothing of the bee, so the view may change.
  ///
  /// - Parameters:
  ///   - work: the budget of this slice, in the unit of ``RecordScan``.
  ///   - index: is called at most once, and only if the query index would be faster.
  ///   - isWanted: replaces the filter of the query. The bee answers then.
  /// - Returns: nil when the budget ends before the page does.
  package mutating func advance(
    in view: DatabaseView, work: inout Int, index: () throws -> Index? = { nil },
    where isWanted: ((Value) -> Bool)? = nil
  ) throws -> QueryPage? {
    if exchange(&hasStarted, with: true) {
      // A schema change may have dropped the index since the last slice.
      if try view.isIncomplete(for: plan.range) { throw IncompleteIndex(range: plan.range) }
    } else if !hasCustomScan, isWanted == nil, IndexScan.suits(plan, onlyCounts: onlyCounts) {
      indexScan = try index().map { IndexScan(plan, in: $0.rows, of: $0.definition, onlyCounts: onlyCounts) }
    }
    if indexScan != nil {
      do { return try indexScan?.advance(work: &work) } catch { indexScan = nil }
    }
    let (database, range, isWanted) = (try view.database(), plan.range, isWanted ?? plan.query.wants)
    guard var scan = beeScan as? RecordScan else {
      return try beeScan.answer(in: database, work: &work, where: isWanted).map { QueryPage($0) }
    }
    defer { beeScan = scan }
    return try scan.advance(in: database, work: &work, where: isWanted).map { page in
      try QueryPage(.records(page.records, range.collection), next: page.last.map { try range.position(of: $0) })
    }
  }

  /// Whether ``page(from:)`` should answer. A count without a filter is faster in the bee, which skips the records.
  package var suitsQueryThread: Bool { !hasCustomScan && !(onlyCounts && plan.isExact) }

  /// The whole page from the query index, on any thread.
  ///
  /// - Throws: when a file is damaged. ``advance(in:work:index:where:)`` still finds the answer.
  package func page(from index: Index) throws -> QueryPage {
    let (query, range) = (plan.query, plan.range)
    if plan.sortsInMemory {
      var scan = SortedScan(plan)
      var candidates = try QueryIndex.Candidates(for: query, in: range, of: index.rows, index.definition)
      while let record = try candidates.next() { if query.passesConditions(record) { scan.top.add(record) } }
      return QueryPage(try scan.page())
    }
    var filter: ((Value) -> Bool)?
    if plan.checksFields { filter = query.passesConditions }
    return try index.rows.page(
      range, of: index.definition, search: query.search, conditions: plan.checksFields ? query.conditions : [],
      onlyCounts: onlyCounts, maximumCheckCount: maximumCheckCount, where: filter
    ).reply(in: range, onlyCounts: onlyCounts)
  }
}
