import JSON
import ProtomuxRPC
import RegistryCalls
import RegistryClient
import ToolKit
import Transport
import TransportToolKit

/// What a run does about majorities unless options say otherwise: it prefers a server that has one, waits for the outcomes of its
/// writes, and marks the results that no majority has confirmed.
extension CallRunner {
  private var now: UInt64 { SystemClock.monotonic.milliseconds }

  // MARK: Choosing a server

  /// Whether writes must wait until the server has shown that it has a majority, or that no other server has one.
  ///
  /// An older node judges the rows of a batch by its own state, and cannot say whether that state is current.
  var awaitsTerms: Bool {
    (options.isCareful || options.standsIn && settings.isStream && kind.effect != .reads)
      && !choice.allowsWrites(on: link.number, at: now)
  }

  func askForTerms(on client: RPCClient) {
    guard awaitsTerms, terms?.connection != link.number, failoverReason == nil, window.hasUnsent else { return }
    ask(Negotiation(CallOptions(.current), method: NodeMethod.writeTerms.rawValue), on: client)
  }

  private func ask(_ negotiation: Negotiation, on client: RPCClient) {
    terms = (link.number, negotiation)
    let name = negotiation.options.method(negotiation.sentMethod)
    client.call(name, [], timeoutMilliseconds: settings.attemptMilliseconds) { [mailbox, connection = link.number] in
      mailbox.post(.toldTerms(connection: connection, $0))
    }
  }

  func takeTerms(_ answer: Result<[UInt8], RPCError>) throws(ToolError) {
    guard var negotiation = terms.take()?.negotiation, case .open(let client) = link.state else { return }
    var hasMajority = true
    do throws(RPCError) {
      let marked = try negotiation.marked(answer.get())
      hasMajority = marked.standing == .final
      if !hasSentCalls, WriteTerms(marked.reply).allowsIDs { settings.once?.isActive = true }
    } catch {
      // The end of the connection is a separate event.
      if error.isLostConnection { return terms = (link.number, negotiation) }
      if negotiation.fallBack(after: error, hasID: false), negotiation.options.isStated {
        return ask(negotiation, on: client)
      }
      // An older node takes longer than one attempt to say that it has no majority.
      if error.code == .timeoutExceeded, !negotiation.standsIn {
        return try linkFailed("no answer within \(settings.attemptMilliseconds) ms", .timeout)
      }
      // A server that refuses the question answers for the write itself.
      hasMajority = CallFailure(error).status != .temporary
    }
    if settings.isStream { options.lacksMajority = !hasMajority }
    if hasMajority { choice.noteMajority(on: link.number, at: now) } else { _ = staysWithoutMajority() }
  }

  /// Takes the news that the server has no majority. Begins to fail over, unless all other servers were tried.
  private func staysWithoutMajority() -> Bool {
    if choice.settles(for: link.server.key, on: link.number, at: now) { return true }
    failoverReason = .lacksMajority
    return false
  }

  // MARK: Replies

  /// Takes the reply to a call with the consistency `current`.
  func replied(_ number: Int, marked: MarkedReply) {
    if kind.effect == .reads {
      if marked.standing == .final {
        choice.noteMajority(on: link.number, at: now)
      } else if !staysWithoutMajority() {
        return window.scheduleRetry(number, after: .lacksMajority)
      }
      link.answered()
      window[number].isUnconfirmed = marked.standing != .final
      return _ = window.answer(number, .success(marked.reply))
    }
    link.answered()
    window.accepted(number)
    let mayBeReplayed = settings.once?.isOfUser == true
    guard marked.standing != .final else {
      let decision = Decision(marked.reply)
      window[number].isReplayed = decision?.isReplay == true && mayBeReplayed
      return finish(number, .success(Decision(reply: decision?.reply).bytes))
    }
    let expectation = marked.expectation
    window[number].ticket = expectation?.ticket.json.utf8()
    window[number].expectsRefusal = expectation?.isRefused == true
    window[number].isReplayed = expectation?.isReplay == true && mayBeReplayed
    guard marked.standing != .unconfirmed else { return finish(number, nil) }
    window.store(number)
    pending.add(
      PendingOutcomes.Write(
        number: number, ticket: window[number].ticket, holdsOnceSigned: marked.standing == .unsigned,
        server: link.server.key, storedTime: now))
  }

  /// Ends a stored write with its outcome, or as accepted if that is nil.
  func finish(_ number: Int, _ outcome: Result<[UInt8], RPCError>?) {
    if outcome == nil {
      window[number].isUnconfirmed = true
      choice.noteAcceptance()
    } else {
      (window[number].ticket, window[number].expectsRefusal, window[number].isSigned) = (nil, false, true)
    }
    _ = window.answer(number, outcome ?? .success([]))
  }

  func acceptPending(where isMeant: (PendingOutcomes.Write) -> Bool = { _ in true }) {
    for write in pending.take(where: isMeant) { finish(write.number, nil) }
  }

  // MARK: Outcomes

  func askForOutcomes(on client: RPCClient) {
    guard failoverReason == nil else { return }
    // A node of release 0.6.0 does not end the wait by itself. Any other node does, unless it hangs.
    let isPlain = options.standsIn
    let limit = isPlain ? Patience.signature : settings.failsOver ? Patience.signature + 1_000 : nil
    let isBusy = window.unansweredCount > pending.count && !pending.hasWrites(atOtherThan: link.server.key)
    for write in pending.takeQuestions(at: now, isBusy: isBusy) {
      let method = write.ticket == nil ? RegistryMethod.waitSigned : NodeMethod.outcome.rawValue
      let name = isPlain ? method : CallOptions(.current).method(method)
      client.call(name, write.ticket ?? [], timeoutMilliseconds: limit) { [mailbox, connection = link.number] in
        mailbox.post(
          .toldOutcome(write.number, connection: connection, isPlain ? $0 : $0.map { MarkedReply($0)?.reply ?? [] }))
      }
    }
  }

  func takeOutcome(of number: Int, _ answer: Result<[UInt8], RPCError>) throws(ToolError) {
    if case .failure(let error) = answer {
      // The end of the connection is a separate event.
      if error.isLostConnection { return }
      if error.code == .timeoutExceeded, !options.standsIn {
        return try linkFailed("not signed within \(Patience.signature) ms", .timeout)
      }
      // This server may have lost its majority after it had passed the writes on.
      if answer.failureCode == .notSigned, link.hasAlternative, !choice.hasSettled(on: link.number) {
        pending.noteLateness()
        return failoverReason = error
      }
    } else {
      choice.noteMajority(on: link.number, at: now)
    }
    let ended = pending.told(about: number, answer)
    if !ended.isEmpty { link.answered() }
    for (number, result) in ended { finish(number, result) }
  }
}
