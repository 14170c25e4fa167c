import ByteCoding
import DHTRPC
import HyperDHT
import HypercoreCrypto
import TestSupport
import Testing
import UDX

/// How a server takes handshakes, one datagram after the other.
struct ServerTests {
  private var generator = SeededGenerator(seed: 8)
  private let server = KeyPair(seed: Fixed32())
  private var target: Fixed32 { DHTTarget.of(server.publicKey) }

  /// A client's side of a handshake.
  private struct Client {
    var handshake: PeerHandshake
    let noise: [UInt8]

    init(_ payload: HandshakePayload, server: Fixed32, using generator: inout SeededGenerator) throws {
      handshake = PeerHandshake(
        keyPair: KeyPair(using: &generator), ephemeral: KeyPair(using: &generator), serverKey: server)
      noise = try handshake.write(payload)
    }

    /// The server's payload in a datagram.
    func read(_ datagram: DHTDatagram) throws -> HandshakePayload? {
      let value =
        datagram.bytes[0] == 3
        ? try DHTRequest(decoding: datagram.bytes).value : try DHTResponse(decoding: datagram.bytes).value
      var handshake = handshake
      return try handshake.read(PeerHandshakeMessage(decoding: value ?? []).noise)
    }
  }

  private mutating func client(
    firewall: Firewall = .unknown, change: (inout HandshakePayload) -> Void = { _ in }
  ) throws -> Client {
    var payload = HandshakePayload(firewall: firewall)
    payload.stream = StreamOffer(id: 77)
    payload.secretStream = true
    change(&payload)
    return try Client(payload, server: server.publicKey, using: &generator)
  }

  private func node(
    admits: @escaping (Fixed32) -> Bool = { _ in true }, change: (inout HyperSettings) -> Void = { _ in }
  ) -> HyperNode {
    let node = Stranger.node(change: change)
    node.listen(server, now: 0, admits: admits)
    return node
  }

  /// A handshake that came through a relay, from a client at that port.
  private func relayed(_ client: Client, port: UInt16 = 1) -> [UInt8] {
    let address = DHTAddress(host: IPv4Address(bits: 80 << 24 | 1), port: port)
    return PeerHandshakeMessage(mode: .fromRelay, noise: client.noise, peerAddress: address).encoded()
  }

  private func accepted(_ node: HyperNode) -> [PeerConnection] {
    var connections: [PeerConnection] = []
    while let event = node.nextEvent() {
      if case .accepted(let connection, let key) = event, key == server.publicKey { connections.append(connection) }
    }
    return connections
  }

  @Test mutating func serverSendsFirstToClientThatAskedItself() throws {
    let node = node()
    let stranger = Stranger(node)
    let client = try client()
    let message = PeerHandshakeMessage(mode: .fromClient, noise: client.noise)
    let answer = try #require(stranger.send(.handshake, target: target, value: message.encoded()).first)
    #expect(answer.to == stranger.address)
    let payload = try #require(try client.read(answer))
    #expect(payload.error == .none && payload.firewall == .open && payload.holepunch == nil && payload.secretStream)
    #expect(payload.addresses4 == [Stranger.home] && payload.relayAddresses == [Stranger.home])
    let connection = try #require(accepted(node).first)
    #expect(connection.stream.id == payload.stream?.id)
    #expect(
      connection.stream.path == UDXPath(socket: UDXSocket(DHTSocket.server), address: stranger.address, streamID: 77))
  }

  @Test mutating func serverSendsFirstToOpenClient() throws {
    let node = node()
    let client = try client(firewall: .open)
    _ = Stranger(node).send(.handshake, target: target, value: relayed(client))
    #expect(accepted(node).first?.stream.path?.address == Stranger.address("80.0.0.1:1"))
  }

  @Test mutating func streamGoesToWhereTheClientsFirstDatagramCameFrom() throws {
    let node = node()
    let client = try client()
    let answer = try #require(Stranger(node).send(.handshake, target: target, value: relayed(client)).first)
    #expect(accepted(node).isEmpty)
    let id = try #require(try client.read(answer)?.stream?.id)
    let header = UDXHeader(flags: .data, streamID: id, window: 1 << 20, sequence: 0, acknowledgement: 0)
    let source = Stranger.address("80.0.0.1:999")
    node.receive(header.encoded() + [1, 2, 3], from: source, on: .client, now: 2000)
    let connection = try #require(accepted(node).first)
    #expect(connection.stream.path == UDXPath(socket: UDXSocket(DHTSocket.client), address: source, streamID: 77))
    #expect(connection.stream.read() == [1, 2, 3])
  }

  @Test mutating func sameHandshakeGetsTheSameAnswerFromOneStream() throws {
    var keys: [Fixed32] = []
    let node = node(admits: {
      keys.append($0)
      return true
    })
    let client = try client()
    var noises: Set<[UInt8]> = []
    for relay in ["70.0.0.1:1", "70.0.0.2:2", "70.0.0.3:3", "70.0.0.1:1"] {
      let sent = Stranger(node, at: relay).send(.handshake, target: target, value: relayed(client))
      #expect(sent.map(\.to) == [Stranger.address(relay)])
      let message = try PeerHandshakeMessage(decoding: DHTRequest(decoding: sent[0].bytes).value ?? [])
      #expect(message.mode == .fromServer && message.peerAddress == Stranger.address("80.0.0.1:1"))
      noises.insert(message.noise)
    }
    #expect(noises.count == 1 && keys.count == 1)
    #expect(node.streams.streamCount == 1)
  }

  @Test mutating func refusedKeyAndForgedMessageGetNoAnswer() throws {
    let node = node(admits: { _ in false })
    let client = try client()
    for _ in 0..<3 { #expect(Stranger(node).send(.handshake, target: target, value: relayed(client)).isEmpty) }
    var forged = PeerHandshakeMessage(mode: .fromClient, noise: client.noise)
    forged.noise[100] ^= 1
    #expect(Stranger(node).send(.handshake, target: target, value: forged.encoded()).isEmpty)
    let holepunch = PeerHolepunchMessage(mode: .fromRelay, id: 0, payload: [1], peerAddress: Stranger.home)
    #expect(Stranger(node).send(.holepunch, target: target, value: holepunch.encoded()).isEmpty)
    #expect(node.streams.streamCount == 0)
  }

  @Test mutating func clientOfAnotherKindLearnsWhy() throws {
    let node = node()
    let other = try client { $0.version = 2 }
    let answer = try #require(Stranger(node).send(.handshake, target: target, value: relayed(other)).first)
    #expect(try other.read(answer)?.error == .versionMismatch)
    let without = try client { $0.stream = nil }
    let second = try #require(Stranger(node).send(.handshake, target: target, value: relayed(without)).first)
    #expect(try without.read(second)?.error == .aborted)
    #expect(accepted(node).isEmpty && node.streams.streamCount == 0)
  }

  @Test mutating func clientsThatSendNothingAreLimitedAndForgotten() throws {
    let node = node(change: { $0.maximumWaitingClients = 3 })
    var stranger = Stranger(node)
    let clients = try (0..<5).map { _ in try client() }
    let answered = clients.map { !stranger.send(.handshake, target: target, value: relayed($0)).isEmpty }
    #expect(answered == [true, true, true, false, false])
    #expect(node.turnedAwayCount == 2 && node.streams.streamCount == 3)
    #expect(try #require(node.nextDeadline) <= 11_000)
    stranger.now = 11_000
    node.advance(to: stranger.now)
    #expect(node.streams.streamCount == 0)
    #expect(!stranger.send(.handshake, target: target, value: relayed(clients[4])).isEmpty)
  }

  @Test mutating func hostPaysForHandshakes() throws {
    let node = node(change: { $0.costPerSecond = 20 })
    let answered = try (0..<15).filter { _ in
      let client = try client()
      return !Stranger(node).send(.handshake, target: target, value: relayed(client)).isEmpty
    }
    #expect(answered.count == 10)
  }

  @Test mutating func serverKeepsItsKeyWhenSomebodyElseAnnouncesIt() throws {
    let node = node()
    let stranger = Stranger(node)
    #expect(try stranger.announce(target, server))
    let client = try client()
    let sent = stranger.send(.handshake, target: target, value: relayed(client))
    #expect(try sent.first.flatMap { try client.read($0) }?.error == PeerError.none)
    // After the server is closed, the other one is found.
    node.close(server.publicKey, now: 2000)
    #expect(try stranger.ask(.findPeer, target: target)?.value == PeerRecord(publicKey: server.publicKey).encoded())
  }
}
