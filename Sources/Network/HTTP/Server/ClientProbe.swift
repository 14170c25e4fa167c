import NIOCore
import Transport

/// Finds out whether a client still waits for its answer.
///
/// Over TCP, a client that has gone looks like one that has only ended its side and still reads. They differ in what
/// their system does with a byte: it confirms it, or resets the connection. Every answer begins with `H`, so that
/// byte can go ahead of it. Belongs to the event loop, next to the socket in its pipeline.
final class ClientProbe: ChannelOutboundHandler {
  typealias OutboundIn = IOData
  typealias OutboundOut = IOData

  enum Finding {
    case waits
    case gone
    /// The byte is on its way.
    case unknown
  }

  private var context: ChannelHandlerContext?
  private lazy var socket = context.flatMap { SocketState($0.channel) }
  private var isByteAhead = false

  func handlerAdded(context: ChannelHandlerContext) { self.context = context }

  func handlerRemoved(context: ChannelHandlerContext) { self.context = nil }

  /// Ask only while nothing of the answer is written.
  func look() -> Finding {
    guard let context, context.channel.isActive else { return .gone }
    guard let socket, socket.hasInputEnded else { return .waits }
    if case .unixDomainSocket = context.localAddress { return socket.isBroken ? .gone : .waits }
    if !isByteAhead {
      isByteAhead = true
      context.writeAndFlush(wrapOutboundOut(.byteBuffer(ByteBuffer(string: "H"))), promise: nil)
    }
    guard context.channel.isActive else { return .gone }
    // In this order, since a reset also empties the output.
    let isOnItsWay = socket.hasUnconfirmedOutput
    return socket.isBroken ? .gone : isOnItsWay ? .unknown : .waits
  }

  func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
    guard isByteAhead, case .byteBuffer(var bytes) = unwrapOutboundIn(data), bytes.readableBytes > 0 else {
      return context.write(data, promise: promise)
    }
    isByteAhead = false
    bytes.moveReaderIndex(forwardBy: 1)
    context.write(wrapOutboundOut(.byteBuffer(bytes)), promise: promise)
  }
}
