internal import CSQLite

/// Copies the rows of a damaged database one by one. Source and copy have separate connections, because a connection
/// that has met a damaged page refuses to write.
struct Salvage {
  private let database: Database
  private let damaged: Database

  init(of source: String, to path: String) throws(StoreError) {
    damaged = try Database(path: source, mode: .read, busyTimeoutMilliseconds: 10_000)
    database = try Database(path: path, mode: .create, busyTimeoutMilliseconds: 10_000)
    try database.execute(
      """
      PRAGMA synchronous = OFF; PRAGMA temp_store = MEMORY; PRAGMA application_id = \(Schema.applicationID);
      PRAGMA user_version = \(Schema.version); \(Schema.create)
      """)
  }

  /// Returns the logs that may have lost blocks in files. An audit of the copy would take these for never fetched.
  func run() throws(StoreError) -> [LogAudit] {
    try database.execute("BEGIN")
    let objects = try SchemaObject.expected(in: damaged)
    if objects.contains(where: { $0.name == "files" }) { try database.execute(Schema.createFiles) }
    var knowsFiles = true
    for table in objects where table.type == "table" && table.name != "blocks" {
      let insertion = try insertion(into: table.name)
      var isWhole = false
      // Read from both ends, each time up to the damage.
      for order in ["ASC", "DESC"] where !isWhole {
        let rows = try Statement("SELECT * FROM \(table.name) ORDER BY 1 \(order)", in: damaged)
        isWhole = try copy(rows, insertion) { _ in }
      }
      if table.name == "files" { knowsFiles = isWhole }
      // All other tables refer to these two.
      guard isWhole || !["cores", "areas"].contains(table.name) else {
        throw .corrupt(path: damaged.path, detail: "the list of logs cannot be read")
      }
    }
    try copyBlocks()
    try database.execute("COMMIT")
    return knowsFiles ? [] : try logsWithGaps()
  }

  private func logsWithGaps() throws(StoreError) -> [LogAudit] {
    let rows = try Statement(
      """
      SELECT key, length, contiguous_length FROM cores JOIN areas ON areas.id = cores.area
      WHERE contiguous_length < length
      """, in: database)
    var found: [LogAudit] = []
    while try rows.step() {
      guard let key = try rows.fixed32(0) else { continue }
      let damage = LogAudit.Damage(
        text: "some blocks of the log may be kept in separate files, but the list of those files cannot be read")
      found.append(
        LogAudit(key: key, draft: nil, length: rows.unsigned(1), damage: [damage], firstBadBlock: rows.unsigned(2)))
    }
    return found
  }

  private func copyBlocks() throws(StoreError) {
    let areas = try Statement("SELECT id, length FROM areas", in: database)
    let rows = try Statement("SELECT * FROM blocks WHERE id >= ? AND id < ? ORDER BY id", in: damaged)
    let insertion = try insertion(into: "blocks")
    while try areas.step() {
      let start = areas.unsigned(0) << BlockID.indexBits
      let end = start + min(areas.unsigned(1), BlockID.limit)
      var next = start
      while next < end {
        rows.bind(next, at: 1)
        rows.bind(end, at: 2)
        _ = try copy(rows, insertion) { next = max(next, $0) }
        // Skip the damaged row, because intact ones may follow.
        next += 1
      }
    }
  }

  private func insertion(into table: String) throws(StoreError) -> Statement {
    let columns = try database.texts("SELECT '?' FROM pragma_table_info('\(table)')").joined(separator: ", ")
    return try Statement("INSERT OR IGNORE INTO \(table) VALUES(\(columns))", in: database)
  }

  /// - Parameter onRow: called with the first column of each copied row.
  /// - Returns: whether all rows could be read.
  private func copy(
    _ rows: borrowing Statement, _ insertion: borrowing Statement, _ onRow: (UInt64) -> Void
  ) throws(StoreError) -> Bool {
    while true {
      do throws(StoreError) {
        guard try rows.step() else { return true }
      } catch {
        guard case .corrupt = error else { throw error }
        return false
      }
      for column in 0..<sqlite3_column_count(rows.handle) {
        sqlite3_bind_value(insertion.handle, column + 1, sqlite3_column_value(rows.handle, column))
      }
      try insertion.run()
      onRow(rows.unsigned(0))
    }
  }
}
