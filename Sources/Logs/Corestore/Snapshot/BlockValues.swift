package import ByteCoding

/// The bytes of the blocks in a copy of a store's database, which a backup takes out and a restore puts back. The tree
/// nodes stay. No other connection may use the copy meanwhile, and it is unusable after a failure.
package final class BlockValues {
  private let database: Database
  /// The id of the first block of each log.
  private var firstIDs: [Fixed32: UInt64] = [:]

  /// - Parameter directory: the folder of the copy.
  package init(directory: String) throws {
    database = try Database(path: directory + "/" + SQLiteStorage.fileName, mode: .write, busyTimeoutMilliseconds: 0)
    // The pages that become free are filled with zeros, which take no space in an archive.
    try database.execute("PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF; PRAGMA secure_delete = ON; BEGIN")
    let rows = try Statement("SELECT key, area FROM cores", in: database)
    while try rows.step() {
      if let key = try rows.fixed32(0) { firstIDs[key] = rows.unsigned(1) << BlockID.indexBits }
    }
  }

  /// Passes on the blocks of a log that the database holds, in order. `body` may clear those that it has got.
  package func read(_ log: Fixed32, _ body: (_ index: UInt64, [UInt8]) throws -> Void) throws {
    guard let first = firstIDs[log] else { return }
    let rows = try Statement(
      "SELECT id, value FROM blocks WHERE id BETWEEN ? AND ? AND length(value) > 0 ORDER BY id", in: database)
    rows.bind(first, at: 1)
    rows.bind(first + BlockID.limit - 1, at: 2)
    while try rows.step() { try body(BlockID.index(rows.unsigned(0)), rows.bytes(1)) }
  }

  /// Replaces the bytes of blocks; nil takes them out.
  package func set(_ blocks: [(log: Fixed32, index: UInt64, bytes: [UInt8]?)]) throws {
    let update = try Statement("UPDATE blocks SET value = ?2 WHERE id = ?1", in: database)
    for (log, index, bytes) in blocks {
      guard let first = firstIDs[log], index < BlockID.limit else { continue }
      update.bind(first + index, at: 1)
      update.bind(bytes, at: 2)
      try update.run()
    }
  }

  package func finish() throws { try database.execute("COMMIT") }
}
