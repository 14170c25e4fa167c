import CSQLite
import CStrictSQL
import JSON
import ToolKit

/// The collation `time`, by which SQLite compares texts as the times that they spell.
///
/// Each text has a sort key: that of its time, or else its own bytes. So the order is total, as SQLite requires, and a
/// bound such as `'2013'` keeps its meaning.
final class TimeCollation {
  /// Put after a column's type or after an expression, this selects the collation.
  static let clause = " COLLATE time"

  /// The first text that was compared with a time although it only looks like a time, such as `01/29/2023`, or
  /// is one of the ``suspects``.
  private var unreadable: String?
  /// Further texts that are a mistake beside a time, unless they are times themselves.
  var suspects: Set<[UInt8]> = []
  /// Whether a comparison has had another result than that of the bytes.
  var hasDifferedFromBytes = false
  /// A bound is compared with every row, but parsed once.
  private var readings: [[UInt8]: Reading] = [:]
  private static let readingLimit = 10_000

  private struct Reading {
    let sortKey: [UInt8]
    var isTime = true
    var onlyLooksLikeTime = false
  }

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

  func requireReadableBounds() throws(ToolError) {
    guard let unreadable else { return }
    throw ToolError(
      .usage, "\(JSON.string(String(unreadable.prefix(100))).text()) is compared with a date, but is not a valid time",
      hint: "write a time like '2012-01-31' or '2012-01-31T08:00:00+01:00', or datetime(SECONDS, 'unixepoch')")
  }

  private func compare(_ first: UnsafeRawBufferPointer, _ second: UnsafeRawBufferPointer) -> Int32 {
    if SQLTime.isPlain(first), SQLTime.isPlain(second) {
      let order = SQLTime.order(plain: first, second)
      if order == 0, first.count != second.count { hasDifferedFromBytes = true }
      return order
    }
    let left = reading(first)
    let right = reading(second)
    if unreadable == nil, left.isTime != right.isTime {
      let other = left.isTime ? right : left
      if other.onlyLooksLikeTime || suspects.contains(other.sortKey) {
        unreadable = String(decoding: other.sortKey, as: UTF8.self)
      }
    }
    let order = Self.order(left.sortKey, right.sortKey)
    if !hasDifferedFromBytes { hasDifferedFromBytes = order != Self.order(first, second) }
    return order
  }

  private func reading(_ text: UnsafeRawBufferPointer) -> Reading {
    if SQLTime.isPlain(text) { return Reading(sortKey: SQLTime.sortKey(plain: text)) }
    let bytes = Array(text)
    if let known = readings[bytes] { return known }
    if readings.count == Self.readingLimit { readings.removeAll() }
    let reading = Self.parse(text)
    readings[bytes] = reading
    return reading
  }

  private static func parse(_ text: UnsafeRawBufferPointer) -> Reading {
    let string = String(decoding: text, as: UTF8.self)
    if let time = SQLTime.time(string) { return Reading(sortKey: SQLTime.sortKey(time)) }
    // A word is rather a label, as for the row of totals in a UNION.
    let looksLikeTime = string == "now" || text.contains { UInt8(ascii: "0")...UInt8(ascii: "9") ~= $0 }
    return Reading(
      sortKey: Array(text), isTime: false, onlyLooksLikeTime: looksLikeTime && !SQLTime.beginsPlainTime(text))
  }

  private static func order(_ first: some Sequence<UInt8>, _ second: some Sequence<UInt8>) -> Int32 {
    first.lexicographicallyPrecedes(second) ? -1 : second.lexicographicallyPrecedes(first) ? 1 : 0
  }
}
