import ByteCoding
import Synchronization
import Testing

@testable import Transport

@Suite(.timeLimit(.minutes(5))) struct DatagramSocketTests {
  private static let anywhere = DatagramSocket.Address(host: IPv4Address(bits: 0x7f00_0001), port: 0)

  /// A datagram that the system refuses would end a channel, and must not end the socket.
  @Test func refusedDatagramIsLostAlone() async throws {
    let loop = TransportLoop()
    let first = try DatagramSocket(on: loop, address: Self.anywhere)
    let second = try DatagramSocket(on: loop, address: Self.anywhere)
    let (received, feed) = AsyncStream.makeStream(of: [UInt8].self)
    try await second.start { .init(receive: { bytes, _ in feed.yield(bytes.array) }, advance: { nil }) }
    try await first.start {
      .init(
        receive: { _, _ in },
        advance: {
          [1, 2].withUnsafeBytes { #expect(!first.send($0, to: Self.anywhere)) }
          [UInt8](arrayLiteral: 3, 4).withUnsafeBytes { #expect(first.send($0, to: second.address)) }
          return nil
        })
    }
    for await bytes in received {
      #expect(bytes == [3, 4])
      break
    }
    await first.close()
    await second.close()
    await loop.shutdown()
  }

  @Test func deadlinesComeInOrderAndNotTooEarly() async throws {
    let loop = TransportLoop()
    let socket = try DatagramSocket(on: loop, address: Self.anywhere)
    let (late, feed) = AsyncStream.makeStream(of: Bool.self)
    let begin = DatagramSocket.now
    let deadlines = Mutex([begin + 5, begin + 20])
    try await socket.start {
      .init(
        receive: { _, _ in },
        advance: {
          let now = DatagramSocket.now
          return deadlines.withLock { rest in
            while let next = rest.first, next <= now { rest.removeFirst() }
            if rest.isEmpty { feed.yield(now >= begin + 20) }
            return rest.first
          }
        })
    }
    for await isLate in late {
      #expect(isLate)
      break
    }
    await socket.close()
    await loop.shutdown()
  }
}
