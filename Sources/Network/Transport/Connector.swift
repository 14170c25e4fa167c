public import ByteCoding
public import HypercoreCrypto
internal import NIOCore
internal import NIOPosix

/// Starts connections.
public enum Connector {
  /// Connects, proves both keys, and returns the connection with the session that `makeSession` made.
  ///
  /// - Parameters:
  ///   - address: where the server listens, or ``TransportAddress/dht``.
  ///   - serverKey: the only public key that this side accepts of the server.
  ///   - makeSession: called on the event loop once both keys are proved.
  /// - Throws: `connectFailed`, `connectTimeout`, or the reason why the connection ended before it was ready.
  public static func connect<Session: ConnectionSession>(
    on loop: TransportLoop, to address: TransportAddress, serverKey: Fixed32, keyPair: KeyPair,
    settings: TransportSettings = TransportSettings(),
    makeSession: @escaping @Sendable (Peer, Connection) -> Session
  ) async throws(TransportError) -> (Connection, Session) where Session: Sendable {
    let ready = loop.group.any().makePromise(of: (Connection, Session).self)
    open(
      on: loop, to: address, serverKey: serverKey, keyPair: keyPair, settings: settings,
      budget: ConnectionBudget()
    ) { peer, connection in
      let session = makeSession(peer, connection)
      ready.succeed((connection, session))
      return session
    } onEnd: { _, reason in
      ready.fail(reason)
    }
    do { return try await ready.futureResult.get() } catch { throw TransportError(error) }
  }

  /// Connects without waiting for the result. One of the two functions is called, on the event loop.
  package static func dial(
    _ peer: PeerAddress, on loop: TransportLoop, keyPair: KeyPair, settings: TransportSettings,
    makeSession: @escaping PeerKeeper.MakeSession, onFailure: @escaping @Sendable (TransportError) -> Void
  ) {
    open(
      on: loop, to: peer.address, serverKey: peer.publicKey, keyPair: keyPair, settings: settings,
      budget: ConnectionBudget(), makeSession: makeSession
    ) { connection, reason in
      if connection?.peer == nil { onFailure(reason) }
    }
  }

  /// Connects and proves both keys.
  ///
  /// - Parameters:
  ///   - makeSession: called on the event loop once both keys are proved.
  ///   - onEnd: called once, on the event loop, with the reason why there was no connection or why it ended.
  static func open(
    on loop: TransportLoop, to address: TransportAddress, serverKey: Fixed32, keyPair: KeyPair,
    settings: TransportSettings, budget: ConnectionBudget,
    makeSession: @escaping @Sendable (Peer, Connection) -> (any ConnectionSession)?,
    onEnd: @escaping @Sendable (Connection?, TransportError) -> Void
  ) {
    let end = milliseconds() + min(settings.persistenceMilliseconds, 1 << 48)
    attempt(
      on: loop, to: address, serverKey: serverKey, keyPair: keyPair, settings: settings, budget: budget,
      makeSession: makeSession
    ) { connection, reason in
      let now = milliseconds()
      // A shorter attempt could fail for another reason than the true one.
      guard connection?.peer == nil, reason.isTimeout, now + 1_000 < end else { return onEnd(connection, reason) }
      var rest = settings
      rest.persistenceMilliseconds = end - now
      rest.punchMilliseconds = min(rest.punchMilliseconds, end - now)
      rest.connectTimeoutMilliseconds = min(rest.connectTimeoutMilliseconds, end - now)
      rest.handshakeTimeoutMilliseconds = min(rest.handshakeTimeoutMilliseconds, end - now)
      open(
        on: loop, to: address, serverKey: serverKey, keyPair: keyPair, settings: rest, budget: budget,
        makeSession: makeSession, onEnd: onEnd)
    }
  }

  private static func attempt(
    on loop: TransportLoop, to address: TransportAddress, serverKey: Fixed32, keyPair: KeyPair,
    settings: TransportSettings, budget: ConnectionBudget,
    makeSession: @escaping @Sendable (Peer, Connection) -> (any ConnectionSession)?,
    onEnd: @escaping @Sendable (Connection?, TransportError) -> Void
  ) {
    let eventLoop = loop.group.any()
    if address == .dht {
      guard let endpoint = loop.dht else { return eventLoop.execute { onEnd(nil, TransportError(.noDHT)) } }
      return eventLoop.execute {
        endpoint.open(
          to: serverKey, keyPair: keyPair, settings: settings, budget: budget, makeSession: makeSession, onEnd: onEnd)
      }
    }
    let attempt = Attempt()
    let buffers = AdaptiveRecvByteBufferAllocator(minimum: 64, initial: 2_048, maximum: settings.readByteCount)
    let bootstrap = ClientBootstrap(group: eventLoop)
      .connectTimeout(.milliseconds(Int64(clamping: settings.connectTimeoutMilliseconds)))
      .channelOption(.recvAllocator, value: buffers)
      .channelInitializer { channel in
        channel.eventLoop.makeCompletedFuture {
          var generator = SystemRandomNumberGenerator()
          let stream = SecureStream(
            role: .initiator, keyPair: keyPair, expectedRemote: settings.acceptsAnyKey ? nil : serverKey,
            maximumFrameCount: settings.maximumFrameByteCount, using: &generator)
          let connection = Connection(
            link: SocketLink(channel), on: channel.eventLoop, address: address, stream: stream, settings: settings,
            budget: budget, makeSession: makeSession
          ) { connection, reason in
            // A socket that never connected ends its connection, too, but the error of the system says more.
            if attempt.isConnected { onEnd(connection, reason) }
          }
          try channel.pipeline.syncOperations.addHandler(SocketHandler(connection) { attempt.isConnected = true })
        }
      }
    let socket: EventLoopFuture<any NIOCore.Channel>
    switch address {
    case .tcp(let host, _) where HostName.isMistypedAddress(host):
      socket = eventLoop.makeFailedFuture(HostName.Unknown())
    case .tcp(let host, let port):
      socket = bootstrap.resolver(HostLookup(host, port: port, on: eventLoop)).connect(host: host, port: port)
    case .unix(let path): socket = bootstrap.connect(unixDomainSocketPath: path)
    }
    socket.hop(to: eventLoop).whenFailure { error in
      guard !attempt.isConnected else { return }
      if case .connectTimeout = error as? ChannelError {
        onEnd(nil, .connectTimeout(address, milliseconds: settings.connectTimeoutMilliseconds))
      } else {
        onEnd(nil, .connectFailed(address, reason: reason(error)))
      }
    }
  }

  /// Whether the attempt to connect succeeded. Belongs to the event loop.
  private final class Attempt: @unchecked Sendable {
    var isConnected = false
  }

  /// The system's reason for the last failed attempt.
  private static func reason(_ error: any Error) -> String {
    guard let error = error as? NIOConnectionError else { return TransportError.text(of: error) }
    if let attempt = error.connectionErrors.last {
      if case .connectTimeout = attempt.error as? ChannelError { return "no answer in time" }
      return TransportError.text(of: attempt.error)
    }
    if error.dnsAError != nil || error.dnsAAAAError != nil { return "no such host" }
    return "no address"
  }
}
