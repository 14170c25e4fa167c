public import Hypercore
public import IndexEncoder

extension Hyperbee {
  /// The entry of `key`; nil when there is none.
  ///
  /// - Throws: `LogError.blockNotAvailable` when a block on the way is not stored,
  ///   ``BeeError/invalidBlock(sequence:reason:)`` when one is malformed.
  public func get(_ key: [UInt8]) throws -> Entry? {
    try prepare([TreeRead(.exactly(prefix + key), count: 1)])
    return try log.reading {
      guard let block = try live.block(of: prefix.isEmpty ? key : prefix + key, in: tree) else { return nil }
      return Entry(sequence: block.sequence, key: key, value: block.value)
    }
  }

  /// The key and value in the block `sequence`, whether or not the key was changed or deleted since.
  public func get(sequence: UInt64) throws -> Entry {
    try log.reading {
      guard sequence < version else { throw LogError.blockNotAvailable(index: sequence, length: version) }
      var entry = try tree.entry(at: sequence)
      entry.key.removeFirst(min(prefix.count, entry.key.count))
      return entry
    }
  }

  /// The entries of a range in key order.
  ///
  /// - Parameters:
  ///   - range: the bounds in bytes; everything by default.
  ///   - reverse: whether to start at the upper end.
  ///   - limit: the maximum number of entries; nil or negative for all.
  ///   - followsValues: whether the caller will also get the entry whose key each value is, as a reader of an index does.
  ///     A bee over a peer's log then fetches those entries together with the range.
  public func range(
    _ range: KeyRange = KeyRange(), reverse: Bool = false, limit: Int? = nil, followsValues: Bool = false
  ) throws -> RangeIterator {
    try log.reading {
      try RangeIterator(self, range: bounds(range), reverse: reverse, limit: limit, followsValues: followsValues)
    }
  }

  /// The first entry of a range in the given direction; nil when the range is empty.
  public func peek(_ range: KeyRange = KeyRange(), reverse: Bool = false) throws -> Entry? {
    try log.reading {
      var entries = try self.range(range, reverse: reverse, limit: 1)
      return try entries.next()
    }
  }

  /// The number of entries in a range. Reads tree nodes only, no values.
  public func count(_ range: KeyRange = KeyRange()) throws -> Int {
    try log.reading {
      var entries = try self.range(range)
      return try entries.count()
    }
  }

  /// The number of entries in a range, from the number in an earlier version of the same log. Reads only tree nodes that
  /// differ, and nothing if this bee has just appended the blocks in between and the range is that of one first byte.
  public func count(_ range: KeyRange = KeyRange(), since earlier: (version: UInt64, count: Int)) throws -> Int {
    try log.reading {
      let keys = bounds(range)
      if let growth = notedGrowth(since: earlier.version, in: keys) { return earlier.count + growth }
      return try earlier.count + tree.growth(since: at(earlier.version).tree, in: keys)
    }
  }

  /// All puts and deletes in the order of the log.
  ///
  /// - Parameters:
  ///   - range: the bounds of the sequence numbers. Negative ones count back from the version. By default from 1 to the
  ///     version.
  ///   - reverse: whether to start at the newest change.
  ///   - limit: the maximum number of changes; nil or negative for all.
  ///   - isLive: whether ``HistoryIterator/next()`` continues with blocks that are appended later.
  public func history(
    _ range: Bounds<Int64> = Bounds(), reverse: Bool = false, limit: Int? = nil, isLive: Bool = false
  ) throws(BeeError) -> HistoryIterator {
    try HistoryIterator(self, range: range, reverse: reverse, limit: limit, isLive: isLive)
  }

  /// The differences between this version (left) and another version (right) of the same bee.
  public func diff(_ other: Hyperbee, range: KeyRange = KeyRange(), limit: Int? = nil) throws -> DiffIterator {
    try log.reading {
      try DiffIterator(left: tree, right: other.tree, range: bounds(range), limit: limit, prefixCount: prefix.count)
    }
  }

  /// The differences between this version (left) and version `other` of the same log (right).
  public func diff(_ other: UInt64, range: KeyRange = KeyRange(), limit: Int? = nil) throws -> DiffIterator {
    try diff(at(other), range: range, limit: limit)
  }

  /// The header of the log.
  ///
  /// - Throws: ``BeeError/invalidBlock(sequence:reason:)`` when block 0 is not a valid header.
  public func header() throws -> Header { try Header(decoding: log.block(at: 0)) }

  /// Whether the log begins with the header of a bee.
  ///
  /// - Throws: errors of the log when block 0 cannot be read.
  public static func isHyperbee(_ log: any ReadableLog) throws -> Bool {
    guard log.length > 0 else { return false }
    let block = try log.block(at: 0)
    return (try? Header(decoding: block))?.name == Header.protocolName
  }

  /// Adds the prefix of a sub to the bounds. A missing lower bound becomes "after the prefix and `00`", a missing upper
  /// bound "before the prefix with its last byte raised by one", as in the reference implementation.
  func bounds(_ range: KeyRange) -> KeyRange {
    guard !prefix.isEmpty else { return range }
    var result = range.map { prefix + $0 }
    if range.gt == nil, range.gte == nil { result.gt = prefix + [0] }
    if range.lt == nil, range.lte == nil {
      var end = prefix
      while end.last == 0xff { end.removeLast() }
      if let last = end.popLast() { result.lt = end + [last + 1] }
    }
    return result
  }
}
