import CompactEncoding
import DequeModule
import Glibc
import HypercoreCrypto
import ProtomuxRPC
import RegistryCalls
import Synchronization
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
    case status(connection: Int, Result<[UInt8], RPCError>)
    case signed(Set<Int>, connection: Int, Result<[UInt8], RPCError>)
    case disconnected(Int, TransportError)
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
  private let interruption = Interruption()
  private var stored = StoredWrites()
  /// What the server was asked about them, and has not answered.
  private var isAsking = (status: false, signatures: false)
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
    if settings.mayWrite { try interruption.start(loop) }
    while true {
      do throws(ToolError) {
        for event in events { try handle(event) }
        try advance()
      } catch {
        loop.flush()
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
      askAboutStored(client)
    default: break
    }
  }

  /// These questions have no limit of their own: another server would wait for the same signatures.
  private func askAboutStored(_ client: RPCClient) {
    if stored.needsStatus, !isAsking.status {
      isAsking.status = true
      Self.askForStatus(client, connection, mailbox)
    }
    guard !isAsking.signatures, let (status, numbers) = stored.question else { return }
    isAsking.signatures = true
    client.call(RegistryMethod.waitSigned, status, timeoutMilliseconds: nil) { [mailbox, connection] result in
      mailbox.post(.signed(numbers, connection: connection, result))
    }
  }

  private static func askForStatus(_ client: RPCClient, _ connection: Int, _ mailbox: Mailbox<Event>) {
    client.call("status", [], timeoutMilliseconds: nil) { mailbox.post(.status(connection: connection, $0)) }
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
    let (mailbox, settings, number, batch) = (mailbox, settings, connection, window.unsent)
    RPCClient.dial(server.peer, on: loop, keyPair: settings.identity, settings: transport) { [interruption] client in
      interruption.client.withLock { $0 = client }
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
    // Right behind the writes, so that a node that is stopping answers both.
    if settings.waitsUntilSigned { askForStatus(client, connection, mailbox) }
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
    case .status(let connection, let result):
      guard connection == self.connection else { return }
      isAsking.status = false
      switch result {
      case .success(let status): stored.cover(with: status, of: server)
      case .failure(let error): cannotWait(error) { $0.status == nil }
      }
    case .signed(let numbers, let connection, let result):
      guard connection == self.connection else { return }
      isAsking.signatures = false
      switch result {
      case .success:
        for write in stored.take(where: { numbers.contains($0.number) }) {
          _ = window.answer(write.number, .success(write.reply))
        }
      case .failure(let error): cannotWait(error) { numbers.contains($0.number) }
      }
    case .disconnected(let number, let reason):
      guard number == connection else { return }
      // The signal is about to end the process.
      while Signals.termination != nil { pause() }
      dhtFailure = reason.dhtFailure
      try linkFailed(text(of: reason), cause(reason))
    }
  }

  private var server: ServerArgument { settings.servers[rotation.current] }

  /// Handles the failure of a question about stored writes.
  private func cannotWait(_ error: RPCError, _ isMeant: (StoredWrites.Write) -> Bool) {
    // The question is asked again, after the end of a connection at the next server.
    if error.code == .channelClosed || error.code == .channelDestroyed || error.cause?.code == FailureCode.notSigned {
      return
    }
    let reason = error.cause.map { ": " + $0.message } ?? ""
    let text = "the server has stored the write, but cannot tell when it is signed" + reason
    for write in stored.take(where: isMeant) {
      _ = window.answer(write.number, .failure(.requestFailed(.init(text, code: "CANNOT_WAIT"))))
    }
  }

  /// Gives up the wait for stored writes.
  ///
  /// - Returns: what the caller is told about the first of them.
  @discardableResult
  private func leaveUnsigned(_ when: String, where isMeant: (StoredWrites.Write) -> Bool = { _ in true }) -> String? {
    stored.take(where: isMeant).map { write in
      let text = "stored at \(write.server.place), but not signed \(when)"
      _ = window.answer(write.number, .failure(.requestFailed(.init(text, code: FailureCode.notSigned))))
      return text
    }.first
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
      // A late reply: the call is on its way again.
      guard connection == self.connection else { return }
      window.store(number)
      stored.add(number, reply, at: server)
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
    isAsking = (false, false)
  }

  private func linkFailed(_ reason: String, _ cause: Cause) throws(ToolError) {
    closeLink()
    let doubtCount = window.inDoubt.count
    // A server may close an idle connection.
    guard window.hasUnanswered else { return window.rewind() }
    let server = server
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
    // Without a status, only their own server knows where they are in its log.
    if self.server.key != server.key { leaveUnsigned("before the connection ended") { $0.status == nil } }
    let mayUndo = settings.mayWrite && doubtCount > 0
    if mayUndo {
      Messages.warning(
        "\(server.place) may have stored what is now repeated (\(counted(doubtCount, "call"))): "
          + "it may take effect again later, and undo newer writes")
    }
    window.rewind(marksRepeats: mayUndo)
    let delay = rotation.delayMilliseconds(using: &generator)
    if delay > 0 { link = .waiting(until: monotonicMilliseconds() + delay) }
  }

  private func timeOut() -> ToolError {
    giveUp(.timeout(milliseconds: settings.timeoutMilliseconds), "no answer within \(time)", when: "within \(time)")
  }

  private func giveUp(_ error: RPCError, _ text: String, when: String = "before the connection ended") -> ToolError {
    closeLink()
    let waitsForSignatures = window.waitsForSignatures
    let unsigned = leaveUnsigned(when)
    let doubtCount = window.abandon(error)
    if waitsForSignatures, let unsigned {
      return ToolError(
        .temporary, "\(settings.method): \(unsigned)",
        hint: "it counts once a majority of the indexers votes; "
          + "at that server, `rpc-call node-status` tells what the node waits for")
    }
    if isIntegrityFailure, rotation.isExhausted {
      return ToolError(.integrity, text, hint: "check the key and the address of the server")
    }
    var hints = [dhtFailure?.nextStep ?? nextStep].compactMap(\.self)
    if settings.mayWrite, doubtCount > 0 {
      hints.append("what was sent without an answer (\(counted(doubtCount, "call"))) may have taken effect, or may yet")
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
