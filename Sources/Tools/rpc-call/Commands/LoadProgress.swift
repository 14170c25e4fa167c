import ToolKit

/// How far a batch of writes has come, for when it is cut short.
struct LoadProgress: Sendable {
  var tally = BatchTally()
  var rest = CallRunner.Rest()
  var once: OnceKey?
  var load: Load?

  /// Tells the user, unless nothing was left to do.
  func report(_ cause: String) {
    guard !rest.isEmpty else { return }
    var problem = ToolError(.temporary, "\(cause) after \(counted(tally.count, "request"))")
    if tally.count > 0 { problem.message += ", the last in line \(tally.lastLine)" }
    problem.hints = [tally.summary, tally.summaryOfRepeats].compactMap(\.self)
    let needsCare = !rest.isRepeatable && once == nil
    if rest.startedCount > 0 {
      let next = rest.startedCount == 1 ? "the next request" : "the next \(rest.startedCount) requests"
      problem.hints.append(
        "\(next) may have taken effect, too"
          + (needsCare ? "; check the records before you send any request again" : ""))
    }
    if !needsCare, let hint = once?.resumption ?? tally.next(unanswered: rest.line) { problem.hints.append(hint) }
    if let advice = load?.advice(isResumed: tally.hasRepeats) { problem.hints.append(advice) }
    Messages.report(problem)
  }
}
