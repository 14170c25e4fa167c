import ProtomuxRPC
import RegistryCalls
import RegistryClient
import ToolKit
import TransportToolKit

/// What a run does when a call or a connection fails: it retries, fails over, or gives up.
extension CallRunner {
  var isIdempotent: Bool { kind.effect == .reads || options.countsOnce }

  private func repeatability(_ number: Int) -> Repeatability {
    // `wait-signed` is about the called node's own writes, so another node cannot overrule its NOT_SIGNED.
    isIdempotent && kind.method != RegistryMethod.waitSigned
      ? .always : window.isRepeatable(number) && !options.sendsOnlyOnce ? .ifUnanswered : .never
  }

  func isRepeatedIfUnanswered(_ number: Int) -> Bool {
    RetryPolicy.action(after: .noAnswer, repeatability(number), millisecondsLeft: .max) != .done
  }

  /// Schedules the retry of a call that a server has answered with an error. Returns false if the error is final.
  func retries(_ number: Int, after error: RPCError, on connection: Int) -> Bool {
    // A call from an earlier connection is already being retried.
    let (isCurrent, now) = (connection == link.number, SystemClock.monotonic.milliseconds)
    let action = RetryPolicy.action(
      after: .init(error), repeatability(number), millisecondsLeft: max(now, window.deadline ?? 0) - now,
      hasUntriedServer: link.hasAlternative || !isCurrent, waits: awaitsMajority)
    guard action != .done, settings.retryCount > 0 else { return false }
    if isCurrent {
      window.scheduleRetry(number, after: error)
      failoverReason = error
    }
    return true
  }

  /// Schedules the retry of a question about stored writes, whose deadline ends the retries. Returns false if the
  /// error is final.
  func retries(_ question: StoredWrites.Question, after error: RPCError) throws(ToolError) -> Bool {
    switch RetryPolicy.action(
      after: .init(error), .always, millisecondsLeft: .max,
      hasUntriedServer: link.hasAlternative && question != .status, waits: true)
    {
    case .done: return false
    case .retry:
      // All servers were tried. Begin a new round, since this one may be the one that is cut off.
      link.answered()
      stored.askAgain(question)
    case .nextServer where error.code == .timeoutExceeded:
      try linkFailed("not signed within \(settings.attemptMilliseconds) ms", .timeout)
    // The end of the connection is a separate event.
    case .nextServer: if !error.isLostConnection { failoverReason = error }
    }
    return true
  }

  func linkFailed(_ reason: String, _ cause: ServerLink.Cause) throws(ToolError) {
    closeLink()
    if !isIdempotent { window.cancelRetries(onlyOvertaken: true) }
    // A server may close an idle connection.
    guard window.hasUnanswered else { return window.rewind() }
    let server = link.server
    choice.noteFailure(of: server.key)
    // Servers that are down must not use up the retries that lead back to one without a majority.
    let cause = cause == .other && choice.hasReserve ? .timeout : cause
    if cause != .integrity, awaitsRestart() {
      link.redial()
    } else if let text = link.failed(reason, cause, hasCallsInDoubt: !window.inDoubt.isEmpty) {
      acceptPending()
      guard !window.hasUnanswered else { throw giveUp(.closed, text) }
    }
    if let deadline = window.deadline, SystemClock.monotonic.milliseconds >= deadline { acceptPending() }
    if let deadline = window.deadline, SystemClock.monotonic.milliseconds >= deadline { throw timeOut() }
    if resendsStored { for write in pending.take(where: { !$0.isLate }) { window.reopen(write.number) } }
    if link.server.key != server.key { acceptPending { $0.ticket == nil } }
    if resendsStored { for write in stored.take(where: { _ in true }) { window.reopen(write.number) } }
    // Without a status, only the server that stored a write knows its log position.
    if link.server.key != server.key { leaveUnsigned("before the connection ended") { $0.question == .status } }
    leaveUnknown()
    if kind.effect != .reads { window.markUnanswered() }
    let doubtCount = window.inDoubt.count
    let mayUndo = kind.effect != .reads && doubtCount > 0 && !options.countsOnce
    if mayUndo {
      Messages.warning(
        "retrying \(counted(doubtCount, "call")) that \(server.place) may already have stored: "
          + "such a write may be applied twice, and may then overwrite newer writes")
    }
    window.rewind(marksRepeats: mayUndo)
  }

  /// Whether to wait for the lost server, for the time of one attempt. It has stored writes without telling their
  /// position in its log, so no other node can confirm them.
  private func awaitsRestart() -> Bool {
    guard stored.needsStatus, !resendsStored, settings.failsOver else { return false }
    let deadline = restartDeadline ?? SystemClock.monotonic.milliseconds + settings.attemptMilliseconds
    restartDeadline = deadline
    return SystemClock.monotonic.milliseconds < deadline
  }

  /// Ends the calls in doubt that must not be made twice, and returns their number.
  @discardableResult
  private func leaveUnknown() -> Int {
    window.inDoubt.count { !isRepeatedIfUnanswered($0) && window.answer($0, .failure(PendingWrite.unknownFate)) }
  }

  /// Gives up the wait for stored writes.
  ///
  /// - Returns: their failures.
  @discardableResult
  private func leaveUnsigned(
    _ when: String, where isMeant: (StoredWrites.Write) -> Bool = { _ in true }
  ) -> [CallFailure] {
    stored.take(where: isMeant).map { write in
      let code = window.isRepeatable(write.number) ? FailureCode.notSigned.rawValue : PendingWrite.undecided
      let error = RPCError.requestFailed(
        .init("the write is stored at \(write.server.place), but was not signed \(when)", code: code))
      _ = window.answer(write.number, .failure(error))
      return CallFailure(error)
    }
  }

  func timeOut() -> ToolError {
    let when = "within \(settings.time)"
    return giveUp(.timeout(milliseconds: settings.timeoutMilliseconds), "no answer \(when)", when: when)
  }

  private func giveUp(_ error: RPCError, _ text: String, when: String = "before the connection ended") -> ToolError {
    acceptPending()
    let waitsForSignatures = window.waitsForSignatures
    window.cancelRetries()
    let unsigned = leaveUnsigned(when)
    let unknownCount = leaveUnknown()
    let doubtCount = window.abandon(error) + unknownCount
    var problem = link.noAnswer(text)
    if waitsForSignatures, let first = unsigned.first {
      problem = ToolError(
        .temporary, "\(settings.method): \(first.message)",
        hint: "the write becomes final once a majority of the indexers has voted; "
          + settings.statusHint("what the node waits for"))
    } else if doubtCount > 0, error.code == .timeoutExceeded,
      RegistryMethod.waits(kind.method) || options.consistency == .settled && kind.effect == .reads
    {
      problem.hints = [
        "the node answers only after a majority of the indexers has signed; "
          + "\(here: "rpc-call node-status") shows what the node waits for"
      ]
    } else if kind.effect != .reads, doubtCount > 0, problem.status == .temporary {
      problem.hints.append(
        "\(counted(doubtCount, "call")) got no answer, but may have taken effect, or may still do so")
    }
    // Scripts try again after a temporary failure, which these writes must not be.
    if unknownCount > 0 || unsigned.contains(where: { $0.status != .temporary }) { problem.status = .integrity }
    if unknownCount > 0 { problem.hints.append(PendingWrite.lookFirst) }
    return problem
  }
}
