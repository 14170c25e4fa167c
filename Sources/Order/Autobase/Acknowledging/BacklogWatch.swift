import AutobaseOrder
import ByteCoding
import Hypercore

/// Gives ``Backlogs`` the facts of a base.
package struct BacklogWatch {
  package private(set) var backlogs = Backlogs()
  /// For each log, the greatest length to which an entry of a writer that was away refers.
  private var seenLengths: [Fixed32: UInt64] = [:]
  /// How far the logs of those writers were searched.
  private var searchedLengths: [Fixed32: UInt64] = [:]

  /// Only the newest entries can tell how far a merge has come.
  private static let searchedCount: UInt64 = 4_096

  package init() {}

  package mutating func update(_ base: Autobase, now: UInt64) {
    let own = base.ownLog?.key
    let logs = base.readers.all.filter { $0.key != own }.map { reader in
      Backlogs.Log(
        key: reader.key,
        unorderedCount: reader.isFrozen || reader.isIdle ? 0 : reader.source.length - reader.window.length,
        openCost: reader.window.cost)
    }
    var backlogs = self.backlogs
    backlogs.update(
      logs, indexers: base.activeIndexers, own: own, absent: base.whereabouts.company.absent,
      hasMovedOn: base.whereabouts.offeredStates.contains { $0.key != base.systemKey }, now: now
    ) {
      unseenCost(in: base, by: $0)
    }
    self.backlogs = backlogs
  }

  private mutating func unseenCost(in base: Autobase, by writers: Set<Fixed32>) -> Int {
    let windows = base.readers.all.map(\.window).filter { $0.cost > 0 && !writers.contains($0.key) }
    func cost() -> Int {
      windows.reduce(0) { sum, window in
        let seen = min(max(seenLengths[window.key] ?? 0, window.offset), window.length)
        return sum + window.cost * Int(window.length - seen) / Int(window.length - window.offset)
      }
    }
    guard cost() > Backlogs.pieceCost else { return cost() }
    for reader in writers.compactMap({ base.readers[$0] }) { search(reader) }
    return cost()
  }

  /// Reads the heads of new entries without ordering them.
  private mutating func search(_ reader: WriterReader) {
    let end = reader.source.length
    var length = max(searchedLengths[reader.key] ?? 0, reader.window.length, end - min(end, Self.searchedCount))
    while length < end, let message = try? reader.source.message(length + 1) {
      for head in message.heads { seenLengths[head.key] = max(seenLengths[head.key] ?? 0, head.length) }
      // The rest of an atomic batch refers only to itself.
      length += min(max(message.batch, 1), end - length)
    }
    searchedLengths[reader.key] = length
  }
}
