import CSQLite
import CStrictSQL
import JSON
import ToolKit

/// A database of SQLite for one thread at a time. It is never a store, and is thrown away after an error.
final class SQLConnection {
  let handle: OpaquePointer?
  /// What messages call the file.
  private let name: String

  /// - Parameter path: empty for a file without a name, which SQLite makes only when its cache of 32 MB is full.
  init(path: String, name: String) throws {
    var handle: OpaquePointer?
    // SQLite takes a path that begins with `file:` for a URI. Its locks would collide with those of an `AtomicFile`.
    let code = sqlite3_open_v2(
      path.hasPrefix("file:") ? "./" + path : path, &handle, SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX, "unix-none")
    (self.handle, self.name) = (handle, name)
    try check(code)
    hypertools_require_quoted_names(handle)
    try execute("PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF")
    try execute("PRAGMA temp_store = FILE; PRAGMA cache_size = -32000")
    try execute("PRAGMA temp.journal_mode = OFF; PRAGMA temp.cache_size = -16000")
  }

  deinit { sqlite3_close_v2(handle) }

  func execute(_ text: String) throws { try check(sqlite3_exec(handle, text, nil, nil, nil)) }

  /// One column of what EXPLAIN or EXPLAIN QUERY PLAN says about a statement.
  func explanation(_ command: String, of text: String, column: Int) throws -> [JSON] {
    // The statement may itself ask for an explanation.
    let preamble: [SQLToken.Kind] = [.symbol(";"), .word("explain"), .word("query"), .word("plan")]
    let start = SQLToken.all(in: text).first { !preamble.contains($0.kind) }?.range.lowerBound ?? 0
    let statement = try SQLStatement("\(command) \(String(decoding: text.utf8.dropFirst(start), as: UTF8.self))", self)
    var values: [JSON] = []
    while let row = try statement.nextRow() { values.append(row[column]) }
    return values
  }

  func check(_ code: Int32) throws {
    if code == SQLITE_OK || code == SQLITE_ROW || code == SQLITE_DONE { return }
    let message = String(cString: sqlite3_errmsg(handle))
    switch code {
    case SQLITE_FULL, SQLITE_IOERR, SQLITE_CANTOPEN: throw ToolError(.localIO, "cannot write \(name): \(message)")
    case SQLITE_NOMEM: throw ToolError(.localIO, message)
    case SQLITE_AUTH: throw SQLQuery.refusal
    default: throw ToolError(.usage, message)
    }
  }
}
