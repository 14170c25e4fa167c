package import Hypercore

extension Corestore {
  /// The rows of one transaction, for which the node's writes wait.
  private static let stepCount = 1_024
  /// The bytes of their blocks, of which the transaction has several copies in memory.
  private static let stepByteCount: UInt64 = 4 << 20

  /// Deletes many small blocks of a log, and erases them. Works on a full disk.
  ///
  /// The hashes stay in their rows, so SQLite would free no page. The rows are therefore written again.
  ///
  /// - Parameter isKept: asked for each block before `end`.
  /// - Returns: how many blocks it deleted.
  package func thin(_ log: Hypercore, before end: UInt64, isKept: (UInt64) -> Bool) throws -> Int {
    let storage = context.storage as? SQLiteStorage
    let (pages, area) = (try storage.map { try FreePages($0) }, log.area)
    func rows(_ step: Range<UInt64>) -> String {
      "blocks WHERE id >= \(BlockID.make(area, step.lowerBound)) AND id < \(BlockID.make(area, step.upperBound))"
    }
    func byteCount(_ step: Range<UInt64>) throws -> Int64 {
      try storage?.database.integer("SELECT sum(length(nodes) + ifnull(length(value), 0)) FROM \(rows(step))") ?? 0
    }
    var (count, start) = (0, UInt64(0))
    // What the disk has room for, until the next transaction changes that.
    var knownRoom: UInt64?
    while start < end {
      var step = (start..<end).prefix(Self.stepCount)
      defer { start = step.upperBound }
      var unwanted = try log.storedBlockIndexes(in: step, limit: .max).filter { !isKept($0) }
      guard !unwanted.isEmpty else { continue }
      storage?.database.endIdleRead()
      let room = try knownRoom ?? pages?.prepareStep() ?? .max
      while step.count > 1, try byteCount(step) > min(room, Self.stepByteCount) { step = step.prefix(step.count / 2) }
      unwanted.removeAll { !step.contains($0) }
      knownRoom = unwanted.isEmpty ? room : nil
      guard !unwanted.isEmpty else { continue }
      // SQLite erases by writing zeros. Where one block is too large for that, holes must erase it.
      let writesZeros = try step.count > 1 || byteCount(step) <= room
      try storage?.database.execute("PRAGMA secure_delete = \(writesZeros ? "ON" : "FAST")")
      try write(durability: .relaxed) {
        for range in unwanted.map({ $0..<$0 + 1 }).joiningNeighbours() { try log.clear(range) }
        guard writesZeros else { return }
        try storage?.database.execute(
          """
          CREATE TEMP TABLE IF NOT EXISTS moved(id INTEGER PRIMARY KEY, nodes, value);
          INSERT INTO moved SELECT id, nodes, value FROM \(rows(step)); DELETE FROM \(rows(step));
          INSERT INTO blocks(id, nodes, value) SELECT * FROM moved; DELETE FROM moved
          """)
      }
      count += unwanted.count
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
