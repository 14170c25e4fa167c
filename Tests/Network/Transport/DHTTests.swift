import ByteCoding
import DHTRPC
import Glibc
import HyperDHT
import HypercoreCrypto
import Synchronization
import TestSupport
import Testing

@testable import Transport

/// The only node of a DHT on loopback.
final class LoneDHTNode: Sendable {
  let loop = TransportLoop()
  private let socket: DatagramSocket
  var address: DatagramSocket.Address { socket.address }

  /// - Parameter delay: the milliseconds for which each of its datagrams is held back.
  init(delay: UInt64 = 0) async throws {
    let socket = try DatagramSocket(on: loop, address: .init(host: IPv4Address(bits: 0x7f00_0001), port: 0))
    self.socket = socket
    try await socket.start {
      var settings = HyperSettings(dht: DHTSettings(serverPort: socket.address.port))
      settings.dht.publicAddress = socket.address
      settings.dht.isPersistent = true
      settings.dht.hasClientSocket = false
      let node = HyperNode(settings, generator: SystemRandomNumberGenerator(), now: DatagramSocket.now)
      node.start(now: DatagramSocket.now)
      var held: [(time: UInt64, datagram: DHTDatagram)] = []
      return .init(
        receive: { node.receive($0, from: $1, on: .server, now: DatagramSocket.now) },
        advance: {
          node.advance(to: DatagramSocket.now)
          while node.nextEvent() != nil {}
          held += node.takeDatagrams().map { (DatagramSocket.now + delay, $0) }
          while let (time, datagram) = held.first, time <= DatagramSocket.now {
            held.removeFirst()
            datagram.bytes.withUnsafeBytes { _ = socket.send($0, to: datagram.to) }
          }
          return min(node.nextDeadline ?? .max, held.first?.time ?? .max)
        })
    }
  }

  func stop() async {
    await socket.close()
    await loop.shutdown()
  }
}

/// Connections to servers of which only the key is known.
@Suite(.timeLimit(.minutes(5))) struct DHTTests {
  /// A server that is found by its key, on a loop of its own.
  private struct KeyServer {
    let server: TestServer
    var key: Fixed32 { server.keyPair.publicKey }

    /// Starts the server, and waits until others can find it.
    init(_ node: LoneDHTNode, keyPair: KeyPair? = nil) async throws {
      server = try await TestServer(keyPair: keyPair)
      let dht = try DHTEndpoint(on: server.loop, nodes: [node.address])
      server.loop.dht = dht
      let (states, feed) = AsyncStream.makeStream(of: DHTFailure?.self)
      server.server.listen(through: dht) { feed.yield($0) }
      for await failure in states {
        #expect(failure == nil)
        break
      }
    }
  }

  private func loop(_ node: LoneDHTNode) throws -> TransportLoop {
    let loop = TransportLoop()
    loop.dht = try DHTEndpoint(on: loop, nodes: [node.address])
    return loop
  }

  private func client(
    of key: Fixed32, on loop: TransportLoop, settings: TransportSettings = .patient,
    onClose: (@Sendable (TransportError) -> Void)? = nil
  ) async throws -> RPCClient {
    var generator = SystemRandomNumberGenerator()
    return try await RPCClient.connect(
      on: loop, to: .dht, serverKey: key, keyPair: KeyPair(using: &generator), settings: settings, onClose: onClose)
  }

  @Test func callsReachAServerByItsKey() async throws {
    let node = try await LoneDHTNode()
    let server = try await KeyServer(node)
    let loop = try loop(node)
    let client = try await client(of: server.key, on: loop)
    #expect(try await client.call("echo", [1, 2, 3]) == [1, 2, 3])
    #expect(client.serverAddress.path == .thisMachine)
    // More than the windows on the way.
    let large = [UInt8](repeating: 3, count: 9 << 20)
    #expect(try await client.call("echo", large) == large)
    #expect(try await client.call("large", []).count == 3 << 20)
    client.close()
    await loop.shutdown()
    await server.server.stop()
    await node.stop()
  }

  @Test func manyClientsCallAtOnce() async throws {
    let node = try await LoneDHTNode()
    let server = try await KeyServer(node)
    let loop = try loop(node)
    try await withThrowingTaskGroup { group in
      for number in 0..<50 as Range<UInt8> {
        group.addTask {
          let client = try await client(of: server.key, on: loop)
          for call in 0..<10 as Range<UInt8> {
            #expect(try await client.call("echo", [number, call]) == [number, call])
          }
          client.close()
        }
      }
      try await group.waitForAll()
    }
    await loop.shutdown()
    try await server.server.waitUntilAllHaveLeft()
    await server.server.stop()
    await node.stop()
  }

  @Test func restartedServerIsFoundAtItsNewAddress() async throws {
    let node = try await LoneDHTNode()
    let loop = try loop(node)
    let first = try await KeyServer(node)
    let (ends, feed) = AsyncStream.makeStream(of: TransportError.self)
    let client = try await client(of: first.key, on: loop) { feed.yield($0) }
    #expect(try await client.call("echo", [1]) == [1])
    await first.server.stop()
    for await reason in ends {
      #expect(reason == .closedByPeer)
      break
    }
    // A server takes its announcement back, but waits only a moment for the DHT.
    try await eventually("a farewell that is in time") {
      let error = await #expect(throws: TransportError.self) { try await self.client(of: first.key, on: loop) }
      if error?.dhtFailure == .notAnnounced { return true }
      try await KeyServer(node, keyPair: first.server.keyPair).server.stop()
      return false
    }

    let second = try await KeyServer(node, keyPair: first.server.keyPair)
    let again = try await self.client(of: first.key, on: loop)
    #expect(try await again.call("echo", [2]) == [2])
    await loop.shutdown()
    await second.server.stop()
    await node.stop()
  }

  @Test func farewellReachesADistantNode() async throws {
    let node = try await LoneDHTNode(delay: 400)
    let loop = try loop(node)
    // A busy machine can miss one farewell. With a fixed time for it, all are missed.
    try await eventually("a farewell that is in time") {
      let server = try await KeyServer(node)
      await server.server.loop.dht?.close()
      let error = await #expect(throws: TransportError.self) { try await self.client(of: server.key, on: loop) }
      await server.server.stop()
      return error?.dhtFailure == .notAnnounced
    }
    await loop.shutdown()
    await node.stop()
  }

  @Test func reasonsHaveNames() async throws {
    let node = try await LoneDHTNode()
    let loop = TransportLoop()
    let without = await #expect(throws: TransportError.self) { try await client(of: Fixed32(), on: loop) }
    #expect(without?.dhtFailure == .noDHT)

    let silent = try DatagramSocket(on: loop, address: .init(host: IPv4Address(bits: 0x7f00_0001), port: 0))
    loop.dht = try DHTEndpoint(on: loop, nodes: [silent.address])
    var settings = TransportSettings()
    settings.connectTimeoutMilliseconds = 50
    let key = KeyPair(seed: Fixed32()).publicKey
    let unanswered = await #expect(throws: TransportError.self) {
      try await client(of: key, on: loop, settings: settings)
    }
    #expect(unanswered?.dhtFailure == .noNodes)
    await loop.shutdown()
    await node.stop()
  }

  /// Each answer fills the output, and the next one is made only when the session hears that it has left.
  @Test func sessionsHearWhenOutputFlowsAgain() async throws {
    let node = try await LoneDHTNode()
    let server = try await KeyServer(node)
    let loop = try loop(node)
    let client = try await client(of: server.key, on: loop)
    let (sizes, feed) = AsyncStream.makeStream(of: Int?.self)
    client.call("one-by-one", batch: (0..<6).map { [$0] }, timeoutMilliseconds: longTime) {
      feed.yield(try? $1.get().count)
    }
    for await size in sizes.prefix(6) { #expect(size == 1 + (1 << 20)) }
    await loop.shutdown()
    await server.server.stop()
    await node.stop()
  }
}
