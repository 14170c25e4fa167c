internal import ByteCoding
package import HypercoreCrypto
internal import NIOCore
internal import ProtomuxRPC

/// Passes calls on to another server, which answers them as if their callers had connected there.
///
/// Each caller gets a connection of its own, so that the server sees it leave or give up, and one that does not read
/// its replies holds up no other. The value of a call that is passed on is `caller's key (32) ‖ value`.
/// The server believes that only of the key in its ``RPCServerSettings/relayKey``.
package final class RPCRelay: RPCService {
  private let server: PeerAddress
  private let keyPair: KeyPair
  private let loop: TransportLoop
  private let onMiss: @Sendable () -> Void

  /// - Parameter onMiss: called when the server cannot be reached. The caller's channel is closed then, since that and
  ///   no answer makes callers try their next server.
  package init(
    to server: PeerAddress, as keyPair: KeyPair, on loop: TransportLoop, onMiss: @escaping @Sendable () -> Void
  ) {
    (self.server, self.keyPair, self.loop, self.onMiss) = (server, keyPair, loop, onMiss)
  }

  package func respond(to calls: [RPCCall]) -> [RPCOutcome] {
    // After the outcomes are known, since no reply may come before.
    loop.execute { [self] in for call in calls { pass(call) } }
    return calls.map { _ in .deferred }
  }

  private func pass(_ call: RPCCall) {
    if let line = call.part.relay { return line.pass(call) }
    let line = RelayLine(call.part)
    call.part.relay = line
    line.pass(call)
    Connector.dial(server, on: loop, keyPair: keyPair, settings: TransportSettings()) { [server] _, connection in
      ConnectionRouter([line.opened(connection, serverKey: server.publicKey)])
    } onFailure: { [onMiss] _ in
      onMiss()
      line.refuse()
    }
  }
}

/// The connection that carries the calls of one caller to the server behind an ``RPCRelay``. Belongs to the event loop.
final class RelayLine: @unchecked Sendable {
  private enum State {
    case dialing([RPCCall])
    case open(Connection, RPCClientPart)
    case ended
  }

  private let caller: RPCServerPart
  private var state = State.dialing([])
  /// The ids that the unanswered calls have on this line.
  private var ids: [RPCServerPart.CallID: UInt64] = [:]

  init(_ caller: RPCServerPart) { self.caller = caller }

  func pass(_ call: RPCCall) {
    if case .dialing(var waiting) = state {
      state = .ended
      waiting.append(call)
      state = .dialing(waiting)
    }
    guard case .open(let connection, let part) = state else { return }
    guard !call.isAbandoned else { return call.reply(.failure(.requestFailed(Self.abandoned))) }
    let value = call.peer.publicKey.bytes + call.request.value
    guard !call.request.isEvent else { return part.notify(call.request.method, value, on: connection) }
    let id = RPCServerPart.CallID(id: call.request.id, channel: call.channel)
    let passed = part.call(call.request.method, value, timeoutMilliseconds: nil, on: connection) { [self] result in
      ids[id] = nil
      // Nobody knows whether the call was carried out. The caller sees what it would see if this server had ended.
      if case .failure(let error) = result, error.code == .channelClosed {
        return caller.connection.closeGracefully()
      }
      call.reply(result)
    }
    ids[id] = passed
  }

  private static let abandoned = RPCError.Cause("The caller has given up", code: "ABANDONED")

  func opened(_ connection: Connection, serverKey: Fixed32) -> RPCClientPart {
    let part = RPCClientPart(connection, key: RPCChannel().key(at: serverKey), secret: nil, ownsConnection: true)
    part.holdsBack = { [caller] in !caller.connection.isWritable }
    part.onClose = { [self] _ in forget() }
    let waiting = waiting
    state = .open(connection, part)
    for call in waiting { pass(call) }
    // Not before the connection has its session.
    if caller.connection.closeReason != nil { connection.eventLoop.execute { connection.closeGracefully() } }
    return part
  }

  func refuse() {
    let waiting = waiting
    forget()
    for call in waiting {
      caller.hangUp(call.channel)
      // Goes nowhere, but ends the call.
      call.reply(.failure(.closed))
    }
    caller.connection.setNeedsFlush()
  }

  private var waiting: [RPCCall] { if case .dialing(let calls) = state { calls } else { [] } }

  private func forget() {
    state = .ended
    caller.relay = nil
  }

  func giveUp(_ id: RPCServerPart.CallID) {
    if case .open(let connection, let part) = state, let passed = ids[id] { part.giveUp(passed, on: connection) }
  }

  func callerHasRead() { if case .open(let connection, _) = state { connection.updateReading() } }

  func callerHasGone() {
    guard case .open(let connection, _) = state else { return }
    // Events that were passed on must still arrive.
    if ids.isEmpty { connection.closeGracefully() } else { connection.abort() }
  }
}

extension RPCCall {
  /// The call as its caller made it at an ``RPCRelay``; nil when the value does not name one.
  var unwrapped: RPCCall? {
    let value = request.value
    guard value.count >= 32, let key = Fixed32(Array(value[..<32])) else { return nil }
    return RPCCall(
      peer: Peer(publicKey: key, address: peer.address),
      request: RPCRequest(id: request.id, method: request.method, value: Array(value[32...])),
      part: part, channel: channel)
  }
}
