import CompactEncoding
import HypercoreCrypto
import ProtomuxRPC
import Synchronization
import TestSupport
import Testing

@testable import Transport

@Suite(.timeLimit(.minutes(5))) struct RPCTests {
  @Test func callsAreAnswered() async throws {
    let server = try await TestServer()
    var generator = SystemRandomNumberGenerator()
    let keyPair = KeyPair(using: &generator)
    let client = try await server.client(keyPair: keyPair)
    for count in [0, 1, 64, 100_000, 2 << 20] {
      let value = [UInt8](repeating: UInt8(truncatingIfNeeded: count), count: count)
      #expect(try await client.call("echo", value) == value)
    }
    #expect(try await client.call("large", []).count == 3 << 20)
    await #expect(throws: RPCError.unknownMethod("nope")) { try await client.call("nope", []) }
    await #expect(throws: RPCError.requestFailed(.init("no", code: "E", context: "c"))) {
      try await client.call("fail", [])
    }
    #expect(server.service.peers.withLock { $0 } == [keyPair.publicKey])
    #expect(await server.server.connectionCount() == 1)
    await server.stop()
  }

  @Test func theServerLearnsWhichCallsWereGivenUp() async throws {
    let server = try await TestServer()
    let client = try await server.client()
    client.call("later", [], timeoutMilliseconds: longTime) { _ in }
    await #expect(throws: RPCError.timeout(milliseconds: 1)) {
      try await client.call("later", [], timeoutMilliseconds: 1)
    }
    _ = try await client.call("echo", [])
    #expect(server.service.deferred.withLock { $0.map(\.isAbandoned) } == [false, true])
    client.close()
    try await server.waitUntilAllHaveLeft()
    #expect(server.service.deferred.withLock { $0.map(\.isAbandoned) } == [true, true])
    await server.stop()
  }

  @Test func pipelinedCallsArriveInBatches() async throws {
    let server = try await TestServer()
    let client = try await server.client()
    let count = 2_000
    let results = Mutex<[Int: [UInt8]]>([:])
    await withCheckedContinuation { continuation in
      client.call("echo", batch: (0..<count).map { [UInt8($0 & 255), UInt8($0 >> 8)] }, timeoutMilliseconds: longTime) {
        index, result in
        let done = results.withLock { results in
          results[index] = (try? result.get()) ?? []
          return results.count == count
        }
        if done { continuation.resume() }
      }
    }
    let all = results.withLock { $0 }
    #expect(all.allSatisfy { $0.value == [UInt8($0.key & 255), UInt8($0.key >> 8)] })
    let batches = server.service.batches.withLock { $0 }
    #expect(batches.reduce(0, +) == count)
    #expect(batches.count < count / 10, "\(batches.count) batches")
    await server.stop()
  }

  /// Together the answers are more than a connection may leave unread. Each is made when those before it were taken.
  @Test func largeAnswersWaitUntilTheClientReads() async throws {
    let server = try await TestServer()
    let (client, other) = (try await server.client(), try await server.client())
    let count = TransportSettings().maximumOutputByteCount / (1 << 20) + 6
    let results = Mutex<[Int: Bool]>([:])
    await withCheckedContinuation { continuation in
      client.call("one-by-one", batch: (0..<count).map { [UInt8($0)] }, timeoutMilliseconds: longTime) {
        index, result in
        let isWhole = (try? result.get()).map { $0.count == 1 + (1 << 20) && $0[0] == UInt8(index) } ?? false
        let isDone = results.withLock { results in
          results[index] = isWhole
          return results.count == count
        }
        if isDone { continuation.resume() }
      }
    }
    #expect(results.withLock { $0.values.allSatisfy(\.self) })
    #expect(try await other.call("echo", [1]) == [1])
    await server.stop()
  }

  @Test func deferredCallsAreAnsweredLater() async throws {
    let server = try await TestServer()
    let client = try await server.client()
    async let first = client.call("later", [1])
    async let second = client.call("later", [2])
    try await server.waitForDeferredCalls(2)
    let calls = server.service.deferred.withLock { $0 }
    #expect(try await client.call("echo", [3]) == [3])
    for call in calls { call.reply(.success([9] + call.request.value)) }
    #expect(try await first == [9, 1])
    #expect(try await second == [9, 2])
    await server.stop()
  }

  @Test func callsTimeOut() async throws {
    let server = try await TestServer()
    let client = try await server.client()
    await #expect(throws: RPCError.timeout(milliseconds: 30)) {
      try await client.call("later", [], timeoutMilliseconds: 30)
    }
    #expect(try await client.call("echo", [1]) == [1])
    await server.stop()
  }

  /// A caller that waits for an answer sends nothing, and neither does the server that works on it: neither side may
  /// take that for the end. Once nothing is owed, silence ends the connection as ever.
  @Test(arguments: [true, false]) func openCallsKeepTheConnectionOpen(atServer: Bool) async throws {
    let idleTime: UInt64 = 200
    var quiet = TransportSettings.patient
    quiet.keepAliveMilliseconds = 3_600_000
    var impatient = quiet
    impatient.idleTimeoutMilliseconds = idleTime
    let (own, other) = atServer ? (impatient, quiet) : (quiet, impatient)
    let server = try await TestServer { $0.transport = own }
    let closed = Mutex<TransportError?>(nil)
    let answer = Mutex<[UInt8]?>(nil)
    // The call leaves with the end of the handshake, so that the connection is never idle before it.
    _ = try await RPCClient.connect(
      on: server.loop, to: PeerAddress(publicKey: server.keyPair.publicKey, address: server.address),
      keyPair: .random(), settings: other, channel: RPCChannel(),
      onOpen: { client in
        client.call("later", [5], timeoutMilliseconds: nil) { result in answer.withLock { $0 = try? result.get() } }
      }, onClose: { reason in closed.withLock { $0 = reason } })
    try await server.waitForDeferredCalls()
    try await Task.sleep(for: .milliseconds(3 * idleTime))
    for call in server.service.deferred.withLock({ $0 }) { call.reply(.success([6])) }
    try eventually("the end of the idle connection") { closed.withLock { $0 } != nil }
    #expect(answer.withLock { $0 } == [6])
    #expect(closed.withLock { $0 } == (atServer ? .closedByPeer : .idleTimeout(milliseconds: idleTime)))
    await server.stop()
  }

  @Test func lostConnectionFailsItsCalls() async throws {
    let server = try await TestServer()
    let closed = Mutex<TransportError?>(nil)
    let client = try await server.client { reason in closed.withLock { $0 = reason } }
    async let call = client.call("later", [])
    try await server.waitForDeferredCalls()
    await server.server.drain(timeoutMilliseconds: 0)
    do {
      _ = try await call
      Issue.record("answered")
    } catch { #expect(error as? RPCError == .closed) }
    await #expect(throws: RPCError.closed) { try await client.call("echo", []) }
    #expect(closed.withLock { $0 } == .closedByPeer)
    // Replies after the end of the connection are harmless.
    await server.stop()
    for call in server.service.deferred.withLock({ $0 }) { call.reply(.success([])) }
    await #expect(throws: RPCError.closed) { try await client.call("echo", []) }
  }

  @Test func drainingAnswersOpenCalls() async throws {
    let port = try ReservedPort()
    defer { withExtendedLifetime(port) {} }
    let server = try await TestServer(addresses: [port.tcp])
    let client = try await server.client()
    let idle = try await server.client()
    async let call = client.call("later", [5])
    try await server.waitForDeferredCalls()
    async let drained: Void = server.server.drain(timeoutMilliseconds: longTime)
    // It has begun when those that wait for nothing are gone.
    try await eventually("the end of the idle caller") { (try? await idle.call("echo", [])) == nil }
    await #expect(throws: TransportError.self) { try await server.client() }
    await #expect(throws: RPCError.closed) { try await idle.call("echo", []) }
    for call in server.service.deferred.withLock({ $0 }) { call.reply(.success([6])) }
    #expect(try await call == [6])
    await drained
    #expect(await server.server.connectionCount() == 0)
    await server.stop()
  }

  @Test func endingClientWaitsForItsCalls() async throws {
    let server = try await TestServer()
    let client = try await server.client()
    async let call = client.call("later", [5])
    try await server.waitForDeferredCalls()
    client.end()
    await #expect(throws: RPCError.closed) { try await client.call("echo", []) }
    for call in server.service.deferred.withLock({ $0 }) { call.reply(.success([6])) }
    #expect(try await call == [6])
    try await server.waitUntilAllHaveLeft()
    await server.stop()
  }

  @Test func otherServersAreRefused() async throws {
    let server = try await TestServer()
    let other = KeyPair(seed: Fixed32()).publicKey
    await #expect(
      throws: TransportError.secureStream(
        .unexpectedRemoteKey(expected: other, found: server.keyPair.publicKey))
    ) {
      try await RPCClient.connect(
        on: server.loop, to: server.address, serverKey: other, keyPair: KeyPair(seed: Fixed32()), settings: .patient)
    }
    await server.stop()
  }

  @Test func peersCanBeRefused() async throws {
    var generator = SystemRandomNumberGenerator()
    let friend = KeyPair(using: &generator)
    let server = try await TestServer { settings in settings.admits = { $0.publicKey == friend.publicKey } }
    #expect(try await server.client(keyPair: friend).call("echo", [1]) == [1])
    // A stranger may get as far as a connection, but not to an answer.
    await #expect(throws: (any Error).self) {
      let client = try await server.client()
      _ = try await client.call("echo", [1])
    }
    #expect(server.service.peers.withLock { $0 } == [friend.publicKey])
    await server.stop()
  }

  @Test func secretsAreChecked() async throws {
    let secret = Fixed32 { $0.copyBytes(from: [UInt8](repeating: 3, count: 32)) }
    let server = try await TestServer { $0.capabilitySecret = secret }
    #expect(try await server.client(secret: secret).call("echo", [1]) == [1])
    for wrong in [nil, Fixed32()] as [Fixed32?] {
      let client = try await server.client(secret: wrong)
      await #expect(throws: RPCError.self) { try await client.call("echo", [1]) }
    }
    #expect(server.service.batches.withLock { $0.count } == 1)
    await server.stop()
  }

  @Test func unixSockets() async throws {
    let folder = TemporaryDirectory()
    defer { withExtendedLifetime(folder) {} }
    let path = folder.file("socket")
    let first = try await TestServer(addresses: [.unix(path: path), .tcp(host: "127.0.0.1", port: 0)])
    #expect(try await first.client().call("echo", [1]) == [1])
    await #expect(
      throws: TransportError.listenFailed(
        .unix(path: path), reason: "another server is already listening on this socket")
    ) {
      try await TestServer(addresses: [.unix(path: path)])
    }
    #expect(try await first.client().call("echo", [2]) == [2])
    await first.server.drain(timeoutMilliseconds: 0)
    await #expect(throws: TransportError.self) { try await first.client() }
    await first.stop()
    let second = try await TestServer(addresses: [.unix(path: path)])
    #expect(try await second.client().call("echo", [1]) == [1])
    await second.stop()
  }

  @Test func addressesRoundTrip() {
    for text in ["127.0.0.1:80", "[::1]:0", "host.example:65535", "unix:/run/a.sock", "unix:a"] {
      #expect(TransportAddress(text)?.description == text)
    }
    for text in ["", ":1", "host", "host:", "host:65536", "::1:5", "[::1:5", "unix:", "a:-1"] {
      #expect(TransportAddress(text) == nil, "\(text)")
    }
    #expect(TransportAddress("./a.sock") == .unix(path: "./a.sock"))
    #expect(TransportAddress("127.0.0.9:1")?.isLocal == true && TransportAddress("10.0.0.1:1")?.isLocal == false)
  }

  @Test func localAddressesAreRecognized() {
    for host in [
      "127.0.0.1", "127.255.0.9", "127.1", "2130706433", "::1", "0:0:0:0:0:0:0:1", "::ffff:127.0.0.1", "::ffff:7f00:1",
      "localhost",
    ] {
      #expect(TransportAddress.tcp(host: host, port: 1).isLocal, "\(host)")
    }
    for host in [
      "", "0.0.0.0", "::", "126.0.0.1", "128.0.0.1", "10.127.0.1", "::2", "::ffff:10.0.0.1", "fe80::1", "::127.0.0.1",
      "127.0.0.1.example", "127.example", "::ffff:127.example", "127.0.0.1 example", "localhost.example",
    ] {
      #expect(!TransportAddress.tcp(host: host, port: 1).isLocal, "\(host)")
    }
    // The address of a peer that disconnected before it could be read.
    #expect(!TransportAddress(nil).isLocal)
  }
}
