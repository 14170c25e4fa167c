public import ByteCoding

/// An answer that leaves later.
struct DelayedAnswer: Sendable {
  let time: UInt64
  let request: IncomingRequest
}

extension DHTNode {
  /// Most pings that wait for their delayed answer. Others get none.
  static let delayedAnswerLimit = 256
  /// The longest delay that a ping may ask for, in milliseconds.
  static let longestDelay: UInt32 = 10_000
  /// Most nodes that are checked at a time because others say that they are down.
  static let hintCheckLimit = 10

  // MARK: Commands of the module on top

  /// Answers a command.
  ///
  /// - Parameters:
  ///   - withToken: whether the sender gets a token, with which it can ask for something to be stored.
  ///   - withCloserNodes: whether the sender hears of nodes near the request's target.
  ///   - address: where the answer goes when that is not the sender, as when it came through a relay. Then it has neither
  ///     a token nor nodes.
  ///   - socket: where it leaves from; nil: where the request came in.
  public mutating func reply(
    to request: IncomingRequest, _ value: [UInt8]? = nil, withToken: Bool = true, withCloserNodes: Bool = true,
    at address: DHTAddress? = nil, from socket: DHTSocket? = nil
  ) {
    answer(
      request, value: value, withToken: withToken && address == nil,
      withCloserNodes: withCloserNodes && address == nil, at: address, from: socket)
  }

  /// Answers a command with an error and with closer nodes.
  public mutating func refuse(_ request: IncomingRequest, error: UInt64 = DHTErrorCode.unknownCommand) {
    answer(request, error: error)
  }

  /// Sends a command on to another node as a request of this one, with the same transaction, command and target. That
  /// node answers the address in the value; this node does not wait for it.
  public mutating func forward(
    _ request: IncomingRequest, value: [UInt8]?, to address: DHTAddress, from socket: DHTSocket? = nil
  ) {
    let socket = socket ?? request.socket
    let message = DHTRequest(
      transaction: request.message.transaction, to: address, id: visibleID(on: socket),
      command: request.message.command, target: request.message.target, value: value)
    send(message.encoded(), to: address, from: socket)
  }

  // MARK: Built-in commands

  mutating func answerBuiltIn(_ request: IncomingRequest) {
    let value = request.message.value ?? []
    switch request.message.command {
    case .ping: answer(request, withCloserNodes: false)
    case .pingNAT:
      guard value.count >= 2 else { return }
      let port = UInt16(value[0]) | UInt16(value[1]) << 8
      answer(
        request, withCloserNodes: false,
        at: port == 0 ? nil : DHTAddress(host: request.from.host, port: port))
    case .findNode: if request.message.target != nil { answer(request) }
    case .downHint:
      guard let node = try? DHTAddress(decoding: value) else { return }
      checkAfterHint(node.nodeID)
      answer(request, withCloserNodes: false)
    case .delayedPing:
      var reader = Reader(value.span.bytes)
      guard let delay = try? reader.uint32(), delay <= Self.longestDelay,
        delayedAnswers.count < Self.delayedAnswerLimit
      else { return }
      let time = now + UInt64(delay)
      let place = delayedAnswers.firstIndex { time < $0.time } ?? delayedAnswers.count
      delayedAnswers.insert(DelayedAnswer(time: time, request: request), at: place)
    default: answer(request, error: DHTErrorCode.unknownCommand)
    }
  }

  /// Sends the delayed answers that are due.
  mutating func sendDelayedAnswers() {
    let due = delayedAnswers.prefix { $0.time <= now }
    delayedAnswers.removeFirst(due.count)
    for answer in due { self.answer(answer.request, withCloserNodes: false) }
  }

  /// Pings a node that is said to be down, unless that was just done.
  private mutating func checkAfterHint(_ id: Fixed32) {
    guard runningHintChecks < Self.hintCheckLimit, let node = table[id], node.pinged != ticks.number || !node.wasHinted
    else { return }
    table.update(id) { $0.wasHinted = true }
    check(node, afterHint: true)
  }

  // MARK: Sending

  mutating func answer(
    _ request: IncomingRequest, error: UInt64 = 0, value: [UInt8]? = nil, withToken: Bool = false,
    withCloserNodes: Bool = true, at address: DHTAddress? = nil, from socket: DHTSocket? = nil
  ) {
    let (to, socket) = (address ?? request.from, socket ?? request.socket)
    let target = withCloserNodes ? request.message.target : nil
    let response = DHTResponse(
      transaction: request.message.transaction, to: to, id: visibleID(on: socket),
      token: withToken ? tokens.token(for: request.from.host) : nil,
      closerNodes: target.map { closestNodes(to: $0) } ?? [], error: error, value: value
    ).encoded()
    guard isAffordable(response.count, for: request) else { return }
    send(response, to: to, from: socket)
  }

  /// The id is sent only from the socket to which it belongs.
  func visibleID(on socket: DHTSocket) -> Fixed32? { socket == .server ? id : nil }

  mutating func send(_ bytes: [UInt8], to address: DHTAddress, from socket: DHTSocket) {
    guard startup != .stopped, address.isReachable else { return }
    datagrams.append(DHTDatagram(socket: socket, to: address, bytes: bytes))
  }

  /// A sender with a forged address makes this node send to a third party. The limit keeps such an attack too small to
  /// be useful.
  private mutating func isAffordable(_ size: Int, for request: IncomingRequest) -> Bool {
    let isProven = request.message.token.map { tokens.accepts($0, from: request.from.host) } ?? false
    guard !isProven, request.from.host.bits >> 24 != 127 else { return true }
    var received = Size()
    request.message.measure(&received)
    return limiter.spend(size - received.count, host: request.from.host, now: now)
  }
}
