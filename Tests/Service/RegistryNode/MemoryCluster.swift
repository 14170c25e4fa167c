import Autobase
import CompactEncoding
import Corestore
import Hypercore
import HypercoreCrypto
import Protomux
import Registry
import RegistryNode
import Replication
import TestSupport

/// Nodes of a registry in one thread, with connections in memory and a virtual clock.
final class MemoryCluster {
  final class End: MuxCarrier {
    var mux = Protomux()
    var stream: ReplicationStream?
    /// Nil for a program that sends no cards.
    var cards: CardPeer?
    func setNeedsFlush() {}

    func receive(_ frames: [[UInt8]], now: UInt64) throws {
      for frame in frames {
        try mux.receive(frame)
        while let event = mux.nextEvent() {
          if case .offered(let key) = event {
            if try stream?.answer(key, now: now) != true { mux.reject(key) }
          } else if let cards, cards.owns(event) {
            try cards.handle(event, now: now)
          } else {
            try stream?.handle(event, now: now)
          }
        }
      }
    }
  }

  final class Member {
    /// That of the whole node, or of its stage for peers.
    var driver: NodeDriver { drivers[0] }
    let drivers: [NodeDriver]
    /// For a node in stages.
    var watcher: StoreWatcher?
    /// When the stages look at the store although nothing has woken them.
    var pollTime: UInt64?
    /// Whether the node sends cards; nodes of other programs do not.
    var hasCards = true
    var hasNews = false
    var events: [NodeEvent] = []
    var node: RegistryNode { driver.node }

    var nextDeadline: UInt64? { (drivers.map(\.nextDeadline) + [pollTime]).compactMap(\.self).min() }

    init(_ drivers: [NodeDriver], now: UInt64) {
      self.drivers = drivers
      for driver in drivers {
        driver.onStored = { [unowned self] in hasNews = true }
        driver.onEvent = { [unowned self] in events.append($0) }
        driver.start(at: now)
      }
    }

    func expire(at now: UInt64) {
      for driver in drivers where driver.nextDeadline ?? .max <= now { driver.expire(at: now) }
      if pollTime ?? .max <= now { follow(at: now) }
    }

    func follow(at now: UInt64) {
      pollTime = now + UInt64(StoreWatcher.pollMilliseconds)
      for driver in drivers { driver.follow(at: now) }
    }

    func put(_ name: String) throws {
      let entry = Entry(name: name, driveKey: Blake2b.hash(Array(name.utf8)), type: "text")
      try node.base.append(RegistryOperation.putEntry(entry).encoded())
    }

    func status() throws -> Status { try node.status() }

    func blocks() throws -> [[UInt8]] {
      let view = try node.base.view(RegistryView.name).snapshot()
      return try (0..<view.length).map { try view.block(at: $0) }
    }
  }

  private struct Wire {
    let members: (Int, Int)
    let ends: (End, End)
    /// Frames in transit, with their direction and time of arrival.
    var travelling: [(time: UInt64, isForth: Bool, frames: [[UInt8]])] = []
  }

  /// How long frames are in transit.
  var latencyMilliseconds: UInt64 = 0

  private(set) var members: [Member] = []
  /// Number of frames that were sent.
  private(set) var frameCount = 0
  private(set) var now: UInt64 = 1_000
  private var wires: [Wire] = []
  private var generator: SeededGenerator
  private var wireCount = 0
  /// The registry of the last stopped node.
  private var stopped: Fixed32?

  /// The database that the first node creates; nil for a registry.
  var definition: Definition?
  /// The programs of the nodes that start from now on.
  var programs: (any OperationPrograms)?

  /// The run of the nodes that start from now on.
  var nextRun: NodeRun?

  /// The release that the nodes name which start from now on.
  var software = "hypertools"
  /// The `--ack-interval` of the nodes that start from now on.
  var ackIntervalMilliseconds: UInt64 = 10

  init(seed: UInt64) { generator = SeededGenerator(seed: seed) }

  /// Adds a node; the first one creates the registry.
  ///
  /// - Parameter store: the node's store; by default, a new one in memory.
  @discardableResult
  func add(_ store: Corestore? = nil, name: String = "node", cards hasCards: Bool = true) throws -> Member {
    let key = Fixed32(generator.bytes(32)[...])
    let store = try store ?? .inMemory(primaryKey: key)
    let member = try start(store, bootstrap: members.first?.node.base.key, name: name)
    member.hasCards = hasCards
    members.append(member)
    return member
  }

  /// Adds a node in stages, whose store has its registry already.
  ///
  /// - Parameter open: makes a new connection to the store.
  func addStages(in directory: String, open: () throws -> Corestore) throws -> Member {
    let drivers = try [NodeStage.peers, .order, .calls].map { stage in
      let applier: Applier = stage == .order ? .rule : .stage
      let node = try RegistryNode(open(), bootstrap: nil, founding: nil, programs: programs, applier: applier)
      return driver(of: node, name: "staged", notes: try StageNotes(stage, directory: directory))
    }
    let watcher = StoreWatcher(directory: directory)
    let member = Member(drivers, now: now)
    (member.watcher, member.pollTime) = (watcher, now)
    members.append(member)
    return member
  }

  /// Removes a node from the cluster and closes its connections.
  func stop(_ number: Int) throws {
    try isolate(number)
    stopped = members.remove(at: number).node.base.key
  }

  /// Starts a node with an existing store, at its old position in the cluster.
  func restart(_ number: Int, _ store: Corestore) throws {
    members.insert(try start(store, bootstrap: stopped), at: number)
    for other in members.indices where other != number { connect(number, other) }
  }

  private func start(_ store: Corestore, bootstrap: Fixed32?, name: String = "node") throws -> Member {
    let node = try RegistryNode(store, bootstrap: bootstrap, founding: definition, programs: programs)
    if let nextRun { node.run = nextRun }
    return Member([driver(of: node, name: name, notes: nil)], now: now)
  }

  private func driver(of node: RegistryNode, name: String, notes: StageNotes?) -> NodeDriver {
    var settings = NodeDriver.Settings()
    settings.acknowledging.intervalMilliseconds = ackIntervalMilliseconds
    settings.software = software
    settings.name = NodeName(nearest: name)
    return NodeDriver(
      node, replicator: StoreReplicator(store: node.store, settings: NodeDriver.replicationSettings),
      settings: settings, generator: SeededGenerator(seed: generator.next()), notes: notes)
  }

  func connect(_ first: Int, _ second: Int) {
    let ends = (End(), End())
    wireCount += 1
    let hash = Blake2b.hash(Array("wire \(wireCount)".utf8)).bytes + [UInt8](repeating: 0, count: 32)
    for (end, number, other) in [(ends.0, first, second), (ends.1, second, first)] {
      let (driver, key) = (members[number].driver, members[other].node.serverKeyPair?.publicKey)
      let role: StreamRole = end === ends.0 ? .initiator : .responder
      end.stream = driver.replicator.attach(end, role: role, handshakeHash: hash, remotePublicKey: key, now: now)
      guard members[number].hasCards else { continue }
      end.cards = driver.cards.attach(end, role: role, handshakeHash: hash, remotePublicKey: key)
    }
    wires.append(Wire(members: (first, second), ends: ends))
  }

  func connectAll() {
    for first in members.indices { for second in 0..<first { connect(first, second) } }
  }

  /// Closes all connections of a node.
  func isolate(_ number: Int) throws {
    for wire in wires where wire.members.0 == number || wire.members.1 == number {
      for end in [wire.ends.0, wire.ends.1] {
        end.mux.endOfStream()
        while let event = end.mux.nextEvent() { try end.stream?.handle(event, now: now) }
        end.stream?.closed()
        end.cards?.closed(now: now)
      }
    }
    wires.removeAll { $0.members.0 == number || $0.members.1 == number }
  }

  /// Runs the nodes for this long.
  func run(_ milliseconds: UInt64) throws {
    let end = now + milliseconds
    while true {
      if try exchange() { continue }
      let arrivals = wires.flatMap { $0.travelling.map(\.time) }
      guard let next = (members.compactMap(\.nextDeadline) + arrivals).min(), next <= end else { break }
      now = max(now, next)
      for member in members { member.expire(at: now) }
    }
    now = end
  }

  /// Runs the nodes until a condition is met, for at most ten minutes; returns whether it was met.
  func run(until isReached: () throws -> Bool) throws -> Bool {
    for _ in 0..<6_000 {
      if try isReached() { return true }
      try run(100)
    }
    return false
  }

  private func exchange() throws -> Bool {
    var isBusy = false
    for index in wires.indices {
      let ends = wires[index].ends
      for (from, isForth) in [(ends.0, true), (ends.1, false)] {
        let frames = from.mux.takeFrames()
        frameCount += frames.count
        if !frames.isEmpty { wires[index].travelling.append((now + latencyMilliseconds, isForth, frames)) }
      }
      let arrived = wires[index].travelling.filter { $0.time <= now }
      wires[index].travelling.removeAll { $0.time <= now }
      for item in arrived {
        isBusy = true
        try (item.isForth ? ends.1 : ends.0).receive(item.frames, now: now)
      }
    }
    for member in members {
      member.driver.replicator.readCompleted()
      if member.watcher?.wait(timeoutMilliseconds: 0) == true {
        isBusy = true
        member.follow(at: now)
      }
      guard member.hasNews else { continue }
      member.hasNews = false
      isBusy = true
      member.driver.received(at: now)
    }
    return isBusy
  }
}
