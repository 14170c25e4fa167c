public import CompactEncoding
import Hyperbee
import Hypercore
import IndexEncoder

/// The records that a search has found.
public struct RecordIterator {
  private let view: Hyperbee
  private let plan: CollectionPlan
  private let index: IndexPlan?
  private let reverse: Bool
  private var stored: RangeIterator
  /// The next entry of the bee, when it was already read.
  private var front: Hyperbee.Entry?
  private var overlays: ArraySlice<Updates.Overlay>
  private var remaining: Int

  init(
    _ view: Hyperbee, _ plan: CollectionPlan, _ index: IndexPlan?, _ range: KeyRange, reverse: Bool, limit: Int?,
    _ updates: Updates
  ) throws {
    self.view = view
    self.plan = plan
    self.index = index
    self.reverse = reverse
    remaining = limit.flatMap { $0 < 0 ? nil : $0 } ?? Int.max
    stored = try view.range(range, reverse: reverse, limit: updates.isEmpty ? limit : nil, followsValues: index != nil)
    overlays = []
    if !updates.isEmpty {
      let found = updates.overlays(ofRecords: index == nil) { range.contains($0) }
      overlays = reverse ? found.reversed()[...] : found[...]
    }
  }

  /// The content of a key: an entry of the bee or a pending change.
  private enum Hit {
    case stored(Hyperbee.Entry)
    case pending(Updates.Update)
  }

  /// Returns the next record; nil at the end.
  ///
  /// An index key whose record is missing ends the search, as in the reference implementation. Such keys exist in
  /// indexes that are no longer updated.
  public mutating func next() throws -> Value? {
    guard remaining > 0 else { return nil }
    return try view.log.reading { try step() }
  }

  private mutating func step() throws -> Value? {
    guard remaining > 0, let hit = try nextHit() else { return nil }
    remaining -= 1
    switch hit {
    case .pending(let update):
      guard let value = update.value else { return nil }
      return .object(try plan.decode(key: update.key, value: value).record)
    case .stored(let entry):
      guard let value = entry.value else { break }
      guard index != nil else { return .object(try plan.decode(key: entry.key, value: value).record) }
      guard let record = try view.get(value)?.value else { break }
      return .object(try plan.decode(key: value, value: record).record)
    }
    remaining = 0
    return nil
  }

  /// Returns all remaining records.
  public consuming func collect() throws -> [Value] {
    try view.log.reading {
      var records: [Value] = []
      while let record = try step() { records.append(record) }
      return records
    }
  }

  /// Skips all remaining keys and returns their number.
  public mutating func count() throws -> Int { try skip(.max) }

  /// Skips keys without reading their records.
  ///
  /// - Returns: their number, which is less than `limit` at the end.
  public mutating func skip(_ limit: Int) throws -> Int {
    var count = 0
    if overlays.isEmpty, front == nil {
      count = try stored.skip(min(limit, remaining))
    } else {
      while count < min(limit, remaining), try nextHit() != nil { count += 1 }
    }
    remaining = count < limit ? 0 : remaining - count
    return count
  }

  /// Merges the entries of the bee with pending changes, which replace them.
  private mutating func nextHit() throws -> Hit? {
    guard !overlays.isEmpty else {
      defer { front = nil }
      return try (front ?? stored.next()).map(Hit.stored)
    }
    while true {
      if front == nil { front = try stored.next() }
      guard let overlay = overlays.first else {
        defer { front = nil }
        return front.map(Hit.stored)
      }
      if let entry = front, entry.key != overlay.key, entry.key.lexicographicallyPrecedes(overlay.key) != reverse {
        front = nil
        return .stored(entry)
      }
      if front?.key == overlay.key { front = nil }
      overlays.removeFirst()
      if !overlay.isDelete { return .pending(overlay.update) }
    }
  }
}

extension KeyRange {
  fileprivate func contains(_ key: [UInt8]) -> Bool {
    if let gt {
      guard gt.lexicographicallyPrecedes(key) else { return false }
    } else if let gte {
      guard !key.lexicographicallyPrecedes(gte) else { return false }
    }
    if let lt {
      return key.lexicographicallyPrecedes(lt)
    } else if let lte {
      return !lte.lexicographicallyPrecedes(key)
    }
    return true
  }
}
