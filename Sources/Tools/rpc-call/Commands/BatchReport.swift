import JSON
import ToolKit

/// Prints a line for each call of a batch, and sums up at the end.
///
/// The brief form of a load leaves out the lines that say only that a write has succeeded, and counts those writes instead.
struct BatchReport {
  private let coding: any MethodCoding
  private let settings: CallSettings
  private let options: OutputOptions
  private let once: OnceKey?
  private let load: Load?
  private let output = Output.standard()
  private var status = ExitStatus.success
  private var permissionHint: String?
  private var undecidedCount = 0
  private var unconfirmedCount = 0
  private var expectedRefusalCount = 0
  /// Nil unless the batch is a load in the brief form.
  private var summary: LoadSummary?
  private(set) var tally = BatchTally()

  /// - Parameter changesInCall: how many requests of the input each call carries.
  init(_ lookup: MethodLookup, options: OutputOptions, once: OnceKey? = nil, load: Load?, changesInCall: Int = 1) {
    (self.coding, self.options, self.once, self.load) = (lookup.coding, options, once, load)
    settings = lookup.settings
    let isBriefLoad = output.isBrief && !options.json && coding.kind.effect != .reads
    guard isBriefLoad else { return }
    summary = LoadSummary(coding.kind, waitsUntilSigned: lookup.settings.waitsUntilSigned, changesInCall: changesInCall)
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
        permissionHint = permissionHint ?? failure.permissionHint(settings)
        place = failure.line.map { UInt64($0) } ?? place
      }
      if call.request.isUnconfirmed {
        (status, unconfirmedCount) = (.worse(status, .unconfirmed), unconfirmedCount + 1)
      } else if call.request.ticket != nil {
        undecidedCount += 1
      }
      if call.request.expectsRefusal { expectedRefusalCount += 1 }
      tally.add(outcome, line: place, isReplayed: call.request.isReplayed)
      summary?.add(call.request, outcome)
      let isHidden = summary != nil && LoadSummary.isBareSuccess(call.request, outcome)
      if !isHidden { lines.append(line(call.request, outcome)) }
    }
    counted(tally)
    for line in lines { try output.line(line) }
    try output.flush()
  }

  func finish() -> ExitStatus {
    if tally.count == 0 { Messages.warning("\(StandardInput.name) contains no request") }
    noteOutcomes()
    if let failures = tally.summary { Messages.error(failures) }
    if let permissionHint { Messages.hint(permissionHint) }
    if let next = next(after: status) { Messages.hint(next) }
    if let undo = undo() { Messages.note(undo) }
    if let sentence = summary?.sentence(isComplete: true) { Messages.note(sentence) }
    return ending(status)
  }

  /// The reason why the batch ended matters more than the failures of single calls.
  func completing(_ error: ToolError) -> ToolError {
    noteOutcomes()
    let isHalted = error.status == .usage && coding.kind.isAboutRecords && coding.kind.effect != .reads
    let count = tally.succeededCount
    let stored = isHalted && count > 0 ? "\(counted(count, "earlier request is", "earlier requests are")) stored" : nil
    if stored == nil, let sentence = summary?.sentence(isComplete: false) { Messages.note(sentence) }
    let hints = [stored, next(after: error.status), undo(isHalted: isHalted)]
    return ToolError(ending(error.status), error.message, hints: error.hints + hints.compactMap(\.self))
  }

  /// Scripts try again after a temporary failure.
  private func ending(_ status: ExitStatus) -> ExitStatus {
    tally.forbidsRepeat && status == .temporary ? .integrity : status
  }

  private func undo(isHalted: Bool = false) -> String? {
    tally.mayHaveWritten ? load?.advice(isResumed: tally.hasRepeats, isHalted: isHalted) : nil
  }

  private func noteOutcomes() {
    if let repeats = tally.summaryOfRepeats { Messages.warning(repeats) }
    if unconfirmedCount > 0, coding.kind.effect == .reads {
      _ = ExitStatus.ofUnconfirmedRead()
    } else if unconfirmedCount > 0 {
      Messages.warning(PendingWrite.acceptance(count: unconfirmedCount, refusedCount: expectedRefusalCount))
    }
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
    if coding.kind.effect == .reads {
      if request.isUnconfirmed { own.append(("confirmed", false)) }
    } else if request.isUndecided {
      own += PendingWrite.members(request.ticket, expectsRefusal: request.expectsRefusal, keyText: options.text)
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
