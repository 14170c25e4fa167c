import NIOCore
import NIOHTTP1
import Transport

/// One connection of an ``HTTPServer``: collects a request, and writes the answer to it. Belongs to the event loop.
final class HTTPConnection: ChannelInboundHandler {
  typealias InboundIn = HTTPServerRequestPart
  typealias OutboundOut = HTTPServerResponsePart

  private enum Phase {
    /// Waits for a request.
    case idle
    case receiving(HTTPRequestHead)
    /// Owes an answer.
    case answering(HTTPRequestHead)
    case streaming(HTTPStream)
    /// Another thread reads the body and answers, once ``ConnectionSlots`` has started it.
    case transferring(HTTPRequestHead, HTTPTransfer)
    /// Ignores further input until the connection ends.
    case ending
  }

  private let server: HTTPServer.State
  private var settings: HTTPServerSettings { server.settings }
  private var context: ChannelHandlerContext?
  private var phase = Phase.idle { didSet { phaseTime = .now() } }
  private var phaseTime = NIODeadline.now()
  private var body: RequestBody?
  /// The response to the request that is arriving, if the service had it cached.
  private var cached: CachedResponse?
  /// The last request, without its body.
  private var head: HTTPRequest?
  /// The parts of the budget for bodies that the request, and answers that are not sent yet, use.
  private var requestByteCount = 0
  private var answerByteCount = 0
  private var closesAfterAnswer = false
  /// Parts of answers that the system has not taken yet, and when it last took one.
  private var unsentCount = 0
  private var sentTime = NIODeadline.now()
  private var alarm: (time: NIODeadline, task: Scheduled<Void>)?

  let probe = ClientProbe()
  let gate = ReadGate()
  let tls: TLSHandler?

  /// How long a used connection stays open without a slot. The Python client reuses one for five seconds.
  private static let surplusIdleMilliseconds: Int64 = 6_000

  init(_ server: HTTPServer.State, tls: TLSHandler?) { (self.server, self.tls) = (server, tls) }

  /// Since when its client has been owed nothing. A new connection has a moment for its first request.
  private var idleTime: NIODeadline? {
    switch phase {
    case .idle where head != nil || phaseTime + .seconds(1) < .now(), .ending:
      unsentCount == 0 && isOpen ? phaseTime : nil
    default: nil
    }
  }

  static func longestIdle(of connections: some Sequence<HTTPConnection>) -> HTTPConnection? {
    connections.compactMap { one in one.idleTime.map { ($0, one) } }.min { $0.0 < $1.0 }?.1
  }

  var isOpen: Bool { context?.channel.isActive ?? false }
  var channel: (any Channel)? { context?.channel }
  var isWritable: Bool { context?.channel.isWritable ?? false }

  /// The request of an answer that may take any time.
  var lastingRequest: HTTPRequest? {
    switch phase {
    case .streaming, .transferring: head
    case .idle, .receiving, .answering, .ending: nil
    }
  }

  // MARK: Input

  func handlerAdded(context: ChannelHandlerContext) {
    self.context = context
    setAlarm()
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    switch (unwrapInboundIn(data), phase) {
    case (.head(let head), .idle): begin(head)
    case (.body(let buffer), .receiving): take(buffer)
    case (.end, .receiving(let head)): finish(head)
    case (.body(let buffer), .transferring(_, let transfer)):
      phaseTime = .now()
      if transfer.receive(buffer) { gate.close() }
    case (.end, .transferring(_, let transfer)): transfer.receiveEnd()
    default: break
    }
  }

  private func begin(_ head: HTTPRequestHead) {
    phase = .receiving(head)
    setAlarm()
    if tls?.isPlain == true { return refuse(.unencrypted) }
    let checked: RequestHead
    do { checked = try RequestHead(head, isEncrypted: tls != nil, settings) } catch { return refuse(error) }
    self.head = checked.request
    if checked.isLast { closesAfterAnswer = true }
    // A transfer waits for a client that has not read its last answer, whereas cached responses would pile up.
    if checked.bodyByteCount == 0, unsentCount == 0,
      let found = server.transferService?.cachedResponse(to: checked.request),
      server.reserve(found.response.body.count)
    {
      _ = server.slots.take(for: self)
      return (cached, requestByteCount) = (found, found.response.body.count)
    }
    if let work = server.transferService?.work(for: checked.request) {
      let transfer = HTTPTransfer(checked, self, server)
      phase = .transferring(head, transfer)
      let reads = Self.safeMethods.contains(head.method.rawValue)
      return server.slots.submit(.init(connection: self, transfer: transfer, work: work, reads: reads))
    }
    if !server.slots.take(for: self) { closesAfterAnswer = true }
    var body = RequestBody(checked.request, limit: settings.bodyByteCount)
    if checked.bodyByteCount != 0 { body.narrow(to: server.service.bodyByteCount(for: checked.request)) }
    if let size = checked.bodyByteCount, size > body.limit { return refuse(.bodyTooLarge(body.limit)) }
    self.body = body
    guard checked.waitsForContinue else { return }
    if body.isKept {
      askForBody()
    } else {
      // The client may send its body or not, so nothing can follow on this connection.
      closesAfterAnswer = true
      finish(head)
    }
  }

  func askForBody() {
    context?.writeAndFlush(wrapOutboundOut(.head(HTTPResponseHead(version: .http1_1, status: .continue))), promise: nil)
  }

  private func take(_ buffer: ByteBuffer) {
    guard let limit = body?.limit, let isKept = body?.isKept else { return }
    guard body?.append(buffer.readableBytesView) == true else { return refuse(.bodyTooLarge(limit)) }
    guard isKept else { return }
    guard server.reserve(buffer.readableBytes) else { return refuse(.busy) }
    requestByteCount += buffer.readableBytes
  }

  private func finish(_ head: HTTPRequestHead) {
    let (request, cached) = (body.take()?.request, cached.take())
    phase = .answering(head)
    // Not at once: each answer delivers the next request, and a client may have sent thousands of them.
    context?.eventLoop.assumeIsolated().execute { [self] in
      if let cached { answer(cached.response, length: cached.length) } else if let request { deliver(request) }
    }
  }

  private static let safeMethods = ["GET", "HEAD", "OPTIONS"]

  /// Drops a request that may write when its client has gone: the client may have repeated it elsewhere since.
  private func deliver(_ request: HTTPRequest) {
    switch Self.safeMethods.contains(request.method) ? .waits : probe.look() {
    case .waits: server.service.respond(to: HTTPExchange(request, self))
    case .gone: close()
    case .unknown: context?.eventLoop.assumeIsolated().scheduleTask(in: .milliseconds(5)) { [self] in deliver(request) }
    }
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) {
    if case .ending = phase { return }
    guard let error = error as? HTTPParserError else { return context.close(promise: nil) }
    switch phase {
    case .idle, .receiving: refuse(RequestFault(error, settings))
    case .transferring(_, let transfer): if !transfer.hasWholeBody { refuse(RequestFault(error, settings)) }
    // The fault is in a body that the answer did not wait for.
    case .answering, .streaming, .ending: break
    }
  }

  /// Answers a request that has not arrived whole, and ends the connection.
  func refuse(_ fault: RequestFault) {
    var head = HTTPRequestHead(version: .http1_1, method: .GET, uri: "")
    if case .receiving(let begun) = phase { head = begun }
    if case .transferring(let begun, let transfer) = phase {
      head = begun
      transfer.ended()
      server.slots.stopWaiting(self)
      gate.open()
    }
    phase = .answering(head)
    body = nil
    closesAfterAnswer = true
    answer(server.service.refusal(fault.status, code: fault.code, fault.reason))
  }

  func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
    guard event as? ChannelEvent == .inputClosed else { return context.fireUserInboundEventTriggered(event) }
    switch phase {
    // Programs may end their side right after the request, and still read.
    case .answering(let head):
      closesAfterAnswer = true
      if !Self.safeMethods.contains(head.method.rawValue), probe.look() == .gone { close() }
    case .transferring(_, let transfer) where transfer.hasWholeBody: closesAfterAnswer = true
    case .idle where unsentCount > 0: phase = .ending
    case .ending where unsentCount > 0: break
    case .idle, .receiving, .streaming, .transferring, .ending: context.close(promise: nil)
    }
  }

  // MARK: Output

  /// - Parameter length: the `Content-Length`, if the body may not show it.
  func answer(_ response: HTTPResponse, length: Int? = nil) {
    release()
    guard case .answering(let request) = phase, isOpen else { return }
    var (response, length) = (response, length)
    var reserved = response.body.count
    if !server.reserve(reserved) {
      (reserved, length) = (0, nil)
      let reason = "the server is busy, because its buffers are full of data for other clients; try again"
      response = server.service.refusal(.unavailable, code: "BUSY", reason)
    }
    answerByteCount += reserved
    writeHead(response, to: request, length: length ?? response.body.count, isExact: length != nil)
    let hasBody = request.method != .HEAD && !response.status.hasNoBody
    send(hasBody ? response.body[...] : [], reserved)
  }

  private func writeHead(_ response: HTTPResponse, to request: HTTPRequestHead, length: Int?, isExact: Bool = false) {
    if server.isDraining { closesAfterAnswer = true }
    var headers = HTTPHeaders(response.fields.all.map { ($0.name, $0.value) })
    for field in head.flatMap({ server.transferService?.commonFields(for: $0) })?.all ?? []
    where !headers.contains(name: field.name) {
      headers.add(name: field.name, value: field.value)
    }
    headers.add(name: "Date", value: HTTPDate.now())
    let isOld = request.version == .http1_0
    if let length {
      // Without a body, an answer to `HEAD` stands for a stream, whose length is unknown.
      let hasLength = isExact || length > 0 || request.method != .HEAD
      if hasLength, !response.status.hasNoBody { headers.add(name: "Content-Length", value: "\(length)") }
    } else if !isOld {
      headers.add(name: "Transfer-Encoding", value: "chunked")
    }
    // Unless it is told, a client of HTTP/1.0 waits for the end of the connection.
    if closesAfterAnswer || isOld { headers.add(name: "Connection", value: closesAfterAnswer ? "close" : "keep-alive") }
    let status = HTTPResponseStatus(statusCode: response.status.rawValue)
    let head = HTTPResponseHead(version: isOld ? .http1_0 : .http1_1, status: status, headers: headers)
    context?.write(wrapOutboundOut(.head(head)), promise: nil)
  }

  /// Parts of this size show whether a client reads at all.
  private static let partByteCount = 128 << 10

  /// Sends the rest of a body: the next part after the client has taken in this one.
  ///
  /// - Parameter reserved: the part of the budget to give back at the end.
  private func send(_ rest: ArraySlice<UInt8>, _ reserved: Int) {
    guard let context, isOpen else { return }
    let part = rest.prefix(Self.partByteCount)
    let next = rest.dropFirst(part.count)
    let body = HTTPServerResponsePart.body(.byteBuffer(context.channel.allocator.buffer(bytes: part)))
    guard next.isEmpty else { return flush(body) { [self] in send(next, reserved) } }
    if !part.isEmpty { context.write(wrapOutboundOut(body), promise: nil) }
    // Writing the end may already deliver the next request.
    phase = closesAfterAnswer ? .ending : .idle
    flush(.end(nil)) { [self] in
      server.release(reserved)
      answerByteCount -= reserved
      if case .ending = phase { linger() }
      server.slots.advance()
    }
  }

  /// Writes a part, and everything before it, to the socket.
  ///
  /// - Parameter body: called when the system has taken all of it.
  private func flush(_ part: HTTPServerResponsePart, then body: @escaping () -> Void = {}) {
    flush(then: body) { context?.writeAndFlush(wrapOutboundOut(part), promise: $0) }
  }

  private func flush(then body: @escaping () -> Void, write: (_ sent: EventLoopPromise<Void>) -> Void) {
    guard let context else { return }
    if unsentCount == 0 { sentTime = .now() }
    unsentCount += 1
    let sent = context.eventLoop.makePromise(of: Void.self)
    sent.futureResult.assumeIsolated().whenComplete { [self] result in
      unsentCount -= 1
      sentTime = .now()
      if case .success = result { body() }
    }
    write(sent)
    setAlarm()
  }

  /// Ends the connection. A client that still sends would not see the answer if this side closed all of it at once.
  private func linger() {
    phase = .ending
    context?.close(mode: .output, promise: nil)
    setAlarm()
  }

  private func release() {
    server.release(requestByteCount)
    requestByteCount = 0
  }

  // MARK: Transfers

  func resumeReading() {
    phaseTime = .now()
    gate.open()
    setAlarm()
  }

  /// Nil when the server has answered by itself.
  private func prepareAnswer(of transfer: HTTPTransfer) -> HTTPRequestHead? {
    guard case .transferring(let head, let present) = phase, present === transfer else { return nil }
    if !transfer.hasWholeBody { closesAfterAnswer = true }
    return head
  }

  func answer(_ transfer: HTTPTransfer, _ response: HTTPResponse) {
    guard let head = prepareAnswer(of: transfer) else { return }
    phase = .answering(head)
    answer(response)
    gate.open()
  }

  /// - Parameter reply: gets a second descriptor of the socket when that has taken the head; -1 when there is none.
  func beginAnswer(_ transfer: HTTPTransfer, _ response: HTTPResponse, length: Int, _ reply: @escaping (Int32) -> Void)
  {
    guard let head = prepareAnswer(of: transfer) else { return reply(-1) }
    writeHead(response, to: head, length: length, isExact: true)
    flush(.body(.byteBuffer(ByteBuffer()))) { [self] in
      tls?.isLent = true
      reply(channel.flatMap { SocketState($0) }?.duplicate() ?? -1)
    }
  }

  /// Sends bytes that a transfer would have written to the socket, which are thus encrypted already.
  ///
  /// - Parameter body: called when the system has taken the bytes.
  func send(_ bytes: ByteBuffer, then body: @escaping () -> Void) {
    guard let tls else { return flush(.body(.byteBuffer(bytes)), then: body) }
    flush(then: body) { tls.send(bytes, promise: $0) }
  }

  func endAnswer(_ transfer: HTTPTransfer) {
    guard prepareAnswer(of: transfer) != nil else { return }
    tls?.isLent = false
    send([], 0)
    gate.open()
  }

  /// Ends the connection, unless the server has answered by itself.
  func abort(_ transfer: HTTPTransfer) { if prepareAnswer(of: transfer) != nil { close() } }

  // MARK: Streams

  func stream(_ response: HTTPResponse) -> HTTPStream {
    release()
    let stream = HTTPStream(self)
    guard case .answering(let request) = phase, isOpen, let context else { return stream }
    closesAfterAnswer = true
    writeHead(response, to: request, length: nil)
    phase = .streaming(stream)
    context.flush()
    return stream
  }

  func write(_ bytes: [UInt8]) {
    guard case .streaming = phase, let context, !bytes.isEmpty else { return }
    flush(.body(.byteBuffer(context.channel.allocator.buffer(bytes: bytes))))
  }

  func endStream() {
    guard case .streaming(let stream) = phase else { return }
    phase = .ending
    stream.ended()
    flush(.end(nil)) { [self] in linger() }
  }

  func channelWritabilityChanged(context: ChannelHandlerContext) {
    if case .streaming(let stream) = phase, context.channel.isWritable { stream.onWritable?() }
  }

  // MARK: The end

  /// Answers what it owes, and then ends.
  func drain() {
    switch phase {
    case .idle where unsentCount == 0: context?.close(promise: nil)
    // The connection ends as soon as the last answer is sent.
    case .idle: phase = .ending
    case .streaming: endStream()
    case .receiving, .answering, .transferring, .ending: closesAfterAnswer = true
    }
  }

  func close() { context?.close(promise: nil) }

  func channelInactive(context: ChannelHandlerContext) { ended() }

  /// A connection that is closed right after it was accepted has never been active, so this is the only sign of its end.
  func handlerRemoved(context: ChannelHandlerContext) { ended() }

  private func ended() {
    guard context != nil else { return }
    alarm?.task.cancel()
    alarm = nil
    release()
    server.release(answerByteCount)
    answerByteCount = 0
    let last = phase
    phase = .ending
    context = nil
    if case .streaming(let stream) = last { stream.ended() }
    if case .transferring(_, let transfer) = last { transfer.ended() }
    server.ended(self)
  }

  /// When the client must have done something.
  private var deadline: NIODeadline? {
    if unsentCount > 0 { return sentTime + .milliseconds(settings.stallMilliseconds) }
    return switch phase {
    case .idle where head != nil && !server.slots.isHeld(by: self):
      phaseTime + .milliseconds(min(settings.idleMilliseconds, Self.surplusIdleMilliseconds))
    case .idle: phaseTime + .milliseconds(settings.idleMilliseconds)
    case .receiving: phaseTime + .milliseconds(settings.requestMilliseconds)
    case .ending: phaseTime + .milliseconds(settings.lingerMilliseconds)
    case .transferring(_, let transfer):
      gate.isOpen && !transfer.hasWholeBody ? phaseTime + .milliseconds(settings.requestMilliseconds) : nil
    case .answering, .streaming: nil
    }
  }

  func setAlarm() {
    guard let deadline, let context, alarm.map({ $0.time > deadline }) ?? true else { return }
    alarm?.task.cancel()
    let loop = context.eventLoop.assumeIsolated()
    let task = loop.scheduleTask(deadline: deadline) { [weak self] () -> Void in self?.expire() }
    alarm = (deadline, task)
  }

  private func expire() {
    alarm = nil
    guard let deadline, deadline <= .now() else { return setAlarm() }
    if unsentCount == 0, case .receiving = phase { return refuse(.late(settings)) }
    context?.close(promise: nil)
  }
}
