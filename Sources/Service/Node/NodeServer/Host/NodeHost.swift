import Autobase
import Basics
import ByteCoding
package import Corestore
import Glibc
import Hypercore
package import HypercoreCrypto
package import JSON
import Registry
import RegistryCalls
package import RegistryNode
import Remedies
import Replication
import Synchronization
import Transport

/// Runs the node of a store, or one of its stages: its calls, the replication of its logs, and its timers.
package final class NodeHost: @unchecked Sendable {
  private let assembly: NodeAssembly
  package var node: RegistryNode { assembly.node }
  package var driver: NodeDriver { assembly.driver }
  package var service: RegistryService { assembly.service }
  package var calls: RequestScheduler { assembly.calls }
  var gate: ConnectionGate { assembly.gate }
  package let directory: String
  package let index: IndexUpdater
  /// Nil in the stages that answer no calls.
  package let conflicts: ConflictWatcher?
  /// The key pair by which callers know the node.
  package let keyPair: KeyPair
  /// The invitation with which the node has joined.
  package let joined: Invitation?
  /// Called in each tick, when the state of the node may have changed.
  package var onTick: (() -> Void)?
  /// Tells why the audit log cannot be written; nil while it can.
  package var auditWait: () -> NodeWait? = { nil }
  /// How many callers and peers are connected to this process.
  package internal(set) var connectionCount = 0 {
    didSet { service.peerCount = UInt64(max(connectionCount, driver.otherConnectionCount)) }
  }
  /// The stage that this process runs; nil if it runs the whole node.
  let stage: NodeStage?
  let registryKey: Fixed32
  let relay: StoreSocket?
  let tools: StoreSocket
  package let rights: Rights
  var peers: PeerKeeper?
  var monitor: ClusterMonitor?
  let reporter: Reporter
  private let programs: @Sendable (Corestore) -> (any OperationPrograms)?
  private var lock: NodeLock?
  private var topics: NodeTopics?
  private var driveTopics: DriveTopics?
  package let sharesDrives: Bool
  let survey = PeerSurvey()
  private let stageSurvey: StageSurvey?
  private var loop: TransportLoop?
  private var backgroundApplier: BackgroundApplier?
  private var applierThread: ApplierThread?
  /// Whether a program of the `order` stage applies the log entries, which a worker cannot ask.
  private let hasApplication: Bool
  private var scrubber: LogScrubber?
  private(set) var jobs: JobScheduler?
  private var initialFetch: InitialFetch?
  private var alarm: Alarm?
  private var callAlarm: Alarm?
  /// The requests that ``ask(_:_:)`` has collected for the next batch.
  private var nextBatch: [RequestScheduler.Request] = []
  /// Submits again the calls whose writes have just been signed.
  private var wokenWrites: [() -> Void] = []
  private var misdirectedCalls = MisdirectedCalls()
  private var isTickScheduled = false
  private let isFollowScheduled = Atomic(false)
  private let wasLastCommitOwn = Atomic(false)
  private let isRefused = Atomic(false)
  /// Whether the last status request to the peers stage timed out.
  private var isPeerStageSilent = false

  /// Makes this process the node of the store, or a stage of it.
  ///
  /// - Throws: if another process already runs that node or stage, or if the store holds no registry.
  package init(_ store: Corestore, directory: String, _ configuration: NodeConfiguration, _ reporter: Reporter) throws {
    guard let key = try RegistryNode.baseKey(in: store) else { throw RegistryNodeError.notInitialized }
    if case let clone = RefusedClone(directory: directory), clone.isNoted { throw clone }
    let (stage, settings) = (configuration.stage, configuration.driver)
    (self.directory, self.stage, registryKey) = (directory, stage, key)
    hasApplication = configuration.application != nil
    (sharesDrives, rights, programs) = (settings.sharesDrives, configuration.rights, configuration.programs)
    lock = try stage == nil ? NodeLock(directory: directory) : nil
    store.tendReserve()
    let notes = try stage.map { try StageNotes($0, directory: directory) }
    stageSurvey = notes.map { StageSurvey($0) }
    let orders = stage == nil || stage == .order
    let ownPrograms = programs(store)
    ownPrograms?.stopBlocking()
    let node = try RegistryNode(
      store, bootstrap: nil, founding: nil, programs: ownPrograms,
      applier: configuration.application.map { .program($0) } ?? (orders ? .rule : .stage),
      cacheByteCount: configuration.cacheByteCount)
    // A node must start on a full disk, too.
    if stage == nil || stage == .peers { try? StoredNodeNames.keep(settings.name, of: node) }
    keyPair = try node.serverKeyPair ?? store.keyPair(named: "public-key")
    relay = try orders ? nil : StoreSocket(.relay, of: store, directory: directory)
    tools = try StoreSocket(.tools, of: store, directory: directory)
    rights.add(Grant(.write, name: "store"), for: tools.keyPair.publicKey)
    assembly = try NodeAssembly(
      node, settings, rights: rights, notes: notes, relayKey: relay?.keyPair.publicKey, generator: DelayGenerator(),
      writeMilliseconds: UInt64(store.patienceMilliseconds), scale: TimeScale.scaled
    ) { TransportLoop.now }
    index = IndexUpdater(node, directory: directory, reporter)
    conflicts = stage == nil || stage == .calls ? ConflictWatcher(directory: directory, reporter) : nil
    joined = try node.joined()
    self.reporter = reporter
    (service.index, service.defaults) = (index.index, configuration.defaults)
    assembly.onEvent = { reporter.happened($0, node) }
    assembly.onNotice = { reporter.notice($0, event: $1, remedyAt: .ofRemedy(forEvent: $1)) }
    assembly.onProblem = { reporter.problem($0) }
    jobs = configuration.jobs.map { JobScheduler($0, of: self, reporter, at: TransportLoop.now) }
    initialFetch = InitialFetch(self, at: TransportLoop.now)
    if orders, node.base.isRecovering {
      reporter.notice(
        "The end of this node's log may be lost. The node writes nothing until its peers confirm where the log ends",
        event: "recovering")
    }
    let hasLostDatabase = node.base.isRecovering && node.base.info.members == 0
    let knowsNoPeer = joined == nil && configuration.peers.isEmpty && configuration.cluster == nil
    if hasPeers, hasLostDatabase, knowsNoPeer, configuration.addresses == nil {
      reporter.warning(
        "the node has lost its database, and members on other machines cannot connect to send it again, "
          + "because the node listens only on loopback; start the node with --listen, or with --peer KEY@ADDRESS",
        event: "loopback-only")
    }
  }

  /// Whether this process talks to the peers.
  var hasPeers: Bool { stage == nil || stage == .peers }

  /// Traps if the node is running and the caller is not on its event loop. The node's state has no locks.
  package func assertOnThread() { loop?.assertOnThread() }

  /// Starts the node. Call this before the first connection.
  func start(on loop: TransportLoop) {
    loop.assertOnThread()
    (self.loop, index.loop) = (loop, loop)
    // From now on, all connections depend on this thread, so it must not block for long. Writers check first whether
    // another process is writing, so they rarely have to wait.
    node.store.patienceMilliseconds = Self.lockTimeoutMilliseconds
    alarm = Alarm(on: loop) { [unowned self] now in tick { driver.expire(at: now) } }
    callAlarm = Alarm(on: loop) { [unowned self] _ in calls.expire() }
    calls.onDeadline = { [unowned self] in callAlarm?.set(calls.nextDeadline) }
    calls.assertOnThread = { [unowned loop] in loop.assertOnThread() }
    calls.runStep = { [unowned self] in tick($0) }
    calls.writeAhead { loop.execute($0) }
    if stage == nil || stage == .order && !hasApplication {
      let thread = ApplierThread(directory: directory, programs: programs, on: loop) { [unowned self] result in
        backgroundApplier?.finish(with: result)
        tick { driver.advance(at: loop.now) }
      }
      applierThread = thread
      backgroundApplier = BackgroundApplier(driver, startWorker: thread.start)
    }
    service.describe = { [unowned self] in
      let status = try status()
      var object = status.object(isPublic: true)
      object["ready"] = .bool(status.obstacles.isEmpty)
      return JSON.object(object).utf8()
    }
    if !hasPeers {
      service.heardNodes = { [unowned self] in askPeerStage().status?.nodes ?? [] }
      service.isSilent = { [unowned self] writer in
        askPeerStage().status?.nodes?.contains { $0.key == writer && $0.presence == .silent } == true
      }
    }
    assembly.onDeadline = { [unowned self] in alarm?.set(driver.nextDeadline) }
    assembly.onStep = { [unowned self] in
      onTick?()
      index.follow()
    }
    driver.processWaits = { [unowned self] in
      [auditWait(), wrongDatabaseWait].compactMap(\.self) + rights.waits
    }
    driver.onRejection = { [unowned self] in reportIfForeign($0) }
    driver.onStored = { [unowned self] in setNeedsTick() }
    assembly.start { [unowned self] in
      RefusedClone(directory: directory).note()
      isRefused.store(true, ordering: .relaxed)
    }
    guard hasPeers else { return }
    // A clone of a peer must not displace the connection to the peer's running process.
    peers?.needsConfirmation = { [weak self] in self?.driver.cards.hasRun(of: $0) == true }
    scrubber = LogScrubber(directory: directory, registry: registryKey, reporter) { [weak self] report in
      loop.execute { [self] in if self?.scrubber != nil { self?.tick { self?.driver.hear(report, at: loop.now) } } }
    } onOtherBlock: { [weak self] block in
      loop.execute { [self] in if self?.scrubber != nil { self?.driver.copies?.suspect(block) } }
    }
    driver.copies?.onDamage = { [unowned self] in scrubber?.countDamage() }
    scrubber?.start()
  }

  /// Set if the node must stop because its store is a clone. Can be read from any thread.
  package var refusal: RefusedClone? {
    let clone = RefusedClone(directory: directory)
    return isRefused.load(ordering: .relaxed) || !hasPeers && clone.isNoted ? clone : nil
  }

  /// Stops background work, and fails the requests that still wait. Call it after the connections have drained.
  func stop() {
    assertOnThread()
    monitor = nil
    scrubber.take()?.stop()
    jobs.take()?.save(at: TransportLoop.now)
    index.stop()
    conflicts?.stop()
    applierThread.take()?.stop()
    calls.close()
    driver.copies?.stop(at: TransportLoop.now)
  }

  /// Closes the store, and lets another node start on it. Call this after the event loop has ended.
  func release() {
    (peers, topics, driveTopics, backgroundApplier, onTick, loop) = (nil, nil, nil, nil, nil, nil)
    do { try node.store.close() } catch { reporter.problem("cannot close the store: \(error)") }
    lock = nil
  }

  private func reportIfForeign(_ server: Fixed32) {
    guard peers?.isNamed(server) == true else { return }
    // The peer's reply on the heartbeat channel arrives in the same read as its replies about logs, but after them.
    loop?.execute { [self] in
      guard driver.isForeign(server) else { return }
      reporter.notice("peer \(KeyIdentifier.encode(server)): \(NodeWait.foreignAdvice)", event: "foreign-peer")
    }
  }

  /// Notes that a caller has hung up when it saw this node's server key.
  func noteMisdirectedCall() {
    assertOnThread()
    let wasKnown = misdirectedCalls.persist(at: TransportLoop.now)
    misdirectedCalls.note(at: TransportLoop.now)
    if !wasKnown, let wait = wrongDatabaseWait { reporter.notice(wait.sentence, event: wait.reason) }
  }

  /// Anybody can make such calls, so they count only against a database that nobody uses.
  private var wrongDatabaseWait: NodeWait? {
    guard misdirectedCalls.persist(at: TransportLoop.now) else { return nil }
    // A store that cannot be read is reported as a problem of its own.
    let isUnused = try? node.base.reading { try node.isUnused() }
    return isUnused == true ? MisdirectedCalls.wait : nil
  }

  private static let lockTimeoutMilliseconds = 50

  /// Runs `body`, a step of the driver. Then wakes all that depends on the node's state, and sets the next alarm.
  func tick(_ body: () -> Void) {
    assertOnThread()
    assembly.step(body)
    backgroundApplier?.startPendingWork()
    alarm?.set(driver.nextDeadline)
    topics?.follow(view: driver.offeredViewKey, of: node)
    driveTopics?.setNeedsUpdate()
    if hasPeers {
      stageSurvey?.answer { askPeers(completion: $0) }
    } else {
      stageSurvey?.collect(at: TransportLoop.now)
    }
  }

  func followInitialFetch(at now: UInt64) { if initialFetch?.tick(self, at: now) == true { initialFetch = nil } }

  /// See ``NodeAssembly/followGrants()``.
  package func followGrants() { assembly.followGrants() }

  /// Handles newly stored blocks of other writers after all sockets that are ready have been read.
  private func setNeedsTick() {
    guard !isTickScheduled, let loop else { return }
    isTickScheduled = true
    loop.execute { [self] in
      isTickScheduled = false
      tick { driver.received(at: loop.now) }
    }
  }

  /// The protocols to run on a new connection: replication and heartbeats, if the peer is admitted.
  func parts(with peer: Peer, on connection: Connection) -> [any ConnectionPart] {
    assertOnThread()
    guard monitor?.cluster.isCaller(peer) != true else { return [] }
    let pass = assembly.admit(peer.publicKey) { [weak connection] in connection?.close() }
    let passHolder = PassHolder(pass)
    guard pass.isAdmitted else {
      reporter.refused(
        "\(KeyIdentifier.encode(peer.publicKey)) at \(peer.address) is not a member, and has no permissions")
      let handler = UnauthorizedPeerHandler(on: connection, cardKey: driver.cards.channelKey) {
        [unowned self, unowned connection] in
        hasPeers ? self.cards(with: peer, on: connection, isStranger: true) : nil
      }
      handler.onRefusal = { [unowned self] in
        driver.refusedPeers.note(peer.publicKey, at: "\(peer.address)", now: TransportLoop.now)
      }
      return [handler, passHolder]
    }
    guard hasPeers else { return [passHolder] }
    // The heartbeat channel opens first, so that the peer can isolate this node before it opens a log.
    let cards = self.cards(with: peer, on: connection, isStranger: false)
    let replication = ReplicationPart(driver.replicator, on: connection, with: peer)
    guard let cards else { return [replication, passHolder] }
    cards.replication = replication
    cards.onConfirmation = { [weak self] in self?.peers?.confirm($0) }
    let peerCall = PeerCall(peer, on: connection)
    survey.add(peerCall)
    return [replication, cards, peerCall, passHolder]
  }

  private func cards(with peer: Peer, on connection: Connection, isStranger: Bool) -> CardPart? {
    CardPart(driver.cards, on: connection, with: peer, isStranger: isStranger, now: { TransportLoop.now }) {
      [weak self] in
      guard let self else { return }
      alarm?.set(driver.nextDeadline)
    }
  }

  /// Asks the connected nodes what they wait for; see ``PeerSurvey``.
  package func askPeers(completion: @escaping ([JSON]) -> Void) {
    assertOnThread()
    if !hasPeers, let stageSurvey { return stageSurvey.ask(at: TransportLoop.now, completion: completion) }
    survey.ask(Set(driver.nodes(at: TransportLoop.now).compactMap(\.server)), completion: completion)
  }

  /// Finds the other nodes of the registry in a DHT, and lets them and readers of the view find this one.
  func join(_ dht: DHTEndpoint, _ peers: PeerKeeper) {
    assertOnThread()
    topics = NodeTopics(dht, keyPair, peers, registry: node.base.key)
    topics?.follow(view: driver.offeredViewKey, of: node)
    if sharesDrives, let loop { driveTopics = DriveTopics(dht, keyPair, driver, on: loop) }
  }

  /// The size of the database on disk, in bytes.
  package var storeByteCount: UInt64 {
    ["", "-wal"].reduce(0) { sum, end in
      var status = stat()
      return stat(directory + "/" + SQLiteStorage.fileName + end, &status) == 0 ? sum + UInt64(status.st_size) : sum
    }
  }

  package var freeByteCount: UInt64? { Room.free(directory) }

  package func status() throws -> NodeStatus {
    assertOnThread()
    let now = loop?.now ?? 0
    var others = NodeWait.ofStore(in: directory)
    if stage != nil { others += NodeStage.waits(directory: directory) }
    guard hasPeers else {
      let answer = askPeerStage()
      others += [answer.silence(processID: NodeStage.peers.holder(directory: directory))].compactMap(\.self)
      return try driver.status(at: now, live: answer.status, others: others)
    }
    let peers = (peers?.currentStatus ?? []).map { peer in
      let isConnected = if case .connected = peer.state { true } else { false }
      var live = LiveStatus.Peer(
        name: "\(peer.peer)", isConnected: isConnected, state: "\(peer)", connectionCount: peer.connectionCount)
      // Anybody can be found in a DHT, which is no fault of the operator.
      live.isForeign = self.peers?.isNamed(peer.peer.publicKey) == true && driver.isForeign(peer.peer.publicKey)
      return live
    }
    driver.jobs = (jobs?.backupStatus, jobs?.compactionStatus(at: now))
    if let monitor {
      driver.clusterWaits = (monitor.joining, monitor.foreignNodes)
      driver.clusterSecret = (monitor.cluster.secret.path, monitor.secretWaits)
    }
    driver.reach = loop?.dht?.reach.map {
      ReachStatus(kind: $0.kind.rawValue, port: Int($0.port), text: $0.text, nextStep: $0.nextStep)
    }
    return try driver.status(
      at: now, peers: peers, others: others, search: topics?.wait, turnedAwayCount: loop?.dht?.turnedAwayCount ?? 0)
  }

  /// Asks the peers stage for its status. This blocks all callers, so after one timeout the limit is short until the
  /// stage answers again.
  private func askPeerStage() -> LiveStatus.Answer {
    // The peers stage may be waiting for the store's readers, for example after deleting the files of a model.
    node.store.context.storage.keepsReadLock = false
    let answer = LiveStatus.ask(directory: directory, timeoutMilliseconds: isPeerStageSilent ? 100 : 2_000)
    if case .silence = answer { isPeerStageSilent = true } else { isPeerStageSilent = false }
    return answer
  }

  /// Submits a call that came by HTTP or from Swift. Calls that arrive in one pass of the loop run as one batch.
  package func ask(_ call: RegistryService.Call, _ reply: @escaping (RequestScheduler.Answer) -> Void) {
    guard let loop else { return reply(.failure(.stopping)) }
    loop.assertOnThread()
    if nextBatch.isEmpty {
      loop.execute { [self] in
        followBeforeCalls()
        calls.answer(exchange(&nextBatch, with: []))
      }
    }
    nextBatch.append(
      calls.request(call, reply: reply) { [self] in
        let retry = { [self] in call.isAbandoned() ? reply(.failure(.abandoned)) : ask(call, reply) }
        // Only a read may be long work. The writes that one signature wakes are answered together.
        guard call.writes || RegistryMethod.waits(call.method) else { return loop.turns.add(retry) }
        if wokenWrites.isEmpty {
          loop.turns.add { [self] in for retry in exchange(&wokenWrites, with: []) { retry() } }
        }
        wokenWrites.append(retry)
      })
  }

  /// Reads the commits of other processes before a batch of new calls. The store's watcher tells of them with a delay, and
  /// a caller may have run a command just before. A stage reads them in each call.
  func followBeforeCalls() {
    if stage == nil, driver.mayLackCommit { tick { driver.follow(at: TransportLoop.now) } }
  }

  /// Schedules a tick that reads the commits of other processes, unless one is pending. Can be called from any thread.
  func followSoon(on loop: TransportLoop) {
    guard !isFollowScheduled.exchange(true, ordering: .sequentiallyConsistent) else { return }
    loop.execute { [self] in
      // On ARM, the reads below could overtake a plain store, and miss the commit of a caller that has just returned.
      _ = isFollowScheduled.exchange(false, ordering: .sequentiallyConsistent)
      let generation = node.store.context.generation
      tick { driver.follow(at: loop.now) }
      wasLastCommitOwn.store(generation == node.store.context.generation, ordering: .relaxed)
      if stage == nil || stage == .calls, generation != node.store.context.generation { gate.followStore() }
    }
  }

  /// Whether the last ``followSoon(on:)`` found a commit of another process. Can be read from any thread.
  var hasFollowedOthers: Bool { !wasLastCommitOwn.load(ordering: .relaxed) }
}

/// SplitMix64, for random delays, which may be predictable. The system's generator makes a system call for each number.
private struct DelayGenerator: RandomNumberGenerator {
  private var state = UInt64.random(in: 0...UInt64.max)

  mutating func next() -> UInt64 {
    state &+= 0x9e37_79b9_7f4a_7c15
    var mixed = (state ^ state >> 30) &* 0xbf58_476d_1ce4_e5b9
    mixed = (mixed ^ mixed >> 27) &* 0x94d0_49bb_1331_11eb
    return mixed ^ mixed >> 31
  }
}
