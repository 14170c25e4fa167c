package import Hypercore

extension Corestore {
  /// Below this much free space, deleting takes steps that the reserve has room for.
  private static let tightByteCount: UInt64 = 48 << 20

  /// Some builds of SQLite overwrite what is deleted, which takes as much space again in the write-ahead log. This stops
  /// that, for a caller that gives the space back afterwards.
  package func deletesInPlace() throws {
    try (context.storage as? SQLiteStorage)?.database.execute("PRAGMA secure_delete = FAST")
  }

  /// Deletes blocks of a log in several transactions, and gives their space back to the system. Works on a full disk.
  ///
  /// - Returns: false when the database keeps the space, for later blocks.
  @discardableResult
  package func free(_ ranges: [Range<UInt64>], of log: Hypercore) throws -> Bool {
    guard let storage = context.storage as? SQLiteStorage else {
      try write { for range in ranges { try log.clear(range) } }
      return true
    }
    try deletesInPlace()
    let pages = try FreePages(storage)
    /// Runs transactions that each delete at most so many files or blocks, until one finds nothing.
    func inSteps(_ step: (_ limit: Int) throws -> Bool) throws {
      while true {
        let isTight = Room.free(storage.directory) ?? .max < Self.tightByteCount
        guard try write({ try step(isTight ? 32 : 2048) }) else { return }
        storage.database.endIdleRead()
        if isTight { _ = try pages.punch() }
      }
    }
    var pending = try ranges.flatMap { range in try places(of: range, in: log).map { $0.blocks.clamped(to: range) } }
    try inSteps { limit in
      guard !pending.isEmpty else { return false }
      for range in pending.suffix(limit) { try log.clear(range) }
      pending.removeLast(min(limit, pending.count))
      return true
    }
    pending = ranges
    try inSteps { limit in
      var count = 0
      while count < limit, let range = pending.popLast() {
        let found = try log.storedBlockIndexes(in: range, limit: limit - count)
        guard let last = found.last else { continue }
        try log.clear(range.lowerBound..<last + 1)
        pending.append(last + 1..<range.upperBound)
        count += found.count
      }
      return count > 0
    }
    storage.database.endIdleRead()
    let hasHoles = try pages.punch()
    return try pages.shrink() || hasHoles
  }
}
