/// The factor of `HYPERTOOLS_TIME_SCALE` for the long timers that no option sets: below 1 for tests that wait for such a
/// timer, above 1 for slow links. Protocols keep their times, since peers in JavaScript count on them.
package enum TimeScale {
  private static let variable = "HYPERTOOLS_TIME_SCALE"
  private static let factor = System.environment(variable).map { Double($0) ?? 0 } ?? 1

  /// Refuses a factor that would be taken for something else than it says.
  static func check() throws(ToolError) {
    guard !(0.01...100).contains(factor) else { return }
    throw ToolError(
      .usage, "\(variable): not a number from 0.01 to 100: \(System.environment(variable) ?? "")",
      hint: "0.5 halves the long timers, and 2 doubles them")
  }

  package static func scaled<Time: BinaryInteger>(_ milliseconds: Time) -> Time { Time(Double(milliseconds) * factor) }
}
