internal import ByteCoding
internal import DHTRPC
internal import HypercoreCrypto

/// How a node answers the commands of others (docs/reference/formats/hyperdht.md §1 to §4).
extension HyperNode {
  /// What a signature check or a forwarded message costs its sender, and what a handshake with a server does.
  private static let cost = 1
  static let handshakeCost = 8

  func answer(_ request: IncomingRequest) {
    guard let command = PeerCommand(rawValue: request.message.command.number), let target = request.message.target
    else { return dht.refuse(request) }
    switch command {
    case .handshake: answerHandshake(request, target: target)
    case .holepunch: answerHolepunch(request, target: target)
    default:
      // Other nodes do not rely on a node without an id.
      guard let id = dht.id else { return dht.refuse(request) }
      switch carryOut(command, request, target: target, id: id) {
      case .reply(let value, let isBare):
        dht.reply(to: request, value, withToken: !isBare, withCloserNodes: !isBare)
      case .refuse(let error): dht.refuse(request, error: error)
      case .ignore: break
      }
    }
  }

  private func carryOut(
    _ command: PeerCommand, _ request: IncomingRequest, target: Fixed32, id: Fixed32
  ) -> PeerStore.Answer {
    let value = request.message.value ?? []
    switch command {
    case .findPeer:
      if let server = servers[target], !server.isClosing {
        return .reply(PeerRecord(publicKey: server.keyPair.publicKey).encoded())
      }
      return store.findPeer(target)
    case .lookup: return store.lookup(target, using: &generator)
    case .mutableGet: return store.mutableValue(target, value)
    case .immutableGet: return store.immutableValue(target)
    case .announce, .unannounce, .mutablePut, .immutablePut:
      guard let token = request.message.token, isAffordable(Self.cost, for: request.from) else { return .ignore }
      return write(command, value, AnnounceSignable(target: target, nodeID: id, token: token), from: request.from)
    case .handshake, .holepunch, .plugin: return .ignore
    }
  }

  private func write(
    _ command: PeerCommand, _ value: [UInt8], _ signable: AnnounceSignable, from address: DHTAddress
  ) -> PeerStore.Answer {
    switch command {
    case .announce:
      guard let message = try? AnnounceMessage(decoding: value) else { return .ignore }
      return store.announce(message, signable: signable, from: address, now: now)
    case .unannounce:
      guard let message = try? AnnounceMessage(decoding: value) else { return .ignore }
      return store.unannounce(message, signable: signable)
    case .mutablePut:
      guard let message = try? MutablePutMessage(decoding: value) else { return .ignore }
      return store.putMutable(message, target: signable.target, now: now)
    default: return store.putImmutable(value, target: signable.target, now: now)
    }
  }

  // MARK: Between clients and servers

  /// Takes a handshake as the server that it is for, or passes it on.
  private func answerHandshake(_ request: IncomingRequest, target: Fixed32) {
    guard let message = try? PeerHandshakeMessage(decoding: request.message.value ?? []), !message.noise.isEmpty else {
      return
    }
    if message.mode == .fromServer {
      guard let client = message.peerAddress, isAffordable(Self.cost, for: request.from) else { return }
      let reply = PeerHandshakeMessage(mode: .reply, noise: message.noise, peerAddress: request.from)
      return dht.reply(to: request, reply.encoded(), at: client)
    }
    if let server = servers[target], !server.isClosing { return serve(message, request, server) }
    let relay = store.reachable[target]?.address
    switch message.mode {
    case .fromClient:
      guard let next = message.relayAddress ?? relay else { return dht.reply(to: request, withToken: false) }
      guard isAffordable(Self.cost, for: request.from) else { return }
      let forwarded = PeerHandshakeMessage(mode: .fromRelay, noise: message.noise, peerAddress: request.from)
      dht.forward(request, value: forwarded.encoded(), to: next)
    case .fromRelay:
      guard let relay, let client = message.peerAddress, isAffordable(Self.cost, for: request.from) else { return }
      let forwarded = PeerHandshakeMessage(
        mode: .fromSecondRelay, noise: message.noise, peerAddress: client, relayAddress: request.from)
      dht.forward(request, value: forwarded.encoded(), to: relay)
    case .fromSecondRelay, .fromServer, .reply: break
    }
  }

  /// Takes a message about holepunching as the server that it is for, or passes it on. A server that does not punch holes
  /// stays silent: clients in its own network then find it there, which an answer would keep them from.
  private func answerHolepunch(_ request: IncomingRequest, target: Fixed32) {
    guard let message = try? PeerHolepunchMessage(decoding: request.message.value ?? []) else { return }
    switch message.mode {
    case .fromClient:
      guard let next = message.peerAddress ?? store.reachable[target]?.address,
        isAffordable(Self.cost, for: request.from)
      else { return }
      let forwarded = PeerHolepunchMessage(
        mode: .fromRelay, id: message.id, payload: message.payload, peerAddress: request.from)
      dht.forward(request, value: forwarded.encoded(), to: next)
    case .fromServer:
      guard let client = message.peerAddress, isAffordable(Self.cost, for: request.from) else { return }
      let reply = PeerHolepunchMessage(
        mode: .reply, id: message.id, payload: message.payload, peerAddress: request.from)
      dht.reply(to: request, reply.encoded(), at: client)
    case .fromRelay:
      guard let server = servers[target], let client = waitingClients[message.id],
        client.server == server.keyPair.publicKey, isAffordable(Self.cost, for: request.from)
      else { return }
      client.punch?.answer(message, request, for: server)
    case .fromSecondRelay, .reply: break
    }
  }

  /// Whether a host's budget allows this cost. Programs on this machine have no limit.
  func isAffordable(_ cost: Int, for address: DHTAddress) -> Bool {
    address.host.bits >> 24 == 127 || costs.spend(cost, host: address.host, now: now)
  }
}
