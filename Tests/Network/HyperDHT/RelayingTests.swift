import ByteCoding
import DHTRPC
import HypercoreCrypto
import JSON
import TestSupport
import Testing

@testable import HyperDHT

/// A node between clients and servers.
struct RelayingTests {
  /// Nodes of the reference passed these messages on. Ours sends the same bytes to the same addresses.
  @Test(arguments: ["05-dht-capture", "05-dht-capture-punch-relay-swarm"])
  func capturedMessagesAreForwardedAlike(file: String) throws {
    let capture = try Vectors.load(file)
    var nodes: [DHTAddress: HyperNode] = [:]
    var modes: Set<RelayMode> = []
    for step in try capture.list("steps") {
      // Some steps come from other runs.
      let ports = try (step["addresses"] ?? capture.at("addresses"))
      func address(_ datagram: JSON, _ key: String) throws -> DHTAddress {
        try Stranger.address("127.0.0.1:\(ports.number(datagram.text(key)))")
      }
      let datagrams = try step.list("datagrams")
      for (index, datagram) in datagrams.enumerated() {
        let bytes = try datagram.hex("bytes")
        guard bytes.first == 3, let request = try? DHTRequest(decoding: bytes), !request.command.isBuiltIn,
          let command = PeerCommand(rawValue: request.command.number), let target = request.target
        else { continue }
        let (from, to) = (try address(datagram, "from"), try address(datagram, "to"))
        let node =
          nodes[to]
          ?? HyperNode(
            HyperSettings(dht: Self.settings(at: to)), generator: SeededGenerator(seed: 1), now: 0)
        nodes[to] = node
        guard command == .handshake || command == .holepunch else { continue }
        // The datagram that the node forwarded: the next datagram with the same number, not to where the request came
        // from.
        let later = datagrams[(index + 1)...].first {
          (try? $0.text("from")) == (try? datagram.text("to")) && (try? $0.hex("bytes"))?[2..<4] == bytes[2..<4]
        }
        guard let later, let mode = (try? PeerHandshakeMessage(decoding: request.value ?? []))?.mode else { continue }
        // A server that was asked itself answers; it does not pass anything on.
        guard try mode != .fromClient || later.hex("bytes")[0] == 3 else { continue }
        guard mode == .fromClient || mode == .fromServer else { continue }
        if mode == .fromClient, node.store.reachable[target] == nil {
          // The server announced itself before the capture begins.
          let server = PeerStore.Reachable(address: try address(later, "to"), record: PeerRecord(publicKey: target))
          node.store.reachable.set(server, for: target, now: 0)
        }
        node.receive(bytes, from: from, on: .server, now: 0)
        let sent = node.takeDatagrams()
        #expect(sent.map(\.to) == [try address(later, "to")])
        #expect(sent.map { Hex.encode($0.bytes) } == [try later.text("bytes")])
        modes.insert(mode)
      }
    }
    #expect(modes == [.fromClient, .fromServer])
  }

  private static func settings(at address: DHTAddress) -> DHTSettings {
    var settings = DHTSettings(serverPort: address.port)
    settings.publicAddress = address
    return settings
  }

  @Test func handshakeTravelsThroughTwoNodes() throws {
    var generator = SeededGenerator(seed: 2)
    let pair = KeyPair(using: &generator)
    let target = DHTTarget.of(pair.publicKey)
    let (client, first, server) = ("70.0.0.1:1", "70.0.0.2:2", "70.0.0.3:3")
    let node = Stranger.node()
    #expect(try Stranger(node, at: server).announce(target, pair))

    func pass(_ message: PeerHandshakeMessage, from: String) throws -> (DHTAddress, PeerHandshakeMessage)? {
      let sent = Stranger(node, at: from).send(.handshake, target: target, value: message.encoded())
      guard let datagram = sent.first else { return nil }
      #expect(sent.count == 1)
      let value =
        datagram.bytes[0] == 3
        ? try DHTRequest(decoding: datagram.bytes).value : try DHTResponse(decoding: datagram.bytes).value
      return (datagram.to, try PeerHandshakeMessage(decoding: value ?? []))
    }
    let noise: [UInt8] = [1, 2, 3]
    let clientAddress = Stranger.address(client)
    // The client names a second node, which knows the server.
    let toSecond = PeerHandshakeMessage(mode: .fromClient, noise: noise, relayAddress: Stranger.address(first))
    let second = try #require(try pass(toSecond, from: client))
    #expect(second.0 == Stranger.address(first))
    #expect(second.1 == PeerHandshakeMessage(mode: .fromRelay, noise: noise, peerAddress: clientAddress))
    // This node is that second one.
    let toServer = try #require(
      try pass(PeerHandshakeMessage(mode: .fromRelay, noise: noise, peerAddress: clientAddress), from: first))
    #expect(toServer.0 == Stranger.address(server))
    #expect(
      toServer.1
        == PeerHandshakeMessage(
          mode: .fromSecondRelay, noise: noise, peerAddress: clientAddress, relayAddress: Stranger.address(first)))
    // The server answers the first one, which answers the client.
    let back = try #require(
      try pass(PeerHandshakeMessage(mode: .fromServer, noise: noise, peerAddress: clientAddress), from: server))
    #expect(back.0 == clientAddress)
    #expect(back.1 == PeerHandshakeMessage(mode: .reply, noise: noise, peerAddress: Stranger.address(server)))
  }

  @Test func unknownServerIsAnsweredWithNodesAndWithoutValue() throws {
    let stranger = Stranger(Stranger.node())
    let target = Fixed32([UInt8](repeating: 9, count: 32))!
    let message = PeerHandshakeMessage(mode: .fromClient, noise: [1])
    let answer = try #require(try stranger.ask(.handshake, target: target, value: message.encoded()))
    #expect(answer.value == nil && answer.token == nil && answer.error == 0)
    // Messages without a payload, without a destination, or without a sender to answer.
    for message in [
      PeerHandshakeMessage(mode: .fromClient, noise: []), PeerHandshakeMessage(mode: .fromRelay, noise: [1]),
      PeerHandshakeMessage(mode: .fromServer, noise: [1]), PeerHandshakeMessage(mode: .reply, noise: [1]),
    ] {
      #expect(stranger.send(.handshake, target: target, value: message.encoded()).isEmpty)
    }
    for mode in RelayMode.allCases {
      let message = PeerHolepunchMessage(mode: mode, id: 0, payload: [1])
      #expect(stranger.send(.holepunch, target: target, value: message.encoded()).isEmpty)
    }
  }

  @Test func hostPaysForForwardedMessages() {
    var stranger = Stranger(Stranger.node { $0.costPerSecond = 5 })
    let message = PeerHandshakeMessage(mode: .fromClient, noise: [1], relayAddress: Stranger.address("60.0.0.2:1"))
    let sent = (0..<40).map { _ in stranger.send(.handshake, target: Fixed32(), value: message.encoded()).count }
    #expect(sent.reduce(0, +) == 20)
    stranger.now += 1000
    #expect(stranger.send(.handshake, target: Fixed32(), value: message.encoded()).count == 1)
  }
}
