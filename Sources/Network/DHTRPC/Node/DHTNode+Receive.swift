public import ByteCoding

extension DHTNode {
  /// The longest datagram that is read.
  public static let maximumDatagramSize = 2048

  /// Takes a datagram. Returns false when it is neither a request nor a response, so that it is for another protocol.
  @discardableResult
  public mutating func receive(_ datagram: [UInt8], from: DHTAddress, on socket: DHTSocket, now: UInt64) -> Bool {
    guard let marker = datagram.first, marker == DHTRequest.marker || marker == DHTResponse.marker else { return false }
    setTime(now)
    guard startup != .stopped, datagram.count <= Self.maximumDatagramSize else { return true }
    // A datagram that does not decode is dropped: its sender may be forged.
    if marker == DHTRequest.marker {
      if let message = try? DHTRequest(decoding: datagram) {
        receive(IncomingRequest(message, from: from, socket: socket))
      }
    } else if let message = try? DHTResponse(decoding: datagram) {
      receive(message, from: from, on: socket)
    }
    return true
  }

  private mutating func receive(_ request: IncomingRequest) {
    if let id = request.id {
      heard(id, at: request.from, seesUsAt: request.message.to, on: request.socket, isAnswer: false)
    }
    if let token = request.message.token {
      guard tokens.accepts(token, from: request.from.host) else {
        return answer(request, error: DHTErrorCode.invalidToken, withToken: true)
      }
    }
    if request.message.command.isBuiltIn { answerBuiltIn(request) } else { events.append(.command(request)) }
  }

  private mutating func receive(_ message: DHTResponse, from: DHTAddress, on socket: DHTSocket) {
    guard let request = requests.takeAnswered(message.transaction, from: from) else { return }
    let reply = DHTReply(message, from: from, socket: socket, milliseconds: now - request.lastSent)
    healthMeter.answered()
    roundTripMilliseconds = max(reply.milliseconds, roundTripMilliseconds * 7 / 8)
    if let id = reply.id {
      heard(id, at: from, seesUsAt: message.to, on: socket, isAnswer: true)
    } else {
      sampleWithoutID(message.to, from: from, on: socket)
    }
    ended(request, .success(reply))
  }
}
