import Glibc
import Logging
import NIOCore
import NIOPosix
import TestSupport
import Testing

@testable import Transport

@Suite(.timeLimit(.minutes(5))) struct ListeningSocketTests {
  /// Small messages leave at once, and no connection has an option that only root may set: as one of sockets, the number
  /// of TCP_NODELAY means SO_DEBUG.
  @Test func connectionsHaveTheOptionsOfEverybody() async throws {
    let loop = TransportLoop()
    let options = loop.group.next().makePromise(of: (SocketOptionValue, SocketOptionValue).self)
    let listening = try await ListeningSocket(
      .tcp(host: "127.0.0.1", port: 0), on: loop.group.next(), backlog: 1, logger: Logger(label: "test")
    ) { channel in
      channel.getOption(.tcpOption(.tcp_nodelay)).and(channel.getOption(.socketOption(.tcp_nodelay)))
        .cascade(to: options)
    }
    guard case .tcp(_, let port) = listening.address else { fatalError("the address is of another kind") }
    let client = try connectToLoopback(port: port, timeoutSeconds: 120)
    #expect(try await options.futureResult.get() == (1, 0))
    close(client)
    try await listening.channel.close()
    await loop.shutdown()
  }
}
