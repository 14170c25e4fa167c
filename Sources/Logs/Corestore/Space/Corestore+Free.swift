import Glibc
package import Hypercore

extension Corestore {
  /// Some builds of SQLite overwrite what is deleted, which takes as much space again in the write-ahead log. This stops
  /// that, for a caller that gives the space back afterwards.
  package func deletesInPlace() throws {
    try (context.storage as? SQLiteStorage)?.database.execute("PRAGMA secure_delete = FAST")
  }

  /// Makes the reserve, or gives it up if the disk is full. The less is free, the shorter the write-ahead log stays.
  ///
  /// - Returns: whether what is left must stay for deleting and voting.
  @discardableResult
  package func tendReserve() -> Bool {
    guard let storage = context.storage as? SQLiteStorage else { return false }
    let (room, isShort) = (Room(store: storage.directory), Room.shortage(storage.directory) != nil)
    if isShort { room.useReserve() } else if access(room.reserve, F_OK) != 0, room.affordsReserve { room.makeReserve() }
    // Copying the log takes as much space again. One that has filled the disk could never restart.
    let pages = (Room.free(storage.directory) ?? .max) / 4 / 4_096
    storage.gauge.limit = isShort ? 32 : min(max(UInt32(clamping: pages), 32), Checkpoint.Gauge().limit)
    return isShort && room.affordsReserve
  }

  /// Deletes blocks of a log in several transactions, and gives their space back to the system. Works on a full disk.
  ///
  /// - Parameter erases: whether to leave nothing of them in free pages and the write-ahead log, if the disk has room for that.
  /// - Returns: false when the database keeps the space, for later blocks.
  @discardableResult
  package func free(_ ranges: [Range<UInt64>], of log: Hypercore, erases: Bool = false) throws -> Bool {
    guard let storage = context.storage as? SQLiteStorage else {
      try write { for range in ranges { try log.clear(range) } }
      return true
    }
    defer { try? deletesInPlace() }
    let pages = try FreePages(storage)
    /// Runs transactions that each delete at most so many files or blocks, until one finds nothing.
    func inSteps(_ step: (_ limit: Int) throws -> Bool) throws {
      while true {
        storage.database.endIdleRead()
        let isTight = try pages.prepareStep() != nil
        try storage.database.execute("PRAGMA secure_delete = \(erases && !isTight ? "ON" : "FAST")")
        guard try write({ try step(isTight ? 32 : erases ? 256 : 2048) }) else { return }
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
    var hadBlocks = false
    try inSteps { limit in
      var count = 0
      while count < limit, let range = pending.popLast() {
        let found = try log.storedBlockIndexes(in: range, limit: limit - count)
        guard let last = found.last else { continue }
        try log.clear(range.lowerBound..<last + 1)
        pending.append(last + 1..<range.upperBound)
        count += found.count
      }
      hadBlocks = hadBlocks || count > 0
      return count > 0
    }
    storage.database.endIdleRead()
    let hasHoles = try pages.punch()
    let isSmaller = try pages.shrink()
    if erases, hadBlocks { pages.wipeLog() }
    return isSmaller || hasHoles
  }
}
