import ByteCoding
import DHTRPC
import TestSupport

/// Nodes in one process, with a virtual clock and network. The same seed gives the same datagrams.
struct Testnet {
  /// A node with the addresses of its sockets, as the others see them.
  struct Member {
    var node: DHTNode
    var server: DHTAddress
    var client: DHTAddress
    /// Whether strangers get through. Otherwise only those do that the socket has sent something to.
    let isOpen: Bool
    var isDown = false
    /// The datagrams that the node sent, unless nil.
    var sent: [(time: UInt64, datagram: DHTDatagram)]?
    fileprivate var contacts: [DHTSocket: Set<DHTAddress>] = [:]
    /// The events of the node.
    var events: [DHTEvent] = []
  }

  private struct Delivery {
    let time: UInt64
    let order: Int
    let from: DHTAddress
    let to: DHTAddress
    let bytes: [UInt8]
  }

  let seed: UInt64
  private(set) var now: UInt64 = 1_000_000
  var members: [Member] = []
  /// Of 100 datagrams, how many are lost.
  var loss = 0
  /// All datagrams that were sent, one after the other.
  private(set) var datagramCount = 0
  private(set) var digest: UInt64 = 0xcbf2_9ce4_8422_2325

  /// Whether nodes answer the commands of a module on top. Else those are never answered.
  var answersCommands = false

  var generator: SeededGenerator
  private var places: [DHTAddress: (member: Int, socket: DHTSocket)] = [:]
  private var deliveries: [Delivery] = []
  /// When each node wants to be called; `UInt64.max` if it does not.
  private var deadlines: [UInt64] = []

  init(seed: UInt64) {
    self.seed = seed
    generator = SeededGenerator(seed: seed)
  }

  /// A network whose first node was given its address, as in a private DHT.
  init(seed: UInt64, count: Int, change: (inout DHTSettings) -> Void = { _ in }) {
    self.init(seed: seed)
    for number in 0..<count {
      add { settings, server in
        settings.isFirewalled = false
        settings.isPersistent = true
        if number == 0 { settings.publicAddress = server }
        change(&settings)
      }
      run(for: 100)
    }
    run(for: 2000)
  }

  /// Starts a node. It begins at the first one, unless `configure` says something else.
  @discardableResult
  mutating func add(
    isOpen: Bool = true, starts: Bool = true, configure: (inout DHTSettings, DHTAddress) -> Void = { _, _ in }
  ) -> Int {
    let number = members.count
    let host = IPv4Address(bits: 10 << 24 | UInt32(number + 1))
    let server = DHTAddress(host: host, port: 49737)
    let client = DHTAddress(host: host, port: 50_000 + UInt16(generator.next() % 10_000))
    var settings = DHTSettings(serverPort: server.port)
    if let first = members.first { settings.bootstrapNodes = [first.server] }
    configure(&settings, server)
    let node = DHTNode(settings, generator: SeededGenerator(seed: generator.next()), now: now)
    members.append(Member(node: node, server: server, client: client, isOpen: isOpen))
    deadlines.append(.max)
    places[server] = (number, .server)
    places[client] = (number, .client)
    if starts { act(number) { $0.start(now: $1) } }
    return number
  }

  /// Puts the machine of a node to sleep: nothing reaches it, and its timers stand still.
  mutating func sleep(_ number: Int) {
    members[number].isDown = true
    deadlines[number] = .max
  }

  /// Gives a node another host address.
  mutating func move(_ number: Int, to host: IPv4Address) {
    places[members[number].server] = nil
    places[members[number].client] = nil
    members[number].server.host = host
    members[number].client.host = host
    places[members[number].server] = (number, .server)
    places[members[number].client] = (number, .client)
  }

  mutating func wake(_ number: Int) {
    members[number].isDown = false
    act(number) { $0.advance(to: $1) }
  }

  /// Lets a node do something, and sends what it has to send.
  @discardableResult
  mutating func act<Result>(_ number: Int, _ body: (inout DHTNode, UInt64) -> Result) -> Result {
    let result = body(&members[number].node, now)
    let events = members[number].node.takeEvents()
    members[number].events += events
    if answersCommands {
      for case .command(let request) in events { members[number].node.reply(to: request, [1]) }
    }
    for datagram in members[number].node.takeDatagrams() { send(datagram, from: number) }
    deadlines[number] = members[number].node.nextDeadline.map { max($0, now) } ?? .max
    return result
  }

  private mutating func send(_ datagram: DHTDatagram, from number: Int) {
    let from = datagram.socket == .server ? members[number].server : members[number].client
    members[number].contacts[datagram.socket, default: []].insert(datagram.to)
    datagramCount += 1
    members[number].sent?.append((now, datagram))
    for byte in from.encoded() + datagram.to.encoded() + datagram.bytes {
      digest = (digest ^ UInt64(byte)) &* 0x100_0000_01b3
    }
    guard !members[number].isDown, Int(generator.next() % 100) >= loss else { return }
    let delivery = Delivery(
      time: now + 5 + generator.next() % 20, order: datagramCount, from: from, to: datagram.to, bytes: datagram.bytes)
    // Late ones are at the front, so that the next one is removed from the end.
    var (low, high) = (0, deliveries.count)
    while low < high {
      let middle = (low + high) / 2
      let other = deliveries[middle]
      if (other.time, other.order) > (delivery.time, delivery.order) { low = middle + 1 } else { high = middle }
    }
    deliveries.insert(delivery, at: low)
  }

  private mutating func deliver(_ delivery: Delivery) {
    guard let (number, socket) = places[delivery.to], !members[number].isDown else { return }
    let isKnown = members[number].contacts[socket]?.contains(delivery.from) ?? false
    guard isKnown || members[number].isOpen else { return }
    act(number) { $0.receive(delivery.bytes, from: delivery.from, on: socket, now: $1) }
  }

  /// Lets time pass until then, or until `condition` holds. Returns whether it did.
  @discardableResult
  mutating func run(for milliseconds: UInt64, until condition: (Testnet) -> Bool = { _ in false }) -> Bool {
    let end = now + milliseconds
    while true {
      if condition(self) { return true }
      var next = 0
      for number in deadlines.indices where deadlines[number] < deadlines[next] { next = number }
      let timer = deadlines.isEmpty ? .max : deadlines[next]
      let delivery = deliveries.last?.time ?? .max
      guard min(delivery, timer) <= end else { break }
      if timer < delivery {
        now = timer
        act(next) { $0.advance(to: $1) }
      } else if let delivery = deliveries.popLast() {
        now = delivery.time
        deliver(delivery)
      }
    }
    now = end
    return condition(self)
  }
}
