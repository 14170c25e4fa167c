public import ByteCoding
public import HypercoreCrypto
public import Logging
internal import NIOCore
internal import NIOPosix

/// Accepts connections on one or more addresses.
public final class Listener: @unchecked Sendable {
  /// Makes the session of a connection; nil refuses the peer. Called on the event loop.
  public typealias MakeSession = @Sendable (Peer, Connection) -> (any ConnectionSession)?

  /// The addresses it listens on, with the ports that the system chose.
  public let addresses: [TransportAddress]

  private let state: State

  private init(_ state: State, _ addresses: [TransportAddress]) {
    self.state = state
    self.addresses = addresses
  }

  /// Starts to listen on all addresses.
  ///
  /// - Parameters:
  ///   - keyPair: proves this side's key to peers.
  ///   - logger: gets connections at debug level, connections refused because of a limit at notice level, and failures
  ///     of the system to accept any at error level, with a `hint`.
  /// - Throws: `listenFailed` for the first address that cannot be used; the listener then listens on none.
  public static func start(
    on loop: TransportLoop, addresses: [TransportAddress], keyPair: KeyPair,
    settings: TransportSettings = TransportSettings(), logger: Logger = Logger(label: "transport"),
    makeSession: @escaping MakeSession
  ) async throws(TransportError) -> Listener {
    let state = State(
      eventLoop: loop.group.next(), keyPair: keyPair, settings: settings, logger: logger, makeSession: makeSession)
    var bound: [TransportAddress] = []
    for address in addresses {
      do {
        bound.append(try await state.bind(address))
      } catch {
        await state.close()
        throw .listenFailed(address, reason: TransportError.text(of: error))
      }
    }
    return Listener(state, bound)
  }

  /// Also accepts connections of peers that know only this side's key, and lets them find it in the DHT.
  ///
  /// - Parameters:
  ///   - admits: whether a peer with this key may connect. One that may not gets no answer at all.
  ///   - onChange: called on the event loop when others can find this side, with nil, and when they cannot, with the reason.
  ///     The endpoint tries again by itself.
  public func listen(
    through endpoint: DHTEndpoint, admits: @escaping @Sendable (Fixed32) -> Bool = { _ in true },
    onChange: @escaping @Sendable (DHTFailure?) -> Void
  ) {
    state.eventLoop.execute { [state] in state.listen(through: endpoint, admits, onChange) }
  }

  /// The number of open connections.
  public func connectionCount() async -> Int {
    (try? await state.eventLoop.submit { [state] in state.connections.count }.get()) ?? 0
  }

  /// Accepts no more connections, lets every session finish what it has begun, and closes the connections that are
  /// still open after the timeout.
  public func drain(timeoutMilliseconds: UInt64) async {
    await state.close()
    let done = state.eventLoop.makePromise(of: Void.self)
    state.eventLoop.execute { [state] in state.drain(timeoutMilliseconds, done) }
    try? await done.futureResult.get()
  }

  /// Accepts no more connections and closes all that are open.
  public func close() async { await drain(timeoutMilliseconds: 0) }
}

extension Listener {
  /// The state that belongs to the event loop.
  final class State: @unchecked Sendable {
    let eventLoop: any EventLoop
    private let keyPair: KeyPair
    private let settings: TransportSettings
    private let logger: Logger
    private let makeSession: MakeSession
    private let budget = ConnectionBudget()
    private var sockets: [ListeningSocket] = []
    private var endpoint: DHTEndpoint?
    private var isListening = true
    private(set) var connections: [ObjectIdentifier: Connection] = [:]
    private var drained: EventLoopPromise<Void>?
    private var generator = SystemRandomNumberGenerator()

    init(
      eventLoop: any EventLoop, keyPair: KeyPair, settings: TransportSettings, logger: Logger,
      makeSession: @escaping MakeSession
    ) {
      self.eventLoop = eventLoop
      self.keyPair = keyPair
      self.settings = settings
      self.logger = logger
      self.makeSession = makeSession
    }

    /// Connections that may wait in the kernel to be accepted.
    private static let backlog: Int32 = 512

    /// Listens on one address and returns it with the port in use.
    func bind(_ address: TransportAddress) async throws -> TransportAddress {
      let socket = try await ListeningSocket(address, on: eventLoop, backlog: Self.backlog, logger: logger) { [self] in
        try accept($0, at: address)
      }
      try await eventLoop.submit { [self] in sockets.append(socket) }.get()
      return socket.address
    }

    func listen(
      through endpoint: DHTEndpoint, _ admits: @escaping (Fixed32) -> Bool,
      _ onChange: @escaping (DHTFailure?) -> Void
    ) {
      guard isListening, self.endpoint == nil else { return }
      let server = DHTEndpoint.Server(onChange: onChange) { [self] peer in
        guard hasRoom(for: TransportAddress(of: peer)) else { return endpoint.refuse(peer) }
        let connection = endpoint.connection(with: peer, settings, budget, makeSession) { [self] in ended($0, $1) }
        add(connection)
        connection.start()
      }
      if endpoint.listen(keyPair, admits: admits, server) { self.endpoint = endpoint }
    }

    /// Whether one more connection keeps within the limits.
    private func hasRoom(for remote: TransportAddress) -> Bool {
      if isListening, budget.connectionCount < settings.maximumConnectionCount,
        budget.handshakeCount < settings.maximumHandshakeCount
      {
        return true
      }
      if isListening { logger.notice("connection refused: too many connections", metadata: ["remote": "\(remote)"]) }
      return false
    }

    private func add(_ connection: Connection) {
      connections[ObjectIdentifier(connection)] = connection
      logger.debug("connection accepted", metadata: ["remote": "\(connection.address)"])
    }

    /// Takes on a connection, or closes it when a limit is reached.
    private func accept(_ channel: any NIOCore.Channel, at address: TransportAddress) throws {
      let remote: TransportAddress
      if case .unix = address { remote = address } else { remote = TransportAddress(channel.remoteAddress) }
      guard hasRoom(for: remote) else { return channel.close(promise: nil) }
      let stream = SecureStream(
        role: .responder, keyPair: keyPair, maximumFrameCount: settings.maximumFrameByteCount, using: &generator)
      let connection = Connection(
        link: SocketLink(channel), on: channel.eventLoop, address: remote, stream: stream, settings: settings,
        budget: budget, makeSession: makeSession
      ) { [self] connection, reason in ended(connection, reason) }
      add(connection)
      try channel.pipeline.syncOperations.addHandler(SocketHandler(connection))
    }

    private func ended(_ connection: Connection, _ reason: TransportError) {
      connections[ObjectIdentifier(connection)] = nil
      logger.debug(
        "connection ended", metadata: ["remote": "\(connection.address)", "reason": "\(reason)"])
      if connection.wasKeyRejected { settings.onKeyRejected?() }
      if connections.isEmpty { finishDrain() }
    }

    func close() async {
      let open = try? await eventLoop.submit { [self] in
        isListening = false
        defer { sockets = [] }
        return sockets
      }.get()
      for socket in open ?? [] { socket.file?.remove() }
      await withdraw()
      for socket in open ?? [] { try? await socket.channel.close() }
    }

    /// Tells the DHT that nobody can connect any more.
    private func withdraw() async {
      let done = eventLoop.makePromise(of: Void.self)
      eventLoop.execute { [self] in
        guard let endpoint else { return done.succeed() }
        self.endpoint = nil
        endpoint.stopListening(keyPair.publicKey) { done.succeed() }
      }
      try? await done.futureResult.get()
    }

    func drain(_ timeoutMilliseconds: UInt64, _ done: EventLoopPromise<Void>) {
      guard !connections.isEmpty else { return done.succeed() }
      drained = done
      for connection in connections.values {
        if let session = connection.session, timeoutMilliseconds > 0 {
          session.drain(on: connection)
        } else {
          connection.close()
        }
      }
      guard !connections.isEmpty else { return }
      let time = Int64(clamping: timeoutMilliseconds)
      eventLoop.assumeIsolated().scheduleTask(in: .milliseconds(min(time, 1 << 40))) { [self] in
        for connection in connections.values { connection.close() }
      }
    }

    private func finishDrain() {
      drained?.succeed()
      drained = nil
    }
  }
}
