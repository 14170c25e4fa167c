import Autobase
import CompactEncoding
import Corestore
import Hypercore
import Protomux
import Registry
import RegistryNode
import Replication
import TestSupport

/// The process on a machine: the `NodeAssembly` of the real daemon, with a virtual disk, clock and network.
final class NodeProcess {
  unowned let owner: SimulatedNode
  let store: Corestore
  let node: RegistryNode
  var service: RegistryService { assembly.service }
  var driver: NodeDriver { assembly.driver }
  var replicator: StoreReplicator { driver.replicator }
  private(set) var connections: [SimulatedConnection] = []
  private(set) lazy var wiring: any Wiring =
    owner.world.datagrams.map { TopicWiring(self, $0, generator) } ?? AddressWiring(self, generator)
  private let generator: SeededGenerator
  private let assembly: NodeAssembly
  private var calls: RequestScheduler { assembly.calls }
  private var gate: ConnectionGate { assembly.gate }
  /// When the gate of a private registry next looks at its decisions, as a server's does every second.
  private var reviewTime: UInt64?
  /// The calls that have arrived in this step.
  private var asked: [RequestScheduler.Request] = []
  private var answers: [() -> Void] = []
  /// A world with faults gives far smaller backlogs to the worker than a server does, or it would never use one. In a timed
  /// world, that would slow down the usual steps.
  private lazy var applier = BackgroundApplier(driver, limit: owner.world.isTimed ? BackgroundApplier.usualLimit : 16) {
    [unowned self] in startWorker($0)
  }

  init(_ owner: SimulatedNode) throws {
    self.owner = owner
    store = try Corestore(storage: owner.disk.storage, secrets: owner.secrets)
    store.context.clock = { [unowned owner] in owner.milliseconds }
    node = try RegistryNode(
      store, bootstrap: owner.world.baseKey, founding: owner.world.definition,
      privacy: owner.world.isPrivate ? .private : .public, programs: owner.program)
    node.run = owner.run
    var settings = NodeDriver.Settings()
    // The interval of the tools, where the time matters. A longer one makes long worlds cheaper.
    settings.acknowledging.intervalMilliseconds = owner.world.isTimed ? 10 : 200
    if owner.world.nonParticipant == owner.index { settings.writeDelayMilliseconds = 0 }
    if !owner.world.reservesVotes { settings.voteReserveMilliseconds = 0 }
    // Without a timer, the driver casts no votes of its own.
    if owner.world.foreigner == owner.index { settings.acknowledging.intervalMilliseconds = 0 }
    settings.name = NodeName(nearest: owner.name)
    settings.sharesDrives = owner.world.definition == nil
    settings.copies.limit = owner.world.models.limit(of: owner)
    (settings.copies.restMilliseconds, settings.trashMilliseconds) = (10_000, 20_000)
    assembly = try NodeAssembly(
      node, settings, rights: owner.world.rights, generator: SeededGenerator(seed: owner.generator.next()),
      writeMilliseconds: 10_000
    ) { [unowned owner] in owner.milliseconds }
    generator = SeededGenerator(seed: owner.generator.next())
    gate.vouched = Set(owner.peers.map(\.publicKey))
    if node.base.isRecovering { gate.vouched.formUnion(owner.knownMembers) }
    reviewTime = owner.world.isPrivate ? 0 : nil
    assembly.onEvent = { [unowned owner] in owner.world.note("\(owner.name): \($0)") }
    assembly.onNotice = { [unowned owner] text, _ in owner.world.note("\(owner.name): \(text)") }
  }

  func start() throws {
    assembly.start { [unowned owner] in
      owner.world.note("\(owner.name) is refused")
      guard owner.original == nil else { return }
      owner.world.scheduler.after(0) { throw Violation("\(owner.name) is refused, although it is not a clone") }
    }
    wiring.start()
  }

  // MARK: Calls

  /// Makes a call at the end of the step, together with all others. It may wait, as at a server.
  ///
  /// - Parameters:
  ///   - done: called at the moment at which the node carries the call out.
  ///   - answered: gets the length of the node's own log, or nil when the call was refused; after all commits that it waits for.
  func call(_ call: RegistryService.Call, done: @escaping () -> Void = {}, answered: @escaping (UInt64?) -> Void) {
    asked.append(
      calls.request(call) { [unowned self] result in
        let length = try? result.map { _ in node.base.local?.length ?? 0 }.get()
        if length != nil { done() }
        answers.append { answered(length) }
      } resubmit: { [unowned self] in
        owner.post("is asked again", isRoutine: true) { $0.call(call, done: done, answered: answered) }
      })
  }

  /// Makes a call that may wait for signatures or for a majority, and hands over its reply.
  func ask(_ call: RegistryService.Call, reply: @escaping (RequestScheduler.Answer) -> Void) {
    var call = call
    call.state = call.state ?? CallState()
    asked.append(
      calls.request(call, reply: reply) { [unowned self, call] in
        owner.post("is asked again", isRoutine: true) { $0.ask(call, reply: reply) }
      })
  }

  /// Calls `change-model`, and returns the ticket.
  func submit(_ operation: ModelOperation) -> Result<[UInt8], RegistryFailure> {
    defer { driver.committed(at: now) }
    let call = RegistryService.Call(caller: Fixed32(), method: ModelOperation.method, value: operation.encoded())
    let result = service.respond(to: [call])[0]
    if case .success = result, case .deleteVersion(_, let id) = operation { owner.world.versions.deleting(id) }
    return result
  }

  /// Reads the versions of the view, including its unsigned tip.
  func models<R>(_ body: (VersionTable) throws -> R) throws -> R {
    try node.base.reading { try body(VersionTable(node.records.bee)) }
  }

  // MARK: The loop

  var now: UInt64 { owner.milliseconds }
  var nextDeadline: UInt64? {
    ([driver.nextDeadline, wiring.nextDeadline, calls.nextDeadline, reviewTime] + connections.map(\.reviewTime))
      .compactMap { $0 }.min()
  }

  /// All deadlines, for the report of a failure.
  var deadlines: String {
    let problem = driver.problem.map { "\($0)" } ?? "none"
    return "now \(now), driver \(String(describing: driver.nextDeadline)), replication "
      + "\(String(describing: replicator.nextDeadline)), peers \(String(describing: wiring.nextDeadline)), problem \(problem)"
  }

  /// When the timer last rang while the worker had the store.
  private var lastPollOfWorker: UInt64 = 0

  func expire() throws {
    // While its worker has the store, the driver asks every 10 ms whether it may write again.
    if case .waiting = node.base.delegation, now >= lastPollOfWorker + 10 {
      lastPollOfWorker = now
      owner.ringWasWork()
    }
    if let time = driver.nextDeadline, time <= now { assembly.step { driver.expire(at: now) } }
    for connection in connections where connection.reviewTime ?? .max <= now {
      connection.reviewTime = now + 1_000
      connection.cards?.review(now: now)
    }
    if let time = calls.nextDeadline, time <= now {
      owner.ringWasWork()
      calls.expire()
    }
    if let time = reviewTime, time <= now {
      reviewTime = now + 1_000
      gate.review()
      if !node.base.isRecovering { owner.knownMembers = gate.roster.cards.map(\.server) }
    }
    wiring.expire()
  }

  /// Ends a step: stores and orders the received blocks, and sends the results.
  func finishStep() throws {
    try wiring.deliver()
    replicator.readCompleted()
    assembly.step { driver.received(at: now) }
    if !asked.isEmpty { calls.answer(exchange(&asked, with: [])) }
    applier.startPendingWork()
    let answers = answers
    self.answers.removeAll()
    guard !answers.isEmpty else { return }
    let (owner, incarnation) = (owner, owner.incarnation)
    owner.world.scheduler.at(owner.disk.time) {
      guard owner.incarnation == incarnation else { return }
      for answer in answers { answer() }
    }
  }

  /// Does long work a moment later, on a second connection to the disk. The node goes on answering meanwhile.
  private func startWorker(_ work: LongWork) {
    let (owner, incarnation) = (owner, owner.incarnation)
    owner.world.scheduler.after(20_000) {
      guard owner.incarnation == incarnation else { return }
      owner.post("has its worker apply a backlog") { try $0.runWorker(work) }
    }
  }

  private func runWorker(_ work: LongWork) throws {
    let result = BackgroundApplier.perform(work) {
      let store = try Corestore(storage: owner.disk.storage, secrets: owner.secrets)
      let worker = try RegistryNode(store, bootstrap: nil, founding: nil, programs: owner.program, applier: .stage)
      worker.run = node.run
      return worker
    }
    if result != nil { owner.world.faults.count("background") }
    applier.finish(with: result)
    assembly.step { driver.advance(at: now) }
  }

  // MARK: Connections

  func opened(_ connection: SimulatedConnection) throws {
    connections.append(connection)
    let close = { [unowned self, weak connection] in
      if let connection, connection.isOpen { wiring.close(connection) }
    }
    let (key, pass) = (connection.remote.publicKey, assembly.admit(connection.remote.publicKey, close: close))
    connection.pass = pass
    // The heartbeat channel opens first, so that the peer can isolate this node before it opens a log.
    if owner.world.foreigner != owner.index {
      connection.cards = driver.cards.attach(
        connection, role: connection.role, handshakeHash: connection.handshakeHash, remotePublicKey: key,
        isStranger: !pass.isAdmitted)
    }
    connection.cards?.disconnect = close
    if pass.isAdmitted {
      connection.stream = replicator.attach(
        connection, role: connection.role, handshakeHash: connection.handshakeHash, remotePublicKey: key, now: now)
    }
    for frame in connection.takeEarlyFrames() { try received(frame, on: connection) }
  }

  func received(_ frame: [UInt8], on connection: SimulatedConnection) throws {
    guard connection.isOpen else { return }
    guard connection.pass != nil else { return connection.keepEarly(frame) }
    do {
      try connection.mux.receive(frame)
      while let event = connection.mux.nextEvent() {
        if case .offered(let key) = event {
          if try connection.reviewTime != nil || connection.stream?.answer(key, now: now) == false {
            connection.mux.reject(key)
          }
        } else if let cards = connection.cards, cards.owns(event) {
          try cards.handle(event, now: now)
          if cards.isolation != nil, connection.reviewTime == nil {
            connection.stream?.close()
            connection.reviewTime = now + 1_000
          }
        } else {
          try connection.stream?.handle(event, now: now)
        }
      }
    } catch {
      throw Violation("\(owner.name) ends the connection with \(connection.remote.name): \(error)")
    }
  }

  func closed(_ connection: SimulatedConnection) {
    connections.removeAll { $0 === connection }
    connection.stream?.closed()
    (connection.stream, connection.pass) = (nil, nil)
    connection.cards?.closed(now: now)
    connection.cards = nil
  }

  // MARK: Inspection

  /// Whether the node hears the heartbeats of a writer.
  func isUp(_ writer: Fixed32) -> Bool { driver.cards.presence(of: writer, now: now) == .up }

  /// The tree hash of a view's first blocks, including the unsigned tip. Nil when the node started from a state of
  /// other nodes and lacks part of the tree.
  func treeHash(of key: Fixed32, at length: UInt64) throws -> Fixed32? {
    let core = try store.get(key: key)
    do {
      if core.length >= length { return try core.treeHash(at: length) }
      return try core.session(named: "batch").treeHash(at: length)
    } catch MerkleError.missingNode {
      return nil
    }
  }
}
