public import IndexEncoder

extension Hyperbee {
  /// Watches a range of keys, from the current version on, or from the empty bee when `isEager` is true.
  ///
  /// - Throws: ``BeeError/watchNeedsMainInstance`` on a sub, checkout or snapshot.
  public func watch(_ range: KeyRange = KeyRange(), isEager: Bool = false) throws -> RangeWatcher {
    guard isMain else { throw BeeError.watchNeedsMainInstance }
    return RangeWatcher(self, range: range, previous: try isEager ? checkout(1) : snapshot())
  }

  /// Watches one entry.
  ///
  /// - Throws: ``BeeError/watchNeedsMainInstance`` on a sub, checkout or snapshot, and the errors of ``get(_:)``.
  public func watch(key: [UInt8]) throws -> EntryWatcher {
    guard isMain else { throw BeeError.watchNeedsMainInstance }
    return try EntryWatcher(self, key: key)
  }
}

/// Detects changes in a range of keys. It does not wait: call ``poll()`` after the log has changed.
public struct RangeWatcher {
  private let bee: Hyperbee
  private let range: KeyRange
  /// The version to compare the next change with.
  public private(set) var previous: Hyperbee

  init(_ bee: Hyperbee, range: KeyRange, previous: Hyperbee) {
    self.bee = bee
    self.range = range
    self.previous = previous
  }

  /// Returns the current and the previous version when the range differs between them or the log was truncated (the
  /// current version may then be the shorter one), otherwise nil. All changes since the last call count as one.
  public mutating func poll() throws -> (current: Hyperbee, previous: Hyperbee)? {
    let before = previous
    guard bee.epoch != before.epoch || bee.version != before.version else { return nil }
    let current = try bee.snapshot()
    if current.epoch == before.epoch {
      var differences = try current.diff(before, range: range, limit: 1)
      let isSame = try differences.next() == nil
      previous = current
      return isSame ? nil : (current, before)
    }
    previous = current
    return (current, before)
  }
}
