internal import ByteCoding
internal import HypercoreCrypto
internal import Protomux
internal import ProtomuxRPC
internal import Synchronization

/// The calling side of the RPC channel of one connection. Belongs to the event loop.
final class RPCClientPart: ConnectionPart, @unchecked Sendable {
  typealias Completion = @Sendable (Result<[UInt8], RPCError>) -> Void

  private let secret: Fixed32?
  private var endpoint: RPCEndpoint?
  private var completions: [UInt64: Completion] = [:]
  private var isClosing = false
  private var hasOpened = false
  /// The first channels that the server has opened by itself, and that may be for calls.
  private var offers: [RPCChannel] = []
  /// Those offers, once the server has rejected this channel. From any thread.
  let rejection = Mutex<[RPCChannel]?>(nil)
  /// Whether the connection serves only these calls, and closes with their channel.
  private let ownsConnection: Bool
  var onClose: (@Sendable (TransportError) -> Void)?
  /// Whether replies must stay unread for now.
  var holdsBack: (() -> Bool)?

  var isOverloaded: Bool { holdsBack?() == true }

  init(_ connection: Connection, key: PairKey, secret: Fixed32?, ownsConnection: Bool) {
    self.secret = secret
    self.ownsConnection = ownsConnection
    var handshake: [UInt8] = []
    if let secret {
      let capability = SharedCapability.make(.initiator, secret: secret, handshakeHash: connection.handshakeHash)
      handshake = CapabilityHandshake(capability: capability).encoded()
    }
    endpoint = (try? connection.mux.open(key, handshake: handshake)).map { RPCEndpoint(channel: $0) }
  }

  /// - Returns: the id of the call; nil when it has failed at once.
  @discardableResult
  func call(
    _ method: String, _ value: [UInt8], timeoutMilliseconds: UInt64?, on connection: Connection,
    _ completion: @escaping Completion
  ) -> UInt64? {
    do throws(RPCError) {
      if !hasOpened, rejection.withLock({ $0 != nil }) { throw .rejected }
      guard connection.closeReason == nil, !isClosing,
        let id = try endpoint?.call(
          method, value, timeoutMilliseconds: timeoutMilliseconds, now: connection.now, on: &connection.mux)
      else { throw .closed }
      completions[id] = completion
      connection.setNeedsFlush()
      return id
    } catch {
      completion(.failure(error))
      return nil
    }
  }

  /// Tells the server not to carry out a call that it has not begun.
  func giveUp(_ id: UInt64, on connection: Connection) {
    guard let channel = endpoint?.channel else { return }
    try? connection.mux.send(type: GivingUp.type, on: channel) { $0.uint(id) }
    connection.setNeedsFlush()
  }

  /// Forgets a call. Its completion is not called.
  func cancel(_ id: UInt64, on connection: Connection) {
    guard completions.removeValue(forKey: id) != nil else { return }
    giveUp(id, on: connection)
    endpoint?.cancel(id, on: &connection.mux)
    closeIfDone(connection)
  }

  func notify(_ method: String, _ value: [UInt8], on connection: Connection) {
    guard connection.closeReason == nil, !isClosing else { return }
    try? endpoint?.notify(method, value, on: &connection.mux)
    connection.setNeedsFlush()
  }

  func handle(_ event: MuxEvent, on connection: Connection) throws(ProtomuxError) {
    switch event {
    case .offered: return
    case .opened(_, let handshake):
      hasOpened = true
      if !verify(handshake, on: connection) { giveUp(connection) }
    case .message(_, let type, let payload):
      let event = try endpoint?.receive(type: type, payload: payload, on: &connection.mux)
      switch event {
      case .finished(let id, let result): completions.removeValue(forKey: id)?(result)
      case .request(let request):
        endpoint?.respond(to: request.id, .failure(.unknownMethod(request.method)), on: &connection.mux)
      case nil: break
      }
    case .closed(_, let isRemote):
      // Calls leave before the server answers, so only a rejection shows that it took none. A lost connection does not.
      let isRejected = isRemote && !hasOpened
      if isRejected { rejection.withLock { $0 = offers } }
      finish(endpoint?.closed(isRejected ? .rejected : .closed) ?? [])
      if ownsConnection { connection.close() }
    }
  }

  func owns(_ channel: MuxChannel) -> Bool { endpoint?.channel == channel }

  func answer(_ key: PairKey, on connection: Connection) -> Bool {
    let isOther = ["hypercore", "hypertools/", "wakeup"].contains { key.protocolName.hasPrefix($0) }
    if !isOther, offers.count < 3, key.protocolName.utf8.count + key.identifier.count <= 256 {
      offers.append(RPCChannel(name: key.protocolName, identifier: key.identifier))
    }
    return false
  }

  private func verify(_ handshake: ArraySlice<UInt8>, on connection: Connection) -> Bool {
    guard let secret else { return true }
    let expected = SharedCapability.make(.responder, secret: secret, handshakeHash: connection.handshakeHash)
    guard let proof = try? CapabilityHandshake(decoding: handshake.span.bytes).capability else { return false }
    return constantTimeEqual(proof, expected)
  }

  private func giveUp(_ connection: Connection) {
    finish(endpoint?.destroy(on: &connection.mux) ?? [])
    if ownsConnection { connection.close() }
  }

  private func finish(_ events: [RPCEvent]) {
    for case .finished(let id, let result) in events { completions.removeValue(forKey: id)?(result) }
  }

  var isAnswerOwed: Bool { endpoint?.isAnswerOwed == true }

  var nextDeadline: UInt64? { endpoint?.nextDeadline }

  func expire(at now: UInt64, on connection: Connection) {
    guard let events = endpoint?.expire(at: now, on: &connection.mux) else { return }
    for case .finished(let id, _) in events { giveUp(id, on: connection) }
    finish(events)
    closeIfDone(connection)
  }

  func drain(on connection: Connection) {
    isClosing = true
    endpoint?.end(on: &connection.mux)
  }

  var isDrained: Bool { endpoint?.isClosed != false }

  /// Takes no more calls. Once all calls have finished, closes the connection, or only the channel when other protocols
  /// share the connection.
  func end(on connection: Connection) {
    guard connection.closeReason == nil else { return }
    drain(on: connection)
    connection.flush()
    closeIfDone(connection)
  }

  private func closeIfDone(_ connection: Connection) {
    if isClosing, ownsConnection, isDrained { connection.close() }
  }

  func closed(_ reason: TransportError) {
    finish(endpoint?.closed() ?? [])
    endpoint = nil
    onClose?(reason)
  }
}
