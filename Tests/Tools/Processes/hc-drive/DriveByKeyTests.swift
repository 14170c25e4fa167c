import ByteCoding
import Glibc
import HypercoreCrypto
import Protomux
import TestSupport
import Testing
import Transport

/// Drives whose peers are found in a private DHT.
@Suite(.timeLimit(.minutes(3))) struct DriveByKeyTests {
  private let node: DHTProcess

  init() throws { node = try DHTProcess() }

  /// Makes a drive with one file, and returns its key.
  private func publish(in store: Store) throws -> String {
    let key = try #require(store.drive("create", "drive").lines.first)
    try #require(store.run("hc-drive", ["put", "drive", "file"], input: Array("weights".utf8)).status == 0)
    return key
  }

  private func register(_ key: String, at server: Server) throws {
    let entry = #"{"name":"me/tiny","type":"text","driveKey":"\#(key)"}"#
    try #require(rpcCall(["--server", server.name, "put-entry", entry]).status == 0)
  }

  private func waitForPeers(_ count: Int, of key: String) throws {
    var found = 0
    for _ in 0..<300 {
      found = try dhtNode(["lookup", "--json", "--dht", node.address, key]).lines.count
      if found == count { break }
      usleep(50_000)
    }
    try #require(found == count)
  }

  private func cat(_ drive: String, in store: Store = Store(), _ options: String...) throws -> Command.Result {
    try store.run("hc-drive", ["cat", "--dht", node.address, drive, "file"] + options)
  }

  @Test func keyOfADriveIsEnough() throws {
    let (source, copy) = (Store(), Store())
    let key = try publish(in: source)
    let early = try cat(key, in: copy)
    #expect(early.status == 3 && early.messages.contains("no peer announces the drive"), "\(early.messages)")
    #expect(try cat(key, in: source).messages.isEmpty)

    let server = try DriveServer(source, "--dht", node.address)
    try waitForPeers(1, of: key)
    #expect(try cat(key, in: copy).text == "weights")
    try server.stop()
    try waitForPeers(0, of: key)
    let stored = try cat(key, in: copy)
    #expect(stored.text == "weights" && stored.messages.contains("which is stored here"), "\(stored.messages)")
    try node.stop()
  }

  /// The node of the registry connects first, and has nothing of the drive.
  @Test func modelComesFromThePeerThatAnnouncesItsDrive() throws {
    let source = Store()
    let key = try publish(in: source)
    let registry = try Server(.withRegistry())
    try register(key, at: registry)
    let server = try DriveServer(source, "--dht", node.address)
    try waitForPeers(1, of: key)
    server.process.signal(SIGSTOP)
    let reader = Store()
    let running = try reader.command(
      "hc-drive", ["cat", "--dht", node.address, "--peer", registry.name, "model:me/tiny", "file"]
    ).start()
    usleep(1_500_000)
    server.process.signal(SIGCONT)
    let result = try withExtendedLifetime(reader) { try running.finish() }
    #expect(result.text == "weights", "\(result.messages)")
    try server.stop()
    try registry.stop()
    try node.stop()
  }

  @Test func announcementOfADeadPeerDoesNoHarm() throws {
    let (source, mirror) = (Store(), Store())
    let key = try publish(in: source)
    let first = try DriveServer(source, "--dht", node.address)
    try waitForPeers(1, of: key)
    #expect(try cat(key, in: mirror).status == 0)
    let second = try DriveServer(mirror, "--dht", node.address)
    try waitForPeers(2, of: key)
    first.process.signal(SIGKILL)
    _ = try first.process.finish()
    let result = try cat(key)
    #expect(result.status == 0 && result.text == "weights", "\(result.messages)")
    try second.stop()
    try node.stop()
  }

  @Test func nodeAnnouncesADriveWhileAnEntryNamesIt() throws {
    let store = try Store.withRegistry()
    let server = try Server(store, ["--drives", "--dht", node.address])
    let key = try publish(in: store)
    #expect(try cat(key).status == 3)
    try register(key, at: server)
    try waitForPeers(1, of: key)
    #expect(try cat(key).text == "weights")
    #expect(try rpcCall(["--server", server.name, "delete-entry", #"{"name":"me/tiny"}"#]).status == 0)
    try waitForPeers(0, of: key)
    try server.stop()
    try node.stop()
  }

  private final class Silence: ConnectionSession {
    func handle(_ event: MuxEvent, on connection: Connection) {}
    func closed(_ reason: TransportError) {}
  }

  @Test func peerThatConnectsAndSaysNothingIsLeftBehind() async throws {
    let source = Store()
    let key = try publish(in: source)
    let server = try DriveServer(source, "--dht", node.address)
    let (loop, keyPair, topic) = (TransportLoop(), KeyPair.random(), try discoveryKey(of: KeyIdentifier.decode(key)))
    let dht = try DHTEndpoint(on: loop, nodes: [#require(DatagramSocket.Address(node.address))], isServing: true)
    loop.dht = dht
    let listener = try await Transport.Listener.start(
      on: loop, addresses: [.tcp(host: "127.0.0.1", port: 0)], keyPair: keyPair
    ) {
      _, _ in Silence()
    }
    listener.listen(through: dht) { _ in }
    loop.execute { dht.join(topic, as: keyPair, onPeer: { _ in }) }
    try waitForPeers(2, of: key)
    let name = KeyIdentifier.encode(keyPair.publicKey)
    for result in [
      try cat(key),
      try cat(key, "--timeout", "3s", "--peer", "\(name)@\(listener.addresses[0])", "--peer", server.peer),
    ] {
      #expect(result.status == 0 && result.text == "weights", "\(result.messages)")
      #expect(result.messages.contains("\(name) did not answer in time"), "\(result.messages)")
    }
    await listener.drain(timeoutMilliseconds: 0)
    await loop.shutdown()
    try server.stop()
    try node.stop()
  }
}
