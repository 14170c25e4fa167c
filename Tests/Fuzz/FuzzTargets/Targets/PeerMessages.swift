import CompactEncoding
import DHTRPC
import HyperDHT
import HypercoreCrypto
import TestSupport

extension FuzzTarget {
  /// What peers send each other through a DHT, and a node with a server that gets it.
  static let hyperDHT = FuzzTarget(
    "hyperdht", "announcements, handshakes and values in a DHT, and a node that gets them",
    shapes: [
      Shape(PeerRecord.self), Shape(LookupReply.self), Shape(AnnounceMessage.self), Shape(MutablePutMessage.self),
      Shape(PeerHandshakeMessage.self), Shape(PeerHolepunchMessage.self), Shape(HandshakePayload.self),
      Shape(HolepunchPayload.self), Shape(PluginMessage.self), Shape(PairMessage.self), Shape(UnpairMessage.self),
      Shape("HyperNode", answerDatagrams), Shape(ServerAddress.self),
    ],
    vectors: ["05-hyperdht-messages", "05-dht-capture"], memoryFactor: 4096)

  /// Gives a node the pieces of an input as datagrams. It must never send more than an answer and a ping for one of
  /// them.
  @Sendable private static func answerDatagrams(_ input: [UInt8]) throws -> FuzzOutcome {
    var settings = DHTSettings(serverPort: 1)
    settings.publicAddress = DHTAddress(host: IPv4Address(bits: 60 << 24 | 1), port: 1)
    let node = HyperNode(HyperSettings(dht: settings), generator: SeededGenerator(seed: 1), now: 0)
    node.listen(KeyPair(seed: Fixed32()), now: 0) { _ in true }
    _ = node.takeDatagrams()
    var reader = InputReader(input)
    var now: UInt64 = 1
    var outcome = FuzzOutcome.refused
    while !reader.isAtEnd {
      now += reader.number() & 0xffff
      let address = DHTAddress(host: IPv4Address(bits: 70 << 24 | UInt32(reader.byte())), port: 2)
      node.advance(to: now)
      _ = node.takeDatagrams()
      // A token that the node would accept: the code after it must be tried, too.
      var datagram = reader.piece()
      if var request = try? DHTRequest(decoding: datagram), request.token != nil {
        request.token = token(of: node, for: address, now: now)
        datagram = request.encoded()
      }
      node.receive(datagram, from: address, on: .server, now: now)
      let sent = node.takeDatagrams()
      try require(sent.count <= 2, "\(sent.count) datagrams follow one")
      if !sent.isEmpty { outcome = .accepted }
      while node.nextEvent() != nil {}
    }
    return outcome
  }

  private static func token(of node: HyperNode, for address: DHTAddress, now: UInt64) -> Fixed32? {
    let request = DHTRequest(transaction: 0, to: address, command: DHTCommand(.lookup), target: Fixed32())
    node.receive(request.encoded(), from: address, on: .server, now: now)
    return node.takeDatagrams().first.flatMap { try? DHTResponse(decoding: $0.bytes) }?.token
  }
}
