import Hypercore
import IndexEncoder

/// The entries of a range in key order, or in reverse.
///
/// The iterator stays at the version at which it was made. After a truncation of the log it throws
/// ``BeeError/logChanged(expectedLength:foundLength:expectedEpoch:foundEpoch:)``; iterate over a
/// ``Hyperbee/snapshot()`` to avoid that.
public struct RangeIterator {
  private var cursor: TreeCursor
  private let prefixCount: Int
  private var remaining: Int
  private var lookahead: Lookahead?

  init(_ bee: Hyperbee, range: KeyRange, reverse: Bool, limit: Int?, followsValues: Bool) throws {
    prefixCount = bee.prefix.count
    remaining = limit.flatMap { $0 < 0 ? nil : $0 } ?? Int.max
    var read = TreeRead(range, count: 0)
    (read.reverse, read.followsValues) = (reverse, followsValues)
    lookahead = try Lookahead(bee, read, limit: remaining)
    cursor = try TreeCursor(bee.tree, range: range, reverse: reverse)
  }

  /// Returns the next entry; nil at the end.
  public mutating func next() throws -> Hyperbee.Entry? {
    guard remaining > 0 else { return nil }
    return try cursor.tree.log.reading { try step() }
  }

  @inline(__always)
  private mutating func step() throws -> Hyperbee.Entry? {
    guard remaining > 0 else { return nil }
    try lookahead?.prepareNext(limit: remaining)
    guard let sequence = try cursor.next() else { return nil }
    remaining -= 1
    var entry = try cursor.tree.entry(at: sequence)
    lookahead?.passed(entry.key)
    if prefixCount > 0 { entry.key.removeFirst(min(prefixCount, entry.key.count)) }
    return entry
  }

  /// Counts all remaining entries and skips them, without reading their blocks.
  public mutating func count() throws -> Int { try skip(.max) }

  /// Skips entries without reading their blocks.
  ///
  /// - Returns: their number, which is less than `limit` at the end.
  public mutating func skip(_ limit: Int) throws -> Int {
    try cursor.tree.log.reading {
      var (count, end, last) = (0, 0, UInt64?.none)
      while count == end, count < min(limit, remaining) {
        let rest = min(limit, remaining) - count
        end += try lookahead?.prepareSkip(limit: rest) ?? rest
        while count < end, let sequence = try cursor.next() { (count, last) = (count + 1, sequence) }
        if lookahead != nil, count == end, let last { lookahead?.passed(try cursor.tree.entry(at: last).key) }
      }
      remaining = count < limit ? 0 : remaining - count
      return count
    }
  }

  /// Returns all remaining entries.
  public consuming func collect() throws -> [Hyperbee.Entry] {
    try cursor.tree.log.reading {
      var entries: [Hyperbee.Entry] = []
      while let entry = try step() { entries.append(entry) }
      return entries
    }
  }
}
