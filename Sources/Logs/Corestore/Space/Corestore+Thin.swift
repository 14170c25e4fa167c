package import Hypercore

extension Corestore {
  /// The rows of one transaction, for which the node's writes wait.
  private static let stepCount: UInt64 = 1_024
  /// The bytes of their blocks, of which the transaction has several copies in memory.
  private static let stepByteCount: Int64 = 4 << 20

  /// Deletes many small blocks of a log, and erases them. Works on a full disk.
  ///
  /// The hashes stay in their rows, so SQLite would free no page. The rows are therefore written again.
  ///
  /// - Parameter isKept: asked for each block before `end`.
  /// - Returns: how many blocks it deleted.
  package func thin(_ log: Hypercore, before end: UInt64, isKept: (UInt64) -> Bool) throws -> Int {
    let storage = context.storage as? SQLiteStorage
    let (pages, area) = (try storage.map { try FreePages($0) }, log.area)
    try storage?.database.execute("PRAGMA secure_delete = ON")
    var count = 0
    var step: Range<UInt64> = 0..<0
    var rows: String {
      "blocks WHERE id >= \(BlockID.make(area, step.lowerBound)) AND id < \(BlockID.make(area, step.upperBound))"
    }
    while step.upperBound < end {
      let isTight = storage.flatMap { Room.free($0.directory) } ?? .max < Self.tightByteCount
      step = step.upperBound..<min(step.upperBound + (isTight ? 128 : Self.stepCount), end)
      while step.count > 1,
        try storage?.database.integer("SELECT sum(length(value)) FROM \(rows)") ?? 0 > Self.stepByteCount
      { step = step.prefix(step.count / 2) }
      let unwanted = try log.storedBlockIndexes(in: step, limit: .max).filter { !isKept($0) }
      guard !unwanted.isEmpty else { continue }
      try write(durability: .relaxed) {
        for range in unwanted.map({ $0..<$0 + 1 }).joiningNeighbours() { try log.clear(range) }
        try storage?.database.execute(
          """
          CREATE TEMP TABLE IF NOT EXISTS moved(id INTEGER PRIMARY KEY, nodes, value);
          INSERT INTO moved SELECT id, nodes, value FROM \(rows); DELETE FROM \(rows);
          INSERT INTO blocks(id, nodes, value) SELECT * FROM moved; DELETE FROM moved
          """)
      }
      count += unwanted.count
      guard let storage, isTight else { continue }
      storage.database.endIdleRead()
      _ = try pages?.punch()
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
    return try pages.wipeLog() && (isSmaller || hasHoles)
  }
}
