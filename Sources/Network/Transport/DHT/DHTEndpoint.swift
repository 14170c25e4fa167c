public import ByteCoding
internal import DHTRPC
internal import Glibc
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
/// the DHT only help to find it. Nothing is sent before the first connection, or before a server listens.
public final class DHTEndpoint: @unchecked Sendable {
  /// The address of the node's socket.
  public var address: DatagramSocket.Address { socket.address }

  let eventLoop: any EventLoop
  private let socket: DatagramSocket
  /// The socket from which a server behind a firewall asks. By the answers that reach the other one, the node finds out
  /// whether it is behind one.
  private let clientSocket: DatagramSocket?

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

  /// Binds the socket. When all nodes are on this machine, it is out of reach for others.
  ///
  /// - Parameters:
  ///   - nodes: the nodes that are asked first, which know the others.
  ///   - isServing: whether others are to connect to this side.
  public convenience init(
    on loop: TransportLoop, nodes: [DatagramSocket.Address], isServing: Bool = false
  ) throws(TransportError) {
    try self.init(on: loop, nodes: nodes, isServing: isServing, relayFolder: nil)
  }

  /// - Parameter relayFolder: where to remember, for later processes, through which nodes servers were reached.
  package init(
    on loop: TransportLoop, nodes: [DatagramSocket.Address], isServing: Bool, relayFolder: String?
  ) throws(TransportError) {
    relayCache = relayFolder.map { RelayCache(folder: $0, bootstrapNodes: nodes) }
    let isLocal = nodes.allSatisfy { $0.host.isLoopback }
    socket = try DatagramSocket(on: loop, address: .init(host: IPv4Address(bits: isLocal ? 0x7f00_0001 : 0), port: 0))
    var settings = HyperSettings(dht: DHTSettings(serverPort: socket.address.port))
    settings.dht.bootstrapNodes = nodes
    settings.dht.isPersistent = false
    settings.dht.hasClientSocket = isServing && !isLocal
    settings.localHosts = isLocal ? [socket.address.host] : LocalHosts.current
    node = HyperNode(settings, generator: SystemRandomNumberGenerator(), now: DatagramSocket.now)
    eventLoop = loop.group.any()
    clientSocket =
      settings.dht.hasClientSocket
      ? try DatagramSocket(on: loop, address: .init(host: IPv4Address(bits: 0), port: 0)) : nil
    _ = clientSocket?.begin { [self] in
      .init(
        receive: { [self] in node.receive($0, from: $1, on: .client, now: DatagramSocket.now) },
        advance: { [socket] in
          socket.setNeedsAdvance()
          return nil
        })
    }
    // Until then, what is sent waits.
    _ = socket.begin { [self] in
      .init(
        receive: { [self] in node.receive($0, from: $1, on: .server, now: DatagramSocket.now) }, advance: advance)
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
      for datagram in node.takeDatagrams() {
        datagram.bytes.withUnsafeBytes { _ = socket(datagram.socket.rawValue).send($0, to: datagram.to) }
      }
    } while node.streams.send(at: now) { datagrams in
      isFull = !socket(datagrams.socket.number).send(
        datagrams.bytes, ofSize: datagrams.datagramByteCount, to: datagrams.address)
      return !isFull
    }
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

  private func socket(_ number: UInt32) -> DatagramSocket {
    number == DHTSocket.client.rawValue ? clientSocket ?? socket : socket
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
    case .ready, .statusChanged: break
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
  func connect(
    to key: Fixed32, keyPair: KeyPair, timeoutMilliseconds: UInt64,
    completion: @escaping (Result<PeerConnection, TransportError>) -> Void
  ) {
    guard !isClosing else { return completion(.failure(.closed)) }
    let task = node.connect(
      to: key, through: relayCache?.relays(of: key) ?? [], keyPair: keyPair, now: DatagramSocket.now)
    let time = TimeAmount.milliseconds(Int64(clamping: min(timeoutMilliseconds, 1 << 40)))
    let alarm = eventLoop.assumeIsolated().scheduleTask(in: time) { [self] in
      node.giveUp(task)
      socket.setNeedsAdvance()
    }
    attempts[task] = { [self] result in
      alarm.cancel()
      if case .success(let peer) = result { relayCache?.remember(peer.relays, of: key) }
      if case .failure(.notFound) = result { relayCache?.remember([], of: key) }
      completion(
        result.mapError { error in
          if let failure = DHTFailure(error) { return TransportError(failure) }
          return isClosing ? .closed : .connectTimeout(.dht, milliseconds: timeoutMilliseconds)
        })
    }
    socket.setNeedsAdvance()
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
    eventLoop.assumeIsolated().scheduleTask(in: .milliseconds(Int64(StreamLink.farewellMilliseconds))) { [self] in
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
    await socket.close()
    await clientSocket?.close()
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
      eventLoop.assumeIsolated().scheduleTask(in: .milliseconds(Self.farewellMilliseconds)) { [self] in
        for link in links.values { link.giveUp() }
        (links, servers, topics) = ([:], [:], [:])
        finishClosing()
      }
      finishClosing()
    }
    return done.futureResult
  }

  /// Programs that make one call end at once when the server answers, and soon when it does not.
  private static let farewellMilliseconds: Int64 = 200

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
