package import ByteCoding
package import Hypercore

/// The sizes in one row of the table `blocks`.
package struct RowSize {
  package let index: UInt64
  package let hashByteCount: UInt64
  /// Nil if the row has only hashes.
  package let blockByteCount: UInt64?
}

/// Questions about the size of a store that read no block. A store in memory has no pages and no rows.
extension Corestore {
  /// The bytes in the pages that the database uses.
  package func usedByteCount() throws -> UInt64 {
    guard let database = (context.storage as? SQLiteStorage)?.database else { return 0 }
    func number(_ name: String) throws -> Int64 { try database.integer("PRAGMA \(name)") ?? 0 }
    return try read { UInt64(clamping: try (number("page_count") - number("freelist_count")) * number("page_size")) }
  }

  /// The first rows that a log has in a range. The rows of another log that this log only shares are left out.
  package func ownRows(of log: Hypercore, in range: Range<UInt64>, limit: Int) throws -> [RowSize] {
    guard let database = (context.storage as? SQLiteStorage)?.database else { return [] }
    let rows = try Statement(
      "SELECT id, length(nodes), length(value) FROM blocks WHERE id >= ? AND id < ? ORDER BY id LIMIT ?", in: database)
    let range = range.clamped(to: 0..<BlockID.limit)
    rows.bind(BlockID.make(try log.area, 0) + range.lowerBound, at: 1)
    rows.bind(BlockID.make(try log.area, 0) + range.upperBound, at: 2)
    rows.bind(Int64(limit), at: 3)
    var found: [RowSize] = []
    while try rows.step() {
      let blockByteCount = rows.isNull(2) ? nil : rows.unsigned(2)
      found.append(
        RowSize(index: BlockID.index(rows.unsigned(0)), hashByteCount: rows.unsigned(1), blockByteCount: blockByteCount)
      )
    }
    return found
  }

  /// The keys of the logs whose user data has this value under this name. Opens none of the logs.
  package func keysOfLogs(withUserData name: String, _ value: [UInt8]) throws -> [Fixed32] {
    guard let database = (context.storage as? SQLiteStorage)?.database else { return [] }
    let rows = try Statement(
      "SELECT cores.key FROM cores JOIN user_data ON user_data.area = cores.area WHERE user_data.key = ? AND value = ?",
      in: database)
    rows.bind(name, at: 1)
    rows.bind(value, at: 2)
    var keys: [Fixed32] = []
    while try rows.step() {
      if let key = try rows.fixed32(0) { keys.append(key) }
    }
    return keys
  }
}
