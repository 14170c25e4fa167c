internal import ByteCoding
internal import DHTRPC
internal import HypercoreCrypto
internal import UDX

/// How a client reaches a server that has answered its handshake (docs/reference/formats/hyperdht.md §5.4).
extension HyperNode {
  /// For how long a client looks for a way to the server.
  private static let reachPeriod: UInt64 = 10_000
  /// How long a server that seems to be in the same network may take to answer there, before holes are punched as well.
  private static let localPatience: UInt64 = 500

  /// Connects to the server, or finds out where it can be reached.
  func reach(_ task: ConnectTask, _ payload: HandshakePayload, _ message: PeerHandshakeMessage, _ reply: DHTReply) {
    guard let attempt = attempts[task] else { return }
    // The server has sent something already.
    if let source = attempt.source { return connect(task, to: source) }
    guard let serverAddress = message.peerAddress else {
      // The server itself was asked.
      return connect(task, to: .init(address: reply.from, socket: UDXSocket(reply.socket)))
    }
    if payload.firewall == .open || payload.holepunch?.relays.isEmpty ?? true {
      let address = payload.addresses4.first { !$0.host.isPrivate && !$0.host.isReserved } ?? serverAddress
      return connect(task, to: .init(address: address, socket: UDXSocket(dht.mainSocket)))
    }
    setDeadline(now + Self.reachPeriod, of: task)
    // A server that does not know its address may be open all the same.
    var addresses = [serverAddress]
    let isNear = reply.message.to.host == serverAddress.host
    if isNear {
      // Both are in one network, or behind one NAT.
      let local = payload.addresses4.filter { !$0.host.isReserved }
      if let address = localMatch(of: local, own: localHosts) ?? local.first, address != serverAddress {
        addresses.insert(address, at: 0)
      }
    }
    attempts[task]?.pingCount = addresses.count
    for address in addresses { request(.ping, to: address, for: .reach(task)) }
    guard settings.punchesHoles, !attempt.saysOpen, let offer = payload.holepunch, let server = attempt.server else {
      return
    }
    let way = HolepunchOffer.Relay(relayAddress: reply.from, peerAddress: serverAddress)
    attempts[task]?.punch = ClientPunch(self, task, attempt, outcome: server.outcome, offer: offer, way: way)
    if isNear { setDeadline(now + Self.localPatience, of: task) } else { startPunch(task) }
  }

  func startPunch(_ task: ConnectTask) {
    setDeadline(now + Self.reachPeriod, of: task)
    attempts[task]?.punch?.start()
  }

  /// An address of the server answers, or does not.
  func reachEnded(_ task: ConnectTask, _ result: Result<DHTReply, DHTError>) {
    if case .success(let reply) = result {
      return connect(task, to: .init(address: reply.from, socket: UDXSocket(reply.socket)))
    }
    attempts[task]?.pingCount -= 1
    reviewWays(of: task)
  }

  /// Ends an attempt when the last way to its server has failed.
  func reviewWays(of task: ConnectTask) {
    // A server that knows this node's address may still send something.
    guard let attempt = attempts[task], !attempt.saysOpen else { return }
    switch attempt.punch?.step ?? .failed(.unreachable) {
    case .failed(let error): if attempt.pingCount == 0 { fail(task, error) }
    case .probing(let end): setDeadline(end, of: task)
    case .idle, .learning, .agreeing: break
    }
  }

  /// A probe has found its way. A client takes that way, and a server shows it to its client.
  func probeCame(from address: DHTAddress, on socket: DHTSocket) {
    guard let stream = prober.owner(of: socket), let task = attempts.first(where: { $0.value.stream === stream })?.key
    else { return prober.answerProbe(from: address, on: socket) }
    connect(task, to: .init(address: address, socket: UDXSocket(socket)))
  }

  /// The first datagrams for the stream. Returns whether the stream keeps them.
  func datagramCame(_ task: ConnectTask, _ source: UDXPath.Source) -> Bool {
    guard let attempt = attempts[task] else { return false }
    attempts[task]?.source = attempt.source ?? source
    if attempt.server != nil { connect(task, to: source) }
    return true
  }

  private func connect(_ task: ConnectTask, to source: UDXPath.Source) {
    guard let attempt = attempts.removeValue(forKey: task), let server = attempt.server else { return }
    dropTasks(of: task)
    attempt.stream.admits = { _, _ in false }
    attempt.stream.connect(to: UDXPath(socket: source.socket, address: source.address, streamID: server.streamID))
    events.append(
      .connected(
        task,
        PeerConnection(stream: attempt.stream, role: .initiator, outcome: server.outcome, relays: server.relays)))
  }
}
