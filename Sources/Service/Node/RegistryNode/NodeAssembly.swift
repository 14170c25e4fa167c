import Autobase
package import ByteCoding
import Corestore
import Hypercore
import HypercoreCrypto
import RegistryCalls
import Replication

/// Connects the parts of a node, or of one of its stages, that need no socket, thread or clock. `NodeHost` runs it in a
/// process, and the simulation runs the same on a virtual machine.
///
/// Its owner calls ``start(onRefusal:)`` once, opens each connection with ``admit(_:close:)``, and runs all events of the
/// ``driver`` inside ``step(_:)``.
package final class NodeAssembly {
  package let node: RegistryNode
  package let driver: NodeDriver
  package let service: RegistryService
  package let calls: RequestScheduler
  package let gate: ConnectionGate
  package var onEvent: (NodeEvent) -> Void = { _ in }
  /// Called with a text for the operator and a word for programs.
  package var onNotice: (_ text: String, _ event: String) -> Void = { _, _ in }
  package var onProblem: (String) -> Void = { _ in }
  /// Called at the end of each step, while reads of the store are still cheap.
  package var onStep: () -> Void = {}
  /// Called when a deadline of the driver may have moved outside a step.
  package var onDeadline: () -> Void = {}

  private let stage: NodeStage?
  private let rights: Rights
  private let now: () -> UInt64
  private var grants = GrantFollower()
  private var hasReportedGrants = false
  /// When to store the length of the node's log again.
  private var noteTime: UInt64 = 0

  /// - Parameters:
  ///   - notes: the notes of the stage to run; nil for the whole node.
  ///   - relayKey: the key with which the stages pass calls to each other.
  ///   - writeMilliseconds: how long writes wait for the store's lock.
  ///   - scale: shortens the time limit for blocks and signatures, in tests.
  package init(
    _ node: RegistryNode, _ settings: NodeDriver.Settings, rights: Rights, notes: StageNotes? = nil,
    relayKey: Fixed32? = nil, generator: any RandomNumberGenerator, writeMilliseconds: UInt64,
    scale: (UInt64) -> UInt64 = { $0 }, now: @escaping () -> UInt64
  ) throws {
    (self.node, self.rights, self.now, stage) = (node, rights, now, notes?.stage)
    var replication = NodeDriver.replicationSettings
    // The stages pass the store's write lock around all the time, and each holds it for about a millisecond.
    if notes != nil { replication.core.turnMilliseconds = 1 }
    // Longer than it takes to store the sections that are in flight.
    replication.core.yieldMilliseconds = 250
    if settings.sharesDrives {
      (replication.core.maximumBytesInFlight, replication.core.gatheringMilliseconds) = (16 << 20, 50)
    }
    driver = NodeDriver(
      node, replicator: StoreReplicator(store: node.store, settings: replication), settings: settings,
      generator: generator, notes: notes)
    service = RegistryService(node, rights: rights.last.rights, software: settings.software)
    calls = RequestScheduler(driver, service, writeMilliseconds: writeMilliseconds, scale: scale, now: now)
    driver.cards.contact.tools = try node.store.keyPair(named: "replicate").publicKey
    gate = try ConnectionGate(driver, rights, ownKeys: Set([driver.cards.contact.tools, relayKey].compactMap(\.self)))
    service.presentRights = { [unowned self] in
      followGrants()
      return rights.current.rights
    }
    service.isSilent = { [unowned self] in driver.cards.presence(of: $0, now: now()) == .silent }
    service.heardNodes = { [unowned self] in driver.nodes(at: now()) }
    driver.isKnownPeer = { [unowned self] in gate.knows($0) }
    driver.hasOwnPermission = { $0.callerKeys.contains(where: rights.hasOwnPermission) }
    service.refusalText = { rights.last.refusal(of: $0, usual: $1) }
    calls.runStep = { [unowned self] in step($0) }
  }

  /// Takes the first step. Call it before the first connection.
  ///
  /// - Parameter onRefusal: called when the node must stop, since another one runs with its keys.
  package func start(onRefusal: @escaping () -> Void) {
    var wasRecovering = node.base.isRecovering
    driver.onEvent = { [unowned self] event in
      onEvent(event)
      if node.base.isRecovering { wasRecovering = true }
      guard event == .becameWriter, wasRecovering else { return }
      wasRecovering = false
      onNotice("This node's log is complete, and the node can write again", "recovered")
    }
    var report = LostFileReport()
    driver.replicator.onUnreadableBlock = { [unowned self] log in
      for problem in report.newProblems(of: log, in: node.store) { onNotice(problem, "lost-file") }
      driver.copies?.damaged(log.key)
    }
    driver.onNotice = { [unowned self] in onNotice($0, $1) }
    driver.copies?.onWake = { [unowned self] in onDeadline() }
    // A node that lacks blocks of its system view cannot tell what is signed, and has taken no writes since it got that view.
    if stage == nil || stage == .calls { try? node.base.reading { try service.awaited.takeOverFromLastRun() } }
    calls.runStep { driver.start(at: now()) }
    guard driver.peers != nil, let run = node.run, let keyPair = node.serverKeyPair else { return }
    driver.cards.clones = CloneCheck(run, keyPair, node, driver.cards, now: now()) { [unowned node] in
      node.logGate.isRefusedClone = true
      onRefusal()
    }
  }

  /// Runs `body`, a step of the driver, and then wakes all that depends on the node's state.
  package func step(_ body: () -> Void) {
    if driver.problem != nil { node.store.tendReserve() }
    node.store.context.turn {
      body()
      // A stage would have to reload the view for this, so it looks only when it must decide about a caller.
      if stage == nil { followGrants() }
      calls.wake()
      onStep()
    }
    gate.followCards()
    guard case let time = now(), time >= noteTime else { return }
    noteTime = time + 1_000
    node.noteLength()
    node.store.tendReserve()
  }

  /// Decides about a new connection, by the newest grants.
  ///
  /// - Parameter close: ends the connection.
  package func admit(_ key: Fixed32, close: @escaping () -> Void) -> ConnectionGate.Pass {
    followGrants()
    return gate.open(to: key, close: close)
  }

  /// Updates the node's ``Rights`` from the grants in the view. If their blocks are missing, the node fetches them.
  package func followGrants() {
    guard stage != .order, case let before = grants.stamps else { return }
    do { try grants.update(rights, from: node) } catch {
      if !(error is LogError), !exchange(&hasReportedGrants, with: true) {
        onProblem("cannot read the grants, so the last known grants still apply: \(error)")
      }
      return
    }
    hasReportedGrants = false
    if grants.stamps != before {
      driver.cards.settingStamps = grants.stamps
      onDeadline()
    }
  }
}
