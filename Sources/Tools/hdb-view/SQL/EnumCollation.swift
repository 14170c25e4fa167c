import CSQLite
import JSON
import ToolKit

/// The collation of a column that holds the names of an enum. It compares by the numbers that the records store, so that a name
/// equals its number, and names sort as they do in queries.
final class EnumCollation {
  let name: String
  private let column: SQLTable.Column
  private let numbers: [[UInt8]: Int64]
  /// The texts that the statement compares with something.
  private let bounds: Set<[UInt8]>
  /// The first of the ``bounds`` that was compared with the column, and is not one of its names.
  private var unknown: [UInt8]?

  /// Adds the collation to a connection, which keeps it alive.
  init(_ name: String, of column: SQLTable.Column, bounds: Set<[UInt8]>, _ connection: SQLConnection) throws {
    (self.name, self.column, self.bounds) = (name, column, bounds)
    numbers = Dictionary(column.names.map { (Array($1.utf8), $0) }) { first, _ in first }
    let code = sqlite3_create_collation_v2(
      connection.handle, name, SQLITE_UTF8, Unmanaged.passRetained(self).toOpaque(),
      { context, firstCount, first, secondCount, second in
        Unmanaged<EnumCollation>.fromOpaque(context!).takeUnretainedValue().compare(
          Array(UnsafeRawBufferPointer(start: first, count: Int(firstCount))),
          Array(UnsafeRawBufferPointer(start: second, count: Int(secondCount))))
      }, { Unmanaged<EnumCollation>.fromOpaque($0!).release() })
    try connection.check(code)
  }

  func requireKnownNames() throws(ToolError) {
    guard let unknown else { return }
    throw ToolError(
      .usage, "\(JSON.string(String(decoding: unknown.prefix(100), as: UTF8.self))) is not a value of \(column.name)",
      hint: "the values are: \(column.names.sorted { $0.key < $1.key }.map(\.value).joined(separator: ", "))")
  }

  /// Other texts come after all values.
  private func compare(_ first: [UInt8], _ second: [UInt8]) -> Int32 {
    switch (number(first), number(second)) {
    case (let left?, let right?): left < right ? -1 : left > right ? 1 : 0
    case (nil, nil): first == second ? 0 : first.lexicographicallyPrecedes(second) ? -1 : 1
    case (let left, _): left == nil ? 1 : -1
    }
  }

  private func number(_ text: [UInt8]) -> Int64? {
    if let number = numbers[text] ?? Int64(String(decoding: text, as: UTF8.self)) { return number }
    if !text.isEmpty, bounds.contains(text) { unknown = unknown ?? text }
    return nil
  }
}
