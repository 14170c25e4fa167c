import Glibc

/// A time since 1970 in UTC, as in RFC 3339: `2026-05-04T03:02:01.000Z`.
package func timeText(milliseconds: UInt64) -> String {
  var seconds = Int(milliseconds / 1_000)
  var parts = tm()
  gmtime_r(&seconds, &parts)
  func digits(_ number: Int, _ count: Int) -> String {
    let text = String(number)
    return String(repeating: "0", count: max(0, count - text.utf8.count)) + text
  }
  let date = [(Int(parts.tm_year) + 1900, 4), (Int(parts.tm_mon) + 1, 2), (Int(parts.tm_mday), 2)]
  let clock = [parts.tm_hour, parts.tm_min, parts.tm_sec].map { digits(Int($0), 2) }
  return date.map { digits($0.0, $0.1) }.joined(separator: "-") + "T" + clock.joined(separator: ":")
    + "." + digits(Int(milliseconds % 1_000), 3) + "Z"
}
