/// Puts the rows of a ``TwoEndedScan`` into a table in the order of their keys, wherever its two threads meet. So a
/// statement without ORDER BY has the same answer each time, and even a sum of floats is always the same.
///
/// SQLite orders a table by its key only if that is one integer. In any other table the rows stay in the order of their
/// arrival, so those from the end wait in a temporary table.
struct RowInserter {
  /// Each statement takes the values of one row.
  let fromStart: SQLStatement
  let fromEnd: SQLStatement
  /// The statements that move the waiting rows.
  private let ending: String
  private let connection: SQLConnection

  init(into table: String, _ columns: [String], hasIntegerKey: Bool, _ connection: SQLConnection) throws {
    let insert = "INSERT INTO main.\(SQLNames.quoted(table)) (\(SQLNames.list(columns)))"
    let values = "VALUES (\(columns.map { _ in "?" }.joined(separator: ", ")))"
    self.connection = connection
    fromStart = try SQLStatement("\(insert) \(values)", connection)
    if hasIntegerKey {
      fromEnd = fromStart
      ending = ""
    } else {
      // The columns have numbers, since a field may be called `rowid`.
      try connection.execute("CREATE TABLE temp.waiting (\(SQLNames.list(columns.indices.map { String($0) })))")
      fromEnd = try SQLStatement("INSERT INTO temp.waiting \(values)", connection)
      ending = "\(insert) SELECT * FROM temp.waiting ORDER BY rowid DESC; DROP TABLE temp.waiting"
    }
  }

  func finish() throws { try connection.execute(ending) }
}
