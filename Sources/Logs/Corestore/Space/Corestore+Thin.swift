package import Hypercore

extension Corestore {
  /// The indexers have changed during a deletion, and the rest of the log's rows now belong to the next view.
  package struct RowsMoved: Error {}

  /// The rows of one transaction, for which the node's writes wait.
  private static let stepCount = 1_024
  /// The bytes of their blocks, of which the transaction has several copies in memory.
  private static let stepByteCount: UInt64 = 4 << 20

  /// Deletes many small blocks of a log, and erases them. Works on a full disk.
  ///
  /// - Parameter isKept: asked for each block before `end`.
  /// - Returns: how many blocks it deleted.
  package func thin(_ log: Hypercore, before end: UInt64, isKept: (UInt64) -> Bool) throws -> Int {
    try inSteps(log, before: end) { step in
      try log.storedBlockIndexes(in: step, limit: .max).filter { !isKept($0) }
    } delete: { _, blocks in
      for range in blocks.map({ $0..<$0 + 1 }).joiningNeighbours() { try log.clear(range) }
      return blocks.count
    }
  }

  /// Deletes the tree nodes before the cut of a log that no stored block needs. Works on a full disk.
  ///
  /// - Returns: how many nodes it deleted.
  /// - Throws: `Hypercore.UnprovableBlock` if the log is damaged.
  package func dropHashes(of log: Hypercore) throws -> Int {
    try log.dropIdleHeads()
    return try inSteps(log, before: min(log.cut().start, log.length), find: log.needlessNodes(in:)) { step, _ in
      try log.dropNodes(in: step)
    }
  }

  /// Goes through the rows that a log stores itself, and runs one transaction for each step that has something to delete.
  ///
  /// SQLite frees no page for rows that only get shorter. The rows of such a step are therefore written again.
  private func inSteps(
    _ log: Hypercore, before end: UInt64, find: (_ step: Range<UInt64>) throws -> [UInt64],
    delete: (_ step: Range<UInt64>, _ found: [UInt64]) throws -> Int
  ) throws -> Int {
    let storage = context.storage as? SQLiteStorage
    // This takes a connection of its own, and most logs of an old store have nothing left to delete.
    var pages: FreePages?
    func rows(_ step: Range<UInt64>) throws -> String {
      let area = try log.area
      return "blocks WHERE id >= \(BlockID.make(area, step.lowerBound)) AND id < \(BlockID.make(area, step.upperBound))"
    }
    func byteCount(_ step: Range<UInt64>) throws -> Int64 {
      try storage?.database.integer("SELECT sum(length(nodes) + ifnull(length(value), 0)) FROM \(rows(step))") ?? 0
    }
    /// A step counts rows, and not blocks, so that history without hashes takes no time.
    func nextStep(from start: UInt64) throws -> Range<UInt64> {
      guard let storage else { return (start..<end).prefix(Self.stepCount) }
      let next = try storage.database.integer(
        "SELECT id FROM \(rows(start..<end)) ORDER BY id LIMIT 1 OFFSET \(Self.stepCount)")
      return start..<(next.map { BlockID.index(UInt64($0)) } ?? end)
    }
    var (count, start) = (0, try log.borrowedLength())
    // What the disk has room for, until the next transaction changes that.
    var knownRoom: UInt64?
    while start < end {
      var step = try nextStep(from: start)
      defer { start = step.upperBound }
      guard try !find(step).isEmpty else { continue }
      storage?.database.endIdleRead()
      if pages == nil { pages = try storage.map { try FreePages($0) } }
      let room = try knownRoom ?? pages?.prepareStep() ?? .max
      while step.count > 1, try byteCount(step) > min(room, Self.stepByteCount) { step = step.prefix(step.count / 2) }
      let found = try find(step)
      knownRoom = found.isEmpty ? room : nil
      guard !found.isEmpty else { continue }
      // SQLite erases by writing zeros. Where one block is too large for that, holes must erase it.
      let writesZeros = try step.count > 1 || byteCount(step) <= room
      storage?.database.endIdleRead()
      try storage?.database.execute("PRAGMA secure_delete = \(writesZeros ? "ON" : "FAST")")
      count += try write(durability: .relaxed) {
        // Deleting from a log that has given its rows to a successor would first copy them back.
        guard try log.borrowedLength() <= step.lowerBound else { throw RowsMoved() }
        let count = try delete(step, found)
        guard writesZeros else { return count }
        try storage?.database.execute(
          """
          CREATE TEMP TABLE IF NOT EXISTS moved(id INTEGER PRIMARY KEY, nodes, value);
          INSERT INTO moved SELECT id, nodes, value FROM \(rows(step)); DELETE FROM \(rows(step));
          INSERT INTO blocks(id, nodes, value) SELECT * FROM moved; DELETE FROM moved
          """)
        return count
      }
      guard !writesZeros else { continue }
      // The next step could use these pages again, with a part of what the cache or the file has of them.
      try storage?.database.execute("PRAGMA shrink_memory; PRAGMA secure_delete = ON")
      try pages?.punch()
    }
    return count
  }

  /// Gives all free pages back to the system, and empties the write-ahead log.
  ///
  /// - Parameter mayTakeLong: whether writers may have to wait for seconds, while the database is copied.
  /// - Returns: false when readers or the file system have prevented that.
  package func releaseSpace(mayTakeLong: Bool = true) throws -> Bool {
    guard let storage = context.storage as? SQLiteStorage else { return true }
    storage.database.endIdleRead()
    let pages = try FreePages(storage)
    let hasHoles = try pages.punch()
    let isSmaller = try pages.shrink(isWanted: mayTakeLong)
    return pages.wipeLog() && (isSmaller || hasHoles)
  }
}
