import Autobase
import CompactEncoding
import Corestore
import Hypercore
import Protomux
import Registry
import RegistryNode
import Replication
import TestSupport

/// The process on a machine: a registry's node with all its parts, as in the real daemon, but with a virtual disk,
/// clock and network.
final class NodeProcess {
  unowned let owner: SimulatedNode
  let store: Corestore
  let node: RegistryNode
  let service: RegistryService
  let driver: NodeDriver
  let replicator: StoreReplicator
  private(set) var connections: [SimulatedConnection] = []
  private(set) lazy var wiring: any Wiring =
    owner.world.datagrams.map { TopicWiring(self, $0, generator) } ?? AddressWiring(self, generator)
  private let generator: SeededGenerator
  /// The writes that wait for the node's turn.
  private var held: [(call: RegistryService.Call, answered: (UInt64?) -> Void)] = []
  private var answers: [() -> Void] = []

  init(_ owner: SimulatedNode) throws {
    self.owner = owner
    store = try Corestore(storage: owner.disk.storage, secrets: owner.secrets)
    store.context.clock = { [unowned owner] in owner.milliseconds }
    node = try RegistryNode(
      store, bootstrap: owner.world.baseKey, founding: owner.world.definition, programs: owner.program)
    service = RegistryService(node, rights: RegistryRights(unnamedWriters: .all, administrators: [Fixed32()]))
    replicator = StoreReplicator(store: store, settings: NodeDriver.replicationSettings)
    var settings = NodeDriver.Settings()
    // The interval of the tools, where the time matters. A longer one makes long worlds cheaper.
    settings.acknowledging.intervalMilliseconds = owner.world.definition == nil ? 200 : 10
    settings.name = NodeName(nearest: owner.name)
    settings.sharesDrives = owner.world.definition == nil
    settings.copies.limit = owner.world.models.limit(of: owner)
    settings.copies.restMilliseconds = 10_000
    driver = NodeDriver(
      node, replicator: replicator, settings: settings, generator: SeededGenerator(seed: owner.generator.next()))
    generator = SeededGenerator(seed: owner.generator.next())
    driver.onEvent = { [unowned owner] in owner.world.note("\(owner.name): \($0)") }
    driver.onNotice = { [unowned owner] text, _ in owner.world.note("\(owner.name): \(text)") }
  }

  func start() throws {
    driver.start(at: now)
    wiring.start()
  }

  // MARK: Calls

  /// Answers a call at the end of the step, after all commits that it waits for.
  ///
  /// - Parameter answered: gets the length of the node's own log, or nil when the call was refused.
  /// - Returns: whether the node has carried the call out.
  @discardableResult
  func call(_ call: RegistryService.Call, answered: @escaping (UInt64?) -> Void) -> Bool {
    let isDone = (try? service.respond(to: [call])[0].get()) != nil
    let length = node.base.local?.length ?? 0
    driver.committed(at: now)
    answers.append { answered(isDone ? length : nil) }
    return isDone
  }

  /// The same for a write that waits for the node's turn, as those of `rpc-serve` do.
  func write(_ call: RegistryService.Call, answered: @escaping (UInt64?) -> Void) { held.append((call, answered)) }

  private func answerHeld() {
    guard !held.isEmpty, !driver.holdsWrites(at: now), case let writes = exchange(&held, with: []) else { return }
    let (results, length) = (service.respond(to: writes.map(\.call)), node.base.local?.length ?? 0)
    driver.committed(at: now)
    for (write, result) in zip(writes, results) {
      answers.append { write.answered(try? result.map { _ in length }.get()) }
    }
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
  func models<R>(_ body: (ModelNotes) throws -> R) throws -> R {
    try node.base.reading { try body(ModelNotes(node.records.bee)) }
  }

  // MARK: The loop

  var now: UInt64 { owner.milliseconds }
  var nextDeadline: UInt64? {
    [driver.nextDeadline, wiring.nextDeadline, held.isEmpty ? nil : now + 100].compactMap { $0 }.min()
  }

  /// All deadlines, for the report of a failure.
  var deadlines: String {
    let problem = driver.problem.map { "\($0)" } ?? "none"
    return "now \(now), driver \(String(describing: driver.nextDeadline)), replication "
      + "\(String(describing: replicator.nextDeadline)), peers \(String(describing: wiring.nextDeadline)), problem \(problem)"
  }

  func expire() throws {
    if let time = driver.nextDeadline, time <= now { driver.expire(at: now) }
    wiring.expire()
  }

  /// Ends a step: stores and orders the received blocks, and sends the results.
  func finishStep() throws {
    try wiring.deliver()
    replicator.readCompleted()
    driver.received(at: now)
    answerHeld()
    let answers = answers
    self.answers.removeAll()
    guard !answers.isEmpty else { return }
    let (owner, incarnation) = (owner, owner.incarnation)
    owner.world.scheduler.at(owner.disk.time) {
      guard owner.incarnation == incarnation else { return }
      for answer in answers { answer() }
    }
  }

  // MARK: Connections

  func opened(_ connection: SimulatedConnection) throws {
    connections.append(connection)
    connection.stream = replicator.attach(
      connection, role: connection.role, handshakeHash: connection.handshakeHash,
      remotePublicKey: connection.remote.publicKey, now: now)
    connection.cards = driver.cards.attach(
      connection, role: connection.role, handshakeHash: connection.handshakeHash,
      remotePublicKey: connection.remote.publicKey)
    for frame in connection.takeEarlyFrames() { try received(frame, on: connection) }
  }

  func received(_ frame: [UInt8], on connection: SimulatedConnection) throws {
    guard connection.isOpen else { return }
    guard let stream = connection.stream else { return connection.keepEarly(frame) }
    do {
      try connection.mux.receive(frame)
      while let event = connection.mux.nextEvent() {
        if case .offered(let key) = event {
          if try !stream.answer(key, now: now) { connection.mux.reject(key) }
        } else if let cards = connection.cards, cards.owns(event) {
          try cards.handle(event, now: now)
        } else {
          try stream.handle(event, now: now)
        }
      }
    } catch {
      throw Violation("\(owner.name) ends the connection with \(connection.remote.name): \(error)")
    }
  }

  func closed(_ connection: SimulatedConnection) {
    connections.removeAll { $0 === connection }
    connection.stream?.closed()
    connection.stream = nil
    connection.cards?.closed(now: now)
    connection.cards = nil
  }

  // MARK: Inspection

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
