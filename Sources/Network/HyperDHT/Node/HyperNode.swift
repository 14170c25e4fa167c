public import ByteCoding
public import DHTRPC
public import UDX

/// # HyperDHT
///
/// Finds peers by their public keys, and connects to them. Nodes of a DHT know where the owner of a key is, and carry
/// its handshakes. After that the two sides send to each other directly, over a stream (``UDXStream``) whose keys only
/// they know.
///
/// An object of this class is one node. It answers others, and may have any number of servers and connections. It has
/// no sockets and no clock: datagrams and the time come in, datagrams, events and one deadline come out.
///
/// ```swift
/// let settings = HyperSettings(dht: DHTSettings(serverPort: port))
/// let node = HyperNode(settings, generator: SystemRandomNumberGenerator(), now: now)
/// node.start(now: now)                                   // to serve, and to help others; not needed for a few calls
/// node.listen(keyPair, now: now) { key in isKnown(key) }
/// let task = node.connect(to: publicKey, keyPair: keyPair, now: now)
///
/// on input       for each datagram: node.receive(bytes, from: address, on: socket, now: now)
/// at a deadline  node.advance(to: now)
/// then           repeat {
///                  while let event = node.nextEvent() { … }
///                  for datagram in node.takeDatagrams() { … }         // requests and answers
///                } while node.streams.send(at: now) { … }             // streams
///                set the alarm to node.nextDeadline
/// ```
///
/// When a socket does not take a request or an answer, drop it: requests are repeated. Datagrams of streams stay until
/// the socket takes them.
///
/// Do the same "then" after the program itself has called the node or a stream. A ``PeerConnection`` has all that a
/// ``SecureStream`` needs. Data arrives as ``HyperEvent/stream(_:)``.
///
/// | name on the wire | in the program |
/// |---|---|
/// | the server socket, the client socket | ``DHTSocket/server``, ``DHTSocket/client``; for streams a ``UDXSocket`` with the same number. One socket is enough: see ``DHTSettings/hasClientSocket`` |
/// | DHT node, and relay of handshakes | every node that was started and has an address others can reach |
///
/// The time is in milliseconds, on a clock that never goes back and continues while the machine sleeps.
///
/// Source: docs/reference/formats/hyperdht.md.
public final class HyperNode {
  /// The node's part in the DHT: its id, its address, and the nodes that it knows.
  public internal(set) var dht: DHTNode
  /// All streams of the node.
  public let streams: UDXEndpoint
  /// The settings that the node was made with.
  public let settings: HyperSettings
  /// The addresses of this machine in its own networks. Set it when they change.
  public var localHosts: [IPv4Address]
  /// How many clients got no answer because too many waited already.
  public internal(set) var turnedAwayCount = 0
  /// The probes and the further sockets of a node that punches holes.
  package let prober = Prober()

  var generator: any RandomNumberGenerator & Sendable
  var now: UInt64
  var events: [HyperEvent] = []
  private var nextEventIndex = 0
  /// Whether the node looks for others and its address is not known yet. Servers are announced after that.
  var isStarting = false

  var store: PeerStore
  var costs: SourceLimiter
  /// Who waits for the end of a task of the DHT.
  var owners: [DHTTask: TaskOwner] = [:]

  /// The servers by the hash of their keys.
  var servers: [Fixed32: Server] = [:]
  /// The topics that this node has joined.
  var topics: [Fixed32: Topic] = [:]
  /// Clients that have shaken hands and have sent nothing yet, by their numbers.
  var waitingClients: [UInt64: WaitingClient] = [:]
  var lastClientNumber: UInt64 = 0
  /// The same in the order in which their time is over.
  var waitingOrder: [(deadline: UInt64, number: UInt64)] = []
  /// The answers of servers to each handshake.
  var answers = AgingTable<Fixed32, HandshakeAnswer>(capacity: 4096, period: HyperNode.answerPeriod)

  var attempts: [ConnectTask: Attempt] = [:]
  /// No attempt has an earlier deadline.
  var nextAttemptDeadline = UInt64.max
  var lastConnectTask: UInt64 = 0
  /// Through which nodes servers were reached before.
  var knownRelays = AgingTable<Fixed32, [DHTAddress]>(capacity: 512, period: 24 * 3_600_000)

  /// Makes a node. It can connect at once; ``start(now:)`` makes it find others and stay in touch with them.
  ///
  /// - Parameter generator: gives all random numbers; must be cryptographically secure outside of tests.
  public init(_ settings: HyperSettings, generator: any RandomNumberGenerator & Sendable, now: UInt64) {
    var generator = generator
    self.settings = settings
    self.now = now
    localHosts = settings.localHosts
    streams = UDXEndpoint(settings: settings.streams)
    store = PeerStore(limits: settings.storeLimits, unixTimeAtStart: settings.unixTimeAtStart)
    costs = SourceLimiter(
      perSecond: settings.costPerSecond, burst: 4 * settings.costPerSecond,
      key: UInt32.random(in: 0...(.max), using: &generator))
    dht = DHTNode(settings.dht, generator: generator, now: now)
    self.generator = generator
  }

  // MARK: In and out

  /// Takes a datagram that arrived.
  public func receive(_ datagram: RawSpan, from address: DHTAddress, on socket: DHTSocket, now: UInt64) {
    self.now = max(self.now, now)
    if streams.receive(datagram, from: address, on: UDXSocket(socket), at: self.now) { return }
    if datagram.byteCount > 1 {
      _ = dht.receive(datagram.array, from: address, on: socket, now: self.now)
    } else {
      probeCame(from: address, on: socket)
    }
    settle()
  }

  /// Takes a datagram that arrived.
  public func receive(_ datagram: [UInt8], from address: DHTAddress, on socket: DHTSocket, now: UInt64) {
    receive(datagram.span.bytes, from: address, on: socket, now: now)
  }

  /// Does everything that is due.
  public func advance(to now: UInt64) {
    self.now = max(self.now, now)
    dht.advance(to: self.now)
    streams.expire(at: self.now)
    prober.advance(to: self.now, using: &generator)
    expireWaitingClients()
    expireAttempts()
    advanceServers()
    advanceTopics()
    store.advance(to: self.now)
    settle()
  }

  /// When to call ``advance(to:)``; nil while nothing waits. Possibly nothing is due then.
  public var nextDeadline: UInt64? {
    var next = min(dht.nextDeadline ?? .max, streams.nextDeadline ?? .max, waitingOrder.first?.deadline ?? .max)
    next = min(next, nextAttemptDeadline, prober.nextDeadline)
    for server in servers.values { next = min(next, server.nextDeadline) }
    for topic in topics.values { next = min(next, topic.nextDeadline) }
    return next == .max ? nil : next
  }

  /// The requests and answers to send. They are not returned again.
  public func takeDatagrams() -> [DHTDatagram] { prober.takeDatagrams() + dht.takeDatagrams() }

  /// Removes and returns the next event; nil when there is none.
  public func nextEvent() -> HyperEvent? {
    if nextEventIndex < events.count {
      defer { nextEventIndex += 1 }
      return events[nextEventIndex]
    }
    events = []
    nextEventIndex = 0
    return streams.nextEvent().map { .stream($0) }
  }

  // MARK: Life

  /// Replaces the nodes that are asked first.
  package func setBootstrapNodes(_ nodes: [DHTAddress]) {
    dht.bootstrapNodes = nodes
    settle()
  }

  /// Begins to take part in the DHT. ``HyperEvent/ready`` follows, even if no node answers.
  public func start(now: UInt64) {
    self.now = max(self.now, now)
    isStarting = true
    dht.start(now: self.now)
    settle()
  }

  /// Falls silent: ends all attempts to connect, and forgets all servers and topics without telling others. Close and
  /// leave them before to tell them. Streams of connections are the program's.
  public func stop() {
    for task in attempts.keys.sorted(by: { $0.number < $1.number }) { cancel(task) }
    for id in waitingClients.keys { waitingClients[id]?.stream.destroy() }
    (waitingClients, waitingOrder, nextAttemptDeadline) = ([:], [], .max)
    (servers, topics) = ([:], [:])
    dht.stop()
    settle()
  }
}

extension UDXSocket {
  /// The socket by which streams know one of the node's sockets.
  public init(_ socket: DHTSocket) { self.init(socket.rawValue) }
}

extension DHTSocket {
  init(_ socket: UDXSocket) { self.init(rawValue: socket.number) }
}
