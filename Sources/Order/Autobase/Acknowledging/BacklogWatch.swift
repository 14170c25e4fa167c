import AutobaseOrder
import ByteCoding
import Hypercore

/// The link between a base and ``Backlogs``: it reads the facts that the rule needs from the base.
package struct BacklogWatch {
  package private(set) var backlogs = Backlogs()
  /// For each log, the greatest length to which an entry of a writer that was away refers.
  private var seenLengths: [Fixed32: UInt64] = [:]
  /// For each writer that was away, the length up to which its log was searched.
  private var searchedLengths: [Fixed32: UInt64] = [:]

  /// The most entries that are searched at the end of a log. Only the newest entries can tell how far a merge has come.
  private static let searchedCount: UInt64 = 4_096

  package init() {}

  package mutating func update(_ base: Autobase, now: UInt64) {
    let ownKey = base.ownLog?.key
    let logs = base.readers.all.filter { $0.key != ownKey }.map { reader in
      let hasNothingToOrder = reader.isFrozen || reader.isIdle
      let unorderedCount = hasNothingToOrder ? 0 : reader.source.length - reader.window.length
      return Backlogs.Log(key: reader.key, unorderedCount: unorderedCount, openCost: reader.window.cost)
    }
    let hasMovedOn = base.whereabouts.offeredStates.contains { $0.key != base.systemKey }
    // The update works on a copy, because `unseenCost` changes `self` meanwhile.
    var updated = backlogs
    updated.update(
      logs, indexers: base.activeIndexers, own: ownKey, absent: base.whereabouts.company.absent,
      hasMovedOn: hasMovedOn, now: now, unseenCost: { unseenCost(in: base, by: $0) })
    backlogs = updated
  }

  /// The cost of the open entries of other logs to which the logs of `writers` do not refer.
  private mutating func unseenCost(in base: Autobase, by writers: Set<Fixed32>) -> Int {
    let windows = base.readers.all.map(\.window).filter { $0.cost > 0 && !writers.contains($0.key) }
    let costBeforeSearch = unseenCost(of: windows)
    // A search can only lower the cost, and a single piece is no backlog.
    guard costBeforeSearch > Backlogs.pieceCost else { return costBeforeSearch }
    for reader in writers.compactMap({ base.readers[$0] }) { search(reader) }
    return unseenCost(of: windows)
  }

  /// The cost of the entries beyond `seenLengths`. It is an estimate, in which all entries of a window cost the same.
  private func unseenCost(of windows: [WriterWindow]) -> Int {
    var sum = 0
    for window in windows {
      assert(window.length > window.offset, "A window with a cost has entries")
      let seenLength = min(max(seenLengths[window.key] ?? 0, window.offset), window.length)
      let unseenCount = Int(window.length - seenLength)
      let openCount = Int(window.length - window.offset)
      sum += window.cost * unseenCount / openCount
    }
    return sum
  }

  /// Reads the heads of a log's new entries into `seenLengths`, without ordering the entries.
  private mutating func search(_ reader: WriterReader) {
    let end = reader.source.length
    let startOfNewest = end - min(end, Self.searchedCount)
    var length = max(searchedLengths[reader.key] ?? 0, reader.window.length, startOfNewest)
    while length < end {
      // The next search begins again at an entry that cannot be read now. Until then the backlog seems longer than it
      // is, which only delays the merge.
      guard let message = try? reader.source.message(length + 1) else { break }
      for head in message.heads {
        seenLengths[head.key] = max(seenLengths[head.key] ?? 0, head.length)
      }
      // The rest of an atomic batch refers only to the batch itself, and is skipped.
      length += min(max(message.batch, 1), end - length)
    }
    searchedLengths[reader.key] = length
  }
}
