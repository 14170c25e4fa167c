internal import ByteCoding
internal import HypercoreCrypto
internal import NIOCore
internal import Protomux
internal import ProtomuxRPC
internal import Synchronization

final class RPCServerPart: ConnectionPart, @unchecked Sendable {
  /// A reference cycle on purpose: the connection releases its session when it ends.
  let connection: Connection
  private let peer: Peer
  private let identifiers: [[UInt8]]
  private let secret: Fixed32?
  private let maximumDeferredCount: Int
  private let dispatcher: RPCDispatcher
  private let onClose: (@Sendable (Peer, TransportError) -> Void)?
  private var endpoints: [MuxChannel: RPCEndpoint] = [:]
  private var isDraining = false
  private var hasOutput = false
  /// Calls that wait for the service's deferred outcome.
  var deferredCount = 0
  /// Calls among them that the service wants to be asked again.
  private var postponed: [RPCCall] = []
  private var isAskingAgain = false
  /// The calls that the caller has given up, while any call is unanswered.
  private let givenUp = Mutex<Set<CallID>>([])

  /// Whether the peer is a relay, which names the caller in each call.
  let isRelayed: Bool
  /// Where the calls go if the service is a relay.
  var relay: RelayLine?

  struct CallID: Hashable {
    let id: UInt64
    let channel: MuxChannel
  }

  init(_ connection: Connection, peer: Peer, settings: RPCServerSettings, dispatcher: RPCDispatcher) {
    self.connection = connection
    self.peer = peer
    identifiers = settings.channelIdentifiers
    secret = settings.capabilitySecret
    maximumDeferredCount = settings.maximumDeferredCount
    self.dispatcher = dispatcher
    isRelayed = peer.publicKey == settings.relayKey
    onClose = settings.onClose
    dispatcher.connectionCount += 1
    settings.onOpen?(peer)
  }

  /// Stops reading from callers that do not read their replies.
  var isOverloaded: Bool {
    deferredCount >= maximumDeferredCount || !postponed.isEmpty || !endpoints.isEmpty && !connection.isWritable
  }

  /// A caller that does not read its replies is not waiting for more.
  var isAnswerOwed: Bool { postponed.isEmpty && endpoints.values.contains { $0.isAnswerOwed } }

  func handle(_ event: MuxEvent, on connection: Connection) throws(ProtomuxError) {
    switch event {
    case .offered: return
    case .opened(let channel, let handshake): verify(handshake, of: channel)
    case .message(let channel, GivingUp.type, let payload):
      guard let message = try? GivingUp(decoding: payload.span.bytes), endpoints[channel]?.isAnswerOwed == true else {
        return
      }
      givenUp.withLock {
        if $0.count < 4 * maximumDeferredCount { $0.insert(CallID(id: message.id, channel: channel)) }
      }
      relay?.giveUp(CallID(id: message.id, channel: channel))
    case .message(let channel, let type, let payload):
      // This side makes no calls, so only requests can arrive.
      guard
        case .request(let request) = try endpoints[channel]?.receive(
          type: type, payload: payload, on: &connection.mux)
      else { return }
      let call = RPCCall(peer: peer, request: request, part: self, channel: channel)
      if let call = isRelayed ? call.unwrapped : call { dispatcher.add(call) }
    case .closed(let channel, _): endpoints[channel] = nil
    }
  }

  func isAbandoned(_ id: UInt64, on channel: MuxChannel) -> Bool {
    connection.hasEnded || connection.eventLoop.inEventLoop && endpoints[channel] == nil
      || givenUp.withLock { $0.contains(CallID(id: id, channel: channel)) }
  }

  func owns(_ channel: MuxChannel) -> Bool { endpoints[channel] != nil }

  func answer(_ key: PairKey, on connection: Connection) -> Bool {
    guard key.protocolName == ProtomuxRPC.protocolName, identifiers.contains(key.identifier), !isDraining else {
      return false
    }
    var handshake: [UInt8] = []
    if let secret {
      let capability = SharedCapability.make(.responder, secret: secret, handshakeHash: connection.handshakeHash)
      handshake = CapabilityHandshake(capability: capability).encoded()
    }
    do {
      let channel = try connection.mux.open(key, handshake: handshake)
      endpoints[channel] = RPCEndpoint(channel: channel)
      return true
    } catch {
      return false
    }
  }

  /// Closes a channel whose opener does not know the secret.
  private func verify(_ handshake: ArraySlice<UInt8>, of channel: MuxChannel) {
    guard let secret else { return }
    let expected = SharedCapability.make(.initiator, secret: secret, handshakeHash: connection.handshakeHash)
    let proof = try? CapabilityHandshake(decoding: handshake.span.bytes).capability
    if let proof, constantTimeEqual(proof, expected) { return }
    hangUp(channel)
  }

  /// Closes a channel without answering its calls.
  func hangUp(_ channel: MuxChannel) {
    if endpoints.removeValue(forKey: channel) != nil { connection.mux.close(channel) }
  }

  func readCompleted(on connection: Connection) { dispatcher.readCompleted(on: connection.eventLoop) }

  func respond(to id: UInt64, on channel: MuxChannel, _ result: Result<[UInt8], RPCError>) {
    guard connection.closeReason == nil else { return }
    endpoints[channel]?.respond(to: id, result, on: &connection.mux)
    hasOutput = true
    if !endpoints.values.contains(where: \.isAnswerOwed) { givenUp.withLock { $0 = [] } }
  }

  /// Answers a call whose outcome was deferred.
  func respondLater(to id: UInt64, on channel: MuxChannel, _ result: Result<[UInt8], RPCError>) {
    guard connection.closeReason == nil else { return }
    deferredCount -= 1
    respond(to: id, on: channel, result)
    if isDraining { connection.partDrained() }
  }

  /// Writes the replies of a batch. Does nothing when they were already written.
  func flushOnce() {
    guard hasOutput else { return }
    hasOutput = false
    connection.flush()
    if isDraining { connection.partDrained() }
    askAgainSoon()
  }

  // MARK: Calls that come again

  /// How many calls come again at once: the service may answer one of them only.
  private static let repeatedCount = 8

  func postpone(_ call: RPCCall) {
    // The oldest first: only a call that has its turn holds a part of its reply.
    postponed.insert(call, at: postponed.lastIndex { $0.request.id <= call.request.id }.map { $0 + 1 } ?? 0)
    askAgainSoon()
  }

  func outputTaken(on connection: Connection) {
    askAgainSoon()
    relay?.callerHasRead()
  }

  private func askAgainSoon() {
    guard !postponed.isEmpty, !isAskingAgain else { return }
    isAskingAgain = true
    dispatcher.turns.add { [self] in
      isAskingAgain = false
      // When it is not, this is called again as soon as it is.
      guard connection.closeReason == nil, connection.isWritable else { return }
      let calls = postponed.prefix(Self.repeatedCount)
      postponed.removeFirst(calls.count)
      deferredCount -= calls.count
      for call in calls { dispatcher.add(call) }
      dispatcher.readCompleted(on: connection.eventLoop)
    }
  }

  func drain(on connection: Connection) {
    isDraining = true
    for channel in endpoints.keys { endpoints[channel]?.end(on: &connection.mux) }
  }

  var isDrained: Bool { endpoints.values.allSatisfy { $0.isClosed } }

  func closed(_ reason: TransportError) {
    dispatcher.connectionCount -= 1
    endpoints = [:]
    postponed = []
    relay?.callerHasGone()
    onClose?(peer, reason)
  }
}
