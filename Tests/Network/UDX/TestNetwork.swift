import CompactEncoding
import TestSupport

@testable import UDX

typealias Address = SocketAddress<IPv4Address>

/// What the network does to datagrams in one direction.
struct Link {
  var delay: UInt64 = 10
  /// Up to so many milliseconds more, for each datagram anew: they overtake each other.
  var jitter: UInt64 = 0
  var loss = 0.0
  var duplication = 0.0
  /// Bytes in a millisecond, and how many wait at most; nil for a link without a limit.
  var capacity: (bytesPerMillisecond: Int, queue: Int)?
}

/// Endpoints with a virtual clock and a network between them that repeats itself from a seed.
final class TestNetwork {
  struct Sent {
    let time: UInt64
    let from: Address
    let to: Address
    let bytes: [UInt8]
    var header: UDXHeader { try! UDXHeader(decoding: bytes) }
    var payload: ArraySlice<UInt8> { bytes[UDXHeader.byteCount...] }
  }

  private(set) var now: UInt64 = 1000
  private var random: SeededGenerator
  private var nodes: [Address: TestNode] = [:]
  private var arrivals = Heap()
  private var freeAt: [Address: Double] = [:]
  var link = Link()
  /// Every datagram that a node sent, lost ones included, while `records` is true.
  private(set) var sent: [Sent] = []
  var records = true

  init(seed: UInt64 = 1) { random = SeededGenerator(seed: seed) }

  func add(_ node: TestNode, at address: Address) {
    nodes[address] = node
  }

  /// Another address of a node, on its socket 1.
  func alias(_ address: Address, of node: TestNode) {
    nodes[address] = node
    node.secondAddress = address
  }

  func remove(_ address: Address) { nodes[address] = nil }

  func forget() { sent = [] }

  func send(_ bytes: [UInt8], from: Address, to: Address) {
    if records { sent.append(Sent(time: now, from: from, to: to, bytes: bytes)) }
    guard Double.random(in: 0..<1, using: &random) >= link.loss else { return }
    var time = now + link.delay
    if let capacity = link.capacity {
      let start = max(freeAt[from] ?? 0, Double(now))
      guard (start - Double(now)) * Double(capacity.bytesPerMillisecond) <= Double(capacity.queue) else { return }
      freeAt[from] = start + Double(bytes.count) / Double(capacity.bytesPerMillisecond)
      time = UInt64(freeAt[from]!) + link.delay
    }
    let copies = Double.random(in: 0..<1, using: &random) < link.duplication ? 2 : 1
    for _ in 0..<copies {
      let late = link.jitter > 0 ? UInt64.random(in: 0...link.jitter, using: &random) : 0
      arrivals.insert(time + late, Sent(time: now, from: from, to: to, bytes: bytes))
    }
  }

  /// Runs until `isDone`, or for so many milliseconds. Returns whether `isDone` became true.
  @discardableResult
  func run(milliseconds: UInt64 = 60_000, until isDone: () -> Bool = { false }) -> Bool {
    let end = now + milliseconds
    for node in nodes.values { node.turn() }
    while !isDone() {
      let deadlines = nodes.values.compactMap { $0.endpoint.nextDeadline }
      let next = min(arrivals.first ?? .max, deadlines.min() ?? .max)
      guard next <= end else {
        now = end
        return false
      }
      now = max(now, next)
      var reached: [Address] = []
      while let time = arrivals.first, time <= now {
        let datagram = arrivals.removeFirst()
        nodes[datagram.to]?.receive(datagram)
        if reached.last != datagram.to { reached.append(datagram.to) }
      }
      for address in nodes.keys.sorted(by: { $0.port < $1.port }) {
        guard let node = nodes[address] else { continue }
        if let deadline = node.endpoint.nextDeadline, deadline <= now {
          node.wakeCount += 1
          node.endpoint.expire(at: now)
        } else if !reached.contains(address) {
          continue
        }
        node.turn()
      }
    }
    return true
  }

  /// Datagrams by the time at which they arrive, then in the order in which they were sent.
  private struct Heap {
    private var items: [(time: UInt64, order: Int, datagram: Sent)] = []
    private var count = 0

    var first: UInt64? { items.first?.time }

    mutating func insert(_ time: UInt64, _ datagram: Sent) {
      count += 1
      items.append((time, count, datagram))
      var index = items.count - 1
      while index > 0, precedes(index, (index - 1) / 2) {
        items.swapAt(index, (index - 1) / 2)
        index = (index - 1) / 2
      }
    }

    mutating func removeFirst() -> Sent {
      items.swapAt(0, items.count - 1)
      let first = items.removeLast().datagram
      var index = 0
      while true {
        var smallest = index
        for child in [2 * index + 1, 2 * index + 2] where child < items.count && precedes(child, smallest) {
          smallest = child
        }
        if smallest == index { return first }
        items.swapAt(index, smallest)
        index = smallest
      }
    }

    private func precedes(_ a: Int, _ b: Int) -> Bool {
      (items[a].time, items[a].order) < (items[b].time, items[b].order)
    }
  }
}

/// An endpoint that reads what arrives, unless it is told to wait.
final class TestNode {
  let endpoint: UDXEndpoint
  let address: Address
  private unowned let network: TestNetwork
  var secondAddress: Address?
  var received: [UInt32: [UInt8]] = [:]
  var receivedCount: [UInt32: Int] = [:]
  var events: [String] = []
  var isReading = true
  var keepsBytes = true
  var wakeCount = 0
  var foreignCount = 0
  /// Called when a stream wants more to send.
  var onOutputTaken: (UDXStream) -> Void = { _ in }

  init(_ network: TestNetwork, port: UInt16, settings: UDXSettings = UDXSettings()) {
    endpoint = UDXEndpoint(settings: settings)
    address = Address(host: IPv4Address("127.0.0.1")!, port: port)
    self.network = network
    network.add(self, at: address)
  }

  func path(_ id: UInt32) -> UDXPath { UDXPath(socket: UDXSocket(0), address: address, streamID: id) }

  func receive(_ datagram: TestNetwork.Sent) {
    let socket = UDXSocket(datagram.to == address ? 0 : 1)
    if !endpoint.receive(datagram.bytes, from: datagram.from, on: socket, at: network.now) { foreignCount += 1 }
  }

  func read(_ stream: UDXStream) {
    stream.read { bytes in
      receivedCount[stream.id, default: 0] += bytes.byteCount
      if keepsBytes { received[stream.id, default: []] += bytes.array }
    }
  }

  /// Handles events and sends, until nothing is left to do.
  func turn() {
    repeat {
      while let event = endpoint.nextEvent() {
        switch event {
        case .readable(let stream): if isReading { read(stream) }
        case .message(_, let bytes): events.append("message \(String(decoding: bytes, as: UTF8.self))")
        case .outputTaken(let stream): onOutputTaken(stream)
        case .ended(let stream): events.append("ended \(stream.id)")
        case .moved(let stream): events.append("moved \(stream.id)")
        case .closed(let stream, let error): events.append("closed \(stream.id)\(error.map { " \($0)" } ?? "")")
        }
      }
    } while endpoint.send(at: network.now) { datagrams in
      let source = datagrams.socket.number == 0 ? address : secondAddress ?? address
      datagrams.forEach { network.send(Array($0), from: source, to: datagrams.address) }
      return true
    }
  }
}

/// Two nodes with a stream between them: 1 at the first, 2 at the second.
struct Couple {
  let network: TestNetwork
  let a: TestNode
  let b: TestNode
  let toB: UDXStream
  let toA: UDXStream

  init(seed: UInt64 = 1, link: Link = Link(), settings: UDXSettings = UDXSettings()) {
    network = TestNetwork(seed: seed)
    network.link = link
    a = TestNode(network, port: 1, settings: settings)
    b = TestNode(network, port: 2, settings: settings)
    toB = a.endpoint.makeStream(id: 1)!
    toA = b.endpoint.makeStream(id: 2)!
    toB.connect(to: b.path(2))
    toA.connect(to: a.path(1))
  }
}

/// Bytes that differ at each place.
func pattern(_ count: Int) -> [UInt8] {
  var random = SeededGenerator(seed: UInt64(count))
  return random.bytes(count)
}
