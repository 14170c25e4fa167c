package import CompactEncoding
import Database
package import HyperDB
package import IndexEncoder
import QueryIndex

extension QueryExecutor {
  /// Reads all results of a query from a state that does not change, without pages.
  ///
  /// The cursor starts in the bee, and switches to the query index once the range proves long. If a file of the index is
  /// damaged, it resumes in the bee after the last record that it has read.
  package struct Cursor {
    /// A range of an index whose keys a function of another program computes. Plans do not cover such indexes.
    package typealias MappedRange = (name: String, bounds: Bounds<Value>)

    /// Reading this many records from the bee takes about as long as opening the query index.
    private static let beeRecordCount = 128

    private let plan: QueryPlan
    private let database: HyperDB
    private let mapped: MappedRange?
    private let loadIndex: () -> Index?
    /// Whether every record of the range matches.
    private let isExact: Bool
    private let sorts: Bool
    private var fromBee: RecordIterator?
    private var fromIndex: QueryIndex.Candidates?
    private var sorted: ArraySlice<Value>?
    private var last: Value?
    private var (readCount, resultCount) = (0, 0)

    package init(_ executor: QueryExecutor, in database: HyperDB, mapped: MappedRange?, index: @escaping () -> Index?) {
      (plan, self.database, self.mapped, loadIndex) = (executor.plan, database, mapped, index)
      isExact = mapped == nil ? plan.isExact : plan.query.conditions.isEmpty && plan.query.search == nil
      sorts = mapped == nil ? plan.sortsInMemory : !plan.query.sort.isEmpty
    }

    /// The next result, up to the limit of the query. Nothing is read ahead, since the blocks may come from a peer.
    package mutating func next() throws -> Value? {
      guard resultCount < plan.query.limit else { return .none }
      resultCount += 1
      guard sorts else { return try nextMatch() }
      if sorted == nil {
        var top = TopRecords(plan.query)
        while let record = try nextMatch() { top.add(record) }
        sorted = top.finish().records[...]
      }
      return sorted?.popFirst()
    }

    /// The number of all matches, whatever the limit.
    ///
    /// - Parameter total: counts a whole collection or index by its name.
    package consuming func count(total: (String) throws -> Int) throws -> Int {
      let (name, bounds) = mapped ?? (plan.range.name, plan.range.bounds)
      if isExact { return try bounds == Bounds() ? total(name) : database.count(name, bounds) }
      var count = 0
      while true {
        if let index = switchToIndexIfDue(), IndexScan.suits(plan, onlyCounts: true) {
          var (scan, work) = (IndexScan(plan, in: index.rows, of: index.definition, onlyCounts: true), Int.max)
          scan.maximumCheckCount = .max
          if case .count(let all)? = try? scan.advance(work: &work)?.content { return all }
        }
        guard let record = try read() else { return count }
        if matches(record) { count += 1 }
      }
    }

    private mutating func nextMatch() throws -> Value? {
      while true {
        _ = switchToIndexIfDue()
        guard let record = try read() else { return .none }
        if matches(record) { return record }
      }
    }

    /// The query index has applied the search already.
    private func matches(_ record: Value) -> Bool {
      fromIndex == nil ? plan.query.wants(record) : plan.query.passesConditions(record)
    }

    private var unread: RecordRange {
      var range = plan.range
      if let last { range.continueAfter(last) }
      return range
    }

    /// A plain scan by key stays in the bee, so that an export verifies the blocks of the view.
    private mutating func switchToIndexIfDue() -> Index? {
      guard readCount == Self.beeRecordCount, mapped == nil, !isExact || sorts || plan.range.index != nil,
        let index = loadIndex()
      else { return nil }
      fromIndex = try? QueryIndex.Candidates(for: plan.query, in: unread, of: index.rows, index.definition)
      return index
    }

    private mutating func read() throws -> Value? {
      readCount += 1
      if fromIndex != nil {
        do {
          guard let record = try fromIndex?.next() else { return .none }
          last = record
          return record
        } catch { (fromIndex, fromBee) = (nil, nil) }
      }
      if fromBee == nil {
        let (name, bounds) = mapped ?? (plan.range.name, unread.bounds)
        fromBee = try database.find(
          name, bounds, reverse: plan.query.reverse, limit: isExact && !sorts ? plan.query.limit : nil)
      }
      guard let record = try fromBee?.next() else { return .none }
      last = record
      return record
    }
  }
}
