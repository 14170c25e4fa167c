import Autobase
import CompactEncoding
import Hypercore
import HypercoreCrypto
import Registry
import RegistryNode
import TestSupport

/// A cluster of nodes in one process, with a virtual clock, network and disks. Everything is derived from one seed.
///
/// A run has four phases. First, the nodes become indexers one after the other (*founding*). Then there are load and
/// faults (*life*). After the faults have ended, all nodes that are not lost run, and must agree within a limited time
/// (*recovery*). Finally, there is nothing to do, and the nodes must be nearly idle (*rest*), until a new one joins.
/// ``Checker`` lists the invariants of all phases.
public final class World {
  /// The settings of the run.
  public let settings: WorldSettings
  let scheduler = Scheduler()
  let network: Network
  /// Nil unless the nodes find each other in a DHT.
  let datagrams: DatagramNetwork?
  private(set) var nodes: [SimulatedNode] = []
  /// The machines that have run the clone of a node's disk.
  var clones: [SimulatedNode] = []
  private(set) lazy var checker = Checker(self)
  private(set) lazy var versions = VersionChecker(self)
  private var trace = Trace()
  /// The key of the registry; nil until the first node has created it.
  private(set) var baseKey: Fixed32?
  /// The database of a ``SteadyWorld`` or a ``RepairWorld``; nil for the registry.
  var definition: Definition?
  /// The greatest length of the view before which a compaction was forced.
  var forcedCut: UInt64 = 0
  /// The index of a node that takes no turns.
  var nonParticipant: Int?
  /// The index of a node that has only the reference's rules: see ``MixedWorld``.
  var foreigner: Int?
  /// Whether the world checks how soon writes are signed, so that its nodes need the settings of real ones.
  var isTimed = false
  /// False takes a guard out, to show that worlds notice: votes then cross those of that node.
  package var reservesVotes = true
  /// False takes a guard out, to show that worlds notice: a machine that is rolled back then seems not to have rebooted.
  package var noticesReboots = true
  /// Every fourth registry whose nodes connect by address is private.
  var isPrivate: Bool { settings.seed % 4 == 0 && datagrams == nil && !isTimed }
  /// The rights that the operator has given at all nodes.
  let rights = Rights(RegistryRights(unnamedWriters: .all, administrators: [Fixed32()]))
  var generator: SeededGenerator
  lazy var load = Load(self, SeededGenerator(seed: generator.next()))
  lazy var members = Operator(self, SeededGenerator(seed: generator.next()))
  lazy var faults = FaultPlan(self, SeededGenerator(seed: generator.next()))
  private(set) lazy var diskCopies = DiskCopies(self, SeededGenerator(seed: settings.seed &+ 1))
  private lazy var compactor = Compactor(self, SeededGenerator(seed: ~settings.seed &- 1))
  private(set) lazy var models = ModelLoad(self)
  private(set) var callers: [Caller] = []

  /// Receives each event as it happens.
  public var onEvent: ((String) -> Void)? {
    get { trace.onEvent }
    set { trace.onEvent = newValue }
  }

  /// Creates a world without nodes.
  public init(_ settings: WorldSettings) {
    self.settings = settings
    generator = SeededGenerator(seed: settings.seed)
    network = Network(scheduler, SeededGenerator(seed: generator.next()))
    datagrams =
      settings.dhtNodeCount == 0 ? nil : DatagramNetwork(scheduler, network, SeededGenerator(seed: generator.next()))
  }

  deinit {
    for node in nodes + clones { node.discard() }
    scheduler.discard()
  }

  /// The text of the newest events, oldest first.
  public var recentEvents: [String] { trace.recent }

  func note(_ text: String, isRoutine: Bool = false) { trace.note(scheduler.now, text, isRoutine: isRoutine) }

  var living: [SimulatedNode] { nodes.filter { !$0.isLost } }
  /// The nodes that are not lost and whose disks were not replaced by an old image.
  var trusted: [SimulatedNode] { nodes.filter { !$0.isLost && !$0.isRewound } }
  var running: [SimulatedNode] { nodes.filter { $0.isRunning } }

  // MARK: Nodes

  @discardableResult
  func addNode() throws -> SimulatedNode {
    let syncs = settings.syncsEachCommit ?? (UInt64.random(in: 0..<2, using: &generator) == 0)
    let node = SimulatedNode(nodes.count, self, seed: generator.next(), syncsCommits: syncs)
    nodes.append(node)
    faults.prepare(node)
    try node.start()
    if baseKey == nil { baseKey = node.process?.node.base.key }
    return node
  }

  /// Lets a node that is not a member read a private registry.
  func letRead(_ node: SimulatedNode) { rights.add(Grant(.read), for: node.publicKey) }

  // MARK: Phases

  /// Runs all phases.
  ///
  /// - Throws: ``Violation``, or an unexpected error of a node.
  public func run() throws -> Report {
    try datagrams?.startDHT(count: settings.dhtNodeCount)
    try found()
    let life = scheduler.now + UInt64(settings.minutes * 60_000_000)
    load.begin(until: life)
    models.begin(until: life)
    faults.begin(until: life)
    if settings.dropsHashes { compactor.begin(until: life) }
    if settings.faults.contains(.pause) {
      callers = (0..<2).map { Caller("c\($0)", self, SeededGenerator(seed: generator.next())) }
      for caller in callers { caller.begin(until: life) }
    }
    try scheduler.run(until: life)
    var (recovered, steps, lostCause) = (UInt64(0), 0, String?.none)
    do {
      recovered = try recover()
      steps = try rest()
      try welcome()
    } catch let violation as Violation {
      // Only a node that has lost its database, or a part of it, can be an indexer without a whole copy.
      guard let lost = try Agreement(self).lostBlock() else { throw violation }
      guard faults.has("wipe") || faults.has("rollback") else {
        throw Violation("no copy is left of \(lost), so \(violation)")
      }
      lostCause = lost
    }
    for node in nodes { try StoreAudit(node).check("in the end") }
    return Report(
      traceHash: trace.hash, eventCount: trace.count, seconds: scheduler.now / 1_000_000,
      recoverySeconds: recovered, entryCount: load.acknowledged.count, refusedCount: load.refusedCount,
      versionCount: versions.acknowledged.count, excusedCount: versions.excusedCount,
      frameCount: datagrams?.datagramCount ?? network.frameCount, byteCount: datagrams?.byteCount ?? network.byteCount,
      commitCount: nodes.reduce(0) { $0 + $1.disk.commitCount }, idleStepCount: steps, faultCounts: faults.counts,
      indexedLength: living.compactMap { $0.process?.node.base.indexedLength }.max() ?? 0, lostCause: lostCause)
  }

  func found() throws {
    for _ in 0..<settings.nodeCount { try addNode() }
    for node in nodes.dropFirst() {
      guard let key = node.localKey else { continue }
      load.addWriter(key, at: nodes[0])
      try wait(seconds: 60, "\(node.name) becomes an indexer") {
        // The later nodes get nothing of a private registry yet.
        nodes.prefix(isPrivate ? node.index + 1 : nodes.count).allSatisfy {
          $0.process?.node.base.info.indexers.contains { $0.key == key } ?? false
        }
          && node.process?.node.base.isIndexer == true
      }
    }
  }

  private func recover() throws -> UInt64 {
    note("faults end")
    try faults.end()
    load.end()
    let start = scheduler.now
    try wait(seconds: World.recoverySeconds, "all nodes agree") {
      try members.isIdle && !diskCopies.isBusy && Agreement(self).isReached()
    }
    let recovered = scheduler.now - start
    try settleCopies()
    try Agreement(self).checkEntries(load)
    if !faults.has("compact") { try Agreement(self).checkHistories(callers) }
    return recovered / 1_000_000
  }

  private func settleCopies() throws {
    var flaw: String?
    try wait(seconds: World.recoverySeconds, every: 1_000_000, "all copies are in order: \(flaw ?? "")") {
      flaw = try models.isIdle && Agreement(self).isReached() ? versions.flaw() : "the nodes do not agree"
      return flaw == nil
    }
  }

  private func rest() throws -> Int {
    // Let frames in transit arrive first.
    try scheduler.run(until: scheduler.now + 10_000_000)
    // Some nodes may not have received the forged history until now.
    try checker.checkForgedLogs()
    let before = living.map(\.stepCount)
    let seconds: UInt64 = 30
    try scheduler.run(until: scheduler.now + seconds * 1_000_000)
    let counts = zip(living, before).map { $0.stepCount - $1 }
    for (node, count) in zip(living, counts) where count > Int(seconds) * idleStepsPerSecond {
      throw Violation("\(node.name) does \(count) steps in \(seconds) s although there is nothing to do")
    }
    guard try Agreement(self).isReached() else { throw Violation("the nodes no longer agree, with nothing to do") }
    if let flaw = try versions.flaw() { throw Violation("with nothing to do, \(flaw)") }
    try Agreement(self).checkPresence()
    if datagrams != nil { try Agreement(self).checkConnections() }
    return counts.max() ?? 0
  }

  /// A new node must find the present with the help of any one member.
  private func welcome() throws {
    try Agreement(self).checkChains()
    guard let last = trusted.randomElement(using: &generator), let base = last.process?.node.base else { return }
    note("only \(last.name) is left for a new node")
    for node in living where node !== last { node.stop(isPowerCut: false) }
    let (view, new) = (try base.view(RegistryView.name), try addNode())
    if isPrivate {
      try scheduler.run(until: scheduler.now + 20_000_000)
      guard new.process?.connections.isEmpty == false, new.process?.node.base.info.members == 0 else {
        throw Violation("\(new.name), a stranger, is not connected or has read the private registry")
      }
      letRead(new)
    }
    try wait(seconds: 180, "\(new.name) has all that \(last.name) has signed") {
      guard let other = new.process?.node.base, case let copy = try other.view(RegistryView.name) else { return false }
      return other.isWhole && copy.key == view.key && copy.signedLength == view.signedLength
    }
  }

  /// The largest number of steps per second of an idle node, which only checks whether to acknowledge and keeps its
  /// connections alive. In a DHT, each datagram of its searches for lost peers is a step, too.
  private var idleStepsPerSecond: Int { datagrams == nil ? 30 : 90 }
  /// The time limit to agree after the last fault.
  static let recoverySeconds: UInt64 = 600
  /// The largest number of times per second that a node's timer may fire.
  var timersPerSecond: Int { isTimed ? 500 : 100 }

  /// Runs until a condition is met; otherwise throws a violation after the given time.
  ///
  /// - Parameter interval: the time between two looks, in microseconds.
  func wait(
    seconds: UInt64, every interval: UInt64 = 100_000, _ what: @autoclosure () -> String, _ isSo: () throws -> Bool
  ) throws {
    let end = scheduler.now + seconds * 1_000_000
    var next = scheduler.now
    var done = false
    try scheduler.run(until: end) {
      guard scheduler.now >= next else { return false }
      next = scheduler.now + interval
      done = try isSo()
      return done
    }
    guard try done || isSo() else {
      throw Violation("after \(seconds) s it is not so that \(what())\n" + (try Agreement(self).standing()))
    }
  }
}
