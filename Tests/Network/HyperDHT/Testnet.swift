import ByteCoding
import DHTRPC
import HyperDHT
import HypercoreCrypto
import TestSupport
import UDX

/// Nodes of HyperDHT in one process, with a virtual clock and network. The same seed gives the same datagrams.
final class Testnet {
  /// A node, the addresses of its sockets, and what its program does with it.
  final class Member {
    var node: HyperNode
    let server: DHTAddress
    var client: DHTAddress
    /// Whether strangers get through. Otherwise only those do that the socket has sent something to.
    var isOpen: Bool
    var isDown = false
    /// The router in front of it. Its own addresses are private then.
    var nat: VirtualNAT?
    /// The sockets that it has opened for holes.
    fileprivate(set) var sockets: [DHTSocket: DHTAddress] = [:]
    fileprivate(set) var openedCount = 0
    fileprivate var contacts: [DHTSocket: Set<DHTAddress>] = [:]

    /// Keys of servers that can be found, and of those that are closed.
    var announced: [Fixed32] = []
    var notAnnounced: [DHTError] = []
    var closed: [Fixed32] = []
    var connections: [Connection] = []
    var tasks: [ConnectTask: Connection] = [:]
    var failures: [ConnectTask: ConnectError] = [:]
    /// The peers that were found in a topic, the errors of rounds, and the topics that were left.
    var found: [Fixed32: Set<Fixed32>] = [:]
    var failedRounds: [DHTError] = []
    var left: [Fixed32] = []

    init(_ node: HyperNode, server: DHTAddress, client: DHTAddress, isOpen: Bool) {
      self.node = node
      self.server = server
      self.client = client
      self.isOpen = isOpen
    }
  }

  /// A connection with its encryption. A server answers each message with the same one.
  final class Connection {
    let peer: PeerConnection
    let server: Fixed32?
    var secure: SecureStream
    var messages: [[UInt8]] = []
    var end: UDXError??

    init(_ peer: PeerConnection, server: Fixed32? = nil) {
      self.peer = peer
      self.server = server
      secure = SecureStream(role: peer.role, outcome: peer.outcome, header: [UInt8](repeating: 7, count: 24))
    }

    func send(_ message: [UInt8]) throws {
      try secure.send(message)
      peer.stream.write(secure.takeOutput())
    }
  }

  private struct Delivery {
    let time: UInt64
    let order: Int
    let from: DHTAddress
    let to: DHTAddress
    let bytes: [UInt8]
  }

  private(set) var now: UInt64 = 1_000_000
  var members: [Member] = []
  /// Of 100 datagrams, how many are lost.
  var loss = 0
  /// Which ones are lost besides.
  var drops: ([UInt8]) -> Bool = { _ in false }
  /// What each datagram takes besides 5 to 25 milliseconds.
  var distance: UInt64 = 0
  /// All datagrams that were sent.
  private(set) var datagramCount = 0
  private(set) var digest: UInt64 = 0xcbf2_9ce4_8422_2325
  /// Called for each datagram.
  var watch: (_ from: DHTAddress, _ to: DHTAddress, _ bytes: [UInt8]) -> Void = { _, _, _ in }

  var generator: SeededGenerator
  private var places: [DHTAddress: (member: Member, socket: DHTSocket)] = [:]
  private var deliveries: [Delivery] = []
  private var nats: [VirtualNAT] = []

  /// A network of `count` nodes that others can rely on. The first node is given its address.
  init(seed: UInt64, count: Int, change: (inout HyperSettings) -> Void = { _ in }) {
    generator = SeededGenerator(seed: seed)
    for _ in 0..<count {
      add { settings, server in
        settings.dht.isFirewalled = false
        settings.dht.isPersistent = true
        if members.isEmpty { settings.dht.publicAddress = server }
        change(&settings)
      }
      run(for: 100)
    }
    run(for: 2000)
  }

  /// Makes a node with a host of its own. It begins at the first one, unless `configure` says something else.
  @discardableResult
  func add(
    host: IPv4Address? = nil, port: UInt16 = 49737, isOpen: Bool = true, behind nat: VirtualNAT? = nil,
    starts: Bool = true,
    configure: (inout HyperSettings, DHTAddress) -> Void = { _, _ in }
  ) -> Member {
    let host = host ?? IPv4Address(bits: (nat == nil ? 60 : 10) << 24 | UInt32(members.count + 1))
    let server = DHTAddress(host: host, port: port)
    let client = DHTAddress(host: host, port: 50_000 + UInt16(generator.next() % 10_000))
    var dht = DHTSettings(serverPort: port)
    if let first = members.first { dht.bootstrapNodes = [first.server] }
    var settings = HyperSettings(dht: dht)
    settings.localHosts = [host]
    configure(&settings, server)
    let node = HyperNode(settings, generator: SeededGenerator(seed: generator.next()), now: now)
    let member = Member(node, server: server, client: client, isOpen: isOpen)
    member.nat = nat
    members.append(member)
    places[server] = (member, .server)
    places[client] = (member, .client)
    if starts { act(member) { $0.start(now: $1) } }
    return member
  }

  func addNAT(_ kind: VirtualNAT.Kind) -> VirtualNAT {
    nats.append(VirtualNAT(kind, host: IPv4Address(bits: 70 << 24 | UInt32(nats.count + 1)), seed: generator.next()))
    return nats[nats.count - 1]
  }

  /// Starts a node again that knows nothing of before.
  func restart(_ member: Member) {
    member.isDown = false
    member.contacts = [:]
    member.node = HyperNode(member.node.settings, generator: SeededGenerator(seed: generator.next()), now: now)
    act(member) { $0.start(now: $1) }
  }

  /// Behaves like a NAT that forgets a port: others see the client socket at another port.
  func forgetPort(of member: Member) {
    places[member.client] = nil
    member.client.port += 1
    places[member.client] = (member, .client)
  }

  /// Lets the program of a node do something, as the head comment of ``HyperNode`` says.
  @discardableResult
  func act<Result>(_ member: Member, _ body: (HyperNode, UInt64) throws -> Result) rethrows -> Result {
    let node = member.node
    let result = try body(node, now)
    repeat {
      while let event = node.nextEvent() { handle(event, member) }
      for socket in node.prober.takeOpenedSockets() {
        member.openedCount += 1
        let address = DHTAddress(host: member.server.host, port: 1024 + UInt16(member.openedCount))
        (member.sockets[socket], places[address]) = (address, (member, socket))
      }
      for datagram in node.takeDatagrams() {
        send(datagram.bytes, to: datagram.to, from: datagram.socket, of: member, isShortLived: datagram.isShortLived)
      }
    } while node.streams.send(
      at: now,
      { batch in
        let socket = DHTSocket(rawValue: batch.socket.number)
        batch.forEach { send(Array($0), to: batch.address, from: socket, of: member) }
        return true
      })
    for socket in node.prober.takeClosedSockets(now: now) {
      if let address = member.sockets.removeValue(forKey: socket) { places[address] = nil }
    }
    return result
  }

  private func handle(_ event: HyperEvent, _ member: Member) {
    switch event {
    case .announced(let key): member.announced.append(key)
    case .notAnnounced(_, let error): member.notAnnounced.append(error)
    case .closed(let key): member.closed.append(key)
    case .accepted(let peer, let server): open(Connection(peer, server: server), member)
    case .connected(let task, let peer):
      let connection = Connection(peer)
      member.tasks[task] = connection
      open(connection, member)
    case .failed(let task, let error): member.failures[task] = error
    case .found(let peer, let topic): member.found[topic, default: []].insert(peer.publicKey)
    case .searched(_, .failure(let error)): member.failedRounds.append(error)
    case .searched(_, .success): break
    case .left(let topic): member.left.append(topic)
    case .stream(let event):
      guard let connection = member.connections.last(where: { $0.peer.stream === event.stream }) else { return }
      handle(event, connection)
    case .ready, .statusChanged: break
    }
  }

  /// Both sides send their header as soon as there is a connection, and the client a message with it.
  private func open(_ connection: Connection, _ member: Member) {
    member.connections.append(connection)
    if connection.server == nil { try? connection.secure.send(Array("hello".utf8)) }
    connection.peer.stream.write(connection.secure.takeOutput())
  }

  private func handle(_ event: UDXEvent, _ connection: Connection) {
    switch event {
    case .readable(let stream):
      stream.read { connection.secure.receive($0) }
      while let message = try? connection.secure.next() {
        connection.messages.append(message)
        if connection.server != nil { try? connection.send(message) }
      }
    case .ended(let stream): stream.end()
    case .closed(_, let error): connection.end = .some(error)
    default: break
    }
  }

  private func send(
    _ bytes: [UInt8], to: DHTAddress, from socket: DHTSocket, of member: Member, isShortLived: Bool = false
  ) {
    guard var from = socket == .server ? member.server : socket == .client ? member.client : member.sockets[socket]
    else { return }
    let isNeighbour = places[to].map { $0.member.nat === member.nat } ?? false
    if let nat = member.nat, !isNeighbour { from = nat.send(from: from, to: to, now: now) }
    member.contacts[socket, default: []].insert(to)
    datagramCount += 1
    for byte in from.encoded() + to.encoded() + bytes { digest = (digest ^ UInt64(byte)) &* 0x100_0000_01b3 }
    watch(from, to, bytes)
    if drops(bytes) { return }
    guard !member.isDown, !isShortLived, isNeighbour || !to.host.isPrivate, Int(generator.next() % 100) >= loss else {
      return
    }
    let delivery = Delivery(
      time: now + distance + 5 + generator.next() % 20, order: datagramCount, from: from, to: to, bytes: bytes)
    // Late ones are at the front, so that the next one is removed from the end.
    var (low, high) = (0, deliveries.count)
    while low < high {
      let middle = (low + high) / 2
      let other = deliveries[middle]
      if (other.time, other.order) > (delivery.time, delivery.order) { low = middle + 1 } else { high = middle }
    }
    deliveries.insert(delivery, at: low)
  }

  private func deliver(_ delivery: Delivery) {
    let nat = nats.first { $0.host == delivery.to.host }
    let to = nat == nil ? delivery.to : nat?.receive(from: delivery.from, at: delivery.to.port, now: now)
    guard let to, let (member, socket) = places[to], !member.isDown else { return }
    let isKnown = member.contacts[socket]?.contains(delivery.from) ?? false
    guard isKnown || member.isOpen else { return }
    act(member) { $0.receive(delivery.bytes, from: delivery.from, on: socket, now: $1) }
  }

  /// Lets time pass until then, or until `condition` holds. Returns whether it did.
  @discardableResult
  func run(for milliseconds: UInt64, until condition: () -> Bool = { false }) -> Bool {
    let end = now + milliseconds
    while true {
      if condition() { return true }
      var timer: (time: UInt64, member: Member)?
      for member in members where !member.isDown {
        guard let deadline = member.node.nextDeadline else { continue }
        if max(deadline, now) < timer?.time ?? .max { timer = (max(deadline, now), member) }
      }
      let delivery = deliveries.last?.time ?? .max
      guard min(delivery, timer?.time ?? .max) <= end else { break }
      if let timer, timer.time < delivery {
        now = timer.time
        act(timer.member) { $0.advance(to: $1) }
      } else if let delivery = deliveries.popLast() {
        now = delivery.time
        deliver(delivery)
      }
    }
    now = end
    return condition()
  }

  // MARK: Servers and clients

  func keyPair() -> KeyPair { KeyPair(using: &generator) }

  /// Lets a node serve a new key, and waits until others can find it.
  func serve(_ member: Member, admits: @escaping (Fixed32) -> Bool = { _ in true }) -> Fixed32 {
    let pair = keyPair()
    act(member) { _ = $0.listen(pair, now: $1, admits: admits) }
    run(for: 30_000) { member.announced.contains(pair.publicKey) }
    return pair.publicKey
  }

  /// Connects, and waits for the first answer or for the error.
  func call(
    _ key: Fixed32, from member: Member, through nodes: [DHTAddress] = []
  ) -> (connection: Connection?, error: ConnectError?) {
    let pair = keyPair()
    let task = act(member) { $0.connect(to: key, through: nodes, keyPair: pair, now: $1) }
    run(for: 60_000) { member.failures[task] != nil || member.tasks[task]?.messages.isEmpty == false }
    return (member.tasks[task], member.failures[task])
  }
}
