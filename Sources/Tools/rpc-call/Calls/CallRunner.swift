import CompactEncoding
import DequeModule
import HypercoreCrypto
import ProtomuxRPC
import RegistryCalls
import ToolKit
import Transport
import TransportToolKit

/// Makes calls in order over one connection at a time, and switches to another server when one fails.
///
/// Use it only on the main thread. Connections, replies and input arrive as events from other threads; the runner
/// acts only on an event or when a deadline has passed. A call has one deadline for all attempts. The runner counts
/// the failures since the last answer, not those of each call, since concurrent calls fail together.
final class CallRunner {
  enum Event: Sendable {
    case requests([CallRequest], weight: Int)
    /// No more requests follow. The error is the reason why the input ended early.
    case inputEnded(ToolError?)
    case connected(Int, RPCClient, sent: CallWindow.Batch)
    case finished(Int, connection: Int, Result<[UInt8], RPCError>)
    case signed([Int], connection: Int, Result<[UInt8], RPCError>)
    case disconnected(Int, TransportError)
    /// The network has sent all that it was given.
    case flushed
  }

  struct Settings: Sendable {
    var servers: [ServerArgument]
    var identity: KeyPair
    var method: String
    var timeoutMilliseconds: UInt64
    var retryCount: Int
    /// Whether a call is done only when its write is final and signed.
    var waitsUntilSigned = false
    /// Whether other callers may have the same identity.
    var hasKeptIdentity = false

    /// Whether a call may change something, as any method of another service may.
    var mayWrite: Bool { RegistryMethod.named(method)?.need != .read }

    /// The longest time for one attempt. With several servers, each attempt gets an equal share of the time limit.
    var attemptMilliseconds: UInt64 {
      servers.count > 1 && retryCount > 0 ? max(1, timeoutMilliseconds / UInt64(retryCount + 1)) : timeoutMilliseconds
    }
  }

  private enum Link {
    case none
    case waiting(until: UInt64)
    case connecting(until: UInt64)
    case open(RPCClient)
  }

  /// Why an attempt has failed.
  private enum Cause {
    /// The server said nothing in time. It may only stand still.
    case timeout
    case integrity
    /// The server has proved its key, and then ended the connection.
    case hangUp
    case other
  }

  static let maximumCallCount = 256
  /// When requests and replies in memory reach this many bytes, the runner starts no more calls.
  static let maximumByteCount = 8 << 20
  /// How much longer to wait for the network to report a timeout. It reports nothing while it looks up a host name.
  private static let graceMilliseconds: UInt64 = 250
  /// The most input that may wait, in units of ``Event/requests(_:weight:)``.
  static let maximumInputWeight = 4 << 20

  let mailbox = Mailbox<Event>(limit: maximumInputWeight)
  private let settings: Settings
  private let loop: TransportLoop
  private var rotation: ServerRotation
  private var window = CallWindow()
  private var input: Deque<(request: CallRequest, weight: Int)> = []
  private var inputIsOver = false
  private var inputError: ToolError?
  private var link = Link.none
  /// The number of the latest connection. Events of earlier connections are ignored.
  private var connection = 0
  private var isIntegrityFailure = false
  private var lastCause: Cause?
  /// Whether the server was asked to say when the stored calls are signed.
  private var isAskingForSignatures = false
  /// Why the last server could not be reached by its key.
  private var dhtFailure: DHTFailure?
  private var generator = SystemRandomNumberGenerator()

  init(_ settings: Settings, loop: TransportLoop) {
    self.settings = settings
    self.loop = loop
    var generator = SystemRandomNumberGenerator()
    rotation = ServerRotation(
      count: settings.servers.count, startingAt: Int.random(in: settings.servers.indices, using: &generator))
  }

  /// Makes all calls. Passes them with their results to `take`, in order, as many at a time as are ready.
  ///
  /// - Throws: the reason why the input ended early, or why no server can be called any more. By then, `take` has
  ///   received all calls that were sent; those without an answer have the failure as their result.
  func run(_ take: ([(CallRequest, Result<[UInt8], RPCError>)]) throws -> Void) throws {
    var events: [Event] = []
    while true {
      do throws(ToolError) {
        for event in events { try handle(event) }
        try advance()
      } catch {
        flush()
        try take(window.takeAnswered())
        throw error
      }
      let answered = window.takeAnswered()
      if !answered.isEmpty {
        try take(answered)
        events = []
        continue
      }
      if window.count == 0, inputIsOver, input.isEmpty { break }
      events = mailbox.take(until: nextTime)
    }
    if let inputError { throw inputError }
  }

  /// Waits until the server was told of the end. Nobody does that for a stream of datagrams when the process exits.
  private func flush() {
    loop.execute { [loop, mailbox] in loop.execute { mailbox.post(.flushed) } }
    let end = monotonicMilliseconds() + Self.graceMilliseconds
    while monotonicMilliseconds() < end {
      for case .flushed in mailbox.take(until: end) { return }
    }
  }

  private var nextTime: UInt64 {
    var time = endTime ?? .max
    switch link {
    case .waiting(let until), .connecting(let until): time = min(time, until)
    case .none, .open: break
    }
    return min(time, monotonicMilliseconds() + 3_600_000)
  }

  /// When to give up. The network knows the deadline too, and reports which step timed out, so give it time to do so.
  private var endTime: UInt64? {
    switch link {
    case .none, .waiting: window.deadline
    case .connecting, .open: window.deadline.map { $0 + Self.graceMilliseconds }
    }
  }

  // MARK: What is to be done

  private func advance() throws(ToolError) {
    let now = monotonicMilliseconds()
    admit(now)
    if let endTime, now >= endTime { throw timeOut() }
    switch link {
    case .connecting(let until) where now >= until:
      try linkFailed("no connection within \(settings.attemptMilliseconds) ms", .timeout)
    case .waiting(let until) where now >= until: link = .none
    default: break
    }
    switch link {
    case .none where window.hasUnanswered: connect(now)
    case .open(let client):
      let batch = window.unsent
      window.sent(batch)
      Self.send(batch, on: client, connection, settings, mailbox)
      if settings.waitsUntilSigned, !isAskingForSignatures { askForSignatures(client) }
    default: break
    }
  }

  /// This question has no limit of its own: another server would only store the same writes once more.
  private func askForSignatures(_ client: RPCClient) {
    let numbers = window.stored
    guard !numbers.isEmpty else { return }
    isAskingForSignatures = true
    client.call(RegistryMethod.waitSigned, [], timeoutMilliseconds: nil) { [mailbox, connection] result in
      mailbox.post(.signed(numbers, connection: connection, result))
    }
  }

  private var time: String { DurationArgument(milliseconds: Int64(settings.timeoutMilliseconds)).description }

  private func admit(_ now: UInt64) {
    var released = 0
    while window.count < Self.maximumCallCount, window.byteCount < Self.maximumByteCount, let next = input.popFirst() {
      window.admit(next.request, deadline: now + settings.timeoutMilliseconds)
      released += next.weight
    }
    mailbox.release(released)
  }

  private func connect(_ now: UInt64) {
    connection += 1
    let deadline = window.deadline ?? .max
    let limit = min(settings.attemptMilliseconds, deadline > now ? deadline - now : 1)
    link = .connecting(until: now + limit + Self.graceMilliseconds)
    var transport = TransportSettings()
    transport.connectTimeoutMilliseconds = limit
    transport.handshakeTimeoutMilliseconds = limit
    transport.maximumFrameByteCount = 16 << 20
    let server = settings.servers[rotation.current]
    let (mailbox, settings, number, batch) = (mailbox, settings, connection, window.unsent)
    RPCClient.dial(server.peer, on: loop, keyPair: settings.identity, settings: transport) { client in
      // After the limit, the runner may already have sent the calls elsewhere.
      let batch = monotonicMilliseconds() <= now + limit ? batch : CallWindow.Batch(end: 0)
      mailbox.post(.connected(number, client, sent: batch))
      CallRunner.send(batch, on: client, number, settings, mailbox)
    } onEnd: {
      mailbox.post(.disconnected(number, $0))
    }
  }

  private static func send(
    _ batch: CallWindow.Batch, on client: RPCClient, _ connection: Int, _ settings: Settings, _ mailbox: Mailbox<Event>
  ) {
    let (numbers, now) = (batch.numbers, monotonicMilliseconds())
    guard !numbers.isEmpty else { return }
    let limit = min(settings.attemptMilliseconds, batch.deadline > now ? batch.deadline - now : 1)
    client.call(settings.method, batch: batch.bodies, timeoutMilliseconds: limit) { index, result in
      mailbox.post(.finished(numbers[index], connection: connection, result))
    }
  }

  // MARK: What happens

  private func handle(_ event: Event) throws(ToolError) {
    switch event {
    case .requests(let requests, let weight):
      // The last request carries the weight of all, so that it is released only after all of them are gone.
      for request in requests { input.append((request, 0)) }
      if input.isEmpty { mailbox.release(weight) } else { input[input.count - 1].weight += weight }
    case .inputEnded(let error):
      inputIsOver = true
      inputError = error
    case .connected(let number, let client, let batch):
      guard number == connection, case .connecting = link else { return client.abort() }
      link = .open(client)
      window.sent(batch)
    case .finished(let number, let connection, let result): try finished(number, connection, result)
    case .signed(let numbers, let connection, let result): if connection == self.connection { signed(numbers, result) }
    case .disconnected(let number, let reason):
      guard number == connection else { return }
      dhtFailure = reason.dhtFailure
      try linkFailed(text(of: reason), cause(reason))
    case .flushed: break
    }
  }

  private func signed(_ numbers: [Int], _ result: Result<[UInt8], RPCError>) {
    guard case .failure(var error) = result else {
      isAskingForSignatures = false
      for number in numbers { window.sign(number) }
      return
    }
    // The end of the connection is a separate event.
    if error.code == .channelClosed || error.code == .channelDestroyed { return }
    isAskingForSignatures = false
    if error.cause?.code == FailureCode.notSigned { return }
    if error.code == RPCError.unknownMethod("").code {
      error = .requestFailed(
        .init("the server has stored the write, but cannot tell when it is signed", code: "CANNOT_WAIT"))
    }
    for number in numbers { _ = window.answer(number, .failure(error)) }
  }

  private func finished(_ number: Int, _ connection: Int, _ result: Result<[UInt8], RPCError>) throws(ToolError) {
    if case .failure(let error) = result {
      switch error.code {
      // The end of the connection is a separate event.
      case .channelClosed, .channelDestroyed: return
      case .timeoutExceeded:
        guard connection == self.connection else { return }
        return try linkFailed("no answer within \(settings.attemptMilliseconds) ms", .timeout)
      default: break
      }
    }
    if settings.waitsUntilSigned, case .success(let reply) = result {
      // Only the server that has stored a write can say when it is signed.
      guard connection == self.connection else { return }
      window.store(number, reply)
    } else if !window.answer(number, result) {
      return
    }
    rotation.answered()
    isIntegrityFailure = false
    lastCause = nil
  }

  private func cause(_ reason: TransportError) -> Cause {
    if reason.isIntegrityFailure { return .integrity }
    if reason.isTimeout { return .timeout }
    return if case .open = link { .hangUp } else { .other }
  }

  private func text(of reason: TransportError) -> String {
    switch reason {
    // This side closes a connection only after the server has closed the channel on it.
    case .closed: "the server closed the RPC channel"
    default: "\(reason)"
    }
  }

  private func closeLink() {
    connection += 1
    if case .open(let client) = link { client.abort() }
    link = .none
    isAskingForSignatures = false
  }

  private func linkFailed(_ reason: String, _ cause: Cause) throws(ToolError) {
    closeLink()
    let doubtCount = window.inDoubt.count
    // A server may close an idle connection.
    guard window.hasUnanswered else { return window.rewind() }
    let server = settings.servers[rotation.current]
    Messages.warning(reason.contains(server.place) ? reason : "\(server.place): \(reason)")
    isIntegrityFailure = isIntegrityFailure || cause == .integrity
    lastCause = cause
    // The time limit ends a row of timeouts. Without retries, no call is made twice.
    rotation.failed(
      isFinal: cause == .integrity, isTimeout: cause == .timeout && (settings.retryCount > 0 || doubtCount == 0))
    guard rotation.hardFailureCount <= settings.retryCount, !rotation.isExhausted else {
      throw giveUp(.closed, rotation.failureCount == 1 ? "no answer" : "no answer in \(rotation.failureCount) attempts")
    }
    if let deadline = window.deadline, monotonicMilliseconds() >= deadline { throw timeOut() }
    // One node keeps the order of its own log.
    let mayUndo =
      settings.mayWrite && doubtCount > 0 && settings.servers.contains { $0.peer.publicKey != server.peer.publicKey }
    if mayUndo {
      Messages.warning(
        "\(server.place) may have stored what is now repeated (\(Self.calls(doubtCount))): "
          + "it may take effect again later, and undo newer writes")
    }
    window.rewind(marksRepeats: mayUndo)
    let delay = rotation.delayMilliseconds(using: &generator)
    if delay > 0 { link = .waiting(until: monotonicMilliseconds() + delay) }
  }

  private static func calls(_ count: Int) -> String { count == 1 ? "1 call" : "\(count) calls" }

  private func timeOut() -> ToolError {
    let timeout = RPCError.timeout(milliseconds: settings.timeoutMilliseconds)
    guard let oldest = window.stored.first, oldest == window.inDoubt.first else {
      return giveUp(timeout, "no answer within \(time)")
    }
    let text = "stored at \(settings.servers[rotation.current].place), but not signed within \(time)"
    for number in window.stored {
      _ = window.answer(number, .failure(.requestFailed(.init(text, code: FailureCode.notSigned))))
    }
    closeLink()
    window.abandon(timeout)
    return ToolError(
      .temporary, "\(settings.method): \(text)",
      hint:
        "it counts once a majority of the indexers votes; at that server, `rpc-call node-status` tells what the node waits for"
    )
  }

  private func giveUp(_ error: RPCError, _ text: String) -> ToolError {
    closeLink()
    let doubtCount = window.abandon(error)
    if isIntegrityFailure, rotation.isExhausted {
      return ToolError(.integrity, text, hint: "check the key and the address of the server")
    }
    var hints = [dhtFailure?.nextStep ?? nextStep].compactMap(\.self)
    if settings.mayWrite, doubtCount > 0 {
      hints.append("what was sent without an answer (\(Self.calls(doubtCount))) may have taken effect, or may yet")
    }
    return ToolError(.temporary, "\(settings.method): \(text)", hints: hints)
  }

  private var nextStep: String? {
    guard lastCause == .hangUp else {
      return settings.servers.count == 1
        ? "is the server running? `rpc-call --ping` with the same server tells more" : nil
    }
    guard settings.hasKeptIdentity else { return "the server runs, but ends the connection; its log may say why" }
    return "the server runs, but ends the connection; a JavaScript node keeps one for each key, "
      + "so callers that run at the same time need an --identity each"
  }
}

extension TransportError {
  /// Whether the server has the wrong key or breaks the protocol. Calling it again does not help.
  var isIntegrityFailure: Bool {
    switch self {
    case .secureStream, .muxer: true
    default: false
    }
  }
}
