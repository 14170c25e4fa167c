public import ByteCoding
internal import DHTRPC
internal import HyperDHT
public import HypercoreCrypto
internal import NIOCore
internal import UDX

/// This program's node in a DHT: connects to peers of which only the key is known, and lets others find this side by its
/// key.
///
/// ```swift
/// loop.dht = try DHTEndpoint(on: loop, nodes: nodes)     // from here on, `.dht` is an address on this loop
/// let client = try await RPCClient.connect(on: loop, to: .dht, serverKey: key, keyPair: keyPair)
/// …
/// await loop.dht?.close()                                // before the loop or the process ends
/// ```
///
/// The connections are like those over sockets. Their bytes travel in UDP datagrams, straight to the peer: the nodes of
/// the DHT only help to find it, and to punch holes into NATs. Nothing is sent before the first connection, or before a
/// server listens.
public final class DHTEndpoint: @unchecked Sendable {
  /// The address of the node's socket.
  public var address: DatagramSocket.Address { socket.address }

  let eventLoop: any EventLoop
  private let sockets: DHTSockets
  private var socket: DatagramSocket { sockets.server }

  // Everything below belongs to the event loop.
  private let node: HyperNode
  private let relayCache: RelayCache?
  private var refusedCount = 0
  private var isMember = false
  private var isClosing = false
  private var attempts: [ConnectTask: (Result<PeerConnection, ConnectError>) -> Void] = [:]
  private var links: [UInt32: StreamLink] = [:]
  /// When this endpoint runs again at the latest, unless the process stands still. Nil while it does not matter.
  private var nextRun: UInt64?
  /// The links that wait for a sign of life since it did.
  private var doubtedLinks: [StreamLink] = []
  private var servers: [Fixed32: Server] = [:]
  private var topics: [Fixed32: TopicListener] = [:]
  private var reachWatcher: (body: (DHTReach) -> Void, last: Reachability?)?
  private var closed: EventLoopPromise<Void>?

  /// What a server is told.
  struct Server {
    let onChange: (DHTFailure?) -> Void
    let onConnection: (PeerConnection) -> Void
    var onClose: (() -> Void)?
  }

  /// What the program hears of a topic.
  struct TopicListener {
    let onPeer: (Fixed32) -> Void
    let onRound: (Result<Int, DHTFailure>) -> Void
  }

  /// Binds the socket.
  ///
  /// - Parameters:
  ///   - nodes: the nodes that are asked first, which know the others.
  ///   - isLocal: whether to stay on the loopback, out of reach for other machines. By default the endpoint stays there
  ///     when all nodes are on this machine.
  ///   - isServing: whether others are to connect to this side.
  ///   - ports: the first one that is free is taken; 0 is any.
  ///   - relayFolder: where to remember, for later processes, through which nodes servers were reached.
  public init(
    on loop: TransportLoop, nodes: [DatagramSocket.Address], isLocal: Bool? = nil, isServing: Bool = false,
    ports: [UInt16] = [0], relayFolder: String? = nil
  ) throws(TransportError) {
    let isLocal = isLocal ?? nodes.allSatisfy(\.host.isLoopback)
    relayCache = relayFolder.map { RelayCache(folder: $0, bootstrapNodes: nodes) }
    sockets = try DHTSockets(on: loop, host: IPv4Address(bits: isLocal ? 0x7f00_0001 : 0), ports: ports)
    var settings = HyperSettings(dht: DHTSettings(serverPort: sockets.server.address.port))
    settings.dht.bootstrapNodes = nodes
    settings.dht.isPersistent = false
    // A server asks from a second socket. By the answers that reach the first, it finds out whether strangers can.
    settings.dht.hasClientSocket = isServing && !isLocal
    settings.localHosts = isLocal ? [sockets.server.address.host] : LocalHosts.current
    settings.punchesHoles = !isLocal
    node = HyperNode(settings, generator: SystemRandomNumberGenerator(), now: DatagramSocket.now)
    eventLoop = loop.group.any()
    if settings.dht.hasClientSocket { try sockets.open(.client, receive: receiver) }
    // Until then, what is sent waits.
    _ = socket.begin { [self] in
      .init(
        receive: { [self] in node.receive($0, from: $1, on: .server, now: DatagramSocket.now) }, advance: advance)
    }
  }

  private var receiver: DHTSockets.Receiver {
    { [self] in node.receive($0, from: $1, on: $2, now: DatagramSocket.now) }
  }

  /// Replaces the nodes that are asked first. On any thread.
  package func setNodes(_ nodes: [DatagramSocket.Address]) {
    eventLoop.execute { [self] in
      node.setBootstrapNodes(nodes)
      socket.setNeedsAdvance()
    }
  }

  /// Sends and handles everything that is due.
  private func advance() -> UInt64? {
    let now = DatagramSocket.now
    node.advance(to: now)
    checkForStandstill(now)
    var isFull = false
    repeat {
      while let event = node.nextEvent() { handle(event) }
      // With fewer sockets, a hole is only less likely.
      for number in node.prober.takeOpenedSockets() { try? sockets.open(number, receive: receiver) }
      for datagram in node.takeDatagrams() { sockets.send(datagram) }
    } while node.streams.send(at: now) { datagrams in
      let socket = sockets[DHTSocket(rawValue: datagrams.socket.number)]
      isFull = socket?.send(datagrams.bytes, ofSize: datagrams.datagramByteCount, to: datagrams.address) == false
      return !isFull
    }
    for number in node.prober.takeClosedSockets(now: now) { sockets.close(number) }
    tellReach()
    if nextRun ?? 0 <= now { nextRun = links.values.contains(where: \.isAccepted) ? now + Self.pulseMilliseconds : nil }
    return [node.nextDeadline, nextRun, isFull ? now + 1 : nil].compactMap(\.self).min()
  }

  /// A standstill of twice this time is always noticed.
  private static let pulseMilliseconds: UInt64 = 400

  private func checkForStandstill(_ now: UInt64) {
    let hasStoodStill = nextRun.map { now > $0 + Self.pulseMilliseconds } ?? false
    if hasStoodStill { doubtedLinks = links.values.filter { $0.awaitSignOfLife() } }
    doubtedLinks.removeAll { $0.takeSignOfLife() }
  }

  private func handle(_ event: HyperEvent) {
    switch event {
    case .connected(let task, let peer): attempts.removeValue(forKey: task)?(.success(peer))
    case .failed(let task, let error): attempts.removeValue(forKey: task)?(.failure(error))
    case .accepted(let peer, let key): servers[key]?.onConnection(peer)
    case .announced(let key): servers[key]?.onChange(nil)
    case .notAnnounced(let key, let error): servers[key]?.onChange(DHTFailure(error))
    case .closed(let key):
      servers.removeValue(forKey: key)?.onClose?()
      finishClosing()
    case .found(let peer, let topic): topics[topic]?.onPeer(peer.publicKey)
    case .searched(let topic, let result): topics[topic]?.onRound(result.mapError { DHTFailure($0) })
    case .left(let topic):
      topics[topic] = nil
      finishClosing()
    case .stream(let event): handle(event)
    case .statusChanged: if !address.host.isLoopback { node.localHosts = LocalHosts.current }
    case .ready: break
    }
  }

  private func handle(_ event: UDXEvent) {
    let id = event.stream.id
    guard let link = links[id] else { return }
    link.handle(event)
    if link.stream.isClosed, case .closed = event { remove(id) }
  }

  // MARK: Connecting

  /// Looks for the owner of a key, and connects to it. `completion` is called once, on the event loop.
  ///
  /// A random NAT takes its time. While one is punched, or is busy with another peer, the attempt goes on beyond the usual
  /// timeout.
  ///
  /// - Parameter start: when the first attempt began, if this is a later one.
  func connect(
    to key: Fixed32, keyPair: KeyPair, settings: TransportSettings, start: UInt64? = nil,
    completion: @escaping (Result<PeerConnection, TransportError>) -> Void
  ) {
    guard !isClosing else { return completion(.failure(.closed)) }
    let (now, timeout) = (DatagramSocket.now, min(settings.connectTimeoutMilliseconds, 1 << 40))
    let end = (start ?? now) + max(timeout, min(settings.punchMilliseconds, 1 << 40))
    let task = node.connect(to: key, through: relayCache?.relays(of: key) ?? [], keyPair: keyPair, now: now)
    let rest = end - min(end, now)
    let alarms = [min(timeout, rest), rest].map { time in
      after(time) { [self] in if time == rest || !node.isPunching(task) { node.giveUp(task) } }
    }
    attempts[task] = { [self] result in
      for alarm in alarms { alarm.cancel() }
      switch result {
      case .success(let peer):
        relayCache?.remember(peer.relays, of: key)
        completion(.success(peer))
      case .failure(.refused(.tryLater)):
        guard DatagramSocket.now + 2 * Self.busyMilliseconds < end else {
          return completion(.failure(TransportError(.unreachable)))
        }
        after(Self.busyMilliseconds) { [self] in
          connect(to: key, keyPair: keyPair, settings: settings, start: start ?? now, completion: completion)
        }
      case .failure(let error):
        if error == .notFound { relayCache?.remember([], of: key) }
        let unknown: TransportError = isClosing ? .closed : .connectTimeout(.dht, milliseconds: timeout)
        completion(.failure(DHTFailure(error).map { TransportError($0) } ?? unknown))
      }
    }
    socket.setNeedsAdvance()
  }

  /// The pause before a server is asked again that has said it is busy.
  private static let busyMilliseconds: UInt64 = 1_000

  @discardableResult
  private func after(_ milliseconds: UInt64, _ body: @escaping () -> Void) -> Scheduled<Void> {
    eventLoop.assumeIsolated().scheduleTask(in: .milliseconds(Int64(milliseconds))) { [self] in
      body()
      socket.setNeedsAdvance()
    }
  }

  /// The link for a connection over the stream of a peer.
  func link(to peer: PeerConnection) -> StreamLink {
    let link = StreamLink(peer.stream, on: eventLoop) { [socket] in socket.setNeedsAdvance() }
    links[peer.stream.id] = link
    link.onClose = { [unowned self, unowned link] in closeSoon(link) }
    return link
  }

  /// Gives the peer time to take what was sent last.
  private func closeSoon(_ link: StreamLink) {
    guard !link.stream.isClosed else { return remove(link.stream.id) }
    after(StreamLink.farewellMilliseconds + roundTripsForFarewell([link])) { [self] in
      link.giveUp()
      remove(link.stream.id)
    }
  }

  private func remove(_ id: UInt32) {
    links[id] = nil
    finishClosing()
  }

  // MARK: Serving

  /// Lets others reach this node under a key.
  ///
  /// - Returns: false when this node has a server with the key already.
  func listen(_ keyPair: KeyPair, admits: @escaping (Fixed32) -> Bool, _ server: Server) -> Bool {
    let now = DatagramSocket.now
    guard !isClosing, node.listen(keyPair, now: now, admits: admits) else { return false }
    servers[keyPair.publicKey] = server
    if !isMember {
      isMember = true
      node.start(now: now)
    }
    socket.setNeedsAdvance()
    return true
  }

  /// How many clients were turned away because there were too many handshakes or connections. On the event loop.
  public var turnedAwayCount: Int { node.turnedAwayCount + refusedCount }

  /// Whether strangers can reach the first server of this node; nil without one. On the event loop.
  package var reach: DHTReach? {
    servers.keys.min().flatMap(node.reachability).map { DHTReach($0, at: address) }
  }

  /// Calls `body` on the event loop whenever ``reach`` has become known, or another; never on the loopback.
  package func watchReach(_ body: @escaping @Sendable (DHTReach) -> Void) {
    guard !address.host.isLoopback else { return }
    eventLoop.execute { [self] in reachWatcher = (body, nil) }
  }

  private func tellReach() {
    guard let (body, last) = reachWatcher, let key = servers.keys.min(), let found = node.reachability(of: key),
      found != last, found != .checking
    else { return }
    reachWatcher = (body, found)
    body(DHTReach(found, at: address))
  }

  func refuse(_ peer: PeerConnection) {
    refusedCount += 1
    peer.stream.destroy()
  }

  /// Accepts no more connections, and takes the announcement back. `done` is called when the nodes have heard of it, or
  /// do not answer.
  func stopListening(_ key: Fixed32, done: @escaping () -> Void) {
    guard servers[key] != nil else { return done() }
    servers[key]?.onClose = done
    node.close(key, now: DatagramSocket.now)
    socket.setNeedsAdvance()
  }

  // MARK: Topics

  /// Looks for the peers of a topic until ``leave(_:)`` or ``close()``. On the event loop.
  ///
  /// - Parameters:
  ///   - keyPair: the key that others find there; nil to look only.
  ///   - onPeer: called with the key of each peer that was found, once a round.
  ///   - onRound: called after each round with the number of peers found, or with the reason why it failed.
  public func join(
    _ topic: Fixed32, as keyPair: KeyPair? = nil, onPeer: @escaping (Fixed32) -> Void,
    onRound: @escaping (Result<Int, DHTFailure>) -> Void = { _ in }
  ) {
    let now = DatagramSocket.now
    guard !isClosing, node.join(topic, as: keyPair, now: now) else { return }
    topics[topic] = TopicListener(onPeer: onPeer, onRound: onRound)
    socket.setNeedsAdvance()
  }

  /// Looks no longer for the peers of a topic, and takes the announcement back. On the event loop.
  public func leave(_ topic: Fixed32) {
    node.leave(topic, now: DatagramSocket.now)
    socket.setNeedsAdvance()
  }

  // MARK: The end

  /// Closes all connections, and waits for the peers to take what was sent last, but not for long.
  public func close() async {
    try? await leaveAll().get()
    try? await eventLoop.flatSubmit { [self] in sockets.closeAll() }.get()
  }

  /// The same for a process that ends: blocks the calling thread, and leaves the sockets to the system.
  package func closeBeforeExit() {
    // The event loop cannot wait for itself.
    if !eventLoop.inEventLoop { try? leaveAll().wait() }
  }

  private func leaveAll() -> EventLoopFuture<Void> {
    let done = eventLoop.makePromise(of: Void.self)
    eventLoop.execute { [self] in
      guard !isClosing else { return done.succeed() }
      isClosing = true
      closed = done
      for link in links.values { link.closeConnection() }
      for key in servers.keys { node.close(key, now: DatagramSocket.now) }
      for topic in topics.keys { node.leave(topic, now: DatagramSocket.now) }
      socket.setNeedsAdvance()
      after(Self.farewellMilliseconds + roundTripsForFarewell(links.values)) { [self] in
        for link in links.values { link.giveUp() }
        (links, servers, topics) = ([:], [:], [:])
        finishClosing()
      }
      finishClosing()
    }
    return done.futureResult
  }

  /// Programs that make one call end at once when the server answers, and soon when it does not.
  private static let farewellMilliseconds: UInt64 = 200

  /// The time that distance adds to a farewell. Taking an announcement back needs two round trips, and the last output of
  /// a young stream five. A peer that has long been slow to answer is not waited for.
  private func roundTripsForFarewell(_ links: some Sequence<StreamLink>) -> UInt64 {
    let times = links.compactMap(\.stream.roundTripMilliseconds) + [node.dht.roundTripMilliseconds]
    return 6 * min(times.max() ?? 0, 1_000)
  }

  private func finishClosing() {
    guard let closed, links.isEmpty, servers.isEmpty, topics.isEmpty else { return }
    self.closed = nil
    // This may be in the middle of an event.
    eventLoop.execute { [self] in
      _ = advance()
      node.stop()
      closed.succeed()
    }
  }
}
