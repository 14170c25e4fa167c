internal import ByteCoding
internal import DHTRPC
internal import HypercoreCrypto
internal import UDX

/// How a server takes handshakes (docs/reference/formats/hyperdht.md §5.2).
extension HyperNode {
  /// For how long the same handshake gets the same answer, at least. A client sends it for 4 seconds, through several
  /// nodes.
  static let answerPeriod: UInt64 = 10_000
  /// For how long a client that has shaken hands may take to send something.
  static let waitingPeriod: UInt64 = 10_000

  /// Where a handshake came from, and where its answer goes.
  private struct Way {
    /// The client, as the first node sees it.
    let client: DHTAddress
    /// The node that gets the answer; nil when the client asked this node itself.
    let relay: DHTAddress?
  }

  /// Handles a handshake for a server of this node.
  func serve(_ message: PeerHandshakeMessage, _ request: IncomingRequest, _ server: Server) {
    guard let way = way(of: message, request) else { return }
    let key = Blake2b.hash([server.keyPair.publicKey.bytes, message.noise])
    if answers[key] == nil {
      guard isAffordable(Self.handshakeCost, for: way.client) else { return }
      // A client that is turned away may try again.
      guard let answer = shakeHands(message.noise, way, request, server) else { return }
      answers.set(answer, for: key, now: now)
    }
    guard let noise = answers[key]?.noise else { return }
    if let relay = way.relay {
      let answer = PeerHandshakeMessage(mode: .fromServer, noise: noise, peerAddress: way.client)
      // The client learns the address that this comes from. A server that has just found out that it is open is still
      // announced at its other socket.
      dht.forward(request, value: answer.encoded(), to: relay, from: dht.publicAddress == nil ? nil : .server)
    } else {
      let answer = PeerHandshakeMessage(mode: .reply, noise: noise)
      dht.reply(to: request, answer.encoded(), withToken: false, withCloserNodes: false)
    }
  }

  private func way(of message: PeerHandshakeMessage, _ request: IncomingRequest) -> Way? {
    switch message.mode {
    case .fromClient: Way(client: request.from, relay: nil)
    case .fromRelay: message.peerAddress.map { Way(client: $0, relay: request.from) }
    case .fromSecondRelay:
      message.peerAddress.flatMap { client in message.relayAddress.map { Way(client: client, relay: $0) } }
    case .fromServer, .reply: nil
    }
  }

  /// The answer to a new handshake. Nil when there are too many of them.
  private func shakeHands(
    _ noise: [UInt8], _ way: Way, _ request: IncomingRequest, _ server: Server
  ) -> HandshakeAnswer? {
    let silence = HandshakeAnswer(noise: nil)
    var handshake = PeerHandshake(keyPair: server.keyPair, ephemeral: KeyPair(using: &generator), serverKey: nil)
    let offer: HandshakePayload?
    do { offer = try handshake.read(noise) } catch { return silence }
    guard let publicKey = handshake.remotePublicKey, server.admits(publicKey) else { return silence }

    guard let offer, offer.error == .none, offer.version == HandshakePayload.currentVersion, let remote = offer.stream
    else {
      let isOther = offer.map { $0.version != HandshakePayload.currentVersion } ?? false
      let refusal = HandshakePayload(error: isOther ? .versionMismatch : .aborted)
      return HandshakeAnswer(noise: try? handshake.write(refusal))
    }
    // Both know where the client is: the server sends first.
    let connectsAtOnce = way.relay == nil || offer.firewall == .open
    guard connectsAtOnce || waitingClients.count < settings.maximumWaitingClients else {
      turnedAwayCount += 1
      return nil
    }
    let stream = streams.makeStream(using: &generator)
    lastClientNumber += 1
    let number = lastClientNumber
    let payload = payload(server, stream: stream, number: number)
    guard let answer = try? handshake.write(payload), let outcome = handshake.outcome else {
      stream.destroy()
      return silence
    }
    var client = WaitingClient(stream: stream, outcome: outcome, server: server.keyPair.publicKey)
    if connectsAtOnce {
      let socket = way.relay == nil ? request.socket : dht.mainSocket
      accept(client, at: UDXPath(socket: UDXSocket(socket), address: way.client, streamID: remote.id))
    } else {
      if settings.punchesHoles, payload.holepunch != nil {
        client.punch = ServerPunch(self, stream: stream, outcome: outcome)
      }
      waitingClients[number] = client
      waitingOrder.append((now + Self.waitingPeriod, number))
      // A peer that knows the number of the stream is the client: only client and server have seen it.
      stream.admits = { [weak self] address, socket in
        guard let self, let client = waitingClients.removeValue(forKey: number) else { return false }
        accept(client, at: UDXPath(socket: socket, address: address, streamID: remote.id))
        return true
      }
    }
    return HandshakeAnswer(noise: answer)
  }

  private func accept(_ client: WaitingClient, at path: UDXPath) {
    client.stream.admits = { _, _ in false }
    client.stream.connect(to: path)
    let connection = PeerConnection(stream: client.stream, role: .responder, outcome: client.outcome, relays: [])
    events.append(.accepted(connection, server: client.server))
  }

  /// How a server describes itself. One that does not know its own address offers its relays even if it punches no holes,
  /// so that clients in its network look for it there.
  private func payload(_ server: Server, stream: UDXStream, number: UInt64) -> HandshakePayload {
    var payload = ownPayload(stream: stream)
    if payload.firewall != .open { payload.holepunch = HolepunchOffer(id: number, relays: server.relays) }
    payload.relayAddresses = relayAddresses(of: server.keyPair.publicKey)
    return payload
  }

  /// How this node describes itself in each handshake.
  func ownPayload(stream: UDXStream) -> HandshakePayload {
    var payload = HandshakePayload(firewall: dht.publicAddress == nil ? .unknown : .open)
    let local = localHosts.map { DHTAddress(host: $0, port: settings.dht.serverPort) }
    payload.addresses4 = (dht.publicAddress.map { [$0] } ?? []) + local.filter { $0 != dht.publicAddress }
    payload.stream = StreamOffer(id: stream.id)
    payload.secretStream = true
    return payload
  }

  /// Forgets the clients that have sent nothing in time.
  func expireWaitingClients() {
    let due = waitingOrder.prefix { $0.deadline <= now }
    guard !due.isEmpty else { return }
    waitingOrder.removeFirst(due.count)
    for (_, number) in due {
      if let client = waitingClients[number], prober.isProbing(for: client.stream) {
        waitingOrder.append((now + Self.waitingPeriod, number))
      } else {
        waitingClients.removeValue(forKey: number)?.stream.destroy()
      }
    }
  }
}
