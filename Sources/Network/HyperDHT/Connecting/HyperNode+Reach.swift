internal import ByteCoding
internal import DHTRPC
internal import HypercoreCrypto
internal import UDX

/// How a client reaches a server that has answered its handshake (docs/formats/hyperdht.md §5.4).
extension HyperNode {
  /// For how long a client looks for a way to the server.
  private static let reachPeriod: UInt64 = 10_000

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
    if reply.message.to.host == serverAddress.host {
      // Both are in one network, or behind one NAT.
      let local = payload.addresses4.filter { !$0.host.isReserved }
      if let address = localMatch(of: local, own: localHosts) ?? local.first, address != serverAddress {
        addresses.insert(address, at: 0)
      }
    }
    attempts[task]?.pingCount = addresses.count
    for address in addresses { request(.ping, to: address, for: .reach(task)) }
  }

  /// An address of the server answers, or does not.
  func reachEnded(_ task: ConnectTask, _ result: Result<DHTReply, DHTError>) {
    guard let attempt = attempts[task] else { return }
    if case .success(let reply) = result {
      return connect(task, to: .init(address: reply.from, socket: UDXSocket(reply.socket)))
    }
    attempts[task]?.pingCount -= 1
    // A server that knows this node's address may still send something.
    if attempt.pingCount == 1, !attempt.saysOpen { fail(task, .unreachable) }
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
