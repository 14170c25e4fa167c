import ByteCoding
import DHTRPC
import HyperDHT
import HypercoreCrypto
import Testing
import UDX

/// How a client takes the reply to its handshake.
struct ClientTests {
  private static let relay = Stranger.address("70.0.0.1:1")
  private static let seen = Stranger.address("80.0.0.1:2")

  /// Lets a client ask the relay, and returns its first event after a reply with the given changes.
  private func event(
    from sender: DHTAddress = relay, payload changePayload: (inout HandshakePayload) -> Void = { _ in },
    message changeMessage: (inout PeerHandshakeMessage) -> Void = { _ in }
  ) throws -> (address: DHTAddress?, error: ConnectError?) {
    let pairs = [1, 2, 3].map { KeyPair(seed: Blake2b.hash([$0] as [UInt8])) }
    let node = Stranger.node()
    _ = node.connect(to: pairs[0].publicKey, through: [Self.relay], keyPair: pairs[1], now: 0)
    let sent = try node.takeDatagrams().map { (request: try DHTRequest(decoding: $0.bytes), socket: $0.socket) }
    let (request, socket) = try #require(sent.first { $0.request.command == DHTCommand(.handshake) })
    var handshake = PeerHandshake(keyPair: pairs[0], ephemeral: pairs[2], serverKey: nil)
    _ = try handshake.read(PeerHandshakeMessage(decoding: request.value ?? []).noise)
    var payload = HandshakePayload(firewall: .open)
    payload.stream = StreamOffer(id: 7)
    changePayload(&payload)
    var message = PeerHandshakeMessage(mode: .reply, noise: try handshake.write(payload), peerAddress: Self.seen)
    changeMessage(&message)
    let reply = DHTResponse(transaction: request.transaction, to: Stranger.home, value: message.encoded())
    node.receive(reply.encoded(), from: sender, on: socket, now: 1)
    while let event = node.nextEvent() {
      if case .connected(_, let peer) = event { return (peer.stream.path?.address, nil) }
      if case .failed(_, let error) = event { return (nil, error) }
    }
    return (nil, nil)
  }

  @Test func replyCountsOnlyWithItsModeAndNoiseAndFromTheAskedAddress() throws {
    #expect(try event().address == Self.seen)
    for result in [
      try event(from: Self.seen), try event(message: { $0.mode = .fromServer }), try event(message: { $0.noise = [] }),
      try event(message: { $0.noise[40] ^= 1 }),
    ] { #expect(result.address == nil && result.error == nil) }
  }

  @Test func otherVersionErrorOrMissingStreamEndsTheAttemptAtOnce() throws {
    #expect(try event(payload: { $0.version = 2 }).error == .otherVersion)
    #expect(try event(payload: { $0.error = .aborted }).error == .refused(.aborted))
    #expect(try event(payload: { $0.stream = nil }).error == .noStream)
  }

  @Test func directPathTakesTheFirstPublicAddressElseTheOneThatTheRelaySaw() throws {
    let addresses = ["192.168.1.1:3", "90.0.0.1:4", "90.0.0.2:5"].map(Stranger.address)
    #expect(try event(payload: { $0.addresses4 = addresses }).address == addresses[1])
    #expect(try event(payload: { $0.addresses4 = [addresses[0]] }).address == Self.seen)
  }
}
