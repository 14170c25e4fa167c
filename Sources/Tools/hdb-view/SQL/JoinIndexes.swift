import JSON

/// Indexes for the joins that SQLite would answer by comparing every pair of rows.
///
/// SQLite makes an index by itself for a plain join, but not for a subquery that runs for each row, as in
/// `NOT EXISTS (SELECT 1 FROM orders o WHERE o.email = c.email)`, nor for a RIGHT or FULL JOIN.
enum JoinIndexes {
  /// If the statement has such a join, indexes each column that it equates with another name.
  static func create(
    for text: String, reading columns: [(table: SQLTable, column: SQLTable.Column)], in connection: SQLConnection
  ) throws {
    let steps = try connection.explanation("EXPLAIN QUERY PLAN", of: text, column: 3).compactMap(\.string)
    guard steps.contains(where: { $0.hasPrefix("CORRELATED") || $0.hasPrefix("RIGHT-JOIN") }) else { return }
    let equated = equatedNames(in: SQLToken.all(in: text).map(\.kind)[...])
    var names = SQLNames()
    for (table, column) in columns where equated.contains(SQLNames.folded(column.name)) {
      if table.key.first?.name == column.name { continue }
      let index = SQLNames.quoted(names.unique("index on \(table.name)"))
      try connection.execute(
        "CREATE INDEX \(index) ON \(SQLNames.quoted(table.name)) (\(SQLNames.quoted(column.name)))")
    }
  }

  /// Both column names of each `a = b`, `t.a = u.b`, `a IS b` or `a IS NOT DISTINCT FROM b`, and the names in each `USING (…)`.
  private static func equatedNames(in tokens: ArraySlice<SQLToken.Kind>) -> Set<[UInt8]> {
    let equalities: [[SQLToken.Kind]] = [
      [.symbol("="), .symbol("=")], [.symbol("=")], ["is", "not", "distinct", "from"].map { .word($0) }, [.word("is")],
    ]
    let keywords: [SQLToken.Kind] = ["not", "distinct", "null", "true", "false"].map { .word($0) }
    var names: Set<[UInt8]> = []
    for place in tokens.indices {
      var rest = tokens[(place + 1)...]
      if tokens[place] == .word("using") {
        for case .name(let name) in rest.prefix(while: { $0 != .symbol(")") }) { names.insert(name) }
      }
      guard case .name(let left) = tokens[place], let equality = equalities.first(where: { rest.starts(with: $0) })
      else { continue }
      rest = rest.dropFirst(equality.count)
      while rest.dropFirst().first == .symbol(".") { rest = rest.dropFirst(2) }
      if case .name(let right)? = rest.first, !keywords.contains(.name(right)) { names.formUnion([left, right]) }
    }
    return names
  }
}
