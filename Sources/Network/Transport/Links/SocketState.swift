internal import Glibc
package import NIOCore
internal import NIOPosix

/// What the system knows about a TCP or Unix socket. That is more than the process has read, above all when it has stood
/// still. Valid while the channel is open, on its event loop.
package struct SocketState {
  private let descriptor: Int32

  package init?(_ channel: any Channel) {
    let found = try? channel.pipeline.syncOperations.withUnsafeTransportIfAvailable(of: Int32.self) { $0 }
    guard let found else { return nil }
    descriptor = found
  }

  /// Whether the other side sends nothing after what waits to be read. It may still read.
  package var hasInputEnded: Bool { reports(Self.inputEnd) }

  /// Whether the other side neither sends nor reads.
  package var isBroken: Bool { reports(0) }

  /// Whether the other side's system has not confirmed all bytes that were written.
  package var hasUnconfirmedOutput: Bool {
    var count: Int32 = 0
    return ioctl(descriptor, UInt(TIOCOUTQ), &count) == 0 && count > 0
  }

  /// A descriptor for another thread, which keeps the socket open until it is closed; -1 when there is none.
  package func duplicate() -> Int32 { fcntl(descriptor, F_DUPFD_CLOEXEC, 0) }

  /// Makes the next `close` drop unsent output and reset the connection.
  func resetAtClose() {
    var option = linger(l_onoff: 1, l_linger: 0)
    setsockopt(descriptor, SOL_SOCKET, SO_LINGER, &option, socklen_t(MemoryLayout<linger>.size))
  }

  /// `POLLRDHUP`, which Glibc does not show to Swift.
  private static let inputEnd: Int32 = 0x2000

  /// Whether one of the events, an error or the end of both directions is there now.
  private func reports(_ events: Int32) -> Bool {
    var item = pollfd(fd: descriptor, events: Int16(events), revents: 0)
    return poll(&item, 1, 0) > 0
  }
}
