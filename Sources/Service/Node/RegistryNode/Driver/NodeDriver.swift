public import Autobase
import Basics
public import ByteCoding
import Corestore
import Hypercore
import HypercoreCrypto
import Registry
public import Replication

/// Runs a node as a member of a cluster: connects the base, the replication of its logs, and time.
///
/// The driver does no I/O, so a simulation can run it as well as a process. Its owner must
///
/// * call ``start(at:)`` once;
/// * pass events of connections to ``replicator`` and ``cards``, and call ``received(at:)`` soon after ``onStored``,
///   once for everything that arrived at that moment;
/// * call ``committed(at:)`` after its own commits to the store, and ``follow(at:)`` after commits of other
///   processes;
/// * call ``expire(at:)`` when ``nextDeadline`` has passed.
///
/// Everything that arrives at one moment, and all that follows from it, is committed in one transaction: new log
/// entries, the database with them, and the node's vote. The commit waits for the disk only if the node has written
/// something itself, since it can fetch all else again. So what the node writes is on disk before any peer hears of it.
///
/// The work is done by an ``OrderPart`` and a ``PeerPart``. The driver of a ``NodeStage`` has only one of them, or none
/// for calls, and what they tell each other travels in ``StageNotes``.
///
/// When the store fails, the driver reports it and tries again after a while. While another process writes to the
/// store, the driver does not block: it tries again soon.
public final class NodeDriver {
  public struct Settings: Sendable {
    /// When an indexer acknowledges entries of other writers.
    public var acknowledging = AckTimer.Settings()
    /// The longest time that writes wait for the node's turn in the `Lockstep`; with 0 the node does not take part.
    package var writeDelayMilliseconds: UInt64 = 1_000
    /// How long an indexer rests between rounds of votes that nobody waits for; see `VotePacer`.
    package var voteSpacingMilliseconds: UInt64 = 100
    /// How long an indexer lets a JavaScript indexer answer first; see `VoteReserve`.
    package var voteReserveMilliseconds: UInt64 = 1_000
    /// How long to wait after a failure of the store before the next attempt, in milliseconds.
    public var retryMilliseconds: UInt64 = 1_000
    /// How long to wait before the next attempt while another process writes to the store, in milliseconds.
    public var turnMilliseconds: UInt64 = 10
    /// The logs of the store that peers may read besides those of the registry.
    public var sharedLogs = SharedLogs.some([])
    /// Whether peers may read the drives that entries of the registry name. The node then keeps replicas of them.
    public var sharesDrives = false
    /// How long the trash keeps what callers of this node delete.
    package var trashMilliseconds: UInt64 = 7 * 86_400_000
    package var copies = ReplicaManager.Settings()
    public var name = NodeName(nearest: "")
    /// Name and version of the program.
    public var software = "hypertools"
    public var cards = CardExchange.Settings()

    public init() {}
  }

  public let node: RegistryNode
  public let replicator: StoreReplicator
  /// Exchanges cards with the other nodes of the registry, on all connections.
  public let cards: CardExchange
  /// The addresses for ``LiveStatus/listening``, which only the owner of the sockets knows.
  package var listening: [String] = []
  /// See ``LiveStatus/http``.
  package var http: String?
  /// Gives ``LiveStatus/https`` in the process that serves it.
  package var https: () -> HTTPSStatus? = { nil }
  package var dht = ""
  /// What `--cluster` adds to the status: ``LiveStatus/joining``, and the addresses that lead to other clusters.
  package var clusterWaits: (joining: String?, foreign: [NodeWait]) = (nil, [])
  /// The file of `--cluster-secret`, and what is wrong with it or with those of the other members.
  package var clusterSecret: (file: String?, waits: [NodeWait]) = (nil, [])
  /// Gives ``LiveStatus/processWaits``, which only the owner of the files and sockets knows.
  package var processWaits: () -> [NodeWait] = { [] }
  /// Whether this node's own options or files give another node a permission.
  package var hasOwnPermission: (NodeCard) -> Bool = { _ in false }
  /// The value for ``LiveStatus/reach``, which the owner of the sockets sets.
  package var reach: ReachStatus?
  /// The state of the scheduled jobs, for the status.
  package var jobs: (backup: JobStatus?, compaction: JobStatus?)
  /// The value for ``LiveStatus/awaitsReplicas``.
  package var awaitsReplicas = false
  /// Whether a private node would let in the peer with this key.
  var isKnownPeer: (Fixed32) -> Bool = { _ in false }
  /// The peers that the owner of the sockets has turned away.
  package var refusedPeers = RefusedPeers()
  /// Called for events that an operator should know of.
  public var onEvent: ((NodeEvent) -> Void)?
  /// Called for events that have no ``NodeEvent``, with a text for the operator and a word for programs.
  package var onNotice: (_ text: String, _ event: String) -> Void = { _, _ in }
  /// Called with the server key of a peer that has rejected all logs, as callers do, too. See ``isForeign(_:)``.
  package var onRejection: ((Fixed32) -> Void)?
  /// Called when ``received(at:)`` has work to do.
  public var onStored: (() -> Void)?
  /// Wraps each step that may apply log entries. It may repeat the step: an apply program answers between attempts.
  package var perform: ((() throws -> Void) throws -> Void)?
  /// Why the node cannot continue, or why calls could not write; nil when all is well.
  public private(set) var problem: RegistryFailure?
  /// Whether the last calls could not write. Reading may still work, so only another write shows that the problem is
  /// over.
  private(set) var haveCallsFailed = false
  /// When the store was last probed after calls failed to write, and whether the probe succeeded.
  var storeTrial: (time: UInt64, hasPassed: Bool)?
  /// Since when another process has kept the node from writing.
  private(set) var lockedOutTime: UInt64?
  /// Since when the node has been unable to vote.
  var voteObstacleTime: UInt64?

  let settings: Settings
  let order: OrderPart?
  let peers: PeerPart?
  let notes: StageNotes?
  package private(set) var signing = SigningClock()
  /// The last demand that the `peers` stage has read, which applies while the `order` stage is down.
  private var demand: ReplicationDemand?
  /// The number of the newest ``QuorumRead``.
  private var question: UInt64 = 0
  /// Called when ``answers`` has changed, unless the node runs as stages.
  var onAnswer: () -> Void = {}
  private var voteRequestFilter = VoteRequestFilter()
  /// The unsigned blocks of the view for which votes were last requested on behalf of a follower.
  private var followedBlocks: Range<UInt64> = 0..<0
  /// The ``StageNote/voteRequestCount``: the stage's own, but in the `peers` stage the sum of the last ones read.
  private var voteRequestCount: UInt64 = 0
  /// Since when writes have waited for the node's turn.
  private var holdTime: UInt64?
  private(set) var startTime: UInt64 = 0
  private var retryTime: UInt64?
  private lazy var logEndCheck = LogEndCheck(node)
  private var flapDamper = FlapDamper()
  /// Why invited nodes were not added. Each reason is reported once.
  private var refusals: Set<String> = []
  private var fileCheckTime: UInt64 = 0
  /// The store's generation when ``follow(at:)`` last took it in. Commits of other processes increase it.
  private var followedGeneration: UInt64?
  /// Whether blocks of other writers were stored since the base was last brought up to date.
  private var hasStored = false
  /// Whether somebody has requested votes since then.
  private var hasVoteRequest = false

  /// Creates a driver. It does nothing before ``start(at:)``.
  ///
  /// - Parameter generator: the source of random delays.
  public init(
    _ node: RegistryNode, replicator: StoreReplicator, settings: Settings = Settings(),
    generator: any RandomNumberGenerator
  ) {
    (self.node, self.replicator, self.settings, notes) = (node, replicator, settings, nil)
    let heartbeats = HeartbeatService(
      node, name: settings.name, software: settings.software, takesTurns: settings.writeDelayMilliseconds > 0,
      settings.cards)
    (cards, order) = (heartbeats.exchange, OrderPart(node, settings: settings, generator: generator))
    peers = PeerPart(node, replicator: replicator, cards: heartbeats, settings: settings)
  }

  /// - Parameter notes: the notes of the stage to run; nil for the whole node.
  package init(
    _ node: RegistryNode, replicator: StoreReplicator, settings: Settings, generator: any RandomNumberGenerator,
    notes: StageNotes?
  ) {
    self.node = node
    self.replicator = replicator
    self.settings = settings
    self.notes = notes
    let heartbeats = HeartbeatService(
      node, name: settings.name, software: settings.software, takesTurns: settings.writeDelayMilliseconds > 0,
      settings.cards)
    cards = heartbeats.exchange
    let stages = notes.map { [$0.stage] } ?? NodeStage.allCases
    order = stages.contains(.order) ? OrderPart(node, settings: settings, generator: generator) : nil
    peers =
      stages.contains(.peers) ? PeerPart(node, replicator: replicator, cards: heartbeats, settings: settings) : nil
  }

  // MARK: Events

  /// Settings for the replicator of a node: peers send new log entries at once.
  public static var replicationSettings: StoreReplicationSettings {
    var settings = StoreReplicationSettings()
    (settings.core.pushesNewBlocks, settings.core.asksForSections) = (true, true)
    // Keep the queue of requested blocks short, since votes wait in it, too.
    settings.core.queueMilliseconds = 25
    return settings
  }

  public func start(at now: UInt64) {
    order?.onEvent = { [unowned self] in onEvent?($0) }
    order?.divergence.onNotice = { [unowned self] in onNotice($0, $1) }
    order?.adoption.onDeletion = { [unowned self] count in
      onNotice(
        "Deleted \(counted(count, "old block")) of a view's history that can no longer "
          + "be verified, because no peer has kept the necessary hashes", "history")
    }
    replicator.onPeerBeforeCut = { [unowned self] stream in
      let peer = stream.remotePublicKey.map { "the peer \(KeyIdentifier.encode($0))" } ?? "a peer"
      onNotice(
        "Cannot bring \(peer) up to date: it needs older history than this node keeps. A hypertools peer "
          + "catches up by itself. For a JavaScript peer, connect it to a node with more history, or empty its "
          + "storage",
        "peer-before-cut")
    }
    replicator.onUnconnectedHead = { [unowned self] log, length in
      guard log.key == node.localKey else { return }
      onNotice(
        "This node's store was rolled back, and any writes that it accepted since then are lost. The "
          + "node replaces its own log (\(counted(length, "log entry", "log entries"))) with its peers' "
          + "longer copy, because the peers lack the hashes to compare the two",
        "log-replaced")
    }
    order?.divergence.card = { [unowned self] in card(of: $0) }
    order?.voter.card = { [unowned self] in card(of: $0) }
    startTime = now
    replicator.withholds = { [unowned self] in
      cards.restores?.withholds($0, from: $1.remotePublicKey, isAsked: $2, settings.sharedLogs) == true
    }
    cards.restores?.onAdoption = { [unowned self] in for stream in replicator.streams { stream.closeWithheld() } }
    cards.onNotice = { [unowned self] in onNotice($0, $1) }
    cards.findVoteObstacle = { [unowned self] in voteObstacle(at: $0) }
    copies?.onNotice = { [unowned self] in onNotice($0, $1) }
    order?.voter.areWritesHeld = { [unowned self] in holdTime != nil || notes?.read(.calls)?.holdsWrites == true }
    order?.peerState = { [unowned self] in peerState() }
    peers?.history.onNotice = { [unowned self] in onNotice($0, $1) }
    peers?.onEvent = { [unowned self] in onEvent?($0) }
    peers?.onFailure = { [unowned self] in note(RegistryFailure($0)) }
    peers?.onRejection = { [unowned self] in onRejection?($0) }
    peers?.onChange = { [unowned self] in didStore() }
    cards.onVoteRequest = { [unowned self] in didHearVoteRequest() }
    cards.onAnswer = { [unowned self] in notes == nil ? onAnswer() : tell(at: $0) }
    // A stage stores what arrives at once, since nothing follows from it in the same process.
    if notes == nil { replicator.onArrival = { [unowned self] in didStore() } }
    if let peers { peers.start() } else { for card in cards.introduce() { onEvent?(.introduced(card)) } }
    // Answer a quorum read now: the first answer waits for the votes that are then in the log, and only the votes of an
    // earlier process matter.
    _ = node.answer(to: 0)
    advance(at: now)
  }

  private func peerState() -> ReplicationState {
    peers?.peerState(withOwnLog: node.base.isRecovering || node.isInNewPlace) ?? notes?.read(.peers)?.peerState
      ?? ReplicationState()
  }

  private func didStore() {
    guard !hasStored else { return }
    hasStored = true
    onStored?()
  }

  private func didHearVoteRequest() {
    hasVoteRequest = true
    onStored?()
  }

  /// Brings the base up to date after blocks of other writers were stored, or votes were requested.
  public func received(at now: UInt64) {
    guard hasStored || hasVoteRequest else { return }
    // Each fresh read requests votes. While no value is open, there is no rest to end, and the read need not cost a step.
    if !hasStored, let order, peers != nil, !node.base.hasOpenValues {
      hasVoteRequest = false
      return order.hearVoteRequests(count: cards.voteRequestCount, at: now)
    }
    // Only blocks postpone a vote. If requests did, a command that keeps asking would keep the vote away.
    if hasStored { order?.voter.bump(at: now) }
    hasStored = false
    hasVoteRequest = false
    advance(at: now) { [self] work in
      if replicator.hasArrivals, (try? replicator.storeArrivals(with: work)) != nil { return true }
      replicator.flush()
      return false
    }
    if retryTime == nil, copies?.resumeRead(at: now) == true { committed(at: now) }
  }

  /// Tells peers about a commit that the node made itself.
  public func committed(at now: UInt64) { attempt(at: now) {} }

  /// Whether calls that write must wait, because the indexers take turns (`Lockstep`). Ask only when there are such calls,
  /// and again after each step and some milliseconds. Answer all that have waited in one batch: a turn is one append.
  package func holdsWrites(at now: UInt64) -> Bool {
    let noted = order == nil ? notes?.read(.order)?.demand : nil
    let permit = order.map(\.voter.permit) ?? noted?.permit
    // The `calls` stage also orders entries when it appends, so it must take the same ones.
    node.base.intake.followed = permit?.followed
    if order == nil { node.base.intake.limits = noted?.limits ?? [:] }
    guard let permit, node.base.local?.length ?? 0 >= permit.length, now < (holdTime ?? now) + permit.delayMilliseconds
    else { return false }
    if exchange(&holdTime, with: holdTime ?? now) == nil, notes != nil { tell(at: now) }
    return true
  }

  /// Whether the other indexers wait for each append of this process.
  package var takesTurns: Bool { order?.voter.permit != nil }

  /// Notes that the held writes are running, so that the next ones get the full delay.
  func releaseWrites() { holdTime = nil }

  /// Whether another process may have committed since ``follow(at:)``. False while the store fails: the retries take it in.
  package var mayLackCommit: Bool { !hasFollowedAll && !hasStoreFailed }

  private var hasFollowedAll: Bool {
    node.store.context.isCurrent && node.store.context.generation == followedGeneration
  }

  /// Takes in what another process may have committed to the store. Does nothing when the commit was the node's own,
  /// as most are.
  public func follow(at now: UInt64) {
    if let displacement { return note(displacement) }
    let context = node.store.context
    let isKnown = hasFollowedAll && !hasStoreFailed
    // A stage goes on even without a new commit, since it is also woken when another stage's note changes.
    if isKnown, notes == nil { return }
    // Note the generation before advancing, so that a commit made meanwhile is left for the next call.
    try? context.read {}
    followedGeneration = context.generation
    if notes != nil, !isKnown { order?.voter.bump(at: now) }
    guard notes != nil, perform == nil else { return advance(at: now) }
    advance(at: now) { [node] work in
      (try? node.base.isBehind()) == true && (try? node.store.write(durability: .relaxed, work)) != nil
    }
  }

  /// The failure to report when the store's files were moved, replaced or removed; nil otherwise.
  var displacement: RegistryFailure? {
    do throws(StoreUnavailable) { try node.store.checkFiles() } catch { return RegistryFailure(error) }
    return nil
  }

  /// Whether the last attempt to write failed. Only a new attempt shows whether the problem is over.
  private var hasStoreFailed: Bool { node.base.hasStoreFailed || problem != nil }

  /// When to call ``expire(at:)``, in milliseconds; nil while nothing is scheduled.
  public var nextDeadline: UInt64? {
    // After a failure, the base does nothing before the retry.
    let own = [order?.voter.nextDeadline, order?.advanceTime, logEndCheck.nextDeadline].compactMap { $0 }.min()
    // While the store fails, the replica manager runs only at the retries.
    let keeping = retryTime == nil ? copies?.nextDeadline : nil
    let history = peers?.history.nextDeadline
    return [retryTime ?? own, replicator.nextDeadline, cards.nextDeadline, keeping, history, flapDamper.dampingEnd]
      .compactMap { $0 }.min()
  }

  public func expire(at now: UInt64) {
    if let time = replicator.nextDeadline, time <= now { replicator.expire(at: now) }
    if peers != nil, cards.nextDeadline ?? .max <= now, isWriteLockFree { addPendingJoins(at: now) }
    for event in peers?.cards.expire(at: now) ?? [] {
      onEvent?(event)
      copies?.membersChanged()
      if notes != nil { tell(at: now) }
    }
    peers?.history.expire(at: now)
    if copies?.expire(at: now) == true { committed(at: now) }
    // The store may have failed in the work above. In an idle cluster, no other step would follow.
    if node.base.hasStoreFailed { retryTime = retryTime ?? now + settings.turnMilliseconds }
    if flapDamper.expire(at: now) || retryTime ?? .max <= now { return advance(at: now) }
    guard retryTime == nil else { return }
    if min(order?.advanceTime ?? .max, logEndCheck.nextDeadline ?? .max) <= now { advance(at: now) }
    guard retryTime == nil, let order, order.voter.isDue(now) else { return }
    attempt(at: now) {
      try requireFreeWriteLock()
      try order.vote(at: now)
    }
  }

  // MARK: Steps

  private func addPendingJoins(at now: UInt64) {
    let outcomes = PendingJoins(node).add(card: card) { cards.presence(of: $0, now: now) == .up }
    for case let refusal? in outcomes where refusals.insert(refusal).inserted { onNotice(refusal, "not-added") }
    if outcomes.contains(nil) { committed(at: now) }
  }

  package func advance(at now: UInt64, together: (() throws -> Void) -> Bool = { _ in false }) {
    attempt(at: now) {
      if let order {
        try requireFreeWriteLock()
        try order.advance(at: now, together: together)
        peers?.dropHints()
      } else if peers == nil {
        // Callers may wait for what the other stages have done.
        try node.base.refresh()
      }
    }
  }

  /// Another process is writing to the store.
  private struct WriteLockBusy: Error {}

  /// Whether no other process is writing to the store, and no other thread is about to.
  package var isWriteLockFree: Bool {
    if case .waiting = node.base.delegation { false } else { !node.store.isWrittenByOthers }
  }

  /// Whether the node's own worker has the write lock, in this process or in the `order` stage. That is no fault of the store.
  var hasLongWork: Bool {
    if case .waiting = node.base.delegation { true } else { order == nil && notes?.read(.order)?.hasLongWork == true }
  }

  /// Fails, instead of blocking, while another process is writing to the store.
  private func requireFreeWriteLock() throws(WriteLockBusy) { if !isWriteLockFree { throw WriteLockBusy() } }

  /// Runs `body`, then informs peers, the application and the timer of the results. Every error of a step ends here.
  private func attempt(at now: UInt64, _ body: () throws -> Void) {
    flapDamper.now = now
    // Before the step, which may fail for a long time, or store the end of a longer log.
    let notice = logEndCheck.review(order == nil && peers == nil ? nil : peerState, at: now)
    if let notice { onNotice(notice.text, notice.event) }
    func step() throws {
      try body()
      try order?.settle(at: now)
    }
    do {
      if let perform { try perform(step) } else { try step() }
      // A node with nothing to write would not notice otherwise that the store's files are gone.
      if problem != nil || now >= fileCheckTime {
        fileCheckTime = now + 100
        note(displacement)
      }
      (retryTime, lockedOutTime) = (nil, nil)
    } catch LogError.blockNotAvailable {
      // The base has listed the blocks, and the node is fetching them.
      note(nil)
      lockedOutTime = nil
      retryTime = now + settings.retryMilliseconds
    } catch  where error is WriteLockBusy || error is LongWork {
      lockedOutTime = hasLongWork ? nil : lockedOutTime ?? now
      // Stages hold the write lock often, but only for about a millisecond, so retry sooner at first.
      let isBrief = notes != nil && lockedOutTime.map { now < $0 + settings.turnMilliseconds } == true
      retryTime = now + (isBrief ? 1 : settings.turnMilliseconds)
    } catch let slow as SlowProgram {
      retryTime = now + 100
      note(RegistryFailure(CannotApply.program("\(slow)")))
    } catch let error as StoreError where error.category == .temporary {
      // Another process began to write at the same moment.
      retryTime = now + settings.turnMilliseconds
    } catch {
      retryTime = now + settings.retryMilliseconds
      note(RegistryFailure(error))
    }
    tell(at: now)
  }

  /// Notes whether the last calls that write succeeded, or why the store failed.
  public func callsWrote(_ failure: RegistryFailure?) {
    (haveCallsFailed, storeTrial) = (false, nil)
    note(failure)
    haveCallsFailed = failure != nil
  }

  /// Reports a failure once, and once more when it is over.
  private func note(_ failure: RegistryFailure?) {
    let before = problem
    if failure != nil { flapDamper.failed() }
    guard failure != before, failure != nil || !haveCallsFailed && flapDamper.recover() else { return }
    problem = failure
    if let event = failure.map({ .failed($0) }) ?? before.map({ NodeEvent.recovered($0) }) { onEvent?(event) }
  }

  // MARK: Between the parts

  /// Passes the ``ReplicationDemand`` to the ``PeerPart``, in this process or another. A stage also writes its note.
  private func tell(at now: UInt64) {
    noteView(at: now)
    let own = order?.report()
    // Only the `peers` stage acts on these notes here.
    let calls = peers == nil ? nil : notes?.read(.calls)
    let ordering = peers == nil ? nil : notes?.read(.order)
    let hasAwaitedAppend = exchange(&node.hasAwaitedAppend, with: false)
    if hasAwaitedAppend || order?.voter.needsAllVotes(at: now) == true { noteVoteRequest(at: now) }
    if peers != nil { passOnVoteRequests(in: [calls, ordering], at: now) }
    if let peers {
      peers.cards.noteWrites(at: now)
      peers.copies.look(at: now)
      do {
        if try !peers.serve(own ?? notedDemand(ofOrder: ordering, ofCalls: calls)) {
          retryTime = retryTime ?? now + settings.turnMilliseconds
        }
      } catch {
        retryTime = now + settings.retryMilliseconds
        note(RegistryFailure(error))
      }
      peers.history.look(at: now)
    }
    guard let notes else { return }
    var mine = StageNote(demand: own)
    if let peers {
      if let asked = calls?.question, asked > question { ask(asked, at: now) }
      (mine.answers, mine.isShutOut, mine.prospect) = (cards.answers, cards.isShutOut, prospect(at: now))
      mine.lacksMajority = lacksMajority(at: now)
      mine.peerState = peers.peerState(
        withOwnLog: node.isInNewPlace || (try? node.base.local?.userData(UserDataKey.recovering)) != nil)
      mine.connectionCount = replicator.streams.count
    } else {
      (mine.waits, mine.holdsWrites, mine.question) = (stageWaits(at: now), holdTime != nil, question)
      (mine.voteRequestCount, mine.https) = (voteRequestCount, https())
      mine.hasLongWork = order != nil && hasLongWork
      mine.demand =
        own ?? ReplicationDemand(blocks: node.base.unreadBlocks.map { FetchedBlock(core: $0.core, index: $0.index) })
    }
    notes.write(mine)
  }

  func noteView(at now: UInt64) {
    guard let view = try? node.base.view(RegistryView.name) else { return }
    signing.note(length: view.length, signedLength: view.signedLength, now: now)
  }

  /// The demand in the notes of the other stages. Until the `order` stage has written one, the logs that the stored
  /// state needs.
  private func notedDemand(ofOrder ordering: StageNote?, ofCalls calls: StageNote?) -> ReplicationDemand {
    let base = node.base
    var all =
      ordering?.demand ?? demand ?? ReplicationDemand(cores: (try? base.reading { base.wantedCores }) ?? [])
    demand = all
    all.blocks += calls?.demand?.blocks ?? []
    return all
  }

  /// Has the indexers vote at once, since somebody waits for a signature.
  package func requestVotes(at now: UInt64) {
    if noteVoteRequest(at: now), peers == nil { tell(at: now) }
  }

  /// Has the indexers vote at once if the view has unsigned changes, since a follower of the signed feed waits for them.
  package func requestVotesForFollower(at now: UInt64) {
    // Without a majority, the view stays as it is, and further requests would only make the nodes wake each other.
    guard let view = try? node.base.view(RegistryView.name), view.signedLength < view.length,
      case let unsigned = view.signedLength..<view.length, exchange(&followedBlocks, with: unsigned) != unsigned
    else { return }
    requestVotes(at: now)
  }

  /// Sends a request for votes, or leaves it for the next note of this stage.
  ///
  /// - Returns: false if a recent request still counts.
  @discardableResult
  private func noteVoteRequest(at now: UInt64) -> Bool {
    guard voteRequestFilter.admits(now: now) else { return false }
    if peers == nil { voteRequestCount += 1 } else { cards.requestVotes(now: now) }
    return true
  }

  /// Sends the requests for votes that the other stages have left in their notes since the last call.
  private func passOnVoteRequests(in others: [StageNote?], at now: UInt64) {
    let count = others.reduce(0) { $0 &+ ($1?.voteRequestCount ?? 0) }
    if exchange(&voteRequestCount, with: count) != count { cards.requestVotes(now: now) }
  }

  /// Sends a ``QuorumRead`` to the peers, directly or through the `peers` stage.
  func ask(_ question: UInt64, at now: UInt64) {
    self.question = question
    guard peers != nil else { return tell(at: now) }
    cards.ask(question, of: (try? node.base.reading { node.base.activeIndexers }) ?? [], now: now)
  }

  // MARK: State of peers

  var answers: [Fixed32: Freshness.Answer] { peers == nil ? notes?.read(.peers)?.answers ?? [:] : cards.answers }

  func prospect(at now: UInt64) -> QuorumRead.Prospect {
    peers?.prospect(at: now) ?? notes?.read(.peers)?.prospect ?? .good
  }

  /// A node that has just started has no peers yet, but does not know that they are out of reach.
  func lacksMajority(at now: UInt64) -> Bool {
    guard now >= startTime + Patience.confirmation else { return false }
    return peers?.lacksMajority(at: now) ?? notes?.read(.peers)?.lacksMajority ?? false
  }

  var isShutOut: Bool { peers == nil ? notes?.read(.peers)?.isShutOut == true : cards.isShutOut }

  /// Whether the node is fetching blocks of views that the base could not read.
  public var isFetching: Bool { peers?.fetching.isEmpty == false }

  /// The last card of the node that writes a log; nil when it never sent one, like the nodes of other programs.
  public func card(of writer: Fixed32) -> NodeCard? {
    peers == nil ? try? node.card(of: writer) : cards.table[writer]?.card
  }

  /// This node, the members of the registry, and other nodes that are not silent, in the order of their keys.
  public func nodes(at now: UInt64) -> [LiveStatus.Node] { peers?.cards.nodes(at: now) ?? [] }

  /// Whether the peer with this server key is connected, and shows no sign of belonging to the registry.
  package func isForeign(_ server: Fixed32) -> Bool { peers?.isForeign(server) == true }

  /// The key of the view that peers are offered.
  package var offeredViewKey: Fixed32? { peers?.key(ofView: RegistryView.name) }

  /// How many connections the `peers` stage has; 0 if this process talks to peers itself.
  package var otherConnectionCount: Int { peers == nil ? notes?.read(.peers)?.connectionCount ?? 0 : 0 }

  /// Records a scrub report, and asks peers for the damaged blocks that the scrubber has removed.
  package func hear(_ report: ScrubReport, at now: UInt64) {
    peers?.scrub = report
    tell(at: now)
  }

  /// The manager of model replicas; nil in the `order` and `calls` stages.
  package var copies: ReplicaManager? { peers?.copies }

  /// The drives of the store that an entry of the registry names, and the drives of the versions that the node has.
  package func servedDrives() throws -> Set<Fixed32> {
    try SharingPolicy(node, sharesDrives: settings.sharesDrives, settings.copies).drivesOfEntries().union(
      copies?.drivesOfVersions ?? [])
  }
}
