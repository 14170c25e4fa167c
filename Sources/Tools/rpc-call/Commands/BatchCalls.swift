import JSON
import ProtomuxRPC
import RegistryCalls
import Synchronization
import ToolKit

/// Makes a call for each request on standard input, and prints a result line for each call, in the same order.
struct BatchCalls {
  /// The first reply has shown that the input must be read by another coding.
  private struct OtherCoding: Error {}

  let lookup: MethodLookup
  let options: OutputOptions
  let showsProgress: Bool
  /// Whether to report invalid requests and continue, instead of ending the batch.
  let keepsGoing: Bool

  func run(_ input: RequestInput) throws -> ExitStatus {
    while true {
      // A file is checked first, so that a wrong record need not leave half of it written.
      let kind = lookup.coding.kind
      let checksAll = !keepsGoing && kind.isAboutRecords && kind.effect != .reads && StandardInput.fileStart != nil
      if checksAll, !(lookup.coding is DatabaseCoding) {
        // The first requests show whether the presumed coding fits.
        input.restart(lookup, readsRecords: false)
        let first = InputPart(input, count: CallRunner.maximumCallCount, keepsGoing: false)
        if first.hasProblem, try lookup.reconsider(fitsNothing: !first.hasCall) { continue }
      }
      input.restart(lookup)
      if lookup.coding is DatabaseCoding { input.settle() }
      if checksAll { try checkAll(input) }
      let first = InputPart(input, count: CallRunner.maximumCallCount, keepsGoing: keepsGoing)
      if first.hasProblem, try lookup.reconsider(fitsNothing: !first.hasCall) { continue }
      do { return try send(first, input) } catch is OtherCoding {}
    }
  }

  private func checkAll(_ input: RequestInput) throws {
    do { try input.checkAll() } catch var error as ToolError where !(lookup.coding is DatabaseCoding) {
      input.settle()
      error.hints += lookup.hints
      throw error
    }
  }

  private func send(_ first: InputPart, _ input: RequestInput) throws -> ExitStatus {
    let (runner, settings) = (try lookup.runner(), lookup.settings)
    // The node judges each request by its own state, which must not be a stale one.
    let (kind, isBlind) = (lookup.coding.kind, lookup.coding.kind.method == "put-entry" && settings.once?.key == nil)
    if settings.waitsUntilSigned, first.hasCall, kind.isAboutRecords, kind.effect != .reads, !isBlind {
      _ = try runner.ask(.status, .fresh)
    }
    let mayStopMidway = StandardInput.fileStart == nil && !keepsGoing && (first.end == nil || first.hasProblem)
    let load = Load(lookup, mayStopMidway: mayStopMidway)
    var isSettled = false
    func readOn() throws(ToolError) {
      isSettled = true
      input.settle()
      if first.end == nil { try InputPart.postRest(of: input, keepsGoing: keepsGoing, to: runner.mailbox) }
    }
    first.post(to: runner.mailbox)
    if !lookup.presumesRegistry || !first.hasCall { try readOn() }
    let total = Progress.isShown(always: showsProgress) ? StandardInput.lineCount() : nil
    var progress = Progress(lookup.settings.method, total: total, always: showsProgress)
    var report = BatchReport(lookup, options: options, once: settings.once, load: load)
    func note(_ tally: BatchTally) {
      guard kind.effect != .reads else { return }
      let now = LoadProgress(
        tally: tally, rest: runner.rest, once: settings.once.flatMap { $0.isActive ? $0 : nil }, load: load)
      Interruption.shared.load.withLock { $0 = now }
    }
    defer { Interruption.shared.load.withLock { $0 = nil } }
    do {
      try runner.run(kind, load: load) { reply in
        guard !isSettled else { return }
        if try lookup.reconsider(after: reply) { throw OtherCoding() }
        try readOn()
      } onStart: {
        note(report.tally)
      } take: { calls in
        try report.add(calls, counted: note)
        progress.advance(by: UInt64(calls.count))
      }
    } catch var error as ToolError {
      if !isSettled { input.settle() }
      if !first.hasCall { error.hints += lookup.hints }
      throw report.completing(error)
    }
    return report.finish()
  }
}
