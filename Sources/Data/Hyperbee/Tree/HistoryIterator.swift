package import Hypercore
import IndexEncoder

/// The puts and deletes of a bee in the order in which they were appended, or in reverse.
public struct HistoryIterator {
  /// A put or delete.
  public struct Change: Sendable, Hashable {
    /// Whether the key was put or deleted.
    public enum Kind: String, Sendable { case put, delete = "del" }

    /// Whether the key was put or deleted.
    public let kind: Kind
    /// The block, the key and, for a put, the value.
    public let entry: Hyperbee.Entry
  }

  /// The past of a log that was compacted.
  package struct Past {
    package let cut: Cut
    package let has: (UInt64) throws -> Bool
    /// Takes the blocks that were not kept from the start of a range, or in reverse from its end. It may leave some of them.
    package var withoutGap: (_ range: Range<UInt64>, _ reverse: Bool) throws -> Range<UInt64> = { range, _ in range }

    /// - Parameter has: whether a block before the cut was kept. Unlike reading, it must make nobody fetch one.
    package init(_ cut: Cut, has: @escaping (UInt64) throws -> Bool) { (self.cut, self.has) = (cut, has) }
  }

  /// Set it to get, before the cut, only the changes that still hold in the first whole state.
  package var past: Past?
  private let bee: Hyperbee
  private var lower: UInt64
  /// The sequence number after the last one covered; nil for a live history, which never ends.
  private var upper: UInt64?
  private let reverse: Bool
  private var remaining: Int

  init(_ bee: Hyperbee, range: Bounds<Int64>, reverse: Bool, limit: Int?, isLive: Bool) throws(BeeError) {
    guard !(isLive && reverse) else { throw .liveReverse }
    let version = bee.version
    func absolute(_ bound: Int64) -> UInt64 {
      UInt64(max(0, bound < 0 ? bound.addingReportingOverflow(Int64(version)).partialValue : bound))
    }
    self.bee = bee
    self.reverse = reverse
    remaining = limit.flatMap { $0 < 0 ? nil : $0 } ?? Int.max
    lower = max(1, range.gt.map { absolute($0) + 1 } ?? range.gte.map(absolute) ?? 1)
    let given = range.lt.map(absolute) ?? range.lte.map { absolute($0) + 1 }
    upper = isLive ? given : min(version, given ?? version)
  }

  /// Returns the next change; nil at the end. A live history also returns nil when it has caught up with the log.
  public mutating func next() throws -> Change? {
    guard remaining > 0 else { return nil }
    return try bee.log.reading { try step() }
  }

  private mutating func step() throws -> Change? {
    let version = bee.version
    var end = min(upper ?? version, version)
    while lower < end, try isGivenUp(reverse ? end - 1 : lower) {
      if reverse {
        end = try past?.withoutGap(lower..<end - 1, true).upperBound ?? end - 1
        upper = end
      } else {
        let endOfPast = min(end, past?.cut.start ?? end)
        lower = try past?.withoutGap(lower + 1..<endOfPast, false).lowerBound ?? lower + 1
      }
    }
    guard remaining > 0, lower < end else { return nil }
    let sequence = reverse ? end - 1 : lower
    let block = try bee.tree.block(at: sequence)
    let key = bee.prefix.isEmpty ? block.key : Array(block.key.dropFirst(bee.prefix.count))
    let entry = Hyperbee.Entry(sequence: sequence, key: key, value: block.value)
    let kind: Change.Kind = try block.isDeletion() ? .delete : .put
    if reverse { upper = sequence } else { lower = sequence + 1 }
    remaining -= 1
    return Change(kind: kind, entry: entry)
  }

  private func isGivenUp(_ sequence: UInt64) throws -> Bool {
    guard let past, sequence < past.cut.start else { return false }
    guard try past.has(sequence), case let state = bee.at(past.cut.state) else { return true }
    return try state.tree.findThroughCache(state.tree.block(at: sequence).key)?.sequence != sequence
  }

  /// Returns all remaining changes; for a live history those that are in the log already.
  public consuming func collect() throws -> [Change] {
    try bee.log.reading {
      var changes: [Change] = []
      while let change = try next() { changes.append(change) }
      return changes
    }
  }
}
