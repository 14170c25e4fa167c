import NIOCore
import NIOHTTP1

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
    /// Ignores further input until the connection ends.
    case ending
  }

  private let server: HTTPServer.State
  private var settings: HTTPServerSettings { server.settings }
  private var context: ChannelHandlerContext?
  private var phase = Phase.idle { didSet { phaseTime = .now() } }
  private var phaseTime = NIODeadline.now()
  private var body: [UInt8] = []
  /// The parts of the budget for bodies that the request, and answers that are not sent yet, use.
  private var requestByteCount = 0
  private var answerByteCount = 0
  private var closesAfterAnswer = false
  /// Parts of answers that the system has not taken yet, and when it last took one.
  private var unsentCount = 0
  private var sentTime = NIODeadline.now()
  private var alarm: (time: NIODeadline, task: Scheduled<Void>)?

  let probe = ClientProbe()

  init(_ server: HTTPServer.State) { self.server = server }

  var isOpen: Bool { context?.channel.isActive ?? false }
  var isWritable: Bool { context?.channel.isWritable ?? false }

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
    default: break
    }
  }

  private func begin(_ head: HTTPRequestHead) {
    phase = .receiving(head)
    setAlarm()
    // The decoder reads nothing after a request that asks for another protocol.
    let isLast = !head.isKeepAlive || head.method == .CONNECT || head.headers.contains(name: "upgrade")
    if isLast { closesAfterAnswer = true }
    if let size = head.headers.first(name: "content-length").flatMap({ Int($0) }), size > settings.bodyByteCount {
      return refuseBody()
    }
    if head.headers.first(name: "expect")?.lowercased() == "100-continue", head.version != .http1_0 {
      let go = HTTPResponseHead(version: .http1_1, status: .continue)
      context?.writeAndFlush(wrapOutboundOut(.head(go)), promise: nil)
    }
  }

  private func take(_ buffer: ByteBuffer) {
    guard body.count + buffer.readableBytes <= settings.bodyByteCount else { return refuseBody() }
    guard server.reserve(buffer.readableBytes) else {
      return refuse(.unavailable, "BUSY", "other requests must be answered first; try again")
    }
    requestByteCount += buffer.readableBytes
    body.append(contentsOf: buffer.readableBytesView)
  }

  private func refuseBody() {
    refuse(.tooLarge, "TOO_LARGE", "the body of a request has at most \(settings.bodyByteCount) bytes")
  }

  private func finish(_ head: HTTPRequestHead) {
    phase = .answering(head)
    let fields = HTTPFields(head.headers.map { (name: $0.name, value: $0.value) })
    let request = HTTPRequest(head.method.rawValue, head.uri, fields, body: body)
    body = []
    // Not at once: each answer delivers the next request, and a client may have sent thousands of them.
    context?.eventLoop.assumeIsolated().execute { [self] in deliver(request) }
  }

  /// Drops a request that may write when its client has gone: the client may have repeated it elsewhere since.
  private func deliver(_ request: HTTPRequest) {
    switch ["GET", "HEAD", "OPTIONS"].contains(request.method) ? .waits : probe.look() {
    case .waits: server.service.respond(to: HTTPExchange(request, self))
    case .gone: close()
    case .unknown: context?.eventLoop.assumeIsolated().scheduleTask(in: .milliseconds(5)) { [self] in deliver(request) }
    }
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) {
    guard let error = error as? HTTPParserError else {
      if case .ending = phase { return }
      return context.close(promise: nil)
    }
    if case .ending = phase { return }
    switch error {
    case .headerOverflow:
      refuse(
        .fieldsTooLarge, "TOO_LARGE",
        "the header of a request has at most \(settings.fieldCount) fields with \(settings.fieldsByteCount) bytes")
    case .invalidURL:
      refuse(.badRequest, "BAD_REQUEST", "the address has a character that must be percent-encoded, as %C3%A9 for é")
    default: refuse(.badRequest, "BAD_REQUEST", "this is no HTTP/1.1 request: \(error)")
    }
  }

  /// Answers a request that has not arrived whole, and ends the connection.
  private func refuse(_ status: HTTPStatus, _ code: String, _ reason: String) {
    var head = HTTPRequestHead(version: .http1_1, method: .GET, uri: "")
    if case .receiving(let begun) = phase { head = begun }
    phase = .answering(head)
    closesAfterAnswer = true
    answer(server.service.refusal(status, code: code, reason))
  }

  func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
    guard event as? ChannelEvent == .inputClosed else { return context.fireUserInboundEventTriggered(event) }
    switch phase {
    // Programs may end their side right after the request, and still read.
    case .answering: closesAfterAnswer = true
    case .idle where unsentCount > 0: phase = .ending
    case .ending where unsentCount > 0: break
    case .idle, .receiving, .streaming, .ending: context.close(promise: nil)
    }
  }

  // MARK: Output

  func answer(_ response: HTTPResponse) {
    release()
    guard case .answering(let request) = phase, isOpen else { return }
    var response = response
    var reserved = response.body.count
    if !server.reserve(reserved) {
      reserved = 0
      let reason = "other clients must first read their answers; try again"
      response = server.service.refusal(.unavailable, code: "BUSY", reason)
    }
    answerByteCount += reserved
    writeHead(response, to: request, length: response.body.count)
    let hasBody = request.method != .HEAD && !response.status.hasNoBody
    send(hasBody ? response.body[...] : [], reserved)
  }

  private func writeHead(_ response: HTTPResponse, to request: HTTPRequestHead, length: Int?) {
    if server.isDraining { closesAfterAnswer = true }
    var headers = HTTPHeaders(response.fields.all.map { ($0.name, $0.value) })
    headers.add(name: "Date", value: HTTPDate.now())
    if let length, !response.status.hasNoBody { headers.add(name: "Content-Length", value: "\(length)") }
    if closesAfterAnswer { headers.add(name: "Connection", value: "close") }
    let status = HTTPResponseStatus(statusCode: response.status.rawValue)
    let version = request.version == .http1_0 ? HTTPVersion.http1_0 : .http1_1
    let head = HTTPResponseHead(version: version, status: status, headers: headers)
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
    }
  }

  /// Writes a part, and everything before it, to the socket.
  ///
  /// - Parameter body: called when the system has taken all of it.
  private func flush(_ part: HTTPServerResponsePart, then body: @escaping () -> Void = {}) {
    guard let context else { return }
    if unsentCount == 0 { sentTime = .now() }
    unsentCount += 1
    let sent = context.eventLoop.makePromise(of: Void.self)
    sent.futureResult.assumeIsolated().whenComplete { [self] result in
      unsentCount -= 1
      sentTime = .now()
      if case .success = result { body() }
    }
    context.writeAndFlush(wrapOutboundOut(part), promise: sent)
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
    case .receiving, .answering, .ending: closesAfterAnswer = true
    }
  }

  func close() { context?.close(promise: nil) }

  func channelInactive(context: ChannelHandlerContext) {
    alarm?.task.cancel()
    alarm = nil
    release()
    server.release(answerByteCount)
    answerByteCount = 0
    let last = phase
    phase = .ending
    self.context = nil
    if case .streaming(let stream) = last { stream.ended() }
    server.ended(self)
  }

  /// When the client must have done something.
  private var deadline: NIODeadline? {
    if unsentCount > 0 { return sentTime + .milliseconds(settings.stallMilliseconds) }
    return switch phase {
    case .idle: phaseTime + .milliseconds(settings.idleMilliseconds)
    case .receiving: phaseTime + .milliseconds(settings.requestMilliseconds)
    case .ending: phaseTime + .milliseconds(settings.lingerMilliseconds)
    case .answering, .streaming: nil
    }
  }

  private func setAlarm() {
    guard let deadline, let context, alarm.map({ $0.time > deadline }) ?? true else { return }
    alarm?.task.cancel()
    let loop = context.eventLoop.assumeIsolated()
    let task = loop.scheduleTask(deadline: deadline) { [weak self] () -> Void in self?.expire() }
    alarm = (deadline, task)
  }

  private func expire() {
    alarm = nil
    guard let deadline, deadline <= .now() else { return setAlarm() }
    if unsentCount == 0, case .receiving = phase {
      return refuse(
        .requestTimeout, "TIMEOUT", "the request did not arrive within \(settings.requestMilliseconds / 1_000) s")
    }
    context?.close(promise: nil)
  }
}
