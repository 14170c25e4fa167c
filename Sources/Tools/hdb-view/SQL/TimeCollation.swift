import CSQLite
import CStrictSQL

/// The collation `time`, by which SQLite compares texts as the times that they spell.
///
/// Each text has a sort key: that of its time, or else its own bytes. So the order is total, as SQLite requires, and a
/// bound such as `'2013'` keeps its meaning.
final class TimeCollation {
  /// Put after a column's type or after an expression, this selects the collation.
  static let clause = " COLLATE time"

  /// The first text that was compared although it only looks like a time, such as `01/29/2023`.
  private(set) var unreadable: String?
  /// Whether a comparison has had another result than that of the bytes.
  var hasDifferedFromBytes = false
  /// A bound is compared with every row, but parsed once.
  private var keys: [[UInt8]: [UInt8]] = [:]
  private static let keyLimit = 10_000

  /// Adds the collation to a connection, which keeps it alive.
  init(_ connection: SQLConnection) throws {
    hypertools_disable_faulty_bloom_filters(connection.handle)
    let code = sqlite3_create_collation_v2(
      connection.handle, "time", SQLITE_UTF8, Unmanaged.passRetained(self).toOpaque(),
      { context, firstCount, first, secondCount, second in
        Unmanaged<TimeCollation>.fromOpaque(context!).takeUnretainedValue().compare(
          UnsafeRawBufferPointer(start: first, count: Int(firstCount)),
          UnsafeRawBufferPointer(start: second, count: Int(secondCount)))
      }, { Unmanaged<TimeCollation>.fromOpaque($0!).release() })
    try connection.check(code)
  }

  private func compare(_ first: UnsafeRawBufferPointer, _ second: UnsafeRawBufferPointer) -> Int32 {
    if SQLTime.isPlain(first), SQLTime.isPlain(second) {
      let order = SQLTime.order(plain: first, second)
      if order == 0, first.count != second.count { hasDifferedFromBytes = true }
      return order
    }
    let order = Self.order(key(first), key(second))
    if !hasDifferedFromBytes { hasDifferedFromBytes = order != Self.order(first, second) }
    return order
  }

  private func key(_ text: UnsafeRawBufferPointer) -> [UInt8] {
    if SQLTime.isPlain(text) { return SQLTime.sortKey(plain: text) }
    let bytes = Array(text)
    if let key = keys[bytes] { return key }
    let string = String(decoding: bytes, as: UTF8.self)
    let time = SQLTime.time(string)
    // A word is rather a label, as for the row of totals in a UNION.
    let looksLikeTime = string == "now" || bytes.contains { UInt8(ascii: "0")...UInt8(ascii: "9") ~= $0 }
    if time == nil, looksLikeTime, !SQLTime.beginsPlainTime(text), unreadable == nil { unreadable = string }
    let key = time.map(SQLTime.sortKey) ?? bytes
    if keys.count == Self.keyLimit { keys.removeAll() }
    keys[bytes] = key
    return key
  }

  private static func order(_ first: some Sequence<UInt8>, _ second: some Sequence<UInt8>) -> Int32 {
    first.lexicographicallyPrecedes(second) ? -1 : second.lexicographicallyPrecedes(first) ? 1 : 0
  }
}
