import Glibc
import NIOCore
import NIOPosix

/// Encrypts a connection of an ``HTTPServer``. Belongs to the event loop, between the socket and the HTTP decoder.
///
/// Two kinds of work use the ``TLSSession`` on other threads, since the event loop also serves the whole node: the
/// handshake, which any stranger can ask for, and downloads, which write to the socket themselves (``HTTPTransfer``).
final class TLSHandler: ChannelDuplexHandler {
  typealias InboundIn = ByteBuffer
  typealias InboundOut = ByteBuffer
  typealias OutboundIn = IOData
  typealias OutboundOut = IOData

  private enum Phase {
    case new
    /// The client does not speak TLS. Its bytes pass unchanged, so that it can be told so.
    case plain
    case shakingHands
    /// Another thread takes a step of the handshake, and the socket is not read meanwhile.
    case busy
    case established
    case ended
  }

  let session: TLSSession
  /// Whether a download writes to the socket. A record of the event loop would then land amid those of the download.
  var isLent = false
  private var phase = Phase.new
  private var context: ChannelHandlerContext?
  private var unread = ByteBuffer()
  private var owesRead = false
  private var hasReplied = false
  private var input = (hasEnded: false, isEndReported: false)
  /// What was written since the last flush, so that the head and the body of an answer share a record.
  private var unsealed = ByteBuffer()
  private var unsealedPromise: EventLoopPromise<Void>?

  /// The first byte of every TLS connection.
  private static let handshakeRecord: UInt8 = 0x16

  init(_ identity: TLSIdentity) throws { session = try TLSSession(identity) }

  var isPlain: Bool { phase == .plain }

  func handlerAdded(context: ChannelHandlerContext) { self.context = context }

  func handlerRemoved(context: ChannelHandlerContext) {
    (self.context, phase) = (nil, .ended)
    unsealedPromise.take()?.fail(ChannelError.ioOnClosedChannel)
  }

  // MARK: Input

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    let bytes = unwrapInboundIn(data)
    if phase == .new { phase = bytes.readableBytesView.first == Self.handshakeRecord ? .shakingHands : .plain }
    guard phase != .plain else { return context.fireChannelRead(data) }
    guard phase != .ended, !input.hasEnded else { return }
    if unread.readableBytes == 0 { unread = bytes } else { unread.writeImmutableBuffer(bytes) }
    advance(context)
  }

  func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
    guard event as? ChannelEvent == .inputClosed else { return context.fireUserInboundEventTriggered(event) }
    // A client that ends its side before the server's first message cannot finish the handshake.
    guard hasReplied || phase == .plain else { return fail() }
    input.hasEnded = true
    advance(context)
  }

  func read(context: ChannelHandlerContext) { if phase == .busy { owesRead = true } else { context.read() } }

  private func advance(_ context: ChannelHandlerContext) {
    if phase == .shakingHands, unread.readableBytes > 0 { shakeHands(context) }
    if phase == .established {
      guard let (text, hasEnded) = try? session.open(exchange(&unread, with: ByteBuffer())) else { return fail() }
      if hasEnded { input.hasEnded = true }
      if text.readableBytes > 0 { context.fireChannelRead(wrapInboundOut(text)) }
    }
    // The client's last request may be among the bytes that wait for the handshake.
    guard input.hasEnded, phase != .busy, self.context != nil, !exchange(&input.isEndReported, with: true) else {
      return
    }
    context.fireUserInboundEventTriggered(ChannelEvent.inputClosed)
  }

  private func shakeHands(_ context: ChannelHandlerContext) {
    phase = .busy
    let records = exchange(&unread, with: ByteBuffer())
    let step = NIOThreadPool.singleton.runIfActive(eventLoop: context.eventLoop) {
      [session, channel = context.channel] in
      // Work for clients that have gone would pile up beyond the limit of connections, and delay all new clients.
      channel.isActive ? session.shakeHands(records) : nil
    }
    step.assumeIsolated().whenComplete { [self] result in
      guard phase == .busy else { return }
      guard let (reply, progress) = try? result.get() else { return fail() }
      phase = progress == .established ? .established : .shakingHands
      if reply.readableBytes > 0 { hasReplied = true }
      send(reply, promise: nil)
      guard progress != .failed else { return fail() }
      guard let context = self.context else { return }
      if progress == .established { acknowledgeAtOnce(context.channel) }
      advance(context)
      context.fireChannelReadComplete()
      if exchange(&owesRead, with: false), self.context != nil { read(context: context) }
    }
  }

  /// In TLS 1.3 the client sends the last message of the handshake. A client without `TCP_NODELAY` holds its request back
  /// until that message is acknowledged, which the system would delay by 40 ms.
  private func acknowledgeAtOnce(_ channel: any Channel) {
    // Without the option, the first request is only slower.
    try? channel.syncOptions?.setOption(.tcpOption(.init(rawValue: TCP_QUICKACK)), value: 1)
  }

  private func fail() {
    phase = .ended
    context?.close(promise: nil)
  }

  // MARK: Output

  func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
    guard phase != .plain else { return context.write(data, promise: promise) }
    guard phase == .established, case .byteBuffer(let bytes) = unwrapOutboundIn(data) else {
      promise?.fail(ChannelError.outputClosed)
      return
    }
    unsealed.writeImmutableBuffer(bytes)
    if let unsealedPromise { unsealedPromise.futureResult.cascade(to: promise) } else { unsealedPromise = promise }
  }

  func flush(context: ChannelHandlerContext) {
    guard phase == .established, unsealed.readableBytes > 0 || unsealedPromise != nil else { return context.flush() }
    let text = exchange(&unsealed, with: ByteBuffer())
    guard let records = try? text.withUnsafeReadableBytes(session.seal) else { return fail() }
    send(records, promise: unsealedPromise.take())
  }

  /// Writes records of the ``session`` to the socket.
  func send(_ records: ByteBuffer, promise: EventLoopPromise<Void>?) {
    guard let context else {
      promise?.fail(ChannelError.ioOnClosedChannel)
      return
    }
    context.writeAndFlush(wrapOutboundOut(.byteBuffer(records)), promise: promise)
  }

  /// Some clients report an error for a connection that ends without the last record. Only the end of the output waits until
  /// the system has taken that record: a whole close must also work while the client reads nothing.
  func close(context: ChannelHandlerContext, mode: CloseMode, promise: EventLoopPromise<Void>?) {
    let saysGoodbye = phase == .established && !isLent
    if phase != .plain { phase = .ended }
    guard saysGoodbye, mode == .output else {
      if saysGoodbye { send(session.end(), promise: nil) }
      return context.close(mode: mode, promise: promise)
    }
    let sent = context.eventLoop.makePromise(of: Void.self)
    sent.futureResult.assumeIsolated().whenComplete { _ in context.close(mode: .output, promise: promise) }
    send(session.end(), promise: sent)
  }
}
