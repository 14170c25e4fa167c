import ByteCoding
import Corestore
import Hypercore
import HypercoreCrypto
import Protomux
import Replication
import TestSupport
import Testing
import Transport

/// A server of drives, and a peer whose data does not verify.
@Suite struct InvalidDataTests {
  /// Opens the log, and sends a head that its writer has not signed.
  private static func session(
    of key: Fixed32, in path: String, _ peer: Peer, _ connection: Connection
  ) throws
    -> ConnectionRouter
  {
    let store = try Corestore(directory: path)
    let replicator = StoreReplicator(store: store)
    replicator.activate(try store.get(key: key), policy: .none)
    replicator.onPeer = { stream, core, change in
      guard change == .opened, let channel = stream.peer(of: core)?.channel else { return }
      let root = TreeNode(index: 1, size: 8, hash: key)
      let head = Proof.Upgrade(start: 0, length: 2, nodes: [root], signature: nil)
      let message = DataMessage(request: 0, proof: Proof(fork: 0, upgrade: head))
      try? connection.mux.send(message.encoded(), type: MessageType.data.rawValue, on: channel)
    }
    return ConnectionRouter([ReplicationPart(replicator, on: connection, with: peer)])
  }

  @Test func serverTellsOfItAndGoesOn() async throws {
    let (source, other, loop) = (Store(), Store(), TransportLoop())
    let text = try #require(source.drive("create", "drive").lines.first)
    try #require(source.run("hc-drive", ["put", "drive", "file"], input: Array("weights".utf8)).status == 0)
    try #require(other.log("create", "log").status == 0)
    let server = try DriveServer(source)
    let (key, address) = (try KeyIdentifier.decode(text), try #require(PeerAddress(server.peer)))
    Connector.dial(address, on: loop, keyPair: .random(), settings: TransportSettings()) { [path = other.path] in
      try? Self.session(of: key, in: path, $0, $1)
    } onFailure: { _ in
    }
    try server.process.wait { _, errors in errors.contains("a peer sent invalid data for drive") }
    #expect(
      try other.drive("cat", text, "file", "-s", "copy", "--timeout", "2m", "--peer", server.peer).text == "weights")
    await loop.shutdown()
    try server.stop()
  }
}
