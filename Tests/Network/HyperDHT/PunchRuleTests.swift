import ByteCoding
import DHTRPC
import HypercoreCrypto
import JSON
import TestSupport
import Testing
import UDX

@testable import HyperDHT

/// What a NAT is taken for, and how a server answers single messages about holes.
struct PunchRuleTests {
  @Test func verdictsAreThoseOfTheReferenceFromTheFourthSampleOn() throws {
    var count = 0
    for item in try Vectors.load("05-policies").list("puncherNat") {
      var samples = NATSamples()
      for (index, (sample, after)) in try zip(item.list("samples"), item.list("after")).enumerated() {
        let node = Stranger.address("60.0.0.1:\(index + 1)")
        samples.add(Stranger.address(sample.string ?? ""), from: node)
        samples.add(Stranger.address("9.9.9.9:9"), from: node)
        guard samples.count >= NATSamples.wantedCount else { continue }
        #expect(samples.verdict.firewall.rawValue == after["firewall"]?.unsigned)
        #expect(samples.verdict.addresses.map(\.description) == after["addresses"]?.array?.compactMap(\.string) ?? [])
        count += 1
      }
    }
    #expect(count == 10)
  }

  /// A client that has shaken hands with a server behind a consistent NAT, and writes its own messages.
  private struct Talk {
    let net = Testnet(seed: 1, count: 6)
    let server: Testnet.Member
    let target: Fixed32
    var box = PayloadBox(secret: Fixed32())
    var offer = HolepunchOffer(id: 0, relays: [])
    static let client = Stranger.address("80.0.0.1:1000")

    init() throws {
      server = net.addTool(.portRestricted, isServer: true)
      let key = net.serve(server)
      target = DHTTarget.of(key)
      var handshake = PeerHandshake(keyPair: net.keyPair(), ephemeral: net.keyPair(), serverKey: key)
      var payload = HandshakePayload()
      payload.stream = StreamOffer(id: 1)
      let message = try PeerHandshakeMessage(
        mode: .fromRelay, noise: handshake.write(payload), peerAddress: Self.client)
      let sent = relay("60.0.0.1:49737").send(.handshake, target: target, value: message.encoded())
      let noise = try PeerHandshakeMessage(decoding: DHTRequest(decoding: sent[0].bytes).value ?? []).noise
      let answer = try handshake.read(noise)
      offer = try #require(answer?.holepunch)
      box = PayloadBox(try #require(handshake.outcome))
    }

    private func relay(_ address: String) -> Stranger {
      var stranger = Stranger(server.node, at: address)
      stranger.now = net.now
      return stranger
    }

    /// The answer, and where the probes went that left before it.
    func send(
      _ payload: HolepunchPayload, through node: String? = nil, as client: DHTAddress = client
    ) throws -> (answer: HolepunchPayload, probes: [DHTAddress]) {
      let message = PeerHolepunchMessage(
        mode: .fromRelay, id: offer.id, payload: box.seal(payload, using: &net.generator), peerAddress: client)
      let sent = relay(node ?? "\(offer.relays[0].relayAddress)").send(
        .holepunch, target: target, value: message.encoded())
      let value = try DHTRequest(decoding: #require(sent.last).bytes).value ?? []
      return (try #require(box.open(PeerHolepunchMessage(decoding: value).payload)), sent.dropLast().map(\.to))
    }

    func punching(_ firewall: Firewall, at host: IPv4Address = client.host, token: Fixed32?) -> HolepunchPayload {
      var payload = HolepunchPayload(.init(firewall: firewall, addresses: [DHTAddress(host: host, port: 0)]), round: 1)
      (payload.isPunching, payload.remoteToken) = (true, token)
      return payload
    }
  }

  @Test func randomPortsAreTriedOnlyAtAHostThatHasProvedItself() throws {
    let talk = try Talk()
    let first = try talk.send(HolepunchPayload())
    #expect(first.answer.firewall == .consistent && !first.answer.isPunching && first.probes.isEmpty)
    let token = try #require(first.answer.token)
    let other = Stranger.address("90.0.0.1:1")
    #expect(try talk.send(HolepunchPayload(), through: "\(other)").answer.token == nil)
    for refused in [
      try talk.send(talk.punching(.random, token: nil)), try talk.send(talk.punching(.random, token: Fixed32())),
      try talk.send(talk.punching(.random, at: other.host, token: token)),
      try talk.send(talk.punching(.random, at: other.host, token: token), as: other),
      try talk.send(talk.punching(.random, token: token), through: "\(other)"),
      try talk.send(talk.punching(.unknown, token: token)),
    ] { #expect(refused.answer.error == .aborted && !refused.answer.isPunching && refused.probes.isEmpty) }

    let taken = try talk.send(talk.punching(.random, token: token))
    #expect(taken.answer.isPunching && taken.probes.map(\.host) == [Talk.client.host])
    // The same message again begins nothing.
    let again = try talk.send(talk.punching(.random, token: token))
    #expect(again.answer.isPunching && again.probes.isEmpty)

    var count = 1
    talk.net.watch = { _, _, bytes in if bytes == [0] { count += 1 } }
    talk.net.run(for: 60_000)
    #expect(count == 1750 && talk.server.node.streams.streamCount == 0)
  }

  @Test func probesAreAnsweredOnlyForClientsAndNotForEver() throws {
    let talk = try Talk()
    func answers(from address: DHTAddress) -> Int {
      for _ in 0..<100 { talk.server.node.receive([0], from: address, on: .client, now: talk.net.now) }
      return talk.server.node.takeDatagrams().count
    }
    #expect(answers(from: Talk.client) == 0)
    _ = try talk.send(talk.punching(.random, token: talk.send(HolepunchPayload()).answer.token))
    #expect(answers(from: Stranger.address("90.0.0.1:1")) == 0 && answers(from: Talk.client) == 16)
  }
}
