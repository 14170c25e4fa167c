internal import NIOCore

/// Calls the state machine of a ``DatagramSocket``.
final class DatagramDriver: ChannelInboundHandler {
  typealias InboundIn = AddressedEnvelope<ByteBuffer>

  /// No datagram on a common network is longer. More of a longer one may be lost.
  static let byteLimit = 2048

  private let actions: DatagramSocket.Actions
  private var alarm: Scheduled<Void>?
  private var deadline = UInt64.max
  private var context: ChannelHandlerContext?
  private var isAdvancing = false
  private var isScheduled = false

  init(_ actions: DatagramSocket.Actions) { self.actions = actions }

  func handlerAdded(context: ChannelHandlerContext) { self.context = context }

  func handlerRemoved(context: ChannelHandlerContext) { self.context = nil }

  func channelActive(context: ChannelHandlerContext) { advance(context) }

  /// Everything that `advance` does while it runs is part of it.
  func setNeedsAdvance() {
    guard !isAdvancing, !isScheduled, let context else { return }
    isScheduled = true
    context.eventLoop.assumeIsolated().execute { [self] in
      isScheduled = false
      if context.channel.isActive { advance(context) }
    }
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    let envelope = unwrapInboundIn(data)
    guard case .v4(let sender) = envelope.remoteAddress else { return }
    let address = DatagramSocket.Address(sender.address)
    let bytes = envelope.data.readableBytesSpan
    guard let size = envelope.metadata?.segmentSize, 0 < size, size < bytes.byteCount else {
      return actions.receive(bytes, address)
    }
    for start in stride(from: 0, to: bytes.byteCount, by: size) {
      actions.receive(bytes.extracting(start..<min(start + size, bytes.byteCount)), address)
    }
  }

  func channelReadComplete(context: ChannelHandlerContext) { advance(context) }

  func channelInactive(context: ChannelHandlerContext) { alarm?.cancel() }

  func errorCaught(context: ChannelHandlerContext, error: any Error) {}

  private func advance(_ context: ChannelHandlerContext) {
    isAdvancing = true
    let next = actions.advance() ?? .max
    isAdvancing = false
    guard next != deadline else { return }
    alarm?.cancel()
    alarm = nil
    deadline = next
    guard next < .max else { return }
    let now = DatagramSocket.now
    let delay = TimeAmount.milliseconds(Int64(clamping: min(next > now ? next - now : 0, 86_400_000)))
    alarm = context.eventLoop.assumeIsolated().scheduleTask(in: delay) { [self] in
      deadline = .max
      if context.channel.isActive { advance(context) }
    }
  }
}
