public import ByteCoding
public import DHTRPC
public import HypercoreCrypto
internal import UDX

/// How a client finds a server and shakes hands with it (docs/reference/formats/hyperdht.md §5.3).
extension HyperNode {
  /// Connects to the server of a key. ``HyperEvent/connected(_:_:)`` or ``HyperEvent/failed(_:_:)`` follows.
  ///
  /// - Parameters:
  ///   - nodes: nodes that may know the server, such as ``PeerConnection/relays`` of an earlier run, or the address of the
  ///     server itself. They are asked first, and all the same if no other node answers.
  ///   - keyPair: the key that this side proves.
  public func connect(
    to publicKey: Fixed32, through nodes: [DHTAddress] = [], keyPair: KeyPair, now: UInt64
  ) -> ConnectTask {
    self.now = max(self.now, now)
    lastConnectTask += 1
    let task = ConnectTask(number: lastConnectTask)
    let stream = streams.makeStream(using: &generator)
    let payload = ownPayload(stream: stream)
    var handshake = PeerHandshake(keyPair: keyPair, ephemeral: KeyPair(using: &generator), serverKey: publicKey)
    guard let noise = try? handshake.write(payload) else {
      // No server can have this key: it is not a point of the curve.
      stream.destroy()
      events.append(.failed(task, .notFound))
      return task
    }
    var known = nodes + (knownRelays[publicKey] ?? [])
    if let address = store.reachable[DHTTarget.of(publicKey)]?.address { known.append(address) }
    var attempt = Attempt(
      publicKey: publicKey, stream: stream, handshake: handshake,
      message: PeerHandshakeMessage(mode: .fromClient, noise: noise).encoded(), saysOpen: payload.firewall == .open,
      handshakeLimit: known.isEmpty ? 2 : 3)
    attempt.add(known)
    attempts[task] = attempt
    // A server that knows where this node is sends first, and its datagrams may overtake its answer.
    stream.admits = { [weak self] address, socket in
      self?.datagramCame(task, .init(address: address, socket: socket)) ?? false
    }

    var options = QueryOptions()
    options.startNodes = known
    owners[dht.query(DHTCommand(.findPeer), target: attempt.target, options: options, now: self.now)] = .lookout(task)
    shakeHands(task)
    settle()
    return task
  }

  /// Ends an attempt to connect, with the error ``ConnectError/cancelled``. Does nothing when it has ended.
  public func cancel(_ task: ConnectTask) { fail(task, .cancelled) }

  /// Ends an attempt to connect that takes too long. The error says what has kept it, or ``ConnectError/cancelled`` when
  /// that is not known yet.
  public func giveUp(_ task: ConnectTask) {
    guard let attempt = attempts[task] else { return }
    if attempt.server != nil { return fail(task, .unreachable) }
    fail(task, attempt.isKnown ? .noAnswer : attempt.hasAnswer ? .cancelled : .noNodes)
  }

  /// Whether the server has answered, and both sides are sending probes.
  package func isPunching(_ task: ConnectTask) -> Bool {
    if case .probing = attempts[task]?.punch?.step { true } else { false }
  }

  // MARK: Search

  func found(_ reply: DHTReply, _ task: ConnectTask) {
    attempts[task]?.hasAnswer = true
    guard let attempt = attempts[task], attempt.server == nil,
      let record = try? PeerRecord(decoding: reply.message.value ?? []), record.publicKey == attempt.publicKey
    else { return }
    attempts[task]?.isKnown = true
    attempts[task]?.add([reply.from])
    shakeHands(task)
  }

  func lookoutEnded(_ task: ConnectTask, _ result: Result<DHTQueryResult, DHTError>) {
    if case .success(let found) = result {
      attempts[task]?.answerCount = found.answerCount
    } else {
      attempts[task]?.answerCount = 0
    }
    giveUpIfNothingIsLeft(task)
  }

  // MARK: Handshake

  /// For how long a client waits for the first nodes before it asks another one as well.
  private static let patience: UInt64 = 1000

  /// Sends the handshake to the next nodes.
  private func shakeHands(_ task: ConnectTask) {
    while let attempt = attempts[task], attempt.server == nil, attempt.handshakeCount < attempt.handshakeLimit,
      let node = attempt.waitingNodes.first
    {
      attempts[task]?.waitingNodes.removeFirst()
      attempts[task]?.handshakeCount += 1
      request(
        DHTCommand(.handshake), to: node, target: attempt.target, value: attempt.message, for: .handshake(task, node))
    }
    if let attempt = attempts[task], attempt.server == nil, attempt.deadline == .max, !attempt.waitingNodes.isEmpty {
      setDeadline(now + Self.patience, of: task)
    }
  }

  func setDeadline(_ deadline: UInt64, of task: ConnectTask) {
    attempts[task]?.deadline = deadline
    nextAttemptDeadline = min(nextAttemptDeadline, deadline)
  }

  /// Continues the attempts that are due.
  func expireAttempts() {
    guard nextAttemptDeadline <= now else { return }
    let due = attempts.filter { $0.value.deadline <= now }.keys.sorted { $0.number < $1.number }
    for task in due {
      if attempts[task]?.punch?.step == .idle {
        startPunch(task)
      } else if attempts[task]?.server != nil {
        fail(task, .unreachable)
      } else {
        attempts[task]?.deadline = .max
        attempts[task]?.handshakeLimit += 1
        shakeHands(task)
      }
    }
    nextAttemptDeadline = attempts.values.lazy.map(\.deadline).min() ?? .max
  }

  func handshakeEnded(_ task: ConnectTask, _ node: DHTAddress, _ result: Result<DHTReply, DHTError>) {
    guard var attempt = attempts[task], attempt.server == nil else { return }
    attempts[task]?.handshakeCount -= 1
    if case .success(let reply) = result, let message = try? PeerHandshakeMessage(decoding: reply.message.value ?? []),
      message.mode == .reply, !message.noise.isEmpty
    {
      var handshake = attempt.handshake
      // A message that does not authenticate is not from the server. Another node may bring its answer.
      if let payload = try? handshake.read(message.noise), let outcome = handshake.outcome {
        guard payload.version == HandshakePayload.currentVersion else { return fail(task, .otherVersion) }
        guard payload.error == .none else {
          return fail(task, payload.error == .versionMismatch ? .otherVersion : .refused(payload.error))
        }
        guard let stream = payload.stream else { return fail(task, .noStream) }
        let relays = payload.relayAddresses.isEmpty ? [node] : payload.relayAddresses
        attempt.server = AnsweredServer(outcome: outcome, streamID: stream.id, relays: relays)
        attempts[task] = attempt
        knownRelays.set(relays, for: attempt.publicKey, now: now)
        dropTasks(of: task)
        return reach(task, payload, message, reply)
      }
    }
    shakeHands(task)
    giveUpIfNothingIsLeft(task)
  }

  /// Ends an attempt when no remaining node could bring an answer.
  private func giveUpIfNothingIsLeft(_ task: ConnectTask) {
    guard let attempt = attempts[task], attempt.server == nil, attempt.handshakeCount == 0,
      attempt.waitingNodes.isEmpty, let answerCount = attempt.answerCount
    else { return }
    fail(task, attempt.isKnown ? .noAnswer : answerCount == 0 ? .noNodes : .notFound)
  }

  // MARK: The end

  func fail(_ task: ConnectTask, _ error: ConnectError) {
    guard let attempt = attempts.removeValue(forKey: task) else { return }
    dropTasks(of: task)
    attempt.punch?.abandon()
    attempt.stream.destroy()
    events.append(.failed(task, error))
  }

  func dropTasks(of task: ConnectTask) {
    drop { owner in
      switch owner {
      case .lookout(task), .handshake(task, _), .reach(task), .punch(task, _): true
      default: false
      }
    }
  }
}
