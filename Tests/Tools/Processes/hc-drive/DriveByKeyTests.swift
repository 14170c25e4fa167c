import ByteCoding
import HypercoreCrypto
import Protomux
import TestSupport
import Testing
import Transport

/// Drives whose peers are found in a private DHT.
@Suite struct DriveByKeyTests {
  private final class Silence: ConnectionSession {
    func handle(_ event: MuxEvent, on connection: Connection) {}
    func closed(_ reason: TransportError) {}
  }

  @Test func peerThatConnectsAndSaysNothingIsLeftBehind() async throws {
    let (node, source) = (try DHTProcess(), Store())
    let key = try #require(source.drive("create", "drive").lines.first)
    try #require(source.run("hc-drive", ["put", "drive", "file"], input: Array("weights".utf8)).status == 0)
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
    try await eventually("both peers announce the drive") { () async throws in
      try source.run("dht-node", ["lookup", "--json", "--dht", node.address, key]).lines.count == 2
    }
    let name = KeyIdentifier.encode(keyPair.publicKey)
    func cat(_ options: [String]) throws -> Command.Result {
      try Store().run("hc-drive", ["cat", "--dht", node.address, key, "file"] + options)
    }
    let peers = ["--peer", "\(name)@\(listener.addresses[0])", "--peer", server.peer]
    // A named peer is waited for until the timeout, which also applies to the peer that answers: it grows until this
    // machine is fast enough for it.
    var named = try cat(["--timeout", "500ms"] + peers)
    for timeout in ["2s", "8s", "30s"] where named.status != 0 || !named.messages.contains("did not answer in time") {
      named = try cat(["--timeout", timeout] + peers)
    }
    for result in [try cat(["--timeout", "2m"]), named] {
      #expect(result.status == 0 && result.text == "weights", "\(result.messages)")
      #expect(result.messages.contains("\(name) did not answer in time"), "\(result.messages)")
    }
    await listener.drain(timeoutMilliseconds: 0)
    await loop.shutdown()
    try server.stop()
    try node.stop()
  }
}
