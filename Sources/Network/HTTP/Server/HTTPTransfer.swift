import Glibc
import NIOCore
import Pipelines

/// A service that gives some requests a thread of their own, so that their bodies can have any size.
package protocol HTTPTransferService: HTTPService {
  /// What that thread does for a request of which the head has arrived; nil to answer it like all others.
  func work(for head: HTTPRequest) -> (@Sendable (HTTPTransfer) -> Void)?
}

/// A request as its own thread sees it. Every function may wait. A client may take as long as it likes, unless it is
/// silent, or reads nothing, for the times of ``HTTPServerSettings``.
package final class HTTPTransfer: @unchecked Sendable {
  /// The connection has ended.
  package struct Gone: Error {}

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

  /// Has no body.
  package let request: HTTPRequest
  /// The size of the body; nil when it comes in chunks.
  package let byteCount: Int?
  private let input = Monitor(Input())
  private var output = Output.open
  private var mustAskForBody: Bool
  private let connection: HTTPConnection
  private let loop: any EventLoop
  private let stallMilliseconds: Int64

  // MARK: On the event loop

  init(_ head: RequestHead, _ connection: HTTPConnection, _ server: HTTPServer.State) {
    (request, byteCount, mustAskForBody) = (head.request, head.bodyByteCount, head.waitsForContinue)
    (self.connection, loop, stallMilliseconds) = (connection, server.eventLoop, server.settings.stallMilliseconds)
  }

  func start(_ work: @escaping @Sendable (HTTPTransfer) -> Void) throws {
    try WorkerThread.detach { [self] in
      work(self)
      // The end of the connection is the only way to tell a client that its body is not whole.
      switch output {
      case .done: return
      case .sending(let socket, _): close(socket)
      case .open: break
      }
      loop.execute { [self] in connection.abort(self) }
    }
  }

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
  func ended() { input.change { $0.isGone = true } }

  // MARK: On its thread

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
    loop.execute { [self] in connection.answer(self, response) }
  }

  /// Sends the head of an answer. Unless it is to `HEAD`, ``write(_:)`` must then send exactly so many bytes.
  package func begin(_ response: HTTPResponse, byteCount: UInt64) throws(Gone) {
    guard case .open = output else { throw Gone() }
    let socket: Int32 = try ask { [self] in connection.beginAnswer(self, response, length: Int(clamping: byteCount), $0)
    }
    guard socket >= 0 else { throw Gone() }
    output = .sending(socket: socket, rest: request.method == "HEAD" ? 0 : byteCount)
    try write([])
  }

  package func write(_ bytes: ArraySlice<UInt8>) throws(Gone) {
    guard case .sending(let socket, let rest) = output, bytes.count <= rest, !input.change({ $0.isGone }) else {
      throw Gone()
    }
    var (unsent, waited) = (bytes, Int64(0))
    while !unsent.isEmpty {
      let count = unsent.withUnsafeBytes { send(socket, $0.baseAddress, $0.count, Int32(MSG_NOSIGNAL)) }
      guard count < 0 else {
        (unsent, waited) = (unsent.dropFirst(count), 0)
        continue
      }
      guard [EAGAIN, EINTR].contains(errno), waited < stallMilliseconds, !input.change({ $0.isGone }) else {
        throw Gone()
      }
      var item = pollfd(fd: socket, events: Int16(POLLOUT), revents: 0)
      if poll(&item, 1, 200) == 0 { waited += 200 }
    }
    output = .sending(socket: socket, rest: rest - UInt64(bytes.count))
    guard bytes.count == rest else { return }
    close(socket)
    output = .done
    loop.execute { [self] in connection.endAnswer(self) }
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
