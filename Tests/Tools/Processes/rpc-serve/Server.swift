import CompactEncoding
import Glibc
import HypercoreCrypto
import JSON
import ProtomuxRPC
import Registry
import TestSupport
import Testing
import Transport

/// A running `rpc-serve`, which ends no later than the last reference to it.
final class Server {
  let store: Store
  let process: RunningCommand
  let key: Fixed32
  let addresses: [TransportAddress]

  static let loop = TransportLoop()

  /// Starts a server on a loopback port, or where the arguments say, and waits until it accepts connections. The
  /// ``Tester`` may write there.
  convenience init(_ store: Store, _ arguments: [String] = []) throws {
    let listen = arguments.contains("--listen") ? [] : ["--listen", "127.0.0.1:0"]
    try self.init(store, running: store.command("rpc-serve", listen + Tester.options + arguments))
  }

  init(_ store: Store, running command: Command) throws {
    self.store = store
    process = try command.start()
    let expected = max(1, command.arguments.count { $0 == "--listen" })
    try process.wait { _, errors in Server.servers(errors).count == expected }
    let servers = Server.servers(String(decoding: process.errors, as: UTF8.self))
    key = try KeyIdentifier.decode(try #require(servers.first?.key))
    addresses = servers.compactMap { TransportAddress($0.address) }
  }

  private static func servers(_ errors: String) -> [(key: String, address: String)] {
    errors.split(separator: "\n").compactMap { line in
      let json = line.hasPrefix("{") ? try? JSON(parsing: line) : nil
      let server = json?["server"]?.string ?? (line.hasPrefix("listening ") ? String(line.dropFirst(10)) : "")
      let parts = server.split(separator: "@", maxSplits: 1).map(String.init)
      return parts.count == 2 ? (parts[0], parts[1]) : nil
    }
  }

  /// The server's name for callers and peers.
  var name: String { "\(PeerAddress(publicKey: key, address: addresses[0]))" }

  /// The messages without timestamps, except for the addresses.
  var messages: [String] {
    timedMessages.map { $0.first?.isNumber == true ? String($0.drop { $0 != " " }.dropFirst()) : $0 }
  }

  /// The messages, except for the addresses.
  var timedMessages: [String] {
    String(decoding: process.errors, as: UTF8.self).split(separator: "\n").map(String.init)
      .filter { !$0.hasPrefix("listening ") }
  }

  /// Waits until the server has written this text to standard error.
  func waitForMessage(_ text: String) async throws { try process.wait { _, errors in errors.contains(text) } }

  /// Connects to one of the server's addresses.
  func client(_ keyPair: KeyPair = Tester.keyPair, at index: Int = 0) async throws -> RPCClient {
    try await RPCClient.connect(to: addresses[index], serverKey: key, keyPair: keyPair)
  }

  /// Stops the server as an operator does, and checks its exit status.
  func stop(expecting status: Int32 = 0) throws {
    process.signal(SIGTERM)
    let result = try process.finish()
    #expect(result.status == status, "\(result.messages)")
  }

  /// Expects that the server answers and stops without an error, and that its store is sound.
  func expectSound() async throws {
    let client = try await client()
    #expect(try await client.status().writable)
    client.close()
    try stop()
    let verified = try store.log("verify")
    #expect(verified.status == 0, "\(verified.messages)")
  }
}

extension Store {
  static func withRegistry(_ options: String...) throws -> Store {
    let store = Store()
    let result = try store.run("registry-admin", ["init"] + options)
    if result.status != 0 { throw CommandError("registry-admin init: \(result.messages)") }
    return store
  }
}

/// Connections and calls that a slow machine does not end.
extension RPCClient {
  private static let longTime: UInt64 = 120_000

  static func connect(
    to address: TransportAddress, serverKey: Fixed32, keyPair: KeyPair = Tester.keyPair
  ) async throws -> RPCClient {
    var settings = TransportSettings()
    (settings.connectTimeoutMilliseconds, settings.handshakeTimeoutMilliseconds) = (longTime, longTime)
    return try await connect(on: Server.loop, to: address, serverKey: serverKey, keyPair: keyPair, settings: settings)
  }

  func call(_ method: String, _ value: [UInt8]) async throws(RPCError) -> [UInt8] {
    try await call(method, value, timeoutMilliseconds: Self.longTime)
  }

  /// Makes a call without waiting for its answer. Unlike with `async let`, calls leave in the order of the test.
  func begin(_ method: String, _ value: [UInt8] = []) -> Task<[UInt8], any Error> {
    let (results, feed) = AsyncStream.makeStream(of: Result<[UInt8], RPCError>.self)
    call(method, value, timeoutMilliseconds: Self.longTime) { feed.yield($0) }
    return Task {
      for await result in results { return try result.get() }
      throw CancellationError()
    }
  }

  func put(_ entry: Entry) async throws { _ = try await call("put-entry", entry.encoded()) }

  func get(_ name: String) async throws -> Entry? {
    try EntryResult(decoding: await call("get-entry", EntryName(name).encoded())).entry
  }

  func status() async throws -> Status { try Status(decoding: await call("status", [])) }
}

extension Entry {
  static func named(_ name: String, description: String? = nil) -> Entry {
    Entry(
      name: name, driveKey: Blake2b.hash(Array(name.utf8)), type: "text",
      description: description, owner: "somebody")
  }
}

/// A plain blocking socket, for peers that break the protocol.
final class PeerSocket {
  private let descriptor: Int32

  init(_ address: TransportAddress) throws {
    guard case .tcp(_, let port) = address else { throw CommandError("\(address) is no port") }
    descriptor = try connectToLoopback(port: port, timeoutSeconds: 120)
  }

  deinit { close(descriptor) }

  /// Writes until all bytes are sent or the other side closes.
  func write(_ bytes: [UInt8]) {
    var rest = bytes[...]
    while !rest.isEmpty {
      let count = rest.withUnsafeBytes { send(descriptor, $0.baseAddress, $0.count, Int32(MSG_NOSIGNAL)) }
      if count < 0, errno == EINTR { continue }
      if count <= 0 { return }
      rest = rest.dropFirst(count)
    }
  }

  /// The available bytes; empty when the other side has closed, nil after a long silence.
  func read() -> [UInt8]? {
    var bytes = [UInt8](repeating: 0, count: 65_536)
    let count = recv(descriptor, &bytes, bytes.count, 0)
    if count < 0, errno == EINTR { return read() }
    if count < 0 { return errno == EAGAIN ? nil : [] }
    return Array(bytes[..<count])
  }

  /// Waits until the other side closes; false after a long silence.
  func waitForEnd() -> Bool {
    while let bytes = read() { if bytes.isEmpty { return true } }
    return false
  }
}
