import Glibc

/// The factor of `HYPERTOOLS_TIME_SCALE` for the long timers that no option sets: below 1 for tests that wait for such a
/// timer, above 1 for slow links. Protocols keep their times, since peers in JavaScript count on them.
package enum TimeScale {
  private static let variable = "HYPERTOOLS_TIME_SCALE"
  private static let text = getenv(variable).map { String(cString: $0) } ?? ""
  private static let factor = text.isEmpty ? 1 : Double(text) ?? 0

  /// Why the factor would be taken for something else than it says.
  package static var flaw: String? {
    (0.01...100).contains(factor) ? nil : "\(variable) must be a number from 0.01 to 100, not \(text)"
  }

  package static func scaled<Time: BinaryInteger>(_ milliseconds: Time) -> Time {
    flaw == nil ? Time(Double(milliseconds) * factor) : milliseconds
  }
}
