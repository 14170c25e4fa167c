/// A row of the table in which SQLite stores the schema.
struct SchemaObject: Hashable {
  let type: String
  let name: String
  /// The SQL statement that creates the object, with single spaces.
  let sql: String

  /// The objects of a store, without those that SQLite adds itself.
  static let expected = objects(Schema.create)

  /// The objects that a store should have.
  static func expected(in database: Database) throws(StoreError) -> [SchemaObject] {
    let version = try database.integer("PRAGMA user_version") ?? 0
    return version >= Schema.versionWithFiles ? expected + objects(Schema.createFiles) : expected
  }

  private static func objects(_ sql: String) -> [SchemaObject] {
    sql.split(separator: ";").compactMap { statement in
      let words = statement.split(whereSeparator: \.isWhitespace)
      guard let position = words.firstIndex(where: { $0 == "TABLE" || $0 == "INDEX" }) else { return nil }
      let name = words[position + 1].prefix { $0 != "(" }
      return SchemaObject(type: words[position].lowercased(), name: String(name), sql: words.joined(separator: " "))
    }
  }

  static func quoted(_ name: String) -> String {
    "\"" + name.split(separator: "\"", omittingEmptySubsequences: false).joined(separator: "\"\"") + "\""
  }

  /// The objects of a file, without those that SQLite adds itself.
  private static func stored(in database: Database) throws(StoreError) -> [SchemaObject] {
    let rows = try Statement("SELECT type, name, sql FROM sqlite_schema ORDER BY rowid", in: database)
    var found: [SchemaObject] = []
    while try rows.step() {
      let (type, name) = (rows.text(0), rows.text(1))
      // SQLite's own tables, for example for statistics, and the indexes of primary keys.
      if name.hasPrefix("sqlite_"), type == "table" || rows.isNull(2) { continue }
      let words = rows.text(2).split(whereSeparator: \.isWhitespace)
      found.append(SchemaObject(type: type, name: name, sql: words.joined(separator: " ")))
    }
    return found
  }

  static func differences(in database: Database) throws(StoreError) -> [SchemaDifference] {
    let (stored, expected) = (try stored(in: database), try expected(in: database))
    let foreign = stored.filter { object in !expected.contains { $0.type == object.type && $0.name == object.name } }
    return foreign.map { SchemaDifference(kind: .foreign, type: $0.type, name: $0.name) }
      + expected.filter { !stored.contains($0) }.map { object in
        let isThere = stored.contains { $0.type == object.type && $0.name == object.name }
        return SchemaDifference(kind: isThere ? .changed : .missing, type: object.type, name: object.name)
      }
  }

  /// Refuses to write to a file with a foreign unique index: to insert a row, SQLite would delete rows that conflict
  /// with it.
  static func refuseForeignRules(in database: Database) throws(StoreError) {
    let names = try database.texts(
      "SELECT name FROM sqlite_schema WHERE type = 'index' AND sql LIKE 'create unique%' AND name <> 'areas_draft'")
    guard let name = names.first else { return }
    throw .system(
      path: database.path, operation: "write to",
      detail: "the database has an index \(name) that hypertools did not create, and that could cause "
        + "blocks to be deleted; remove it with `DROP INDEX \(quoted(name))` in sqlite3")
  }

  func isMeant(by difference: SchemaDifference) -> Bool { difference.type == type && difference.name == name }

  func isThere(in database: Database) throws(StoreError) -> Bool { try Self.stored(in: database).contains(self) }

  /// Creates a table with the correct schema and copies the content of the existing one.
  func makeAnew(in database: Database) throws(StoreError) {
    let old = "\(name)_changed"
    try database.execute("ALTER TABLE \(name) RENAME TO \(old); \(sql)")
    let columns = try database.texts("SELECT name FROM pragma_table_info('\(name)')").joined(separator: ", ")
    try database.execute("INSERT INTO \(name)(\(columns)) SELECT \(columns) FROM \(old)")
    // Ids are never reused, so keep the counter that SQLite stores under the name of the table.
    if sql.contains("AUTOINCREMENT") {
      try database.execute(
        """
        UPDATE sqlite_sequence SET seq = (SELECT max(seq) FROM sqlite_sequence WHERE name IN ('\(name)', '\(old)'))
        WHERE name = '\(name)'
        """)
    }
    try database.execute("DROP TABLE \(old)")
  }
}
