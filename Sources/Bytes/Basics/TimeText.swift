import Glibc

/// A time since 1970 in UTC, as in RFC 3339: `2026-05-04T03:02:01.000Z`.
package func timeText(milliseconds: UInt64) -> String {
  let fraction = String(1_000 + milliseconds % 1_000).dropFirst()
  return timeText(seconds: Int(milliseconds / 1_000), format: "%Y-%m-%dT%H:%M:%S.\(fraction)Z")
}

/// A time since 1970 in UTC, in a format of `strftime`. Days and months are English, since no tool sets a locale.
package func timeText(seconds: Int, format: String) -> String {
  var (seconds, parts) = (seconds, tm())
  gmtime_r(&seconds, &parts)
  return withUnsafeTemporaryAllocation(of: CChar.self, capacity: 64) { text in
    let count = strftime(text.baseAddress!, text.count, format, &parts)
    return String(decoding: UnsafeRawBufferPointer(text).prefix(count), as: UTF8.self)
  }
}
