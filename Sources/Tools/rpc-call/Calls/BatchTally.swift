import ToolKit

/// Counts the results of a batch, so that the user can continue after a failure.
struct BatchTally {
  private(set) var count = 0
  private(set) var lastLine: UInt64 = 0
  private var failedCount = 0
  /// The line of the first failed call, and the reason.
  private var first: (line: UInt64, message: String)?
  /// The last line whose call succeeded.
  private var lastGood: UInt64 = 0
  /// The line of the first request. A table's header, or the bracket of an array, stands before it.
  private var start: UInt64?
  /// Whether a write may count that must not be made twice.
  private(set) var forbidsRepeat = false

  /// How many requests came before under the same idempotency key, and the line of the first one.
  private var repeats: (count: Int, firstLine: UInt64)?
  /// Whether a call of this run has taken effect, or may yet.
  private(set) var mayHaveWritten = false

  /// Notes a result. A missing entry is an answer, not a failure.
  mutating func add(_ outcome: Result<some Any, CallFailure>, line: UInt64, isReplayed: Bool) {
    (start, count, lastLine) = (start ?? line, count + 1, line)
    if isReplayed { repeats = ((repeats?.count ?? 0) + 1, repeats?.firstLine ?? line) }
    switch outcome {
    case .success: if !isReplayed { mayHaveWritten = true }
    case .failure(let failure): if [.temporary, .integrity].contains(failure.status) { mayHaveWritten = true }
    }
    guard case .failure(let failure) = outcome, failure.status != .negative else { return lastGood = line }
    failedCount += 1
    forbidsRepeat = forbidsRepeat || [PendingWrite.unknown, PendingWrite.undecided].contains(failure.code)
    if first == nil { first = (line, failure.message) }
  }

  var succeededCount: Int { count - failedCount }

  var summary: String? {
    first.map { "\(counted(failedCount, "call")) failed, the first in line \($0.line): \($0.message)" }
  }

  var hasRepeats: Bool { repeats != nil }

  var summaryOfRepeats: String? {
    repeats.map {
      "skipped \($0.count) of \(counted(count, "request")) as already sent with this idempotency key; the "
        + "first skipped request is in line \($0.firstLine). To apply skipped requests again, use a new key"
    }
  }

  /// How to continue without repeating any call; nil when no call succeeded or none is left.
  ///
  /// - Parameter unanswered: the line of the first request without a result.
  func next(unanswered: UInt64? = nil) -> String? {
    if forbidsRepeat {
      return "do not resend requests that failed with the code \(PendingWrite.unknown) or "
        + "\(PendingWrite.undecided): they may have taken effect, or may still do so"
    }
    guard let first = first?.line ?? unanswered, lastGood > 0 else { return nil }
    if lastGood > first { return "the output lines with \"ok\":false show which input lines failed" }
    guard let start, start < first else { return "the output lines show which requests are done" }
    let rest = start == 1 ? "`tail -n +\(first)`" : "`sed \(start),\(first - 1)d`"
    return "all input lines before line \(first) are done; \(rest) prints the remaining lines"
  }
}
