import Glibc
import NIOCore
import Pipelines

/// A service that gives some requests a thread, so that their bodies can have any size.
package protocol HTTPTransferService: HTTPService {
  /// What that thread does for a request of which the head has arrived; nil to answer it like all others.
  func work(for head: HTTPRequest) -> (@Sendable (HTTPTransfer) -> Void)?
  /// The response that the thread would give to a request without a body, if that is known.
  func cachedResponse(to head: HTTPRequest) -> CachedResponse?
  /// The fields that any response to a request gets unless it has them, also a refusal of the server itself.
  func commonFields(for head: HTTPRequest) -> HTTPFields
}

extension HTTPTransferService {
  package func cachedResponse(to head: HTTPRequest) -> CachedResponse? { nil }
  package func commonFields(for head: HTTPRequest) -> HTTPFields { [:] }
}

/// A whole response of a transfer.
package struct CachedResponse: Sendable {
  package let response: HTTPResponse
  /// The `Content-Length`, which a response to `HEAD` has without a body.
  package let length: Int

  package init(_ response: HTTPResponse, length: Int) { (self.response, self.length) = (response, length) }
}

/// A request as a thread sees it. Every function may wait. A client may take as long as it likes, unless it is
/// silent, or reads nothing, for the times of ``HTTPServerSettings``.
package final class HTTPTransfer: @unchecked Sendable {
  /// The connection has ended.
  package struct Gone: Error {}

  /// The client is slow, or others wait for the thread. The work calls ``HTTPTransfer/goOn(with:)``, and returns.
  package struct Pause: Error {
    /// How many of the last bytes count as sent.
    package let sentCount: Int
  }

  /// What has arrived and was not read yet.
  private struct Input {
    var buffers: [ByteBuffer] = []
    var byteCount = 0
    var (hasEnded, isGone) = (false, false)
  }

  private enum Output {
    case open
    /// The thread writes to its own descriptor of the socket, so that the event loop has nothing to do.
    case sending(socket: Int32, rest: UInt64)
    case done
  }

  /// The connection stops reading above this.
  private static let waitingByteCount = 512 << 10
  /// How long a download keeps its thread while others wait, and how long it waits for its client while none do.
  private static let (turn, patience) = (TimeAmount.milliseconds(10), TimeAmount.milliseconds(1_000))
  /// How much is encrypted at a time. A paused download holds that much.
  private static let sealedByteCount = 64 << 10

  /// Has no body.
  package let request: HTTPRequest
  /// The size of the body; nil when it comes in chunks.
  package let byteCount: Int?
  private let input = Monitor(Input())
  private var output = Output.open
  private var mustAskForBody: Bool
  private let connection: HTTPConnection
  private let session: TLSSession?
  private let loop: any EventLoop
  private let threads: TransferThreads
  private var turnTime = NIODeadline.now()
  /// Only threads touch this, since it may wait when it is released.
  private var work: ((HTTPTransfer) -> Void)?
  /// Of a pause: the connection sends them, and so finds out when the client takes more.
  private var lastBytes = ByteBuffer()
  /// Belongs to the event loop.
  private var isPaused = false

  /// Added to the answer.
  package var fields = HTTPFields()
  package var unsentByteCount: UInt64 { if case .sending(_, let rest) = output { rest } else { 0 } }

  // MARK: On the event loop

  init(_ head: RequestHead, _ connection: HTTPConnection, _ server: HTTPServer.State) {
    (request, byteCount, mustAskForBody) = (head.request, head.bodyByteCount, head.waitsForContinue)
    (self.connection, loop, threads) = (connection, server.eventLoop, server.threads)
    session = connection.tls?.session
  }

  /// - Parameter onEnd: gives it a thread of its own, and is called when that ends.
  func start(_ work: @escaping @Sendable (HTTPTransfer) -> Void, onEnd: (@Sendable () -> Void)?) throws {
    self.work = work
    guard let onEnd else { return threads.add(isNew: true, run) }
    try WorkerThread.detach { [self] in
      run()
      loop.execute(onEnd)
    }
  }

  private func resume() { if exchange(&isPaused, with: false) { threads.add(isNew: false, run) } }

  var hasWholeBody: Bool { input.change { $0.hasEnded } }

  /// - Returns: whether so much waits that the connection must stop reading.
  func receive(_ buffer: ByteBuffer) -> Bool {
    input.change {
      $0.buffers.append(buffer)
      $0.byteCount += buffer.readableBytes
      return $0.byteCount >= Self.waitingByteCount
    }
  }

  func receiveEnd() { input.change { $0.hasEnded = true } }

  func ended() {
    input.change { $0.isGone = true }
    resume()
  }

  // MARK: On its thread

  @Sendable private func run() {
    turnTime = .now()
    work.take()?(self)
    if work != nil {
      return loop.execute { [self, lastBytes] in
        isPaused = true
        if connection.isOpen { connection.send(lastBytes, then: resume) } else { ended() }
      }
    }
    if unsentByteCount == 0 { try? write([]) }
    // The end of the connection is the only way to tell a client that its body is not whole.
    switch output {
    case .done: return
    case .sending(let socket, _): close(socket)
    case .open: break
    }
    loop.execute { [self] in connection.abort(self) }
  }

  /// After a ``Pause``: what a thread does next. It is also called when the client has gone.
  package func goOn(with rest: @escaping () -> Void) { work = { _ in rest() } }

  /// A response with ``fields``.
  package func completed(_ response: HTTPResponse) -> HTTPResponse {
    var response = response
    for field in fields.all { response.fields[field.name] = field.value }
    return response
  }

  /// Runs `body` on the event loop, and waits for its reply or the end of the connection.
  private func ask<R>(_ body: @escaping @Sendable (_ reply: @escaping (R) -> Void) -> Void) throws(Gone) -> R {
    nonisolated(unsafe) var result: R?
    loop.execute { [self] in
      guard connection.isOpen else { return ended() }
      body { value in self.input.change { _ in result = value } }
    }
    guard let result = input.change(when: { $0.isGone || result != nil }, { _ in result }) else { throw Gone() }
    return result
  }

  /// Throws when the client no longer waits for its answer.
  package func checkWaiting() throws(Gone) {
    if try ask({ [self] in $0(connection.probe.look() == .gone) }) { throw Gone() }
  }

  /// Reads the body to its end.
  package func read(_ each: (UnsafeRawBufferPointer) throws -> Void) throws {
    if exchange(&mustAskForBody, with: false) { loop.execute { [self] in connection.askForBody() } }
    while true {
      let taken = input.change(when: { !$0.buffers.isEmpty || $0.hasEnded || $0.isGone }) { input in
        defer { (input.buffers, input.byteCount) = ([], 0) }
        return input
      }
      if taken.isGone { throw Gone() }
      if taken.byteCount >= Self.waitingByteCount { loop.execute { [self] in connection.resumeReading() } }
      for buffer in taken.buffers { try buffer.withUnsafeReadableBytes(each) }
      if taken.hasEnded { return }
    }
  }

  /// Sends a whole answer. Does nothing once another has begun.
  package func answer(_ response: HTTPResponse) {
    guard case .open = output else { return }
    output = .done
    loop.execute { [self, response = completed(response)] in connection.answer(self, response) }
  }

  /// Sends the head of an answer. Unless it is to `HEAD`, ``write(_:)`` must then send exactly so many bytes.
  package func begin(_ response: HTTPResponse, byteCount: UInt64) throws {
    guard case .open = output else { throw Gone() }
    let socket: Int32 = try ask { [self, response = completed(response)] in
      connection.beginAnswer(self, response, length: Int(clamping: byteCount), $0)
    }
    guard socket >= 0 else { throw Gone() }
    output = .sending(socket: socket, rest: request.method == "HEAD" ? 0 : byteCount)
    try write([])
  }

  /// - Throws: ``Gone``, ``Pause``.
  package func write(_ bytes: ArraySlice<UInt8>) throws {
    guard case .sending(let socket, let rest) = output, bytes.count <= rest, !input.change({ $0.isGone }) else {
      throw Gone()
    }
    var unsent = bytes
    func pause(sending last: ByteBuffer) -> Pause {
      lastBytes = last
      let sentCount = bytes.count - unsent.count
      output = .sending(socket: socket, rest: rest - UInt64(sentCount))
      return Pause(sentCount: sentCount)
    }
    while !unsent.isEmpty {
      if let session {
        // A text cannot be encrypted twice, so all of it counts as sent, and a pause keeps the rest of its records.
        guard var records = try? unsent.prefix(Self.sealedByteCount).withUnsafeBytes(session.seal) else { throw Gone() }
        unsent = unsent.dropFirst(Self.sealedByteCount)
        try records.readWithUnsafeReadableBytes { try push($0, to: socket) }
        if records.readableBytes > 0 { throw pause(sending: records) }
      } else {
        unsent = unsent.dropFirst(try unsent.withUnsafeBytes { try push($0, to: socket) })
        if let next = unsent.popFirst() { throw pause(sending: ByteBuffer(integer: next)) }
      }
    }
    if !bytes.isEmpty, bytes.count < rest, turnTime + Self.turn < .now(), threads.isCrowded {
      throw pause(sending: ByteBuffer())
    }
    output = .sending(socket: socket, rest: rest - UInt64(bytes.count))
    guard bytes.count == rest else { return }
    close(socket)
    output = .done
    loop.execute { [self] in connection.endAnswer(self) }
  }

  /// Writes to the socket until all is written, or the client is too slow for a thread to wait for it.
  ///
  /// - Returns: the number of bytes that the system has taken.
  private func push(_ bytes: UnsafeRawBufferPointer, to socket: Int32) throws(Gone) -> Int {
    var (sentCount, sentTime) = (0, NIODeadline.now())
    while let start = bytes.baseAddress, sentCount < bytes.count {
      let count = send(socket, start + sentCount, bytes.count - sentCount, Int32(MSG_NOSIGNAL))
      guard count < 0 else {
        (sentCount, sentTime) = (sentCount + count, .now())
        continue
      }
      guard [EAGAIN, EINTR].contains(errno) else { throw Gone() }
      if threads.isCrowded || sentTime + Self.patience < .now() { break }
      var item = pollfd(fd: socket, events: Int16(POLLOUT), revents: 0)
      poll(&item, 1, 20)
    }
    return sentCount
  }
}

/// Keeps a connection from reading while its transfer is behind.
final class ReadGate: ChannelOutboundHandler {
  typealias OutboundIn = NIOAny

  private(set) var isOpen = true
  private var waiting: ChannelHandlerContext?

  func close() { isOpen = false }

  func open() {
    isOpen = true
    waiting.take()?.read()
  }

  func read(context: ChannelHandlerContext) { if isOpen { context.read() } else { waiting = context } }
  func handlerRemoved(context: ChannelHandlerContext) { waiting = nil }
}
