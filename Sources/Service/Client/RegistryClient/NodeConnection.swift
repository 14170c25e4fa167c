import HypercoreCrypto
package import Protomux
package import ProtomuxRPC
package import Replication
package import Transport

/// One connection to a node, from the dial to its end. Calls and the logs of several stores share it, and each begins and
/// ends in its own time. Belongs to the event loop.
package final class NodeConnection: @unchecked Sendable {
  package enum State {
    case dialling
    case open(Connection, Peer)
    case unreachable(TransportError)
    case ended(TransportError)
  }

  /// The node's address. Once the connection is open, it has the key that the node proved.
  package private(set) var server: PeerAddress
  package private(set) var state = State.dialling
  /// The first protocols that the node has offered by itself, which tell what kind of program it is.
  package private(set) var offeredProtocols: Set<String> = []

  private let onEvent: () -> Void
  private var afterDial: [() -> Void] = []
  private var users: [(owner: AnyObject, parts: [any ConnectionPart])] = [] {
    didSet { router = ConnectionRouter(users.flatMap(\.parts)) }
  }
  private var router = ConnectionRouter([])
  private var calls: RPCClient?

  /// - Parameter onEvent: called after each event on the connection.
  init(
    to server: PeerAddress, on loop: TransportLoop, keyPair: KeyPair, settings: TransportSettings,
    onEvent: @escaping () -> Void
  ) {
    (self.server, self.onEvent) = (server, onEvent)
    Connector.dial(server, on: loop, keyPair: keyPair, settings: settings) { [self] peer, connection in
      guard case .dialling = state else { return nil }
      self.server = PeerAddress(publicKey: peer.publicKey, address: server.address)
      endDial(.open(connection, peer))
      return self
    } onFailure: { [self] in
      endDial(.unreachable($0))
    }
  }

  private func endDial(_ result: State) {
    state = result
    for body in exchange(&afterDial, with: []) { body() }
    onEvent()
  }

  /// Runs `body` once the dial has succeeded or failed.
  package func whenDialled(_ body: @escaping () -> Void) {
    if case .dialling = state { afterDial.append(body) } else { body() }
  }

  package var isOver: Bool {
    switch state {
    case .dialling, .open: false
    case .unreachable, .ended: true
    }
  }

  package func close() {
    if case .open(let connection, _) = state { connection.close() } else if !isOver { endDial(.unreachable(.closed)) }
  }

  // MARK: Uses

  /// Attaches the protocol handlers of `owner` to an open connection, unless they are attached already.
  ///
  /// - Returns: the handlers of `owner`; none unless the connection is open.
  @discardableResult
  package func join(_ owner: AnyObject, parts: (Peer, Connection) -> [any ConnectionPart]) -> [any ConnectionPart] {
    guard case .open(let connection, let peer) = state else { return [] }
    if let known = users.first(where: { $0.owner === owner }) { return known.parts }
    let new = parts(peer, connection)
    users.append((owner, new))
    connection.setNeedsFlush()
    return new
  }

  /// Closes the channels of `owner`. The connection stays open.
  package func leave(_ owner: AnyObject) {
    guard case .open(let connection, _) = state, let index = users.firstIndex(where: { $0.owner === owner }) else {
      return
    }
    for part in users.remove(at: index).parts { part.drain(on: connection) }
  }

  /// Replicates the logs of a store until ``leave(_:)`` is called for it.
  @discardableResult
  package func replicate(_ store: StoreReplicator) -> ReplicationStream? {
    (join(store) { [ReplicationPart(store, on: $1, with: $0)] }.first as? ReplicationPart)?.stream
  }

  /// Makes a call as soon as the connection is open.
  ///
  /// - Returns: a function that gives the result once it is there.
  package func call(
    _ method: String, _ request: [UInt8] = [], timeoutMilliseconds: UInt64
  ) -> () -> Result<[UInt8], RPCError>? {
    nonisolated(unsafe) var result: Result<[UInt8], RPCError>?
    whenDialled { [self] in
      // Peers that only get asked for logs see no channel for calls.
      join(self) { peer, connection in
        let shared = RPCClient.share(connection, serverKey: peer.publicKey)
        calls = shared.0
        return [shared.1]
      }
      guard let calls else { return result = .failure(.closed) }
      calls.call(method, request, timeoutMilliseconds: timeoutMilliseconds) { result = $0 }
    }
    return { result }
  }
}

extension NodeConnection: ConnectionSession {
  package func handle(_ event: MuxEvent, on connection: Connection) throws(ProtomuxError) {
    if case .offered(let key) = event, offeredProtocols.count < 16 { offeredProtocols.insert(key.protocolName) }
    try router.handle(event, on: connection)
  }

  package func readCompleted(on connection: Connection) {
    router.readCompleted(on: connection)
    onEvent()
  }

  package func expire(at now: UInt64, on connection: Connection) {
    router.expire(at: now, on: connection)
    onEvent()
  }

  package func closed(_ reason: TransportError) {
    state = .ended(reason)
    router.closed(reason)
    (users, calls) = ([], nil)
    onEvent()
  }

  package func outputTaken(on connection: Connection) { router.outputTaken(on: connection) }
  package var nextDeadline: UInt64? { router.nextDeadline }
  package var isOverloaded: Bool { router.isOverloaded }
  package var isAnswerOwed: Bool { router.isAnswerOwed }
}
