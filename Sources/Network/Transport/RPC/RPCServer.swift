public import ByteCoding
public import HypercoreCrypto
public import Logging

/// The limits of an RPC server, and which callers it accepts.
public struct RPCServerSettings: Sendable {
  /// The ids of the channels it answers on. Clients of the reference implementation use the server's public key.
  public var channelIdentifiers: [[UInt8]]
  /// A secret that callers must prove they know; nil for none.
  public var capabilitySecret: Fixed32?
  /// How many calls of one connection may wait for a deferred outcome. At this limit the connection is not read.
  public var maximumDeferredCount = 1_024
  /// The key of an ``RPCRelay`` that calls in the name of others; nil for none.
  package var relayKey: Fixed32?
  /// Timeouts and limits of connections.
  public var transport = TransportSettings()
  /// Decides whether a peer may connect.
  public var admits: @Sendable (Peer) -> Bool = { _ in true }
  /// Called on the event loop after an admitted peer has connected.
  public var onOpen: (@Sendable (Peer) -> Void)?
  /// Called on the event loop after such a connection was closed.
  public var onClose: (@Sendable (Peer, TransportError) -> Void)?

  /// The settings for a server that answers on the channel named by its public key and on the channel without an id.
  public init(publicKey: Fixed32) { channelIdentifiers = [publicKey.bytes, []] }
}

/// Makes the parts that share a connection with the calls. Called on the event loop.
public typealias MakeParts = @Sendable (Peer, Connection) -> [any ConnectionPart]

/// Answers calls over secure connections that other protocols can share.
public final class RPCServer: Sendable {
  private let listener: Listener
  private let makeSession: @Sendable (Peer, Connection) -> (any ConnectionSession)?

  private init(_ listener: Listener, _ makeSession: @escaping @Sendable (Peer, Connection) -> (any ConnectionSession)?)
  {
    self.listener = listener
    self.makeSession = makeSession
  }

  /// Starts to listen.
  ///
  /// - Parameters:
  ///   - service: answers the calls; retained as long as the server.
  ///   - peers: decides which connection stays when there are several with one of its peers.
  ///   - parts: makes the parts that share each connection with the calls.
  /// - Throws: `listenFailed` for the first address that cannot be used.
  public static func start(
    on loop: TransportLoop, addresses: [TransportAddress], keyPair: KeyPair, service: any RPCService,
    settings: RPCServerSettings? = nil, logger: Logger = Logger(label: "rpc"), peers: PeerKeeper? = nil,
    parts: @escaping MakeParts = { _, _ in [] }
  ) async throws(TransportError) -> RPCServer {
    let settings = settings ?? RPCServerSettings(publicKey: keyPair.publicKey)
    let dispatcher = RPCDispatcher(service: service, turns: loop.turns)
    let makeSession: Listener.MakeSession = { peer, connection in
      guard settings.admits(peer) else { return nil }
      let calls = RPCServerPart(connection, peer: peer, settings: settings, dispatcher: dispatcher)
      return ConnectionRouter([calls] + parts(peer, connection))
    }
    let listener = try await Listener.start(
      on: loop, addresses: addresses, keyPair: keyPair, settings: settings.transport, logger: logger
    ) { peer, connection in
      peers?.admits(connection, with: peer) == false ? nil : makeSession(peer, connection)
    }
    return RPCServer(listener, makeSession)
  }

  /// Makes the session for a connection that this side started, so that the peer can call back over it: it answers
  /// calls and runs the parts, as if the peer had connected. Nil when the peer is not admitted.
  public func session(with peer: Peer, on connection: Connection) -> (any ConnectionSession)? {
    makeSession(peer, connection)
  }

  /// Also serves callers that know only this side's key, and lets them find it in the DHT; see ``Listener``.
  ///
  /// - Parameters:
  ///   - admits: whether a caller with this key may connect. One that may not gets no answer at all, while
  ///     ``RPCServerSettings/admits`` decides only after the handshake.
  ///   - onChange: called on the event loop when others can find this side, with nil, and when they cannot, with the reason.
  public func listen(
    through endpoint: DHTEndpoint, admits: @escaping @Sendable (Fixed32) -> Bool = { _ in true },
    onChange: @escaping @Sendable (DHTFailure?) -> Void
  ) {
    listener.listen(through: endpoint, admits: admits, onChange: onChange)
  }

  /// The addresses it listens on, with the ports that the system chose.
  public var addresses: [TransportAddress] { listener.addresses }

  /// The number of open connections.
  public func connectionCount() async -> Int { await listener.connectionCount() }

  /// Accepts no more connections and calls, answers the calls already received, and closes all connections, after the
  /// timeout at the latest.
  public func drain(timeoutMilliseconds: UInt64) async {
    await listener.drain(timeoutMilliseconds: timeoutMilliseconds)
  }
}
