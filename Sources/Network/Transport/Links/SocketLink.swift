internal import NIOCore

/// Carries a connection over a TCP or Unix socket.
final class SocketLink: ConnectionLink {
  private let channel: any NIOCore.Channel
  private lazy var state = SocketState(channel)

  init(_ channel: any NIOCore.Channel) { self.channel = channel }

  func write(_ bytes: ByteBuffer, taken: @escaping (Result<Void, any Error>) -> Void) {
    channel.writeAndFlush(bytes).assumeIsolated().whenComplete(taken)
  }

  func setReading(_ isReading: Bool) { try? channel.syncOptions?.setOption(.autoRead, value: isReading) }

  func end() { channel.close(mode: .output, promise: nil) }

  var hasEnded: Bool { !channel.isActive || state?.hasInputEnded == true }

  func dropOutput() { if channel.isActive { state?.resetAtClose() } }

  func close() { channel.close(promise: nil) }
}
