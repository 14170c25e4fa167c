internal import Glibc
internal import Logging
internal import NIOCore

/// Pauses accepting for a moment after the system failed to accept a connection. The shortage may soon be over, and
/// until then each attempt would fail at once, in a busy loop. Logs an error when a shortage begins.
///
/// NIO's own handler for this keeps a socket registered when the first attempt on it failed.
final class AcceptPause: ChannelInboundHandler {
  typealias InboundIn = any NIOCore.Channel

  private static let pause = TimeAmount.milliseconds(200)
  /// A failure after this time without one begins a new shortage.
  private static let shortageMilliseconds: UInt64 = 60_000

  private let logger: Logger
  private var lastShortage: UInt64?

  init(_ logger: Logger) { self.logger = logger }

  func errorCaught(context: ChannelHandlerContext, error: any Error) {
    // With ECONNABORTED the client left before it was accepted: that is no shortage.
    guard let error = error as? IOError, error.errnoCode != ECONNABORTED else { return context.fireErrorCaught(error) }
    let now = milliseconds()
    if lastShortage.map({ now - $0 > Self.shortageMilliseconds }) ?? true {
      logger.error(
        "cannot accept new connections for now: \(OpenFiles.reason(error.errnoCode))",
        metadata: ["hint": "\(OpenFiles.hint)"])
    }
    lastShortage = now
    let channel = context.channel
    try? channel.syncOptions?.setOption(.autoRead, value: false)
    context.eventLoop.assumeIsolated().scheduleTask(in: Self.pause) {
      try? channel.syncOptions?.setOption(.autoRead, value: true)
    }
  }
}
