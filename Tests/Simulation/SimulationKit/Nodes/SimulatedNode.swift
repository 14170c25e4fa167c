import CompactEncoding
import Corestore
import Hypercore
import HypercoreCrypto
import RegistryNode
import TestSupport

/// One machine: its disk, clock and secrets, and its process while it runs.
///
/// The process is single-threaded. Events wait in a queue, and the process handles them in steps. Waiting for the disk
/// advances the time within a step; its frames leave at the resulting time, and the next step begins then.
final class SimulatedNode {
  let index: Int
  let name: String
  let disk: VirtualDisk
  let program = Tally()
  let secrets: MemorySecrets
  /// The server keys of the other members. A real node keeps them with its secrets, which it cannot do in memory.
  var knownMembers: [Fixed32] = []
  /// The public key of the node's server.
  private(set) var publicKey = Fixed32()
  /// The key of the node's own log; nil until the node has opened it.
  private(set) var localKey: Fixed32?
  /// The length of that log that survives a power failure.
  private(set) var durableLength: UInt64 = 0
  var clock = SkewedClock()
  /// The machine whose disk this one is a clone of.
  private(set) weak var original: SimulatedNode?
  private var bootCount: UInt64 = 0
  /// Whether it also dials the younger nodes when it starts.
  var dialsAll = false
  /// Whether the machine is lost permanently.
  var isLost = false
  /// Whether the disk was replaced by an old image.
  var isRewound = false
  /// Whether the process stands still. What arrives meanwhile waits for it.
  var isPaused = false { didSet { if oldValue, !isPaused { wake(at: world.scheduler.now) } } }
  /// Counts starts and ends of the process. Events for an earlier incarnation are ignored.
  private(set) var incarnation = 0
  private(set) var process: NodeProcess?
  var generator: SeededGenerator

  unowned let world: World
  private var inbox: [(label: String, isRoutine: Bool, body: (NodeProcess) throws -> Void)] = []
  private var isWakeScheduled = false
  /// The time at which the process has finished its last step.
  private var busyUntil: UInt64 = 0
  private var timer: UInt64 = .max
  /// The second in which the timer last fired, and how often it fired in that second.
  private var ringing: (second: UInt64, count: Int) = (0, 0)
  /// The number of steps, to check that idle nodes do little.
  private(set) var stepCount = 0

  init(_ index: Int, _ world: World, seed: UInt64, syncsCommits: Bool, secrets: MemorySecrets? = nil) {
    self.index = index
    self.world = world
    name = "n\(index)"
    generator = SeededGenerator(seed: seed)
    disk = VirtualDisk(syncsCommits: syncsCommits)
    let primaryKey = Blake2b.hash(generator.bytes(32))
    self.secrets = secrets ?? MemorySecrets(primaryKey: primaryKey)
    disk.onSync = { [unowned self] in
      durableLength = localHead?.length ?? 0
      self.world.models.synced(self)
    }
  }

  convenience init(cloning original: SimulatedNode, index: Int, seed: UInt64) {
    self.init(index, original.world, seed: seed, syncsCommits: true, secrets: original.secrets)
    (self.original, clock) = (original, original.clock)
  }

  /// The nodes that it dials, as with `--peer`: all older ones.
  var peers: [SimulatedNode] { world.nodes.filter { $0.index < index && $0 !== original } }

  /// The run of the process that starts now. Each boot of each machine is another place.
  var run: NodeRun {
    NodeRun(
      id: (milliseconds / 1_000) << 30 | UInt64(index << 16 | incarnation), place: UInt64(index) << 32 | bootCount)
  }

  func reboot() { bootCount += 1 }

  /// The current head of the node's own log on the disk.
  var localHead: Head? {
    guard let localKey, let record = disk.storage.core(discoveryKey: discoveryKey(of: localKey)) else { return nil }
    return disk.storage.area(record.area)?.head
  }

  var isRunning: Bool { process != nil }
  var isCutOff: Bool { world.nodes.allSatisfy { $0 === self || !world.network.reaches($0.index, index) } }
  /// The time that the machine's clock shows.
  var milliseconds: UInt64 { clock.milliseconds(at: max(world.scheduler.now, disk.time)) }

  // MARK: Life

  /// Starts the process. While the disk is full, this is tried again later.
  func start() throws {
    guard !isLost, process == nil else { return }
    incarnation += 1
    inbox.removeAll()
    timer = .max
    disk.begin(at: world.scheduler.now)
    do {
      let process = try NodeProcess(self)
      self.process = process
      publicKey = process.node.serverKeyPair?.publicKey ?? Fixed32()
      localKey = process.node.localKey
      if disk.isDurable { durableLength = localHead?.length ?? 0 }
      world.note("\(name) starts")
    } catch  where disk.isFull {
      world.note("\(name) does not start: \(error)")
      let incarnation = incarnation
      world.scheduler.after(2_000_000) { [unowned self] in
        if self.incarnation == incarnation { try start() }
      }
      return
    }
    busyUntil = disk.time
    try world.checker.started(self)
    post("start") { try $0.start() }
  }

  /// Ends the process at once.
  ///
  /// - Parameter isPowerCut: whether the whole machine stops. Then commits that are not durable may be lost, and peers
  ///   are not told that their connections have ended.
  func stop(isPowerCut: Bool, losesAllItCan: Bool = false) {
    guard let process else { return }
    let now = world.scheduler.now
    incarnation += 1
    self.process = nil
    isPaused = false
    withExtendedLifetime(process) { process.wiring.stop(isPowerCut: isPowerCut) }
    if isPowerCut {
      let lost = disk.cutPower(at: now) { losesAllItCan ? 0 : Int.random(in: 0...$0, using: &generator) }
      reboot()
      world.note("\(name) loses power and \(lost) commits")
    } else {
      disk.endProcess(at: now)
      world.note("\(name) ends")
    }
    world.checker.stopped(self)
  }

  /// Drops the process when the world ends. Its connections refer to the other nodes, and theirs to this one.
  func discard() { (process, inbox) = (nil, []) }

  // MARK: Steps

  /// Queues work for the next step of the process.
  func post(_ label: String, isRoutine: Bool = false, _ body: @escaping (NodeProcess) throws -> Void) {
    guard process != nil else { return }
    inbox.append((label, isRoutine, body))
    wake(at: world.scheduler.now)
  }

  private func wake(at time: UInt64) {
    guard !isWakeScheduled else { return }
    isWakeScheduled = true
    let incarnation = incarnation
    world.scheduler.at(max(time, busyUntil)) { [unowned self] in
      isWakeScheduled = false
      if self.incarnation == incarnation { try step() } else if !inbox.isEmpty { wake(at: world.scheduler.now) }
    }
  }

  private func step() throws {
    guard let process, !isPaused else { return }
    let now = world.scheduler.now
    if now < busyUntil { return wake(at: busyUntil) }
    stepCount += 1
    disk.begin(at: now)
    let work = inbox
    inbox.removeAll()
    for item in work {
      world.note("\(name) \(item.label)", isRoutine: item.isRoutine)
      try item.body(process)
    }
    try process.finishStep()
    busyUntil = disk.time
    let output = process.connections.map { (connection: $0, frames: $0.takeFrames()) }.filter { !$0.frames.isEmpty }
    for (_, frames) in output { try world.checker.sending(frames, self) }
    process.wiring.send(output)
    // The results of the step exist only from the time when it is finished, and a power failure may come first.
    let incarnation = incarnation
    world.scheduler.at(disk.time) { [unowned self] in
      if self.incarnation == incarnation { try world.checker.stepped(self) }
    }
    setTimer(process.nextDeadline)
  }

  private func setTimer(_ deadline: UInt64?) {
    guard let deadline else { return }
    let time = max(clock.time(of: deadline), world.scheduler.now + 1)
    guard time < timer else { return }
    timer = time
    let incarnation = incarnation
    world.scheduler.at(time) { [unowned self] in
      guard self.incarnation == incarnation, timer == time else { return }
      timer = .max
      try ring()
      post("timer", isRoutine: true) { try $0.expire() }
    }
  }

  /// Counts how often the timer fires. If that is too often, the process does not do its work, or sets wrong deadlines.
  private func ring() throws {
    let second = world.scheduler.now / 1_000_000
    ringing = (second, second == ringing.second ? ringing.count + 1 : 1)
    guard ringing.count > world.timersPerSecond else { return }
    throw Violation("\(name) is woken \(ringing.count) times in a second: \(process?.deadlines ?? "")")
  }

  /// Takes one ring back: a timer is work if it lets datagrams leave, which a stream spreads over time, or serves waiting calls.
  func ringWasWork() { ringing.count -= 1 }

  // MARK: From the network

  private func tell(_ label: String, _ body: @escaping (AddressWiring) throws -> Void) {
    post(label) { try ($0.wiring as? AddressWiring).map(body) }
  }

  func accepted(_ connection: SimulatedConnection) {
    tell("accepts \(connection.remote.name)") { try $0.opened(connection) }
  }

  func connected(_ connection: SimulatedConnection) {
    tell("connects to \(connection.remote.name)") { try $0.opened(connection) }
  }

  func dialFailed(_ server: SimulatedNode, incarnation: Int) {
    guard self.incarnation == incarnation else { return }
    tell("cannot reach \(server.name)") { $0.dialFailed(server) }
  }

  func arrived(_ frame: [UInt8], on connection: SimulatedConnection) {
    post("frame \(frame.count) from \(connection.remote.name)") { try $0.received(frame, on: connection) }
  }

  func lost(_ connection: SimulatedConnection) {
    connection.isOpen = false
    tell("loses \(connection.remote.name)") { $0.closed(connection) }
  }
}
