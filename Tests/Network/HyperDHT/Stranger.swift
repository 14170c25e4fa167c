import ByteCoding
import DHTRPC
import HyperDHT
import HypercoreCrypto
import TestSupport

/// A host that sends single datagrams to one node, and sees what the node sends in turn.
struct Stranger {
  let node: HyperNode
  var address: DHTAddress
  var now: UInt64 = 1000

  /// The address of the node.
  static let home = Stranger.address("60.0.0.1:49737")

  /// A node that has an id, unless `change` takes its address away.
  static func node(change: (inout HyperSettings) -> Void = { _ in }) -> HyperNode {
    var dht = DHTSettings(serverPort: home.port)
    dht.publicAddress = home
    dht.isPersistent = true
    var settings = HyperSettings(dht: dht)
    change(&settings)
    return HyperNode(settings, generator: SeededGenerator(seed: 1), now: 0)
  }

  static func address(_ text: String) -> DHTAddress {
    guard let address = DHTAddress(text) else { preconditionFailure("no address: \(text)") }
    return address
  }

  init(_ node: HyperNode, at address: String = "70.0.0.1:1000") {
    self.node = node
    self.address = Stranger.address(address)
  }

  /// The datagrams that the node sends after a request.
  func send(
    _ command: PeerCommand, target: Fixed32, value: [UInt8]? = nil, token: Fixed32? = nil, transaction: UInt16 = 7
  ) -> [DHTDatagram] {
    let request = DHTRequest(
      transaction: transaction, to: Self.home, token: token, command: DHTCommand(command), target: target, value: value)
    node.receive(request.encoded(), from: address, on: .server, now: now)
    return node.takeDatagrams()
  }

  /// The node's answer; nil when it stays silent.
  func ask(
    _ command: PeerCommand, target: Fixed32, value: [UInt8]? = nil, token: Fixed32? = nil
  ) throws -> DHTResponse? {
    guard let datagram = send(command, target: target, value: value, token: token).first else { return nil }
    guard datagram.to == address else { throw VectorError("the answer goes to \(datagram.to)") }
    return try DHTResponse(decoding: datagram.bytes)
  }

  /// The data that this host must sign, and the token that it must send, so that the node stores something.
  func signable(_ target: Fixed32) throws -> AnnounceSignable {
    guard let token = try ask(.lookup, target: target)?.token else { throw VectorError("no token") }
    return AnnounceSignable(target: target, nodeID: node.dht.id ?? Self.home.nodeID, token: token)
  }

  /// Announces a peer. Returns whether the node took it.
  func announce(
    _ target: Fixed32, _ keyPair: KeyPair, relays: [DHTAddress] = [], refresh: Fixed32? = nil, bump: UInt64 = 0
  ) throws -> Bool {
    let signable = try signable(target)
    let peer = PeerRecord(publicKey: keyPair.publicKey, relayAddresses: relays)
    let message = signable.message(peer: peer, refresh: refresh, bump: bump, keyPair: keyPair)
    return try ask(.announce, target: target, value: message.encoded(), token: signable.token) != nil
  }

  /// The peers that have announced a topic, according to the node.
  func lookup(_ target: Fixed32) throws -> LookupReply? {
    try ask(.lookup, target: target)?.value.map { try LookupReply(decoding: $0) }
  }
}
