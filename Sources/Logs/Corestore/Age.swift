/// How long something is ago, for people.
package enum Age {
  /// - Parameter time: in milliseconds since 1970; nil when it never was.
  package static func text(since time: UInt64?) -> String {
    guard let time else { return "never" }
    let now = SystemClock.milliseconds()
    return text(milliseconds: now > time ? now - time : 0)
  }

  package static func text(milliseconds: UInt64) -> String {
    let seconds = milliseconds / 1000
    return switch seconds {
    case 0..<2: "just now"
    case 2..<120: "\(seconds) s ago"
    case 120..<7200: "\(seconds / 60) min ago"
    case 7200..<172_800: "\(seconds / 3600) h ago"
    default: "\(seconds / 86_400) days ago"
    }
  }
}
