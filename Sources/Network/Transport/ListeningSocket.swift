internal import Glibc
package import Logging
package import NIOCore
internal import NIOPosix

/// A socket that accepts connections, and its file when it is a Unix socket.
package struct ListeningSocket: Sendable {
  package let channel: any NIOCore.Channel
  package let file: SocketFile?
  /// The address, with the port that the system chose.
  package let address: TransportAddress

  /// Listens on an address.
  ///
  /// - Parameters:
  ///   - backlog: the number of connections that may wait in the kernel to be accepted.
  ///   - allowsHalfClosure: whether a connection stays open when the other side has ended its direction.
  ///   - accept: takes on a connection. Called on the event loop.
  package init(
    _ address: TransportAddress, on eventLoop: any EventLoop, backlog: Int32, allowsHalfClosure: Bool = false,
    logger: Logger, accept: @escaping @Sendable (any NIOCore.Channel) throws -> Void
  ) async throws {
    let bootstrap = ServerBootstrap(group: eventLoop)
      .serverChannelInitializer { channel in
        channel.eventLoop.makeCompletedFuture { try channel.pipeline.syncOperations.addHandler(AcceptPause(logger)) }
      }
      .serverChannelOption(.backlog, value: backlog)
      .childChannelOption(.allowRemoteHalfClosure, value: allowsHalfClosure)
      .childChannelInitializer { channel in channel.eventLoop.makeCompletedFuture { try accept(channel) } }
    switch address {
    case .tcp(let host, let port):
      if HostName.isMistypedAddress(host) { throw HostName.Unknown() }
      channel =
        try await bootstrap
        .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
        .bind(host: host, port: port).get()
      file = nil
      self.address = channel.localAddress?.port.map { .tcp(host: host, port: $0) } ?? address
    case .unix(let path):
      let (socket, own) = try SocketFile.bind(path)
      do { channel = try await bootstrap.withBoundSocket(socket).get() } catch {
        own.remove()
        throw error
      }
      // The socket listens already, with a shorter queue.
      _ = Glibc.listen(socket, backlog)
      file = own
      self.address = address
    }
  }
}
