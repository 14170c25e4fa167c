internal import ByteCoding
internal import DHTRPC
internal import HypercoreCrypto
internal import UDX

/// A client's side of the talk about holes with a server (docs/reference/formats/hyperdht.md §6.4).
///
/// A probe does not say whom it is from, so each attempt has a socket of its own. The first probe that arrives there
/// ends the attempt with a connection, at any step.
final class ClientPunch {
  enum Step: Hashable {
    case idle
    /// Nodes are asked about this side's NAT, and the server about its own.
    case learning
    /// The server is asked to send probes.
    case agreeing
    case probing(end: UInt64)
    case failed(ConnectError)
  }

  /// What a request is for.
  enum Question: Sendable { case sample, round }

  /// How many more sockets are tried while the NAT looks unusable. That of a mobile network treats them differently.
  private static let reopenLimit = 3

  private(set) var step = Step.idle
  private unowned let node: HyperNode
  private let task: ConnectTask
  private let target: Fixed32
  private let stream: UDXStream
  private let box: PayloadBox
  private let offer: HolepunchOffer
  private let token: Fixed32
  /// The node that brought the handshake, and the server as it sees it.
  private var way: HolepunchOffer.Relay

  private var socket = DHTSocket.client
  private var socketCount = 0
  private var samples = NATSamples()
  private var awaitedSampleCount = 0
  private var round: UInt64 = 0
  /// The server's first answer.
  private var server: HolepunchPayload?

  /// - Parameter offer: has at least one relay.
  init(
    _ node: HyperNode, _ task: ConnectTask, _ attempt: Attempt, outcome: NoiseHandshake.Outcome, offer: HolepunchOffer,
    way: HolepunchOffer.Relay
  ) {
    (self.node, self.task, self.offer, self.way) = (node, task, offer, way)
    (target, stream) = (attempt.target, attempt.stream)
    box = PayloadBox(outcome)
    token = .random(using: &node.generator)
  }

  private var host: IPv4Address { way.peerAddress.host }

  func start() {
    step = .learning
    openSocket()
    var payload = HolepunchPayload()
    payload.remoteAddress = way.peerAddress
    send(payload, through: offer.relays.first { $0.relayAddress == way.relayAddress } ?? offer.relays[0])
  }

  func answered(_ question: Question, _ result: Result<DHTReply, DHTError>) {
    let reply = try? result.get()
    if let reply, step == .learning { samples.add(reply.message.to, from: reply.from) }
    if question == .sample {
      awaitedSampleCount -= 1
      return agreeIfKnown()
    }
    guard let reply, let message = try? PeerHolepunchMessage(decoding: reply.message.value ?? []),
      message.mode == .reply, let payload = box.open(message.payload)
    else { return fail(.unreachable) }
    guard payload.error == .none else { return fail(payload.error == .tryLater ? .refused(.tryLater) : .unreachable) }
    guard step == .learning else { return probe(payload) }
    server = payload
    // The reference may have moved to another socket.
    if reply.from == way.relayAddress, let address = message.peerAddress, address != way.peerAddress {
      way.peerAddress = address
      node.prober.send([.probe(to: address, from: socket, isShortLived: true)])
    }
    agreeIfKnown()
  }

  /// Tells a server that sends probes that it can stop, so that it is free for others.
  func abandon() {
    switch step {
    case .agreeing, .probing:
      let value = message(HolepunchPayload(error: .aborted, round: round), through: way)
      node.dht.request(
        DHTCommand(.holepunch), to: way.relayAddress, target: target, value: value, options: .once, now: node.now)
    case .idle, .learning, .failed: break
    }
  }

  // MARK: Steps

  /// Opens a socket, opens its NAT for the server, and asks nodes how they see it.
  private func openSocket() {
    socket = node.prober.openSocket(for: stream, to: host)
    socketCount += 1
    node.prober.send([.probe(to: way.peerAddress, from: socket, isShortLived: true)])
    var seen: Set<DHTAddress> = []
    // Two more than are wanted, since some may be gone.
    let nodes = (node.dht.nodes + offer.relays.map(\.relayAddress) + node.dht.bootstrapNodes)
      .filter { seen.insert($0).inserted }.prefix(NATSamples.wantedCount + 2)
    (samples, awaitedSampleCount) = (NATSamples(), nodes.count)
    var options = RequestOptions()
    (options.socket, options.sends) = (socket, 2)
    for address in nodes { node.request(.ping, to: address, options: options, for: .punch(task, .sample)) }
  }

  private func agreeIfKnown() {
    guard step == .learning, let server, samples.count >= NATSamples.wantedCount || awaitedSampleCount == 0 else {
      return
    }
    dropRequests()
    let (own, other) = (samples.verdict, NATSamples.Verdict(server))
    // The proof of the host comes with the next answer.
    guard let plan = ProbeSeries.Plan(own: own.firewall, other: other, seen: host, isProven: true) else {
      guard own.firewall != .consistent, socketCount <= Self.reopenLimit else { return fail(.unreachable) }
      node.prober.stop(stream, now: node.now)
      return openSocket()
    }
    guard !plan.isRandom || node.prober.takeTurn(for: stream, to: host, now: node.now) else {
      return fail(.refused(.tryLater))
    }
    step = .agreeing
    var payload = HolepunchPayload(own, round: round)
    (payload.isPunching, payload.token, payload.remoteToken) = (true, token, server.token)
    send(payload, through: way)
  }

  private func probe(_ answer: HolepunchPayload) {
    let plan = ProbeSeries.Plan(
      own: samples.verdict.firewall, other: .init(answer), seen: host, isProven: answer.remoteToken == token)
    // A server that names another kind of NAT than before must not get around the turns.
    guard answer.isPunching, answer.firewall == server?.firewall, let plan else { return fail(.unreachable) }
    step = .probing(
      end: node.prober.start(
        plan, for: stream, to: host, from: socket, isClient: true, now: node.now, using: &node.generator))
  }

  private func fail(_ error: ConnectError) {
    step = .failed(error)
    dropRequests()
    node.prober.stop(stream, now: node.now)
  }

  // MARK: Requests

  private func message(_ payload: HolepunchPayload, through relay: HolepunchOffer.Relay) -> [UInt8] {
    let sealed = box.seal(payload, using: &node.generator)
    return PeerHolepunchMessage(mode: .fromClient, id: offer.id, payload: sealed, peerAddress: relay.peerAddress)
      .encoded()
  }

  private func send(_ payload: HolepunchPayload, through relay: HolepunchOffer.Relay) {
    var options = RequestOptions()
    options.socket = socket
    round += 1
    node.request(
      DHTCommand(.holepunch), to: relay.relayAddress, target: target, value: message(payload, through: relay),
      options: options, for: .punch(task, .round))
  }

  private func dropRequests() { node.drop { if case .punch(task, _) = $0 { true } else { false } } }
}
