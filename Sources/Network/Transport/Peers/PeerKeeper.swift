public import ByteCoding
public import HypercoreCrypto
internal import Hyperswarm
internal import NIOCore
internal import NIOPosix

/// Keeps connections to a list of peers alive: those that the program names, and those that it finds.
///
/// Attempts to connect to each peer continue until there is a connection, whichever side started it. After each failure
/// the wait doubles (``Backoff``); a connection that lasted ten seconds resets it. Peers that were only found have
/// shorter waits, and are forgotten in the end. Of two connections with one peer, both sides keep the same. The rules are
/// in docs/reference/formats/hyperdht.md §10.
///
/// Everything belongs to the event loop, except the functions marked "From any thread".
public final class PeerKeeper: @unchecked Sendable {
  /// Makes the session of a connection; nil closes the connection.
  public typealias MakeSession = @Sendable (Peer, Connection) -> (any ConnectionSession)?

  private let loop: TransportLoop
  private let eventLoop: any EventLoop
  private let keyPair: KeyPair
  private let settings: TransportSettings
  private let budget = ConnectionBudget()
  private let swarm: Swarm<KeptConnection>
  /// The addresses of the peers that the program has named.
  private let addresses: [Fixed32: TransportAddress]
  /// The addresses of peers that were found elsewhere than in the DHT.
  private var foundAddresses: [Fixed32: [TransportAddress]] = [:]
  /// Where each peer has last answered.
  private var lastAddresses: [Fixed32: TransportAddress] = [:]
  private var makeSession: MakeSession?
  private var alarm: Alarm?
  private var outgoing: [ObjectIdentifier: Connection] = [:]
  private var drained: EventLoopPromise<Void>?
  /// Whether a connection that this peer dials may replace the present one only after ``confirm(_:)``.
  package var needsConfirmation: (Fixed32) -> Bool = { _ in false }

  /// Makes a keeper that does not connect before ``start(_:)``. From any thread.
  ///
  /// - Parameters:
  ///   - keyPair: proves this side's key.
  ///   - peers: the nodes to stay connected to. This node itself and repeated keys are ignored.
  ///   - onChange: called on the event loop when a connection to a peer was made, ended, or failed.
  public init(
    on loop: TransportLoop, keyPair: KeyPair, peers: [PeerAddress], settings: TransportSettings = TransportSettings(),
    backoff: Backoff = Backoff(), onChange: (@Sendable (PeerStatus) -> Void)? = nil
  ) {
    self.loop = loop
    eventLoop = loop.group.any()
    self.keyPair = keyPair
    self.settings = settings
    addresses = Dictionary(peers.map { ($0.publicKey, $0.address) }) { first, _ in first }
    swarm = Swarm(
      ownKey: keyPair.publicKey, named: peers.map(\.publicKey), generator: SystemRandomNumberGenerator(),
      namedWait: backoff.wait(afterFailures:))
    swarm.onChange = { [unowned self] in onChange?(status(of: $0, at: milliseconds())) }
  }

  /// Starts to connect. From any thread.
  public func start(_ makeSession: @escaping MakeSession) {
    eventLoop.execute { [self] in
      self.makeSession = makeSession
      alarm = Alarm(on: loop) { [self] _ in change { now in swarm.advance(to: now).forEach(dial) } }
      change(swarm.start)
    }
  }

  /// Also connects to a peer of which only the key is known, through ``TransportLoop/dht``. On the event loop.
  public func found(_ key: Fixed32) { change { swarm.found(key, now: $0) } }

  /// The same for a peer that may be at one of some addresses. On the event loop.
  package func found(_ key: Fixed32, at addresses: [TransportAddress]) {
    foundAddresses[key] = addresses
    found(key)
  }

  /// Calls the swarm with the time, and sets the alarm to its next deadline.
  private func change<Result>(_ body: (_ now: UInt64) -> Result) -> Result {
    defer { alarm?.set(swarm.nextDeadline) }
    return body(milliseconds())
  }

  // MARK: Asking

  /// The status of every peer, in the order they were given. From any thread.
  public func status() async -> [PeerStatus] {
    (try? await eventLoop.submit { [self] in currentStatus }.get()) ?? []
  }

  /// The status of every peer, in the order they were given.
  public var currentStatus: [PeerStatus] {
    let now = milliseconds()
    return swarm.peers.filter { !$0.rank.isBanned }.map { status(of: $0, at: now) }
  }

  /// Whether the program has named a peer. Any stranger can get itself found. From any thread.
  public func isNamed(_ key: Fixed32) -> Bool { addresses[key] != nil }

  /// The addresses to try, in order; at least one.
  private func routes(to key: Fixed32) -> [TransportAddress] {
    let all = [addresses[key]].compactMap(\.self) + (foundAddresses[key] ?? [])
    let last = all.filter { $0 == lastAddresses[key] }
    var seen: Set<TransportAddress> = []
    return all.isEmpty ? [.dht] : (last + all).filter { seen.insert($0).inserted }
  }

  private func status(of peer: SwarmPeer<KeptConnection>, at now: UInt64) -> PeerStatus {
    let state: PeerStatus.State =
      switch peer.state {
      case .idle: .stopped
      case .waiting(let until, let reason): .waiting(milliseconds: until - min(now, until), because: reason)
      case .connecting(let since): .connecting(milliseconds: now - min(now, since))
      case .connected(let kept, let since):
        .connected(milliseconds: now - min(now, since), address: kept.connection.address, isOutgoing: kept.isOutgoing)
      }
    return PeerStatus(
      peer: PeerAddress(publicKey: peer.key, address: routes(to: peer.key)[0]), state: state,
      connectionCount: peer.connectionCount)
  }

  // MARK: Connections

  /// Decides whether a connection may stay whose peer has just proved its key. If it may, another connection with the
  /// same peer is closed. Connections with peers that are not in the keeper's list always may stay.
  package func admits(_ connection: Connection, with peer: Peer) -> Bool {
    connection.role == .responder && needsConfirmation(peer.publicKey) || keeps(connection, with: peer.publicKey)
  }

  /// Makes that decision now, unless it was made.
  package func confirm(_ connection: Connection) {
    guard connection.onClose == nil, connection.closeReason == nil, let peer = connection.peer else { return }
    _ = keeps(connection, with: peer.publicKey)
  }

  private func keeps(_ connection: Connection, with key: Fixed32) -> Bool {
    let kept = KeptConnection(connection)
    connection.onClose = { [self] reason in
      if reason == .notAdmitted { swarm.ban(key) }
      change { swarm.closed(kept, with: key, because: reason, now: $0) }
    }
    return change { swarm.admits(kept, with: key, now: $0) }
  }

  private func dial(_ key: Fixed32) { dial(key, at: routes(to: key)[...], failure: nil) }

  /// - Parameter failure: that of the first address, which says most.
  private func dial(_ key: Fixed32, at routes: ArraySlice<TransportAddress>, failure: TransportError?) {
    let address = routes[routes.startIndex]
    Connector.open(
      on: loop, to: address, serverKey: key, keyPair: keyPair, settings: settings, budget: budget
    ) { [self] remote, connection in
      if foundAddresses[key] != nil { lastAddresses[key] = address }
      guard let makeSession, admits(connection, with: remote) else { return nil }
      outgoing[ObjectIdentifier(connection)] = connection
      return makeSession(remote, connection)
    } onEnd: { [self] connection, reason in
      if let connection { outgoing[ObjectIdentifier(connection)] = nil }
      if connection?.peer == nil, routes.count > 1, case .connecting? = swarm.peer(key)?.state {
        return dial(key, at: routes.dropFirst(), failure: failure ?? reason)
      }
      change { swarm.failed(key, because: connection?.peer == nil ? failure ?? reason : reason, now: $0) }
      if outgoing.isEmpty { drained?.succeed() }
    }
  }

  // MARK: Ending

  /// Makes no more connections, lets the sessions of the connections that this side started finish, and closes those
  /// that are still open after the timeout. From any thread.
  public func drain(timeoutMilliseconds: UInt64) async {
    let done = eventLoop.makePromise(of: Void.self)
    eventLoop.execute { [self] in
      makeSession = nil
      change { _ in swarm.stop() }
      alarm = nil
      guard !outgoing.isEmpty else { return done.succeed() }
      drained = done
      for connection in outgoing.values {
        if timeoutMilliseconds > 0 { connection.session?.drain(on: connection) } else { connection.close() }
      }
      eventLoop.assumeIsolated().scheduleTask(in: .milliseconds(Int64(clamping: min(timeoutMilliseconds, 1 << 40)))) {
        [self] in
        for connection in outgoing.values { connection.close() }
      }
    }
    try? await done.futureResult.get()
  }
}
