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
import Replication
import Synchronization
import Transport

/// Runs the node of a store, or one of its stages: its calls, the replication of its logs, and its timers. Use it only
/// on the event loop, except for its constants.
package final class NodeHost: @unchecked Sendable {
  package let node: RegistryNode
  package let driver: NodeDriver
  package let service: RegistryService
  package let calls: RequestScheduler
  package let directory: String
  package let index: IndexUpdater
  /// The key pair by which callers know the node.
  package let keyPair: KeyPair
  /// The invitation with which the node has joined.
  package let joined: Invitation?
  /// Called when the state of the node may have changed.
  package var onTurn: (() -> Void)?
  /// How many callers and peers are connected to this process.
  package internal(set) var connectionCount = 0 {
    didSet { service.peerCount = UInt64(max(connectionCount, driver.otherConnectionCount)) }
  }
  /// Nil for the whole node.
  let stage: NodeStage?
  let registryKey: Fixed32
  let relay: StoreSocket?
  let tools: StoreSocket
  let rights: Rights
  let gate: ConnectionGate
  var peers: PeerKeeper?
  private let reporter: Reporter
  private let programs: @Sendable (Corestore) -> (any OperationPrograms)?
  private var lock: NodeLock?
  private var topics: NodeTopics?
  private var driveTopics: DriveTopics?
  package let sharesDrives: Bool
  private let survey = PeerSurvey()
  private let stageSurvey: StageSurvey?
  private var loop: TransportLoop?
  private var backgroundApplier: BackgroundApplier?
  private var scrubber: LogScrubber?
  private var alarm: Alarm?
  private var callAlarm: Alarm?
  /// The calls of ``ask(_:_:)`` that have arrived at this moment.
  private var asked: [RequestScheduler.Request] = []
  private var isTurnScheduled = false
  private let isFollowScheduled = Atomic(false)
  private let wasLastCommitOwn = Atomic(false)
  private let isRefused = Atomic(false)
  /// Whether the stage for peers has left the last question unanswered.
  private var arePeersSilent = false
  /// When to store the length of the node's log again.
  private var noteTime: UInt64 = 0

  /// Makes this process the node of the store, or a stage of it.
  ///
  /// - Throws: when another process is that already, or when the store holds no registry.
  package init(_ store: Corestore, directory: String, _ configuration: NodeConfiguration, _ reporter: Reporter) throws {
    guard let key = try RegistryNode.baseKey(in: store) else { throw RegistryNodeError.notInitialized }
    if case let clone = RefusedClone(directory: directory), clone.isNoted { throw clone }
    let (stage, settings) = (configuration.stage, configuration.driver)
    (self.directory, self.stage, registryKey) = (directory, stage, key)
    (sharesDrives, rights, programs) = (settings.sharesDrives, configuration.rights, configuration.programs)
    lock = try stage == nil ? NodeLock(directory: directory) : nil
    store.tendReserve()
    let notes = try stage.map { try StageNotes($0, directory: directory) }
    stageSurvey = notes.map { StageSurvey($0) }
    let orders = stage == nil || stage == .order
    let ownPrograms = programs(store)
    ownPrograms?.stopBlocking()
    node = try RegistryNode(
      store, bootstrap: nil, founding: nil, programs: ownPrograms,
      applier: configuration.application.map { .program($0) } ?? (orders ? .rule : .stage),
      cacheByteCount: configuration.cacheByteCount)
    // A node must start on a full disk, too.
    if stage == nil || stage == .peers { try? StoredNodeNames.keep(settings.name, of: node) }
    keyPair = try node.serverKeyPair ?? store.keyPair(named: "public-key")
    relay = try orders ? nil : StoreSocket(.relay, of: store, directory: directory)
    tools = try StoreSocket(.tools, of: store, directory: directory)
    rights.add(Grant(.write, name: "store"), for: tools.keyPair.publicKey)
    var replication = NodeDriver.replicationSettings
    // The stages take turns all the time, each for about a millisecond.
    if stage != nil { replication.core.turnMilliseconds = 1 }
    // Longer than it takes to store the sections that are in flight.
    replication.core.yieldMilliseconds = 250
    if settings.sharesDrives {
      (replication.core.maximumBytesInFlight, replication.core.gatheringMilliseconds) = (16 << 20, 50)
    }
    driver = NodeDriver(
      node, replicator: StoreReplicator(store: store, settings: replication), settings: settings,
      generator: DelayGenerator(), notes: notes)
    service = RegistryService(node, rights: rights.last.rights, software: settings.software)
    service.presentRights = { [rights] in rights.current.rights }
    index = IndexUpdater(node, directory: directory, reporter)
    service.index = index.index
    calls = RequestScheduler(
      driver, service, writeMilliseconds: UInt64(store.patienceMilliseconds), scale: TimeScale.scaled
    ) {
      TransportLoop.now
    }
    driver.cards.contact.tools = try store.keyPair(named: "replicate").publicKey
    gate = try ConnectionGate(
      driver, rights, ownKeys: Set([driver.cards.contact.tools, relay?.keyPair.publicKey].compactMap(\.self)))
    joined = try node.joined()
    self.reporter = reporter
    if orders, node.base.isRecovering {
      reporter.notice(
        "The end of my log may be lost. I write nothing until my peers confirm where it ends", event: "recovering")
    }
  }

  /// Whether this process talks to the peers.
  var hasPeers: Bool { stage == nil || stage == .peers }

  /// Starts the node. Call this before the first connection.
  func start(on loop: TransportLoop) {
    self.loop = loop
    // From now on, all connections depend on this thread, so it must not block for long. Writers check first whether
    // another process is writing, so they rarely have to wait.
    node.store.patienceMilliseconds = Self.loopPatienceMilliseconds
    alarm = Alarm(on: loop) { [unowned self] now in turn { driver.expire(at: now) } }
    callAlarm = Alarm(on: loop) { [unowned self] _ in calls.expire() }
    calls.onDeadline = { [unowned self] in callAlarm?.set(calls.nextDeadline) }
    calls.assertOnThread = { [unowned loop] in loop.assertOnThread() }
    calls.runStep = { [unowned self] in turn($0) }
    calls.writeAhead { loop.execute($0) }
    if stage == nil {
      backgroundApplier = BackgroundApplier(driver, directory: directory, programs: programs, on: loop) {
        [unowned self] in
        turn { driver.advance(at: loop.now) }
      }
    }
    service.describe = { [unowned self] in
      let status = try status()
      var object = status.object(isPublic: true)
      object["ready"] = .bool(status.obstacles.isEmpty)
      return JSON.object(object).utf8()
    }
    service.isSilent = { [unowned self] writer in
      guard !hasPeers else { return driver.cards.presence(of: writer, now: loop.now) == .silent }
      return askPeerStage().status?.nodes?.contains { $0.key == writer && $0.presence == .silent } == true
    }
    var wasRecovering = node.base.isRecovering
    driver.onEvent = { [unowned self] event in
      reporter.happened(event, node)
      if node.base.isRecovering { wasRecovering = true }
      guard event == .becameWriter, wasRecovering else { return }
      wasRecovering = false
      reporter.notice("My log is complete, and I can write again", event: "recovered")
    }
    var report = LostFileReport()
    driver.replicator.onUnreadableBlock = { [unowned self] log in
      for problem in report.newProblems(of: log, in: node.store) { reporter.notice(problem, event: "lost-file") }
      driver.copies?.damaged(log.key)
    }
    driver.onNotice = { [unowned self] in reporter.notice($0, event: $1) }
    driver.copies?.onWake = { [unowned self] in alarm?.set(driver.nextDeadline) }
    driver.onRejection = { [unowned self] in reportIfForeign($0) }
    driver.onStored = { [unowned self] in setNeedsTurn() }
    let run = NodeRun(directory: directory)
    driver.holdVotes(of: run)
    turn { driver.start(at: loop.now) }
    guard hasPeers else { return }
    driver.begin(run, at: loop.now) { [unowned self] in
      node.isRefusedClone = true
      RefusedClone(directory: directory).note()
      isRefused.store(true, ordering: .relaxed)
    }
    // A clone must not take the connection away from the run that has it.
    peers?.needsConfirmation = { [weak self] in self?.driver.cards.hasRun(of: $0) == true }
    scrubber = LogScrubber(directory: directory, registry: registryKey, reporter) { [weak self] report in
      loop.execute { [self] in if self?.scrubber != nil { self?.turn { self?.driver.hear(report, at: loop.now) } } }
    } onOtherBlock: { [weak self] block in
      loop.execute { [self] in if self?.scrubber != nil { self?.driver.copies?.suspect(block) } }
    }
    driver.copies?.onDamage = { [unowned self] in scrubber?.countDamage() }
    scrubber?.start()
  }

  /// Why the node must stop. From any thread.
  package var refusal: RefusedClone? {
    let clone = RefusedClone(directory: directory)
    return isRefused.load(ordering: .relaxed) || !hasPeers && clone.isNoted ? clone : nil
  }

  /// Call this as the last thing on the event loop.
  func stop() {
    scrubber.take()?.stop()
    index.stop()
    backgroundApplier?.dismiss()
    calls.close()
    driver.copies?.stop(at: TransportLoop.now)
  }

  /// Lets another node start on the store. Call this after the event loop has ended.
  func release() {
    (peers, topics, driveTopics, backgroundApplier, onTurn, loop) = (nil, nil, nil, nil, nil, nil)
    lock = nil
  }

  private func reportIfForeign(_ server: Fixed32) {
    guard peers?.isNamed(server) == true else { return }
    // The peer's answer about cards arrives together with those about logs, but after them.
    loop?.execute { [self] in
      guard driver.isForeign(server) else { return }
      reporter.notice("peer \(KeyIdentifier.encode(server)): \(NodeWait.foreignAdvice)", event: "foreign-peer")
    }
  }

  private static let loopPatienceMilliseconds = 50

  /// Runs `body`, then sets the alarm for the next deadline.
  private func turn(_ body: () -> Void) {
    loop?.assertOnThread()
    if driver.problem != nil { node.store.tendReserve() }
    node.store.context.turn {
      body()
      calls.wake()
      onTurn?()
      index.follow()
    }
    gate.followCards()
    backgroundApplier?.look()
    alarm?.set(driver.nextDeadline)
    topics?.follow(view: driver.offeredViewKey, of: node)
    driveTopics?.setNeedsUpdate()
    if hasPeers {
      stageSurvey?.answer { askPeers(completion: $0) }
    } else {
      stageSurvey?.collect(at: TransportLoop.now)
    }
    guard let now = loop?.now, now >= noteTime else { return }
    noteTime = now + 1_000
    node.noteLength()
    node.store.tendReserve()
  }

  /// Handles newly stored blocks of other writers after all sockets that are ready have been read.
  private func setNeedsTurn() {
    guard !isTurnScheduled, let loop else { return }
    isTurnScheduled = true
    loop.execute { [self] in
      isTurnScheduled = false
      turn { driver.received(at: loop.now) }
    }
  }

  /// Replicates the node's logs over a connection, and exchanges cards.
  func parts(with peer: Peer, on connection: Connection) -> [any ConnectionPart] {
    let pass = gate.open(to: peer.publicKey) { [weak connection] in connection?.close() }
    let watch = PassHolder(pass)
    guard pass.isAdmitted else {
      reporter.refused(
        "\(KeyIdentifier.encode(peer.publicKey)) at \(peer.address) is not a member, and has no permissions")
      let handler = UnauthorizedPeerHandler(on: connection, cardKey: driver.cards.channelKey) {
        [unowned self, unowned connection] in
        hasPeers ? self.cards(with: peer, on: connection, isStranger: true) : nil
      }
      return [handler, watch]
    }
    guard hasPeers else { return [watch] }
    // The cards go first, so that the peer can isolate this node before it opens a log.
    let cards = self.cards(with: peer, on: connection, isStranger: false)
    let replication = ReplicationPart(driver.replicator, on: connection, with: peer)
    guard let cards else { return [replication, watch] }
    cards.replication = replication
    cards.onConfirmation = { [weak self] in self?.peers?.confirm($0) }
    let question = PeerCall(peer, on: connection)
    survey.add(question)
    if isBelieved(peer, on: connection) { cards.onRejection = { [weak self] in self?.askForWriter(question) } }
    return [replication, cards, question, watch]
  }

  private func cards(with peer: Peer, on connection: Connection, isStranger: Bool) -> CardPart? {
    CardPart(driver.cards, on: connection, with: peer, isStranger: isStranger, now: { TransportLoop.now }) {
      [weak self] in
      guard let self else { return }
      alarm?.set(driver.nextDeadline)
    }
  }

  /// Asks a peer that sends no cards which log it writes. Versions of this program from before cards say so in their
  /// status. Other programs do not have this method.
  private func askForWriter(_ question: PeerCall) {
    question.ask("status", timeoutMilliseconds: 10_000) { [weak self] answer in
      if let answer, let status = try? Status(decoding: answer) { self?.driver.answered(status.localKey) }
    }
  }

  package func askPeers(completion: @escaping ([JSON]) -> Void) {
    if !hasPeers, let stageSurvey { return stageSurvey.ask(at: TransportLoop.now, completion: completion) }
    survey.ask(Set(driver.nodes(at: TransportLoop.now).compactMap(\.server)), completion: completion)
  }

  /// Whether to trust what a peer says about itself without proof: the operator has listed the peer, or allows it to
  /// write.
  private func isBelieved(_ peer: Peer, on connection: Connection) -> Bool {
    rights.last.rights.grant(of: peer.publicKey, isLocal: connection.comesFromThisMachine).prefixes == nil
      || peers?.isNamed(peer.publicKey) == true
  }

  /// Finds the other nodes of the registry in a DHT, and lets them and readers of the view find this one.
  func join(_ dht: DHTEndpoint, _ peers: PeerKeeper) {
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
    driver.reach = loop?.dht?.reach.map {
      ReachStatus(kind: $0.kind.rawValue, port: Int($0.port), text: $0.text, nextStep: $0.nextStep)
    }
    return try driver.status(
      at: now, peers: peers, others: others, search: topics?.wait, turnedAwayCount: loop?.dht?.turnedAwayCount ?? 0)
  }

  /// All callers wait meanwhile, so a stage that hangs gets little time until it has answered again.
  private func askPeerStage() -> LiveStatus.Answer {
    // That stage may be waiting for the readers of the store, as after it has deleted the files of a model.
    node.store.context.storage.keepsReadLock = false
    let answer = LiveStatus.ask(directory: directory, timeoutMilliseconds: arePeersSilent ? 100 : 2_000)
    if case .silence = answer { arePeersSilent = true } else { arePeersSilent = false }
    return answer
  }

  /// Makes a call that came over another protocol, together with all others that arrive at this moment.
  package func ask(_ call: RegistryService.Call, _ reply: @escaping (RequestScheduler.Answer) -> Void) {
    guard let loop else { return reply(.failure(.stopping)) }
    loop.assertOnThread()
    if asked.isEmpty { loop.execute { [self] in calls.answer(exchange(&asked, with: [])) } }
    asked.append(
      calls.request(call, reply: reply) { [self] in
        loop.turns.add { [self] in call.isAbandoned() ? reply(.failure(.abandoned)) : ask(call, reply) }
      })
  }

  /// Takes in commits of other processes, and all that follow until the event loop has time. From any thread.
  func followSoon(on loop: TransportLoop) {
    guard !isFollowScheduled.exchange(true, ordering: .sequentiallyConsistent) else { return }
    loop.execute { [self] in
      isFollowScheduled.store(false, ordering: .sequentiallyConsistent)
      let generation = node.store.context.generation
      turn { driver.follow(at: loop.now) }
      wasLastCommitOwn.store(generation == node.store.context.generation, ordering: .relaxed)
      if stage == nil, generation != node.store.context.generation { gate.followStore() }
    }
  }

  /// Whether the last of those calls has found such a commit. From any thread.
  var hasFollowedOthers: Bool { !wasLastCommitOwn.load(ordering: .relaxed) }
}

/// SplitMix64, for delays, which need no secret. The system's generator makes a call for each number.
private struct DelayGenerator: RandomNumberGenerator {
  private var state = UInt64.random(in: 0...UInt64.max)

  mutating func next() -> UInt64 {
    state &+= 0x9e37_79b9_7f4a_7c15
    var mixed = (state ^ state >> 30) &* 0xbf58_476d_1ce4_e5b9
    mixed = (mixed ^ mixed >> 27) &* 0x94d0_49bb_1331_11eb
    return mixed ^ mixed >> 31
  }
}
