import CSQLite
import JSON
import ToolKit

/// A user's statement that only reads, over a copy of the records in a temporary database.
///
/// The statement is compiled before any record is read, so a mistake costs no time.
struct SQLQuery {
  /// Has rows after ``fill(from:_:)``.
  let statement: SQLStatement
  /// The tables that the statement names.
  let tables: [SQLTable]
  private let text: String
  private let connection: SQLConnection
  private let collation: TimeCollation
  private let enums: [EnumCollation]
  private let authorizer: SQLAuthorizer
  /// Whether it may join by USING or NATURAL. An authorizer hears nothing of the tables and columns that those compare.
  private let joinsByName: Bool

  static let refusal = ToolError(
    .refused, "the sql command runs only read-only statements, such as SELECT", hint: "use `rpc-call` to change records"
  )

  init(_ text: String, over all: [SQLTable]) throws {
    let connection = try SQLConnection(path: "", name: "the temporary file of SQLite, in TMPDIR or /var/tmp")
    let bounds = SQLText(text).bounds
    (self.text, self.connection) = (text, connection)
    collation = try TimeCollation(connection)
    enums = try all.flatMap { table in
      try table.columns.filter { $0.type == .enumeration }.map {
        try EnumCollation(table.collationName(of: $0), of: $0, bounds: bounds, connection)
      }
    }
    authorizer = SQLAuthorizer(connection)
    joinsByName = SQLToken.all(in: text).contains { $0.kind == .word("using") || $0.kind == .word("natural") }
    let named = try Self.createTables(of: text, among: all, in: connection)
    // The others are there for `sqlite_schema`. One that SQLite cannot hold need not stop this statement.
    for table in all where !named.contains(where: { $0.entry.name == table.entry.name }) {
      try? table.create(in: connection)
    }
    (tables, statement) = (named, try SQLStatement(text, connection))
    guard statement.handle != nil else { throw ToolError(.usage, "the SQL statement is empty") }
    // ATTACH and BEGIN count as reading, but have no columns.
    guard sqlite3_stmt_readonly(statement.handle) != 0, !statement.columns.isEmpty else { throw Self.refusal }
    guard let next = try? SQLStatement(statement.rest, connection), next.handle == nil else {
      throw ToolError(.usage, "only one SQL statement can be given")
    }
    if sqlite3_bind_parameter_count(statement.handle) > 0 {
      throw ToolError(.usage, "SQL parameters such as ? are not supported; write the value into the statement")
    }
    try TypeMistakes(SQLText(text), columns: readColumns.map(\.column)).refuse(connection)
  }

  /// Copies what the statement reads.
  func fill(from scan: TwoEndedScan, _ options: OutputOptions) throws {
    for table in tables {
      try table.fill(in: connection, from: scan, options) { reads($0, of: table) }
    }
    try JoinIndexes.create(for: text, reading: readColumns, in: connection)
  }

  /// Refuses an answer that would be wrong because times are compared as text. Call it after ``fill(from:_:)``.
  func checkTimes() throws {
    try TimeCheck(text, columns: readColumns.map(\.column), collation, connection).run(beside: statement)
  }

  /// The next row of the answer, unless a comparison on the way to that row had a mistaken bound.
  func nextRow() throws -> [JSON]? {
    let row = try statement.nextRow()
    try collation.requireReadableBounds()
    for collation in enums { try collation.requireKnownNames() }
    return row
  }

  /// The numbers of the names in a column of the answer; nil unless that column is one of an enum, selected as it is.
  func numbersOfEnum(at place: Int) -> [String: Int64]? {
    guard let declared = sqlite3_column_decltype(statement.handle, Int32(place)).map({ String(cString: $0) }),
      let column = tables.flatMap(\.columns).first(where: { $0.type == .enumeration && $0.declaredType == declared })
    else { return nil }
    return Dictionary(column.names.map { ($1, $0) }) { first, _ in first }
  }

  private var readColumns: [(table: SQLTable, column: SQLTable.Column)] {
    tables.flatMap { table in table.columns.filter { reads($0, of: table) }.map { (table, $0) } }
  }

  private func reads(_ column: SQLTable.Column, of table: SQLTable) -> Bool {
    joinsByName || authorizer.columns.contains([table.name, column.name])
  }

  /// Creates each table that SQLite misses, and returns them.
  private static func createTables(
    of text: String, among all: [SQLTable], in connection: SQLConnection
  ) throws -> [SQLTable] {
    // SQLite never misses a table with the name of one of its own, such as `dbstat`.
    var named = all.filter { (try? SQLStatement("SELECT 1 FROM \(SQLNames.quoted($0.name))", connection)) != nil }
    var others = all.filter { table in !named.contains { $0.name == table.name } }
    for table in named { try table.create(in: connection) }
    while true {
      do {
        _ = try SQLStatement(text, connection)
        return named
      } catch var error as ToolError where error.status == .usage {
        let message = SQLNames.folded(error.message)
        let missing = others.firstIndex { table in
          ["", "main."].contains { message == SQLNames.folded("no such table: \($0)\(table.name)") }
        }
        guard let missing else {
          error.hints = hints(for: error.message, all: all, named: named)
          throw error
        }
        try others[missing].create(in: connection)
        named.append(others.remove(at: missing))
      }
    }
  }

  private static func hints(for message: String, all: [SQLTable], named: [SQLTable]) -> [String] {
    if message.hasPrefix("no such table") { return ["the tables are: \(SQLNames.list(all.map(\.name)))"] }
    let quotes = #"a name like "order" or "unit price" needs double quotes, and a 'string' needs single quotes"#
    guard message.hasPrefix("no such column") else { return message.hasSuffix("syntax error") ? [quotes] : [] }
    return named.map { "the table \($0.name) has the columns \(SQLNames.list($0.columns.map(\.name)))" } + [quotes]
  }
}
