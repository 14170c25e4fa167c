import CompactEncoding
import Glibc
import HypercoreCrypto
import Protomux
import ProtomuxRPC
import Synchronization
import TestSupport
import Testing

@testable import Transport

@Suite(.timeLimit(.minutes(5))) struct HostilePeerTests {
  /// The server still answers a well-behaved caller.
  func expectAlive(_ server: TestServer) async throws {
    #expect(try await server.client().call("echo", [1]) == [1])
    await server.stop()
  }

  /// The same for a server with a time limit so short that a well-behaved caller may miss it.
  func expectAlive(impatient server: TestServer) async throws {
    try await eventually("an answer") { (try? await server.client().call("echo", [1])) == [1] }
    await server.stop()
  }

  /// Speaks the handshake and gives the stream, as a client whose further bytes are up to the test.
  func handshake(_ socket: RawSocket, _ server: TestServer) throws -> SecureStream {
    var generator = SystemRandomNumberGenerator()
    var stream = SecureStream(
      role: .initiator, keyPair: KeyPair(using: &generator), expectedRemote: server.keyPair.publicKey,
      using: &generator)
    while !stream.isOpen {
      socket.write(stream.takeOutput())
      guard let bytes = socket.read(), !bytes.isEmpty else { throw TransportError.closedByPeer }
      stream.receive(bytes)
      _ = try stream.next()
    }
    return stream
  }

  @Test func silentPeersAreDropped() async throws {
    let server = try await TestServer { $0.transport.handshakeTimeoutMilliseconds = 100 }
    let socket = try RawSocket(port: server.port)
    #expect(socket.waitForEnd())
    try await expectAlive(impatient: server)
  }

  @Test func unfinishedHandshakeIsDropped() async throws {
    let server = try await TestServer { $0.transport.handshakeTimeoutMilliseconds = 150 }
    try eventually("a first message that is in time") {
      var generator = SystemRandomNumberGenerator()
      var stream = SecureStream(role: .initiator, keyPair: KeyPair(seed: Fixed32()), using: &generator)
      let socket = try RawSocket(port: server.port)
      socket.write(stream.takeOutput())
      guard socket.read()?.isEmpty == false else { return false }
      // One byte at a time does not buy more time.
      for _ in 0..<20 where socket.write([0x40]) { usleep(20_000) }
      #expect(socket.waitForEnd())
      return true
    }
    try await expectAlive(impatient: server)
  }

  @Test func garbageIsRefused() async throws {
    let server = try await TestServer()
    var generator = SeededGenerator(seed: 11)
    for count in [3, 35, 1_000, 100_000] {
      let socket = try RawSocket(port: server.port)
      socket.write([32, 0, 0] + generator.bytes(32) + generator.bytes(count))
      #expect(socket.waitForEnd(), "\(count) bytes")
    }
    let http = try RawSocket(port: server.port)
    http.write(Array("GET / HTTP/1.1\r\n\r\n".utf8))
    #expect(http.waitForEnd())
    try await expectAlive(server)
  }

  @Test func hugeFramesAreRefused() async throws {
    let server = try await TestServer { $0.transport.maximumFrameByteCount = 100_000 }
    let early = try RawSocket(port: server.port)
    early.write([0xff, 0xff, 0xff])
    #expect(early.waitForEnd())
    let late = try RawSocket(port: server.port)
    _ = try handshake(late, server)
    late.write([0xff, 0xff, 0xff])
    #expect(late.waitForEnd())
    try await expectAlive(server)
  }

  @Test func abortedHandshakesDoNoHarm() async throws {
    let server = try await TestServer()
    for _ in 0..<20 {
      let socket = try RawSocket(port: server.port)
      socket.write([32, 0, 0, 1, 2])
    }
    try await expectAlive(server)
  }

  @Test func malformedFramesEndTheConnection() async throws {
    let server = try await TestServer()
    for frame in [[0, 1, 9, 1, 120, 0], [0, 2, 1], [0, 0, 1, 200], [0xff], [0, 0, 0, 1, 0]] as [[UInt8]] {
      let socket = try RawSocket(port: server.port)
      var stream = try handshake(socket, server)
      try stream.send(frame)
      socket.write(stream.takeOutput())
      #expect(socket.waitForEnd(), "\(frame)")
    }
    try await expectAlive(server)
  }

  @Test func unknownProtocolsAreRejected() async throws {
    let server = try await TestServer()
    let socket = try RawSocket(port: server.port)
    var stream = try handshake(socket, server)
    var mux = Protomux()
    let channel = try mux.open(PairKey("hypercore/alpha", [UInt8](repeating: 1, count: 32)))
    mux.drainFrames { try? stream.send($0) }
    socket.write(stream.takeOutput())
    var closed = false
    while !closed, let bytes = socket.read(), !bytes.isEmpty {
      stream.receive(bytes)
      while let message = try stream.next() { try mux.receive(message) }
      while let event = mux.nextEvent() { closed = closed || event == .closed(channel, isRemote: true) }
    }
    #expect(closed)
    try await expectAlive(server)
  }

  @Test func idlePeersAreDropped() async throws {
    let server = try await TestServer { $0.transport.idleTimeoutMilliseconds = 300 }
    var settings = TransportSettings.patient
    settings.keepAliveMilliseconds = 20
    // A peer that keeps the connection alive stays, unless the machine holds it up.
    try await eventually("a lively peer outlasts a silent one") {
      guard let client = try? await server.client(settings: settings) else { return false }
      // One that came later and says nothing goes first.
      let socket = try RawSocket(port: server.port)
      var stream = try handshake(socket, server)
      socket.write(stream.takeOutput())
      try #require(socket.waitForEnd())
      return (try? await client.call("echo", [1])) == [1]
    }
    try await expectAlive(impatient: server)
  }

  /// Asks for much and reads nothing: the server stops reading, keeps its memory, and drops the peer in the end.
  @Test func peerThatDoesNotReadIsDropped() async throws {
    let server = try await TestServer { $0.transport.idleTimeoutMilliseconds = 500 }
    let socket = try RawSocket(port: server.port)
    var stream = try handshake(socket, server)
    var mux = Protomux()
    var endpoint = RPCEndpoint(
      channel: try mux.open(PairKey(ProtomuxRPC.protocolName, server.keyPair.publicKey.bytes)))
    var takenCount: Int { server.service.batches.withLock { $0.reduce(0, +) } }
    for count in 1...40 {
      _ = try endpoint.call("large", [], on: &mux)
      mux.drainFrames { try? stream.send($0) }
      socket.write(stream.takeOutput())
      // One by one, since the server answers all calls that it reads at once.
      try await eventually("the call is taken, or the peer dropped") {
        await server.server.connectionCount() == 0 || takenCount == count
      }
    }
    #expect(takenCount < 20)
    try await server.waitUntilAllHaveLeft()
    try await expectAlive(impatient: server)
  }

  @Test func connectionsAreLimited() async throws {
    let server = try await TestServer { settings in
      settings.transport.maximumConnectionCount = 5
      settings.transport.maximumHandshakeCount = 3
    }
    let silent = try (0..<6).map { _ in try RawSocket(port: server.port) }
    func refusedCount() -> Int {
      silent.count { socket in
        var byte: UInt8 = 0
        return recv(socket.descriptor, &byte, 1, Int32(MSG_DONTWAIT)) == 0
      }
    }
    try eventually("three refusals") { refusedCount() >= 3 }
    #expect(await server.server.connectionCount() == 3)
    #expect(refusedCount() == 3)
    withExtendedLifetime(silent) {}
    await server.stop()
  }

  @Test func missingServerIsReported() async throws {
    let (loop, key) = (TransportLoop(), KeyPair.random())
    let (port, folder) = (try ReservedPort(), TemporaryDirectory())
    defer { withExtendedLifetime(port) {} }
    // The system refuses these names without asking a name server.
    for address in [
      port.tcp, .unix(path: folder.file("missing/socket")), .tcp(host: "no such host.invalid", port: 1),
      .tcp(host: "127.0.0..256", port: 1),
    ] {
      do {
        _ = try await RPCClient.connect(on: loop, to: address, serverKey: key.publicKey, keyPair: key)
        Issue.record("connected to \(address)")
      } catch {
        guard case .connectFailed(address, let reason) = error else {
          Issue.record("\(error)")
          continue
        }
        #expect(!reason.isEmpty)
      }
    }
    await loop.shutdown()
  }

  @Test func silentServerIsReported() async throws {
    let port = try ReservedPort()
    defer { withExtendedLifetime(port) {} }
    #expect(listen(port.descriptor, 5) == 0)
    let loop = TransportLoop()
    var settings = TransportSettings.patient
    settings.handshakeTimeoutMilliseconds = 100
    let keyPair = KeyPair(seed: Fixed32())
    await #expect(throws: TransportError.handshakeTimeout(milliseconds: 100)) {
      try await RPCClient.connect(
        on: loop, to: port.tcp, serverKey: keyPair.publicKey, keyPair: keyPair,
        settings: settings)
    }
    await loop.shutdown()
  }
}
