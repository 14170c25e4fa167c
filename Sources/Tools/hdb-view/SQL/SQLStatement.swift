import ByteCoding
import CSQLite
import JSON

/// The first statement of a text, compiled by SQLite.
final class SQLStatement {
  /// Nil if the text has only spaces and comments.
  let handle: OpaquePointer?
  /// The text after the statement.
  let rest: String
  private let connection: SQLConnection

  init(_ text: String, _ connection: SQLConnection) throws {
    var handle: OpaquePointer?
    rest = try text.withCString { start in
      var end: UnsafePointer<CChar>?
      try connection.check(sqlite3_prepare_v2(connection.handle, start, -1, &handle, &end))
      return end.map { String(cString: $0) } ?? ""
    }
    (self.handle, self.connection) = (handle, connection)
  }

  deinit { sqlite3_finalize(handle) }

  /// Whether there is another row. After the last one, the statement can run again.
  @discardableResult
  func step() throws -> Bool {
    let code = sqlite3_step(handle)
    try connection.check(code)
    if code == SQLITE_DONE { sqlite3_reset(handle) }
    return code == SQLITE_ROW
  }

  // MARK: Parameters, counted from 1

  func bind(_ bytes: [UInt8], at place: Int32) throws {
    try connection.check(hypertools_bind_blob_copy(handle, place, bytes, Int32(bytes.count)))
  }

  /// Booleans become 1 and 0, and lists and objects their text.
  func bind(_ value: JSON, at place: Int32) throws {
    let code =
      switch value {
      case .null: sqlite3_bind_null(handle, place)
      case .bool(let flag): sqlite3_bind_int(handle, place, flag ? 1 : 0)
      case .integer(let number): sqlite3_bind_int64(handle, place, number)
      case .double(let number): sqlite3_bind_double(handle, place, number)
      case .string(let text): bind(text: text, at: place)
      case .array, .object: bind(text: value.text(), at: place)
      }
    try connection.check(code)
  }

  private func bind(text: String, at place: Int32) -> Int32 {
    text.withCString { hypertools_bind_text(handle, place, $0, Int32(text.utf8.count)) }
  }

  // MARK: Results, counted from 0

  /// Only a column that is selected as it is has a type.
  var columns: [(name: String, type: SQLType)] {
    (0..<sqlite3_column_count(handle)).map { place in
      let name = sqlite3_column_name(handle, place).map { String(cString: $0) }
      let type = sqlite3_column_decltype(handle, place).flatMap { SQLType(rawValue: String(cString: $0)) }
      return (name ?? "", type ?? .any)
    }
  }

  /// Steps to the next row, and returns its values; nil after the last row.
  func nextRow() throws -> [JSON]? { try step() ? (0..<sqlite3_column_count(handle)).map(value) : nil }

  /// Bytes are in hex. JSON has no infinity, so that is a text, as `sqlite3` prints it.
  private func value(at place: Int32) -> JSON {
    let type = sqlite3_column_type(handle, place)
    switch type {
    case SQLITE_NULL: return .null
    case SQLITE_INTEGER: return .integer(sqlite3_column_int64(handle, place))
    case SQLITE_FLOAT:
      let number = sqlite3_column_double(handle, place)
      return number.isFinite ? .double(number) : .string(number < 0 ? "-Inf" : "Inf")
    default:
      let start = sqlite3_column_blob(handle, place)
      let bytes = UnsafeRawBufferPointer(start: start, count: Int(sqlite3_column_bytes(handle, place)))
      return .string(type == SQLITE_BLOB ? Hex.encode(Array(bytes)) : String(decoding: bytes, as: UTF8.self))
    }
  }
}
