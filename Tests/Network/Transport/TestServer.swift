import CompactEncoding
import Glibc
import HypercoreCrypto
import Logging
import ProtomuxRPC
import Synchronization
import TestSupport
import Testing

@testable import Transport

/// A service for tests, with methods named after their effect.
final class TestService: RPCService {
  let batches = Mutex<[Int]>([])
  let deferred = Mutex<[RPCCall]>([])
  let peers = Mutex<Set<Fixed32>>([])

  func respond(to calls: [RPCCall]) -> [RPCOutcome] {
    batches.withLock { $0.append(calls.count) }
    var hasAnswered = false
    return calls.map { call in
      peers.withLock { _ = $0.insert(call.peer.publicKey) }
      switch call.request.method {
      case "echo": return .value(call.request.value)
      case "fail": return .failure(.requestFailed(.init("no", code: "E", context: "c")))
      case "later":
        deferred.withLock { $0.append(call) }
        return .deferred
      case "one-by-one":
        guard !hasAnswered else {
          call.postpone()
          return .deferred
        }
        hasAnswered = true
        return .value(call.request.value + [UInt8](repeating: 7, count: 1 << 20))
      case "large": return .value([UInt8](repeating: 7, count: 3 << 20))
      default: return .failure(.unknownMethod(call.request.method))
      }
    }
  }
}

/// A time limit that is not meant to be reached. It is longer than a test waits, so it never ends what a test expects to
/// end for another reason.
let longTime: UInt64 = 240_000

extension TransportSettings {
  /// Settings with which a slow machine ends no connection.
  static var patient: TransportSettings {
    var settings = TransportSettings()
    settings.connectTimeoutMilliseconds = longTime
    settings.handshakeTimeoutMilliseconds = longTime
    settings.idleTimeoutMilliseconds = longTime
    return settings
  }
}

extension RPCClient {
  /// A call that a slow machine does not end.
  func call(_ method: String, _ value: [UInt8]) async throws(RPCError) -> [UInt8] {
    try await call(method, value, timeoutMilliseconds: longTime)
  }
}

/// A server on a port of this machine, and what is needed to talk to it.
struct TestServer {
  let loop = TransportLoop()
  let keyPair: KeyPair
  let service = TestService()
  let server: RPCServer

  init(
    addresses: [TransportAddress] = [.tcp(host: "127.0.0.1", port: 0)], keyPair: KeyPair? = nil,
    _ change: (inout RPCServerSettings) -> Void = { _ in }
  ) async throws {
    var generator = SystemRandomNumberGenerator()
    self.keyPair = keyPair ?? KeyPair(using: &generator)
    var settings = RPCServerSettings(publicKey: self.keyPair.publicKey)
    settings.transport = .patient
    change(&settings)
    server = try await RPCServer.start(
      on: loop, addresses: addresses, keyPair: self.keyPair, service: service, settings: settings)
  }

  var address: TransportAddress { server.addresses[0] }

  var port: Int { if case .tcp(_, let port) = address { port } else { 0 } }

  func client(
    keyPair: KeyPair? = nil, secret: Fixed32? = nil, settings: TransportSettings = .patient,
    onClose: (@Sendable (TransportError) -> Void)? = nil
  ) async throws -> RPCClient {
    var generator = SystemRandomNumberGenerator()
    return try await RPCClient.connect(
      on: loop, to: address, serverKey: self.keyPair.publicKey, keyPair: keyPair ?? KeyPair(using: &generator),
      settings: settings, capabilitySecret: secret, onClose: onClose)
  }

  /// Waits until so many calls of `later` have arrived.
  func waitForDeferredCalls(_ count: Int = 1) async throws {
    try await eventually("\(count) deferred calls") { () async in service.deferred.withLock { $0.count } >= count }
  }

  func waitUntilAllHaveLeft() async throws {
    try await eventually("the end of all connections") { await server.connectionCount() == 0 }
  }

  func stop() async {
    await server.drain(timeoutMilliseconds: 0)
    await loop.shutdown()
  }
}

/// A plain blocking socket, for peers that do not play by the rules.
final class RawSocket {
  let descriptor: Int32

  init(port: Int) throws { descriptor = try connectToLoopback(port: port, timeoutSeconds: 120) }

  deinit { close(descriptor) }

  /// Writes; false when the other side is gone.
  @discardableResult
  func write(_ bytes: [UInt8]) -> Bool {
    var offset = 0
    while offset < bytes.count {
      let count = bytes.withUnsafeBytes {
        send(descriptor, $0.baseAddress.unsafelyUnwrapped + offset, bytes.count - offset, Int32(MSG_NOSIGNAL))
      }
      if count < 0, errno == EINTR { continue }
      if count <= 0 { return false }
      offset += count
    }
    return true
  }

  /// Up to `count` bytes; empty when the other side closed, nil after a long silence.
  func read(_ count: Int = 65_536) -> [UInt8]? {
    var bytes = [UInt8](repeating: 0, count: count)
    let result = recv(descriptor, &bytes, count, 0)
    if result < 0, errno == EINTR { return read(count) }
    if result < 0 { return errno == EAGAIN ? nil : [] }
    return Array(bytes[..<result])
  }

  /// Waits until the other side closes; false after a long silence.
  func waitForEnd() -> Bool {
    while let bytes = read() { if bytes.isEmpty { return true } }
    return false
  }
}

extension ReservedPort {
  var tcp: TransportAddress { .tcp(host: "127.0.0.1", port: number) }
}
