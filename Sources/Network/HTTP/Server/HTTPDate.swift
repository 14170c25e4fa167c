import Basics

/// The time in the form of header fields: `Sun, 06 Nov 1994 08:49:37 GMT`.
enum HTTPDate {
  static func now() -> String { text(Int(SystemClock.milliseconds() / 1_000)) }

  static func text(_ seconds: Int) -> String { timeText(seconds: seconds, format: "%a, %d %b %Y %H:%M:%S GMT") }
}
