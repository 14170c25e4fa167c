internal import ByteCoding
internal import DHTRPC
internal import HypercoreCrypto
internal import UDX

/// A server's side of the talk about holes with one client (docs/reference/formats/hyperdht.md §6.4).
///
/// It uses the socket at which the server is announced, whose NAT is known already. So a handshake costs no socket.
/// Nothing here ends the stream: the client may still come through the local network.
final class ServerPunch {
  private unowned let node: HyperNode
  private let stream: UDXStream
  private let box: PayloadBox
  /// The key of the tokens.
  private let secret: Fixed32
  /// A client gets one series of probes, however often it asks.
  private var hasBegun = false

  init(_ node: HyperNode, stream: UDXStream, outcome: NoiseHandshake.Outcome) {
    (self.node, self.stream) = (node, stream)
    box = PayloadBox(outcome)
    secret = .random(using: &node.generator)
  }

  /// Answers a message that a node has passed on.
  func answer(_ message: PeerHolepunchMessage, _ request: IncomingRequest, for server: Server) {
    guard let client = message.peerAddress, let asked = box.open(message.payload) else { return }
    // Any other node could claim to speak for any host.
    let token = server.hasRelay(request.from) ? Blake2b.hash(Array("\(client.host)".utf8), key: secret.bytes) : nil
    let nat = server.samples.verdict
    let error = act(
      asked, nat, client: client, isProven: token != nil && asked.remoteToken == token, on: request.socket)
    var payload = HolepunchPayload(error: error, round: asked.round)
    if error == .none {
      payload = HolepunchPayload(nat, round: asked.round)
      (payload.isPunching, payload.token, payload.remoteToken) = (hasBegun, token, asked.token)
    }
    let answer = PeerHolepunchMessage(
      mode: .fromServer, id: 0, payload: box.seal(payload, using: &node.generator), peerAddress: client)
    node.dht.forward(request, value: answer.encoded(), to: request.from)
  }

  /// Sends the probes that the client's message calls for, or returns why not.
  private func act(
    _ asked: HolepunchPayload, _ nat: NATSamples.Verdict, client: DHTAddress, isProven: Bool, on socket: DHTSocket
  ) -> PeerError {
    let (prober, now) = (node.prober, node.now)
    guard asked.error == .none, nat.firewall != .unknown else {
      prober.stop(stream, now: now)
      return .aborted
    }
    // The client has opened its NAT for this address. From behind a random NAT, the probe reaches an open client.
    if let address = asked.remoteAddress, nat.firewall == .random || nat.addresses.contains(address) {
      prober.send([.probe(to: client, from: socket)])
    }
    guard asked.isPunching, !hasBegun else { return .none }
    guard let plan = ProbeSeries.Plan(own: nat.firewall, other: .init(asked), seen: client.host, isProven: isProven)
    else { return .aborted }
    guard !plan.isRandom || prober.takeTurn(for: stream, to: client.host, now: now) else { return .tryLater }
    prober.start(plan, for: stream, to: client.host, from: socket, isClient: false, now: now, using: &node.generator)
    hasBegun = true
    return .none
  }
}
