import ToolKit

/// Counts the results of a batch, so that the user can continue after a failure.
struct BatchTally {
  private var failedCount = 0
  /// The line of the first failed call, and the reason.
  private var first: (line: UInt64, message: String)?
  /// The last line whose call succeeded.
  private var lastGood: UInt64 = 0

  /// Notes a result. A missing entry is an answer, not a failure.
  mutating func add(_ outcome: Result<some Any, CallFailure>, line: UInt64) {
    guard case .failure(let failure) = outcome, failure.status != .negative else { return lastGood = line }
    failedCount += 1
    if first == nil { first = (line, failure.message) }
  }

  var summary: String? {
    first.map { "\(failedCount) calls failed, the first in line \($0.line): \($0.message)" }
  }

  /// How to continue without repeating any call; nil when no call succeeded or none failed.
  var next: String? {
    guard let first, lastGood > 0 else { return nil }
    if lastGood > first.line { return "output lines with \"ok\":false name the input lines that failed" }
    return "all lines before line \(first.line) are done: `tail -n +\(first.line)` prints the others"
  }
}
