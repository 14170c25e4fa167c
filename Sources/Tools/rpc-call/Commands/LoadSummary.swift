import JSON
import ToolKit

/// Counts the successes of a load, for the sentence that a person gets instead of a line for each.
struct LoadSummary {
  private let isAboutRecords: Bool
  private let waitsUntilSigned: Bool
  private let changesInCall: Int
  private var answeredCount = 0
  private var succeededCount = 0
  private var undecidedCount = 0
  private var signedCount = 0
  private var replayedCount = 0

  init(_ kind: CallKind, waitsUntilSigned: Bool, changesInCall: Int) {
    isAboutRecords = kind.isAboutRecords
    self.waitsUntilSigned = waitsUntilSigned
    self.changesInCall = changesInCall
  }

  /// Whether the result line would only repeat the request's key after `"ok":true`.
  static func isBareSuccess(_ request: CallRequest, _ outcome: Result<JSON?, CallFailure>) -> Bool {
    guard case .success(.none) = outcome else { return false }
    // The one sentence about accepted writes says enough of those that nothing can refuse.
    let needsTicket =
      request.ticket != nil && !(request.isUnconfirmed && request.isRepeatable && !request.expectsRefusal)
    return !needsTicket && !request.hasMadeKey && !request.isRepeated && !request.isReplayed
  }

  mutating func add(_ request: CallRequest, _ outcome: Result<JSON?, CallFailure>) {
    answeredCount += changesInCall
    guard case .success = outcome else { return }
    succeededCount += changesInCall
    if request.isUndecided { undecidedCount += changesInCall }
    if request.isSigned { signedCount += changesInCall }
    if request.isReplayed { replayedCount += changesInCall }
  }

  /// Such as "3 writes are stored". Nil if the messages about failed and undecided writes have said everything.
  ///
  /// - Parameter isComplete: false if an error has ended the load, so that the number of its requests is not known.
  func sentence(isComplete: Bool) -> String? {
    guard succeededCount > undecidedCount else { return nil }
    let noun = isAboutRecords ? "write" : "call"
    let namesTotal = isComplete && succeededCount < answeredCount
    let subject = namesTotal ? "\(succeededCount) of \(counted(answeredCount, noun))" : counted(succeededCount, noun)
    let repeats = replayedCount == 0 ? "" : ", including \(replayedCount) from an earlier run"
    guard isAboutRecords else { return "\(subject) succeeded\(repeats)" }
    let state = waitsUntilSigned && undecidedCount == 0 || signedCount == succeededCount ? "signed" : "stored"
    return "\(subject) \(succeededCount == 1 ? "is" : "are") \(state)\(repeats)"
  }
}
