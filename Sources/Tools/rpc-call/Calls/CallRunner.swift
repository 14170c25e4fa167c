import ByteCoding
import DequeModule
import Glibc
import JSON
import ProtomuxRPC
import RegistryCalls
import RegistryClient
import ToolKit
import Transport
import TransportToolKit

/// Makes calls in order over one connection at a time, and fails over as `RetryPolicy` says.
///
/// Use it on one thread at a time. Connections, replies and input arrive as events from other threads; the runner
/// acts only on an event or when a deadline has passed. A call has one deadline for all attempts. After a run that has
/// not thrown, another one may use the same connection.
final class CallRunner {
  typealias Answered = (request: CallRequest, result: Result<[UInt8], RPCError>)

  /// The requests whose results were not passed on yet.
  struct Rest {
    /// The line of the first one, if it was read.
    var line: UInt64?
    /// How many of them a server may have got.
    var startedCount = 0
    /// Whether those may be sent again.
    var isRepeatable = true
    var isEmpty = false
  }

  static let maximumCallCount = 256
  /// The most calls in progress, with the stored writes that wait for their signatures.
  static let maximumWindowCount = 32_768
  /// When requests and replies in memory reach this many bytes, the runner starts no more calls.
  static let maximumByteCount = 8 << 20
  /// The most input that may wait, in units of ``CallEvent/requests(_:weight:)``.
  static let maximumInputWeight = 4 << 20

  let mailbox = Mailbox<CallEvent>(limit: maximumInputWeight)
  let settings: CallSettings
  private let loop: TransportLoop
  var link: ServerLink
  var window = CallWindow()
  var stored = StoredWrites()
  var pending = PendingOutcomes()
  var choice: ServerChoice
  /// Whether a call of this run was sent. From then on, it is too late to give ids to the calls.
  private(set) var hasSentCalls = false
  /// The question for the server's ``WriteTerms`` that is in flight.
  var terms: (connection: Int, negotiation: Negotiation)?
  private var input: Deque<(request: CallRequest, weight: Int)> = []
  /// How the input has ended; nil while more may come.
  private var inputEnd: Result<Void, ToolError>?
  private(set) var kind = CallKind("")
  var options = RunOptions(question: CallKind(""))
  /// Whether the calls are, or prepare, writes that wait for signatures. They wait for a majority as long as the time allows.
  private(set) var awaitsMajority = false
  /// The error for which the runner is about to fail over. Until then it sends no new calls, and collects the answers
  /// to the writes in flight, whose outcome would otherwise be unknown.
  var failoverReason: RPCError?
  /// Until when ``awaitsRestart()`` holds.
  var restartDeadline: UInt64?
  /// For each call, how many of its attempts on this connection carried options that have since been dropped.
  private var outdatedCounts: [Int: Int] = [:]
  /// ``OnceKey/isAtStake`` before the present connection.
  private var wasAtStake = false

  init(_ settings: CallSettings) throws {
    self.settings = settings
    loop = try TransportLoop.main
    (link, choice) = (ServerLink(settings), ServerChoice(serverCount: settings.failsOver ? settings.servers.count : 1))
  }

  var rest: Rest {
    Rest(
      line: (window.firstRequest ?? input.first?.request)?.line, startedCount: window.count,
      isRepeatable: window.areAllRepeatable, isEmpty: window.count == 0 && input.isEmpty && inputEnd != nil)
  }

  /// Makes these requests all the input of the next run.
  func post(_ requests: [CallRequest]) {
    mailbox.post(.requests(requests, weight: 0))
    mailbox.post(.inputEnded(.success(())))
  }

  /// Makes one call.
  ///
  /// - Parameter isQuestion: whether the call only prepares those of the user.
  func call(_ kind: CallKind, _ request: CallRequest, isQuestion: Bool = false) throws -> Answered {
    post([request])
    var answered: Answered = (request, .failure(.closed))
    do {
      try run(kind, isQuestion: isQuestion, take: { answered = $0.last ?? answered })
    } catch var error as ToolError {
      if let ticket = answered.request.ticket { error.hints.append(PendingWrite.hint(ticket)) }
      throw error
    }
    return answered
  }

  /// Makes a fresh or a current read.
  ///
  /// - Returns: nil where too few indexers can confirm that, as among JavaScript nodes.
  func ask(_ method: NodeMethod, _ consistency: Consistency) throws -> [UInt8]? {
    let result = try call(CallKind(method, consistency), CallRequest(body: []), isQuestion: true).result
    if case .failure(let error) = result, case let failure = CallFailure(error), failure.status == .temporary {
      throw failure.toolError(settings)
    }
    return try? result.get()
  }

  /// Makes the calls that are posted to the mailbox. Passes them with their results to `take`, in order, as many at a
  /// time as are ready.
  ///
  /// - Parameters:
  ///   - load: names the calls, and learns which servers get them.
  ///   - onReply: sees each reply of a server at once, before any wait for signatures.
  ///   - onStart: called before calls are sent, with those in ``rest``.
  /// - Throws: the reason why the input ended early, or why no server can be called any more. By then, `take` has
  ///   received all calls that were sent; those without an answer have the failure as their result.
  func run(
    _ kind: CallKind, isQuestion: Bool = false, load: Load? = nil,
    onReply: (Result<[UInt8], RPCError>) throws -> Void = { _ in },
    onStart: () -> Void = {}, take: ([Answered]) throws -> Void
  ) throws {
    (self.kind, inputEnd, hasSentCalls) = (kind, nil, false)
    options = isQuestion ? RunOptions(question: kind) : RunOptions(settings, kind, load: load)
    // An earlier read may have shown a majority, but only the terms tell whether writes may have ids.
    if options.isCareful { choice.forget() }
    awaitsMajority = settings.waitsUntilSigned && settings.retryCount > 0 && (isQuestion || kind.effect != .reads)
    if kind.effect != .reads { try Interruption.shared.start(loop) }
    var events: [CallEvent] = []
    while true {
      do {
        for event in events { try handle(event, onReply) }
        admit(SystemClock.monotonic.milliseconds)
        onStart()
        try advance()
      } catch {
        closeLink()
        loop.flush()
        if error is ToolError { try take(window.takeAnswered()) }
        throw error
      }
      let answered = window.takeAnswered()
      if !answered.isEmpty {
        try take(answered)
        events = []
        continue
      }
      if window.count == 0, input.isEmpty, let inputEnd { return try inputEnd.get() }
      events = mailbox.take(until: nextTime)
    }
  }

  func closeLink() {
    link.close()
    (failoverReason, outdatedCounts) = (nil, [:])
    stored.connectionEnded()
    pending.connectionEnded()
  }

  private var nextTime: UInt64 {
    var time = endTime ?? .max
    switch link.state {
    case .waiting(let until) where window.hasUnanswered, .connecting(let until): time = min(time, until)
    default: break
    }
    return min(time, SystemClock.monotonic.milliseconds + 3_600_000)
  }

  /// When to give up. The network knows the deadline too, and reports which step timed out, so give it time to do so.
  private var endTime: UInt64? {
    switch link.state {
    case .none, .waiting: window.deadline
    case .connecting, .open: window.deadline.map { $0 + ServerLink.graceMilliseconds }
    }
  }

  // MARK: Sending

  private func advance() throws(ToolError) {
    let now = SystemClock.monotonic.milliseconds
    if restartDeadline != nil, !stored.needsStatus { restartDeadline = nil }
    if let endTime, now >= endTime, window.waitsForSignatures { acceptPending() }
    if let endTime, now >= endTime { throw timeOut() }
    if case .connecting(let until) = link.state, now >= until {
      try linkFailed("no connection within \(settings.attemptMilliseconds) ms", .timeout)
    }
    if let error = failoverReason, isIdempotent || window.inDoubt.isEmpty, resendsStored || !stored.needsStatus {
      try linkFailed(error.cause?.message ?? error.message, .timeout)
    }
    switch link.state {
    case .none where window.hasUnanswered: connect(now)
    case .waiting(let until) where window.hasUnanswered && now >= until: connect(now)
    case .open(let client):
      options.sending()
      let batch = sendable
      noteSent(batch)
      sender.send(batch, on: client, link.number)
      for question in stored.takeQuestions() { sender.ask(question, on: client, link.number) }
      askForOutcomes(on: client)
      askForTerms(on: client)
    default: break
    }
  }

  private func noteSent(_ batch: CallWindow.Batch) {
    window.sent(batch)
    guard !batch.numbers.isEmpty else { return }
    hasSentCalls = true
    options.load?.noteCalls(to: link.server)
  }

  /// The calls to send now. Writes wait until those that another server has stored are signed, or they could overtake them.
  private var sendable: CallWindow.Batch {
    guard failoverReason == nil, !awaitsTerms, !stored.hasWrites(atOtherThan: link.server),
      !pending.hasWrites(atOtherThan: link.server.key)
    else { return CallWindow.Batch(end: 0) }
    var batch = window.unsent
    if options.isCareful { batch.isRepeatable = options.countsOnce }
    return batch
  }

  private var sender: CallSender {
    CallSender(
      method: options.sentMethod, options: options.sent, sendsIDs: options.countsOnce,
      attemptMilliseconds: settings.attemptMilliseconds,
      asksForStatus: options.asksForSignatures,
      asksForExpectation: options.asksForExpectation, load: options.load?.name,
      questionMilliseconds: resendsStored ? settings.attemptMilliseconds : nil, mailbox: mailbox, loop: loop)
  }

  /// Whether a write that one server has stored, and not got signed, goes to the next one.
  var resendsStored: Bool { options.countsOnce && settings.failsOver }

  private func admit(_ now: UInt64) {
    var released = 0
    // A stored write takes none of the node's time, so it need not hold the next call back.
    var callCount: Int { pending.count > 0 ? window.unansweredCount - pending.count : window.count }
    while callCount < Self.maximumCallCount, window.count < Self.maximumWindowCount,
      window.byteCount < Self.maximumByteCount, let next = input.popFirst()
    {
      window.admit(options.identify(next.request), deadline: now + settings.timeoutMilliseconds)
      released += next.weight
    }
    mailbox.release(released)
  }

  private func connect(_ now: UInt64) {
    let deadline = window.deadline ?? .max
    let limit = min(settings.attemptMilliseconds, deadline > now ? deadline - now : 1)
    let (sender, unsent) = (sender, sendable)
    wasAtStake = settings.once?.isAtStake == true
    link.dial(on: loop, within: limit, mailbox) { connection, client in
      // After the limit, the runner may have sent the calls elsewhere. It sends unrepeatable calls itself.
      let batch =
        unsent.isRepeatable && SystemClock.monotonic.milliseconds <= now + limit ? unsent : CallWindow.Batch(end: 0)
      sender.mailbox.post(.connected(connection, client, sent: batch))
      sender.send(batch, on: client, connection)
    }
  }

  // MARK: Events

  private func handle(_ event: CallEvent, _ onReply: (Result<[UInt8], RPCError>) throws -> Void) throws {
    switch event {
    case .requests(let requests, let weight):
      // The last request carries the weight of all, so that it is released only after all of them are gone.
      for request in requests { input.append((request, 0)) }
      if input.isEmpty { mailbox.release(weight) } else { input[input.count - 1].weight += weight }
    case .inputEnded(let end): inputEnd = end
    case .connected(let number, let client, let batch):
      options.sending()
      if link.opened(number, client) { noteSent(batch) } else { client.abort() }
    case .finished(let number, let connection, let result):
      guard try isReply(number, connection, result) else { return }
      try onReply(result)
      replied(number, result)
    case .told(let question, let connection, let answer):
      guard connection == link.number else { return }
      if case .failure(let error) = answer, try retries(question, after: error) { return }
      for (number, result, isDecided) in stored.told(question, answer, by: link.server) {
        if isDecided { window[number].ticket = nil }
        _ = window.answer(number, result)
      }
    case .toldTerms(let connection, let answer): if connection == link.number { try takeTerms(answer) }
    case .toldOutcome(let number, let connection, let answer):
      if connection == link.number { try takeOutcome(of: number, answer) }
    case .disconnected(let number, let reason):
      guard number == link.number else { return }
      // The signal is about to end the process.
      while Signals.termination != nil { pause() }
      let (text, cause) = link.ended(reason)
      if cause == .rejection {
        window.unsend()
        settings.once?.isAtStake = wasAtStake
      }
      // A stopping node hangs up right after its answer, which says more than the hang-up does.
      guard cause == .hangUp, let error = failoverReason else { return try linkFailed(text, cause) }
      try linkFailed(error.cause?.message ?? error.message, .timeout)
    }
  }

  /// Whether the end of a call is a reply that counts. Handles it if not.
  private func isReply(_ number: Int, _ connection: Int, _ result: Result<[UInt8], RPCError>) throws -> Bool {
    if connection == link.number, let count = outdatedCounts[number] {
      outdatedCounts[number] = count > 1 ? count - 1 : nil
      return false
    }
    if case .failure(let error) = result {
      // The end of the connection is a separate event.
      if error.isLostConnection { return false }
      if connection == link.number, options.fallBack(after: error) {
        // The server refuses all calls with these options, at once and in order. After any other error, it may answer late.
        if error.code == .unknownMethod {
          for other in window.inDoubt where other != number { outdatedCounts[other, default: 0] += 1 }
        } else {
          closeLink()
        }
        window.rewind()
        return false
      }
      if connection != link.number, options.concernsOptions(error) { return false }
      if options.marksReplies, kind.effect != .reads, result.failureCode == .notSigned { return window.isOpen(number) }
      if error.code == .timeoutExceeded {
        guard connection == link.number else { return false }
        if !isRepeatedIfUnanswered(number) { throw timeOut() }
        try linkFailed("no answer within \(settings.attemptMilliseconds) ms", .timeout)
        return false
      }
      if window.isOpen(number), retries(number, after: error, on: connection) { return false }
    }
    // A late reply: the call has its answer, or is on its way again.
    let needsConnection = options.asksForSignatures || options.marksReplies
    if needsConnection, connection != link.number, case .success = result { return false }
    return window.isOpen(number)
  }

  private func replied(_ number: Int, _ result: Result<[UInt8], RPCError>) {
    var result = result
    if options.marksReplies {
      if kind.effect != .reads, result.failureCode == .notSigned { return finish(number, nil) }
      do { return replied(number, marked: try options.marked(result.get())) } catch {
        result = .failure(options.reported(error))
      }
    }
    link.answered()
    var reply: [UInt8]
    // Under a key that this run has made up, a repeat is only a retry of this run.
    let mayBeReplayed = settings.once?.isOfUser == true
    switch result {
    case .failure(var error):
      if error.cause?.context == CallOptions.replayedContext {
        window[number].isReplayed = mayBeReplayed
        error.cause?.context = nil
      }
      return _ = window.answer(number, .failure(error))
    case .success(let bytes): reply = bytes
    }
    window.accepted(number)
    if options.countsOnce, let decision = Decision(reply) {
      window[number].isReplayed = decision.isReplay && mayBeReplayed
      return _ = window.answer(number, .success(Decision(reply: decision.reply).bytes))
    }
    // A reply that is not JSON is no expectation.
    if options.asksForExpectation, !reply.isEmpty, let json = try? JSON(parsingExactly: reply),
      let expectation = Expectation(json)
    {
      window[number].expectsRefusal = expectation.isRefused
      window[number].isReplayed = expectation.isReplay && mayBeReplayed
      reply = expectation.ticket.json.utf8()
    }
    var question = StoredWrites.Question.status
    // A command would have refused the options.
    let isOfNode = options.consistency == .settled || kind.method == Renaming.method && options.asksForSignatures
    if !reply.isEmpty, kind.effect == .mayBeRefusedLater || isOfNode && RegistryMethod.writes(kind.method) {
      (window[number].ticket, question) = (reply, .outcome(ticket: reply))
      if kind.effect == .mayBeRefusedLater { reply = [] }
    }
    guard options.asksForSignatures else { return _ = window.answer(number, .success(reply)) }
    window.store(number)
    stored.add(StoredWrites.Write(number: number, reply: reply, server: link.server, question: question))
  }
}

extension TransportLoop {
  /// The event loop of all connections. It runs until the process ends.
  static var main: TransportLoop { get throws { try started.get() } }

  private static let started = Result<TransportLoop, ToolError> { () throws(ToolError) in try forTool() }
}
