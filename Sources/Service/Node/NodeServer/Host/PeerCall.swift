import ByteCoding
import Protomux
import ProtomuxRPC
import Transport

/// Calls a method of a peer on the connection that replicates with it, one call at a time.
final class PeerCall: ConnectionPart {
  let serverKey: Fixed32
  private weak var connection: Connection?
  private var endpoint: RPCEndpoint?
  private var onAnswer: (([UInt8]?) -> Void)?

  init(_ peer: Peer, on connection: Connection) {
    serverKey = peer.publicKey
    self.connection = connection
  }

  var isConnected: Bool { connection != nil }

  /// Calls `method` on a channel that closes after the answer.
  ///
  /// - Parameter onAnswer: called once; with nil when the peer refuses, or does not answer in time.
  func ask(
    _ method: String, _ request: [UInt8] = [], timeoutMilliseconds: UInt64, onAnswer: @escaping ([UInt8]?) -> Void
  ) {
    let key = PairKey(ProtomuxRPC.protocolName, serverKey.bytes)
    guard let connection, self.onAnswer == nil, let channel = try? connection.mux.open(key, handshake: []) else {
      return onAnswer(nil)
    }
    var endpoint = RPCEndpoint(channel: channel)
    let call = try? endpoint.call(
      method, request, timeoutMilliseconds: timeoutMilliseconds, now: connection.now, on: &connection.mux)
    endpoint.end(on: &connection.mux)
    (self.endpoint, self.onAnswer) = (endpoint, onAnswer)
    connection.setNeedsFlush()
    if call == nil { finish(nil) }
  }

  private func finish(_ answer: [UInt8]?) { onAnswer.take()?(answer) }

  func answer(_ key: PairKey, on connection: Connection) throws(ProtomuxError) -> Bool { false }

  func owns(_ channel: MuxChannel) -> Bool { endpoint?.channel == channel }

  func handle(_ event: MuxEvent, on connection: Connection) throws(ProtomuxError) {
    switch event {
    case .message(_, let type, let payload):
      let event = try endpoint?.receive(type: type, payload: payload, on: &connection.mux)
      if case .finished(_, let result) = event { finish(try? result.get()) }
    case .closed:
      endpoint = nil
      finish(nil)
    case .offered, .opened: return
    }
  }

  var nextDeadline: UInt64? { endpoint?.nextDeadline }

  func expire(at now: UInt64, on connection: Connection) {
    if endpoint?.expire(at: now, on: &connection.mux).isEmpty == false { finish(nil) }
  }

  func closed(_ reason: TransportError) {
    (connection, endpoint) = (nil, nil)
    finish(nil)
  }
}
