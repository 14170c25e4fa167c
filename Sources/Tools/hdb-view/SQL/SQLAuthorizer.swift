import CSQLite

/// Watches SQLite compile the statements of a connection: refuses what could do harm, and notes which columns are read.
final class SQLAuthorizer {
  /// The names of a table and of a column.
  private(set) var columns: Set<[String]> = []
  private let connection: SQLConnection

  init(_ connection: SQLConnection) {
    self.connection = connection
    sqlite3_set_authorizer(
      connection.handle,
      { context, action, first, second, _, _ in
        let names = [first, second].map { $0.map { String(cString: $0) } ?? "" }
        let allows = context.map { Unmanaged<SQLAuthorizer>.fromOpaque($0).takeUnretainedValue().allows(action, names) }
        return allows == true ? SQLITE_OK : SQLITE_DENY
      }, Unmanaged.passUnretained(self).toOpaque())
  }

  deinit { sqlite3_set_authorizer(connection.handle, nil, nil) }

  /// Some pragmas take effect while they are compiled, and the two functions can run foreign code.
  private func allows(_ action: Int32, _ names: [String]) -> Bool {
    switch action {
    case SQLITE_PRAGMA: return names[0].lowercased() == "table_info"
    case SQLITE_FUNCTION: return !["load_extension", "fts3_tokenizer"].contains(names[1].lowercased())
    case SQLITE_READ: columns.insert(names)
    default: break
    }
    return true
  }
}
