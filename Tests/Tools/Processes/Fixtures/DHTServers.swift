import ByteCoding
import DHTRPC
import Glibc
import HyperDHT
import HypercoreCrypto
import Synchronization
import TestSupport
import Testing
import Transport

/// Runs `dht-node` without the user's settings.
func dhtNode(_ arguments: [String], environment: [String: String] = [:]) throws -> Command.Result {
  let variables = callerEnvironment.merging(environment) { $1 }
  return try Command(Command.tool("dht-node"), arguments, environment: variables).run()
}

func dhtNode(_ arguments: String..., environment: [String: String] = [:]) throws -> Command.Result {
  try dhtNode(arguments, environment: environment)
}

/// `dht-node run` in its own process.
final class DHTProcess {
  let process: RunningCommand
  let address: String
  var port: String { String(address.split(separator: ":")[1]) }

  /// Starts a node, and waits until it has looked for others.
  init(_ arguments: String..., port: String = "0", host: String = "127.0.0.1") throws {
    // Readiness is a line feed on standard output.
    let script = #"exec "$0" run --ready-fd 3 "$@" 3>&1"#
    process = try Command(
      "/bin/sh", ["-c", script, Command.tool("dht-node"), "--listen", "\(host):\(port)"] + arguments,
      environment: callerEnvironment
    ).start()
    try process.wait { output, messages in output == "\n" && messages.contains("\n") }
    let line = String(decoding: process.errors, as: UTF8.self).split(separator: "\n").first ?? ""
    try #require(line.hasPrefix("listening \(host):"), "\(line)")
    address = String(line.dropFirst(10))
  }

  func stop(_ signal: Int32 = SIGTERM) throws {
    process.signal(signal)
    #expect(try process.finish().status == 0)
  }
}

/// A UDP port on loopback at which nothing answers.
func silentPort() throws -> DatagramSocket {
  try DatagramSocket(on: Server.loop, address: .init(host: IPv4Address(bits: 0x7f00_0001), port: 0))
}

/// A server of this process, which announces its key.
struct Announcer {
  let key: Fixed32
  private let loop = TransportLoop()
  private let socket: DatagramSocket

  /// Starts a server, and waits until the nodes of the DHT know it.
  init(dht: String) async throws {
    let loopback = IPv4Address(bits: 0x7f00_0001)
    let port = try #require(dht.split(separator: ":").last.flatMap { UInt16($0) })
    var generator = SystemRandomNumberGenerator()
    let keyPair = KeyPair(using: &generator)
    key = keyPair.publicKey
    let socket = try DatagramSocket(on: loop, address: .init(host: loopback, port: 0))
    self.socket = socket
    let isAnnounced = Mutex(false)
    try await socket.start {
      var settings = HyperSettings(dht: DHTSettings(serverPort: socket.address.port))
      settings.dht.bootstrapNodes = [DHTAddress(host: loopback, port: port)]
      settings.dht.hasClientSocket = false
      settings.localHosts = [loopback]
      let node = HyperNode(settings, generator: SystemRandomNumberGenerator(), now: DatagramSocket.now)
      node.start(now: DatagramSocket.now)
      node.listen(keyPair, now: DatagramSocket.now) { _ in false }
      return .init(
        receive: { node.receive($0, from: $1, on: .server, now: DatagramSocket.now) },
        advance: {
          node.advance(to: DatagramSocket.now)
          while let event = node.nextEvent() { if case .announced = event { isAnnounced.withLock { $0 = true } } }
          for datagram in node.takeDatagrams() {
            datagram.bytes.withUnsafeBytes { _ = socket.send($0, to: datagram.to) }
          }
          return node.nextDeadline
        })
    }
    try await eventually("the announcement") { () async in isAnnounced.withLock { $0 } }
  }

  func stop() async {
    await socket.close()
    await loop.shutdown()
  }
}

/// Announces a new key under a topic, and returns it.
func announce(_ topic: Fixed32, through relay: DHTAddress, dht: String) async throws -> Fixed32 {
  let loop = TransportLoop()
  let port = try #require(dht.split(separator: ":").last.flatMap { UInt16($0) })
  var generator = SystemRandomNumberGenerator()
  let keyPair = KeyPair(using: &generator)
  let socket = try DatagramSocket(on: loop, address: .init(host: relay.host, port: 0))
  let isAnnounced = Mutex<Bool?>(nil)
  try await socket.start {
    var settings = DHTSettings(serverPort: socket.address.port)
    settings.bootstrapNodes = [DHTAddress(host: relay.host, port: port)]
    settings.hasClientSocket = false
    var node = DHTNode(settings, generator: SystemRandomNumberGenerator(), now: DatagramSocket.now)
    node.query(DHTCommand(.lookup), target: topic, now: DatagramSocket.now)
    return .init(
      receive: { _ = node.receive($0.array, from: $1, on: .server, now: DatagramSocket.now) },
      advance: {
        node.advance(to: DatagramSocket.now)
        for event in node.takeEvents() {
          if case .queryEnded(_, .success(let found)) = event {
            node.commit(DHTCommand(.announce), target: topic, to: found.closest, now: DatagramSocket.now) { reply in
              guard let id = reply.id, let token = reply.message.token else { return nil }
              let peer = PeerRecord(publicKey: keyPair.publicKey, relayAddresses: [relay])
              return AnnounceSignable(target: topic, nodeID: id, token: token).message(peer: peer, keyPair: keyPair)
                .encoded()
            }
          } else if case .commitEnded(_, let result) = event {
            isAnnounced.withLock { $0 = (try? result.get()) != nil }
          }
        }
        for datagram in node.takeDatagrams() {
          datagram.bytes.withUnsafeBytes { _ = socket.send($0, to: datagram.to) }
        }
        return node.nextDeadline
      })
  }
  try await eventually("the announcement") { () async in isAnnounced.withLock { $0 } != nil }
  #expect(isAnnounced.withLock { $0 } == true)
  await socket.close()
  await loop.shutdown()
  return keyPair.publicKey
}
