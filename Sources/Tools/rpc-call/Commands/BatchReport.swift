import JSON
import ToolKit

/// Prints a line for each call of a batch, and sums up at the end.
struct BatchReport {
  private let coding: any MethodCoding
  private let options: OutputOptions
  private let once: OnceKey?
  private let load: Load?
  private let output = Output.standard()
  private var status = ExitStatus.success
  private var undecidedCount = 0
  private var expectedRefusalCount = 0
  private(set) var tally = BatchTally()

  init(coding: any MethodCoding, options: OutputOptions, once: OnceKey? = nil, load: Load? = nil) {
    (self.coding, self.options, self.once, self.load) = (coding, options, once, load)
  }

  /// How to continue after a failure, unless the generated key of `--once` has its own advice.
  private func next(after status: ExitStatus) -> String? {
    guard let hint = tally.next(), once?.ending(ending(status)) == nil else { return nil }
    return once?.key == nil || tally.forbidsRepeat ? hint : once?.resumption
  }

  /// - Parameter counted: called when the tally has all these calls, before a closed pipe can end the process.
  mutating func add(_ calls: [CallRunner.Answered], counted: (BatchTally) -> Void = { _ in }) throws(ToolError) {
    var lines: [JSON] = []
    for call in calls {
      let outcome = coding.outcome(of: call, keyText: options.text)
      var place = call.request.line
      if case .failure(let failure) = outcome {
        status = .worse(status, failure.status)
        place = failure.line.map { UInt64($0) } ?? place
      }
      if call.request.ticket != nil { undecidedCount += 1 }
      if call.request.expectsRefusal { expectedRefusalCount += 1 }
      tally.add(outcome, line: place, isReplayed: call.request.isReplayed)
      lines.append(line(call.request, outcome))
    }
    counted(tally)
    for line in lines { try output.line(line) }
    try output.flush()
  }

  func finish() -> ExitStatus {
    if tally.count == 0 { Messages.warning("\(StandardInput.name) has no request") }
    noteOutcomes()
    if let summary = tally.summary { Messages.error(summary) }
    if let next = next(after: status) { Messages.hint(next) }
    if let undo { Messages.note(undo) }
    return ending(status)
  }

  /// The reason why the batch ended matters more than the failures of single calls.
  func completing(_ error: ToolError) -> ToolError {
    noteOutcomes()
    return ToolError(
      ending(error.status), error.message, hints: error.hints + [next(after: error.status), undo].compactMap(\.self))
  }

  /// Scripts try again after a temporary failure.
  private func ending(_ status: ExitStatus) -> ExitStatus {
    tally.forbidsRepeat && status == .temporary ? .integrity : status
  }

  private var undo: String? { tally.mayHaveWritten ? load?.advice(isResumed: tally.hasRepeats) : nil }

  private func noteOutcomes() {
    if let repeats = tally.summaryOfRepeats { Messages.warning(repeats) }
    guard undecidedCount > 0 else { return }
    Messages.note("\(counted(undecidedCount, "write is", "writes are")) stored, but " + PendingWrite.note)
    guard expectedRefusalCount > 0 else { return }
    Messages.warning(PendingWrite.warning(ofRefusing: counted(expectedRefusalCount, "write")))
  }

  private func line(_ request: CallRequest, _ outcome: Result<JSON?, CallFailure>) -> JSON {
    var content = request.label
    var own: [(String, JSON)] = []
    var object = JSONObject([("ok", true)])
    switch outcome {
    case .success(.some(let value)):
      for (name, member) in value.object ?? JSONObject([("value", value)]) { content[name] = member }
    case .success(.none): break
    case .failure(let failure): (object["ok"], own) = (.bool(false), failure.members)
    }
    if let ticket = request.ticket {
      own += PendingWrite.members(ticket, expectsRefusal: request.expectsRefusal, keyText: options.text)
    }
    if request.isRepeated { own.append(("repeated", true)) }
    if request.isReplayed { own.append(("replayed", true)) }
    // A field of a record may have any name.
    if coding is DatabaseCoding, (["ok"] + own.map(\.0)).contains(where: { content[$0] != .none }) {
      content = JSONObject([("record", .object(content))])
    }
    for (name, member) in content { object[name] = member }
    for (name, member) in own { object[name] = member }
    return .object(object)
  }
}
