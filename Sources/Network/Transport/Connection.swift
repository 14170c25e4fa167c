public import HypercoreCrypto
internal import NIOCore
public import Protomux
internal import Synchronization

/// One secure connection: link, secure stream, muxer, and the session that uses them.
///
/// Everything except ``execute(_:)`` belongs to the connection's event loop, on which sessions are called.
public final class Connection: MuxCarrier, @unchecked Sendable {
  typealias MakeSession = (Peer, Connection) -> (any ConnectionSession)?

  /// The muxer. The next ``flush()`` writes what is sent on it; a flush follows every read automatically.
  public var mux: Protomux
  /// The peer, once it has proved its key.
  public private(set) var peer: Peer?
  /// Whether this side started the connection or accepted it.
  public var role: StreamRole { stream.role }
  /// 64 bytes that identify the connection; empty until the handshake is complete.
  public var handshakeHash: [UInt8] { stream.outcome?.handshakeHash ?? [] }
  /// Why the connection was closed; nil while it is open.
  public private(set) var closeReason: TransportError?

  private(set) var settings: TransportSettings
  let address: TransportAddress
  let eventLoop: any EventLoop
  private let link: any ConnectionLink
  private let budget: ConnectionBudget
  private let makeSession: MakeSession
  private let onEnd: (Connection, TransportError) -> Void
  private var stream: SecureStream
  private(set) var session: (any ConnectionSession)?

  private(set) var hasReceivedMessage = false
  private var hasWritten = false
  private var isReading = false
  private var flushIsScheduled = false
  private var takenIsScheduled = false
  private var isPaused = false
  private var countedInput = 0
  private let startTime: UInt64
  private var lastRead: UInt64
  private var lastWrite: UInt64
  /// Whether one side owed the other an answer at the last check, and when that was last so.
  private var isAnswerOwed = false
  private var lastOwed: UInt64
  /// When the socket last took output.
  private var lastTaken: UInt64
  private var closeTime = UInt64.max
  private var isEnding = false
  private var alarm: Scheduled<Void>?
  private var alarmTime = UInt64.max
  private let isGone = Atomic(false)
  /// Called after the session was told of the end.
  var onClose: ((TransportError) -> Void)?

  init(
    link: any ConnectionLink, on eventLoop: any EventLoop, address: TransportAddress, stream: SecureStream,
    settings: TransportSettings, budget: ConnectionBudget, makeSession: @escaping MakeSession,
    onEnd: @escaping (Connection, TransportError) -> Void
  ) {
    self.link = link
    self.eventLoop = eventLoop
    self.address = address
    self.stream = stream
    self.settings = settings
    self.budget = budget
    self.makeSession = makeSession
    self.onEnd = onEnd
    startTime = milliseconds()
    lastRead = startTime
    lastWrite = startTime
    lastTaken = startTime
    lastOwed = startTime
    mux = Protomux()
    mux.cork()
    budget.connectionCount += 1
    budget.handshakeCount += 1
  }

  /// The time in milliseconds on the clock of deadlines. While a read is handled, the time at which it began.
  public var now: UInt64 { isReading ? lastRead : milliseconds() }

  /// Runs `body` on the event loop: immediately when called there, otherwise soon. Once the connection is closed, its
  /// event loop may be gone: `body` then runs immediately, on the calling thread, and must not change anything.
  public func execute(_ body: @escaping @Sendable (Connection) -> Void) {
    if eventLoop.inEventLoop || isGone.load(ordering: .acquiring) {
      body(self)
    } else {
      eventLoop.execute { body(self) }
    }
  }

  // MARK: From the link

  func start() {
    // When the handshake was made elsewhere, the server has proved its key in it. A client has not: somebody may have
    // repeated what it once sent.
    if stream.outcome != nil, role == .initiator { openSession() }
    flush()
    armAlarm()
  }

  func read(_ bytes: RawSpan) {
    guard closeReason == nil else { return }
    isReading = true
    lastRead = milliseconds()
    stream.receive(bytes)
    do {
      while let message = try stream.next() {
        if stream.isOpen { openSession() }
        hasReceivedMessage = true
        guard closeReason == nil, !message.isEmpty else { continue }
        try mux.receive(message)
        while let event = mux.nextEvent() { try session?.handle(event, on: self) }
      }
      if stream.isOpen { openSession() }
      countInput()
    } catch {
      fail(TransportError(error))
    }
  }

  func readCompleted() {
    isReading = false
    guard closeReason == nil else { return }
    session?.readCompleted(on: self)
    flush()
  }

  /// Makes the session once the peer has proved its key.
  private func openSession() {
    guard peer == nil, closeReason == nil, let outcome = stream.outcome else { return }
    let peer = Peer(publicKey: outcome.remotePublicKey, address: address)
    self.peer = peer
    budget.handshakeCount -= 1
    guard let session = makeSession(peer, self) else { return fail(.notAdmitted) }
    self.session = session
    armAlarm()
  }

  private func countInput() {
    let count = stream.bufferedCount
    budget.inputByteCount += count - countedInput
    countedInput = count
    if budget.inputByteCount > settings.maximumBufferedByteCount {
      fail(.tooMuchInput(limit: settings.maximumBufferedByteCount))
    }
  }

  // MARK: To the link

  /// Schedules a flush: at the end of the read that is being handled, or soon, together with whatever else is sent
  /// until then.
  public func setNeedsFlush() {
    guard !isReading, !flushIsScheduled, closeReason == nil else { return }
    flushIsScheduled = true
    eventLoop.execute { [self] in
      flushIsScheduled = false
      flush()
    }
  }

  /// Writes everything that was sent on the muxer.
  public func flush() {
    guard closeReason == nil else { return }
    // Once the connection is ending, output is discarded.
    guard !isEnding else { return armAlarm() }
    mux.uncork(unwrapsSingle: true)
    do {
      try mux.drainFrames { frame throws(SecureStreamError) in try stream.send(frame) }
    } catch {
      return fail(.secureStream(error))
    }
    mux.cork()
    if stream.hasOutput {
      let buffer = stream.writeOutput { bytes in
        ByteBuffer(bytes: bytes)
      }
      lastWrite = milliseconds()
      hasWritten = true
      outputByteCount += buffer.readableBytes
      budget.outputByteCount += buffer.readableBytes
      guard outputByteCount <= settings.maximumOutputByteCount else {
        return fail(.tooMuchOutput(limit: settings.maximumOutputByteCount))
      }
      write(buffer)
    }
    updateReading()
    noteDebt()
    armAlarm()
  }

  /// Whether the session may send more: fewer than ``TransportSettings/writeHighWatermarkByteCount`` bytes wait to be
  /// written, and the output of all connections together stays within its limit. When this was false, the session is
  /// told as soon as it is true again.
  public var isWritable: Bool {
    let waiting = mux.queuedByteCount + outputByteCount
    let isWritable =
      waiting < settings.writeHighWatermarkByteCount
      && (budget.outputByteCount < settings.maximumBufferedByteCount || waiting < 65_536)
    if !isWritable { wantsOutputTaken = true }
    return isWritable
  }

  /// Whether the session was told to stop sending.
  private var wantsOutputTaken = false

  /// Bytes handed to the socket that it has not taken yet.
  private var outputByteCount = 0

  private func write(_ buffer: ByteBuffer) {
    let count = buffer.readableBytes
    link.write(buffer) { [self] result in
      outputByteCount -= count
      budget.outputByteCount -= count
      lastTaken = milliseconds()
      if case .failure(let error) = result { return fail(TransportError(error)) }
      if isEnding { return endOutput() }
      if wantsOutputTaken || isPaused { outputTaken() }
    }
  }

  /// Lets the session continue sending. Runs later, not immediately: this may be in the middle of a write, whose output
  /// the socket may take immediately, too.
  private func outputTaken() {
    guard !takenIsScheduled else { return }
    takenIsScheduled = true
    eventLoop.execute { [self] in
      takenIsScheduled = false
      guard closeReason == nil, isWritable else { return }
      wantsOutputTaken = false
      session?.outputTaken(on: self)
      flush()
    }
  }

  /// How much has arrived of a message that is not complete yet.
  package var arrivingByteCount: Int { countedInput }

  /// Whether the peer has hung up on this side's key, which a responder shows in the first message that it writes.
  var wasKeyRejected: Bool { role == .responder && hasWritten && stream.outcome == nil && closeReason == .closedByPeer }

  var silenceMilliseconds: UInt64 { milliseconds() - lastRead }

  /// Sends an empty message, so that a connection that the peer has forgotten ends soon.
  func probe() {
    guard closeReason == nil else { return }
    try? stream.send([])
    flush()
  }

  /// Whether the peer may be gone without a word: see ``ConnectionLink/isUnanswered``.
  var isUnanswered: Bool { link.isUnanswered }

  /// Whether the connection has ended, or will once its input is read. From any thread; only on the event loop is the
  /// system asked.
  var hasEnded: Bool { isGone.load(ordering: .acquiring) || eventLoop.inEventLoop && link.hasEnded }

  func updateReading() {
    guard closeReason == nil else { return }
    let pause = mux.isCongested || session?.isOverloaded == true
    guard pause != isPaused else { return }
    isPaused = pause
    link.setReading(!pause)
  }

  /// Writes what was sent, tells the peer that nothing more follows, and closes the connection when the peer closes its
  /// side or after one second. Closing a socket that has unread input would discard the output written last.
  public func closeGracefully() {
    guard closeReason == nil, !isEnding else { return }
    flush()
    isEnding = true
    closeTime = min(closeTime, now + 1_000)
    armAlarm()
    endOutput()
  }

  /// The same, after the work that the event loop has at hand.
  package func closeSoon() { eventLoop.scheduleTask(in: .milliseconds(20)) { [self] in closeGracefully() } }

  /// Closes the output once the socket has taken all of it.
  private func endOutput() {
    guard isEnding, outputByteCount == 0, closeReason == nil else { return }
    link.end()
  }

  /// Closes the connection immediately. Output that the socket has not taken is lost.
  public func close() { fail(.closed) }

  /// Closes the connection, and takes back what the peer has not received yet.
  func abort() {
    guard closeReason == nil else { return }
    link.dropOutput()
    close()
  }

  /// To be called when a part of the session has finished what it had begun. Closes the connection if it is being
  /// drained and all parts have finished.
  public func partDrained() { (session as? ConnectionRouter)?.closeIfDrained(self) }

  func fail(_ reason: TransportError) {
    guard closeReason == nil else { return }
    closeReason = reason
    alarm?.cancel()
    alarm = nil
    budget.connectionCount -= 1
    if peer == nil { budget.handshakeCount -= 1 }
    budget.inputByteCount -= countedInput
    link.close()
    session?.closed(reason)
    onClose?(reason)
    onClose = nil
    onEnd(self, reason)
    session = nil
    isGone.store(true, ordering: .releasing)
  }

  // MARK: Time

  /// Silence does not count as idle while one side waits for the other's answer.
  private func noteDebt() {
    let isOwed = session?.isAnswerOwed == true
    if isOwed || isAnswerOwed { lastOwed = now }
    isAnswerOwed = isOwed
  }

  /// Changes how long the peer may be silent, counted from now.
  package func limitSilence(to milliseconds: UInt64) {
    (settings.idleTimeoutMilliseconds, lastOwed) = (milliseconds, now)
    armAlarm()
  }

  /// When the peer has been silent for too long.
  private var idleDeadline: UInt64 { max(lastRead, lastOwed) + settings.idleTimeoutMilliseconds }

  /// A connection that is ending writes nothing more, so a keep-alive would stay due.
  private var keepAliveTime: UInt64 { isEnding ? .max : settings.keepAliveTime(after: lastWrite) }

  private var nextAlarmTime: UInt64 {
    guard peer != nil else { return startTime + settings.handshakeTimeoutMilliseconds }
    let own = min(idleDeadline, keepAliveTime, closeTime)
    return min(own, session?.nextDeadline ?? .max)
  }

  /// Sets the alarm unless an earlier one is set. An alarm that rings too early sets itself again.
  private func armAlarm() {
    guard closeReason == nil else { return }
    let time = nextAlarmTime
    guard time < alarmTime else { return }
    alarm?.cancel()
    alarmTime = time
    let deadline = NIODeadline.uptimeNanoseconds(min(time, UInt64.max / 2_000_000) * 1_000_000)
    alarm = eventLoop.assumeIsolated().scheduleTask(deadline: deadline) { [self] in
      // The event loop also runs tasks that were cancelled after it had taken them from its queue.
      if alarmTime == time { ring() }
    }
  }

  private func ring() {
    alarm = nil
    alarmTime = .max
    guard closeReason == nil else { return }
    let now = milliseconds()
    guard peer != nil else {
      if now >= nextAlarmTime { return fail(.handshakeTimeout(milliseconds: settings.handshakeTimeoutMilliseconds)) }
      return armAlarm()
    }
    if now >= closeTime { return close() }
    // While reading is paused, silence says nothing about the peer: it has to take our output, or it waits for us.
    if isPaused { lastRead = outputByteCount == 0 ? now : max(lastRead, lastTaken) }
    noteDebt()
    if now >= idleDeadline {
      return fail(.idleTimeout(milliseconds: settings.idleTimeoutMilliseconds))
    }
    if let deadline = session?.nextDeadline, now >= deadline { session?.expire(at: now, on: self) }
    if closeReason == nil, now >= keepAliveTime {
      do { try stream.send([]) } catch { return fail(.secureStream(error)) }
    }
    flush()
    armAlarm()
  }
}

/// Counts that all connections of one listener share. Belongs to the event loop.
final class ConnectionBudget: @unchecked Sendable {
  var connectionCount = 0
  var handshakeCount = 0
  var inputByteCount = 0
  /// Bytes handed to sockets that have not taken them yet.
  var outputByteCount = 0
}
