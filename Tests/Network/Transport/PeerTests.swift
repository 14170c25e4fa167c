import CompactEncoding
import HypercoreCrypto
import Protomux
import ProtomuxRPC
import Synchronization
import TestSupport
import Testing

@testable import Transport

@Suite(.timeLimit(.minutes(5))) struct PeerTests {
  // MARK: When to connect

  @Test func waitsDoubleUpToALimit() {
    var generator = SeededGenerator(seed: 1)
    var backoff = Backoff()
    var waits: [UInt64] = []
    for full in [1_000, 2_000, 4_000, 8_000, 16_000, 30_000, 30_000, 30_000] as [UInt64] {
      let wait = backoff.fail(using: &generator)
      #expect((full / 2...full).contains(wait))
      waits.append(wait)
    }
    #expect(Set(waits).count == waits.count)
    for _ in 0..<100 { #expect(backoff.fail(using: &generator) <= 30_000) }
    backoff.reset()
    #expect(backoff.fail(using: &generator) <= 1_000)
  }

  // MARK: Nodes

  /// A node that serves calls and keeps its connections to others.
  final class Node: Sendable {
    let server: RPCServer
    let service = TestService()
    let keyPair: KeyPair
    let keeper: PeerKeeper
    let opened = Mutex(0)

    init(
      _ loop: TransportLoop, _ keyPair: KeyPair, port: Int = 0, peers: [PeerAddress]
    )
      async throws
    {
      self.keyPair = keyPair
      let keeper = PeerKeeper(
        on: loop, keyPair: keyPair, peers: peers, settings: .patient,
        backoff: Backoff(firstMilliseconds: 40, limitMilliseconds: 100))
      self.keeper = keeper
      server = try await RPCServer.start(
        on: loop, addresses: [.tcp(host: "127.0.0.1", port: port)], keyPair: keyPair, service: service, peers: keeper)
    }

    func start() {
      let server = server
      keeper.start { peer, connection in server.session(with: peer, on: connection) }
    }

    var peer: PeerAddress { PeerAddress(publicKey: keyPair.publicKey, address: server.addresses[0]) }

    func stop() async {
      await keeper.drain(timeoutMilliseconds: 100)
      await server.drain(timeoutMilliseconds: 0)
    }
  }

  func isConnected(_ node: Node) async -> Bool {
    await node.keeper.status().allSatisfy { if case .connected = $0.state { true } else { false } }
  }

  @Test func mutualConnectionsAreReducedToOne() async throws {
    let loops = [TransportLoop(), TransportLoop()]
    var generator = SystemRandomNumberGenerator()
    for _ in 0..<5 {
      let keys = [KeyPair(using: &generator), KeyPair(using: &generator)]
      let port = try ReservedPort()
      defer { withExtendedLifetime(port) {} }
      let first = try await Node(
        loops[0], keys[0],
        peers: [PeerAddress(publicKey: keys[1].publicKey, address: port.tcp)])
      let second = try await Node(loops[1], keys[1], port: port.number, peers: [first.peer])
      first.start()
      second.start()
      /// How many connections each side has had; nil unless exactly one is left.
      func history() async -> [Int]? {
        guard await isConnected(first), await isConnected(second),
          await first.server.connectionCount() + second.server.connectionCount() == 1
        else { return nil }
        return await (first.keeper.status() + second.keeper.status()).map(\.connectionCount)
      }
      try await eventually("one connection that stays") {
        guard let before = await history() else { return false }
        // Longer than the longest wait: nothing is made again.
        try await Task.sleep(for: .milliseconds(150))
        return await history() == before
      }
      await first.stop()
      await second.stop()
    }
    for loop in loops { await loop.shutdown() }
  }

  @Test func peerThatWasOnlyFoundIsNotNamed() async throws {
    let loop = TransportLoop()
    let (named, found) = (KeyPair.random().publicKey, KeyPair.random().publicKey)
    let keeper = PeerKeeper(on: loop, keyPair: .random(), peers: [PeerAddress(publicKey: named, address: .dht)])
    keeper.start { _, _ in nil }
    loop.execute { keeper.found(found) }
    #expect(await keeper.status().map(\.peer.publicKey) == [named, found])
    #expect(keeper.isNamed(named) && !keeper.isNamed(found))
    await keeper.drain(timeoutMilliseconds: 0)
    await loop.shutdown()
  }

  private final class Caller: Sendable {
    let client = Mutex<RPCClient?>(nil)
  }

  /// The calls of a peer that this side has connected to come back over the same connection.
  @Test func dialedPeerCanCallBack() async throws {
    let loops = [TransportLoop(), TransportLoop()]
    let keys = [1, 2].map { KeyPair(seed: Fixed32([UInt8](repeating: $0, count: 32))!) }
    let folder = TemporaryDirectory()
    defer { withExtendedLifetime(folder) {} }
    let path = folder.file("socket")
    for address in [TransportAddress.tcp(host: "127.0.0.1", port: 0), .tcp(host: "::1", port: 0), .unix(path: path)] {
      let caller = Caller()
      let other = try await RPCServer.start(
        on: loops[1], addresses: [address], keyPair: keys[1], service: TestService()
      ) {
        peer, connection in
        let (client, part) = RPCClient.share(connection, serverKey: peer.publicKey)
        caller.client.withLock { $0 = client }
        return [part]
      }
      let node = try await Node(
        loops[0], keys[0], peers: [PeerAddress(publicKey: keys[1].publicKey, address: other.addresses[0])])
      node.start()
      try eventually("the connection") { caller.client.withLock { $0 != nil } }
      let client = try #require(caller.client.withLock { $0 })
      #expect(try await client.call("echo", [7]) == [7])
      await node.stop()
      await other.drain(timeoutMilliseconds: 0)
    }
    for loop in loops { await loop.shutdown() }
  }

  @Test func lostPeerIsReconnected() async throws {
    let loops = [TransportLoop(), TransportLoop()]
    var generator = SystemRandomNumberGenerator()
    let keys = [KeyPair(using: &generator), KeyPair(using: &generator)]
    let port = try ReservedPort()
    defer { withExtendedLifetime(port) {} }
    let address = PeerAddress(publicKey: keys[1].publicKey, address: port.tcp)
    let first = try await Node(loops[0], keys[0], peers: [address, address])
    first.start()
    try await eventually("a refused attempt") {
      let status = await first.keeper.status()[0]
      guard case .waiting(_, .connectFailed?) = status.state else { return false }
      #expect(status.description.contains("connection refused"))
      return true
    }
    #expect(await first.keeper.status().count == 1)
    for round in 1...3 {
      let second = try await Node(loops[1], keys[1], port: port.number, peers: [])
      try await eventually("the connection") { await isConnected(first) }
      #expect(await first.keeper.status()[0].connectionCount == round)
      await second.stop()
      try await eventually("its end") { await !isConnected(first) }
    }
    await first.stop()
    #expect(await first.keeper.status()[0].state == .stopped)
    for loop in loops { await loop.shutdown() }
  }

  /// A channel of its own on a connection, which greets.
  final class Greeter: ConnectionPart {
    static let key = PairKey("greeting")
    let heard: @Sendable ([UInt8]) -> Void
    var channel: MuxChannel?

    init(_ connection: Connection, heard: @escaping @Sendable ([UInt8]) -> Void) {
      self.heard = heard
      if connection.role == .initiator { open(connection) }
    }

    func open(_ connection: Connection) {
      channel = try? connection.mux.open(Self.key)
      if let channel { try? connection.mux.send([1, 2, 3], type: 0, on: channel) }
    }

    func answer(_ key: PairKey, on connection: Connection) -> Bool {
      guard key == Self.key else { return false }
      open(connection)
      return true
    }

    func owns(_ channel: MuxChannel) -> Bool { self.channel == channel }

    func handle(_ event: MuxEvent, on connection: Connection) {
      if case .message(_, _, let payload) = event { heard(Array(payload)) }
      if case .closed = event { channel = nil }
    }

    func closed(_ reason: TransportError) { channel = nil }
  }

  @Test func oneConnectionCarriesCallsInBothDirections() async throws {
    let loops = [TransportLoop(), TransportLoop()]
    var generator = SystemRandomNumberGenerator()
    let keys = [KeyPair(using: &generator), KeyPair(using: &generator)]
    let heard = Mutex<[[UInt8]]>([])
    let parts: MakeParts = { _, connection in
      [Greeter(connection) { bytes in heard.withLock { $0.append(bytes) } }]
    }
    let services = [TestService(), TestService()]
    let back = Mutex<RPCClient?>(nil)
    let far = try await RPCServer.start(
      on: loops[1], addresses: [.tcp(host: "127.0.0.1", port: 0)], keyPair: keys[1], service: services[1]
    ) { peer, connection in
      let (client, part) = RPCClient.share(connection, serverKey: peer.publicKey)
      back.withLock { $0 = client }
      return [part] + parts(peer, connection)
    }
    let near = try await RPCServer.start(
      on: loops[0], addresses: [.tcp(host: "127.0.0.1", port: 0)], keyPair: keys[0], service: services[0], parts: parts)
    let keeper = PeerKeeper(
      on: loops[0], keyPair: keys[0],
      peers: [PeerAddress(publicKey: keys[1].publicKey, address: far.addresses[0])])
    let forth = Mutex<RPCClient?>(nil)
    keeper.start { peer, connection in
      let (client, part) = RPCClient.share(connection, serverKey: peer.publicKey)
      forth.withLock { $0 = client }
      guard let router = near.session(with: peer, on: connection) as? ConnectionRouter else { return nil }
      return ConnectionRouter(router.parts + [part])
    }
    try eventually("both sides") { forth.withLock { $0 != nil } && back.withLock { $0 != nil } }
    for client in [forth.withLock { $0 }, back.withLock { $0 }] {
      let client = try #require(client)
      #expect(try await client.call("echo", [5]) == [5])
    }
    try eventually("both greetings") { heard.withLock { $0 } == [[1, 2, 3], [1, 2, 3]] }
    #expect(await far.connectionCount() == 1)
    // Draining waits for what was begun on either side.
    async let answer = forth.withLock { $0 }?.call("later", [7])
    try await eventually("the call") { () async in services[1].deferred.withLock { $0.count } == 1 }
    async let drained: Void = far.drain(timeoutMilliseconds: longTime)
    try await Task.sleep(for: .milliseconds(30))
    for call in services[1].deferred.withLock({ $0 }) { call.reply(.success([8])) }
    #expect(try await answer == [8])
    await drained
    await keeper.drain(timeoutMilliseconds: 0)
    await near.drain(timeoutMilliseconds: 0)
    for loop in loops { await loop.shutdown() }
  }
}
