public import Autobase
package import ByteCoding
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
/// When the store fails, the driver reports it and tries again after a while. While another process writes to the
/// store, the driver does not block: it tries again soon.
public final class NodeDriver {
  public struct Settings: Sendable {
    /// When an indexer acknowledges entries of other writers.
    public var acknowledging = AckTimer.Settings()
    /// How long to wait after a failure of the store before the next attempt, in milliseconds.
    public var retryMilliseconds: UInt64 = 1_000
    /// How long to wait before the next attempt while another process writes to the store, in milliseconds.
    public var turnMilliseconds: UInt64 = 10
    /// The logs of the store that peers may read besides those of the registry.
    public var sharedLogs = SharedLogs.some([])
    /// Whether peers may read the stored drives that entries of the registry name.
    public var sharesDrives = false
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
  /// Called for events that an operator should know of.
  public var onEvent: ((NodeEvent) -> Void)?
  /// Called with the server key of a peer that has rejected all logs, as callers do, too. See ``isForeign(_:)``.
  package var onRejection: ((Fixed32) -> Void)?
  /// Why the node cannot continue, or why calls could not write; nil when all is well.
  public private(set) var problem: RegistryFailure?
  /// Whether the last calls could not write. Reading may still work, so only another write shows that the problem is
  /// over.
  private(set) var haveCallsFailed = false
  /// When a trial write last showed whether that problem is over, and whether it was.
  var storeTrial: (time: UInt64, hasPassed: Bool)?
  /// Since when another process has kept the node from writing.
  private(set) var lockedOutTime: UInt64?

  let settings: Settings
  private let acknowledger: Acknowledger
  private var catchingUp = CatchingUp()
  var counter = EntryCounter()
  private var countTime: UInt64?
  private var retryTime: UInt64?
  /// The store's generation when ``follow(at:)`` last took it in. Commits of other processes increase it.
  private var followedGeneration: UInt64?
  private var seen: SeenMembers
  var wanted: [WantedCore] = []
  var topic: WakeupTopic?
  var fetching: Set<FetchedBlock> = []
  /// Logs that peers were refused. Each is reported once.
  var refused: Set<Fixed32> = []
  var writeTimes = WriteTimes()
  private(set) var standstill = Standstill()
  private(set) var foreignPeers = ForeignPeers()
  /// Logs of peers without cards, until they are stored as confirmed.
  var answers: Set<Fixed32> = []
  /// Announcements of writers, until the base has processed them.
  var heard: [Fixed32: Autobase.Hint] = [:]
  /// Whether blocks of other writers were stored since the base was last brought up to date.
  private var hasStored = false
  /// Called when ``received(at:)`` has work to do.
  public var onStored: (() -> Void)?

  /// State that changes seldom. Changes are reported as events.
  private struct SeenMembers: Equatable {
    var isIndexer: Bool
    var isWriter: Bool
    var viewKey: Fixed32?
    /// Members that are not removed.
    var count: UInt64

    init(_ node: RegistryNode) {
      isIndexer = node.base.isIndexer
      isWriter = node.base.isWritable
      count = node.base.info.members
      viewKey = try? node.base.view(RegistryView.name).key
    }
  }

  /// Creates a driver. It does nothing before ``start(at:)``.
  ///
  /// - Parameter generator: the source of random delays.
  public init(
    _ node: RegistryNode, replicator: StoreReplicator, settings: Settings = Settings(),
    generator: any RandomNumberGenerator
  ) {
    self.node = node
    self.replicator = replicator
    self.settings = settings
    cards = Self.cards(of: node, settings)
    acknowledger = Acknowledger(node.base, settings: settings.acknowledging, generator: generator)
    seen = SeenMembers(node)
  }

  // MARK: What happens

  /// Settings for the replicator of a node: peers send new log entries at once.
  public static var replicationSettings: StoreReplicationSettings {
    var settings = StoreReplicationSettings()
    settings.core.pushesNewBlocks = true
    return settings
  }

  public func start(at now: UInt64) {
    replicator.onArrival = { [unowned self] in didStore() }
    replicator.admits = { [unowned self] _, discoveryKey in shares(discoveryKey) }
    replicator.onStream = { [weak self] in self?.foreignPeers.forget($0) }
    replicator.onPeer = { [unowned self] stream, _, change in
      if change == .rejected, foreignPeers.rejected(on: stream), let key = stream.remotePublicKey { onRejection?(key) }
      guard change == .opened else { return }
      foreignPeers.opened(on: stream)
      // A new peer may know of a longer log, which shows how far behind this node is.
      didStore()
    }
    for card in cards.introduce() { onEvent?(.introduced(card)) }
    joinTopic()
    advance(at: now)
  }

  func didStore() {
    guard !hasStored else { return }
    hasStored = true
    onStored?()
  }

  /// Brings the base up to date after blocks of other writers were stored.
  public func received(at now: UInt64) {
    guard hasStored else { return }
    hasStored = false
    acknowledger.bump(now: now)
    attempt(at: now) {
      try awaitTurn()
      if replicator.hasArrivals, storeAndVote(now) {
        heard = [:]
      } else {
        replicator.flush()
        try takeOrPass(now)
      }
      try fastForward(now)
      try confirmLocalLength(now)
    }
  }

  /// Stores new log entries, orders and applies them, and votes if a vote is due, in one transaction.
  ///
  /// - Returns: false if that failed, for example since a block of a view is missing. Nothing is stored then, and the
  ///   caller continues in separate steps.
  private func storeAndVote(_ now: UInt64) -> Bool {
    do {
      try replicator.storeArrivals {
        try takeNews()
        try acknowledger.update(now: now)
        if isVoteDue(now) { try acknowledger.run(now: now) }
      }
      return true
    } catch {
      return false
    }
  }

  /// Tells peers about a commit that the node made itself.
  public func committed(at now: UInt64) { attempt(at: now) {} }

  /// Takes in what another process may have committed to the store. Does nothing when the commit was the node's own,
  /// as most are.
  public func follow(at now: UInt64) {
    if let displacement { return note(displacement) }
    let context = node.store.context
    if context.isCurrent, context.generation == followedGeneration, !hasStoreFailed { return }
    // Note the generation before advancing, so that a commit made meanwhile is left for the next call.
    try? context.read {}
    followedGeneration = context.generation
    advance(at: now)
  }

  /// The failure to report when the store's files were moved, replaced or removed; nil otherwise.
  var displacement: RegistryFailure? {
    do throws(StoreUnavailable) { try node.store.checkFiles() } catch { return RegistryFailure(error) }
    return nil
  }

  /// Whether the last attempt to write failed. Only a new attempt shows whether the problem is over.
  private var hasStoreFailed: Bool { if case .storeFailed = node.base.obstacle { true } else { problem != nil } }

  /// When to call ``expire(at:)``, in milliseconds; nil while nothing is scheduled.
  public var nextDeadline: UInt64? {
    let base = node.base
    let vote = acknowledger.nextDeadline.map { max($0, catchingUp.nextLook) }
    let own = [vote, base.fastForwardDeadline, base.recoveryDeadline, countTime].compactMap { $0 }.min()
    // After a failure, the base does nothing before the retry.
    return [retryTime ?? own, replicator.nextDeadline, cards.nextDeadline].compactMap { $0 }.min()
  }

  public func expire(at now: UInt64) {
    if let time = replicator.nextDeadline, time <= now { replicator.expire(at: now) }
    exchangeCards(now)
    if let time = retryTime, time <= now { return advance(at: now) }
    guard retryTime == nil else { return }
    let base = node.base
    if [base.fastForwardDeadline, base.recoveryDeadline, countTime].contains(where: { $0 ?? .max <= now }) {
      advance(at: now)
    }
    guard retryTime == nil, isVoteDue(now) else { return }
    attempt(at: now) {
      try awaitTurn()
      try take()
      try acknowledger.run(now: now)
    }
  }

  private func isVoteDue(_ now: UInt64) -> Bool {
    guard let time = acknowledger.nextDeadline, max(time, catchingUp.nextLook) <= now else { return false }
    return !catchingUp.postpones(missing: node.base.missingNodeCount, now: now)
  }

  // MARK: The base

  private func advance(at now: UInt64) {
    attempt(at: now) {
      try awaitTurn()
      try takeOrPass(now)
      try fastForward(now)
      try confirmLocalLength(now)
    }
  }

  /// If the end of the node's log may be lost, allows writing again once peers have confirmed where the log ends.
  private func confirmLocalLength(_ now: UInt64) throws {
    guard node.base.isRecovering, let local = node.localKey,
      let core = replicator.core(discoveryKey(of: local))
    else { return }
    let peers = core.status.peers.filter(\.isOpen).map { peer in
      Autobase.LocalPeer(length: peer.length, isSynced: peer.hasSynced)
    }
    try node.base.confirmLocalLength(peers, now: now)
  }

  /// Orders and applies new log entries. If blocks or manifests for that are missing, jumps to a signed state that needs
  /// none of them: peers that did so themselves do not have them either. A jump that has begun also holds back other
  /// downloads until it ends.
  private func takeOrPass(_ now: UInt64) throws {
    do { try take() } catch {
      let isMissing =
        switch error {
        case LogError.blockNotAvailable, AutobaseError.manifestUnknown: true
        default: false
        }
      guard isMissing, try fastForward(now) else { throw error }
    }
  }

  /// Jumps to a state that a quorum has signed, when it is far ahead of what is applied here.
  ///
  /// - Returns: whether it did.
  @discardableResult
  private func fastForward(_ now: UInt64) throws -> Bool {
    let base = node.base
    if let system = wanted.first(where: { $0.role == .view("_system") })?.key,
      let core = replicator.core(discoveryKey(of: system))
    {
      let length = core.status.remoteLength
      if length > base.length { base.noteRemoteLength(of: system, length) }
    }
    let before = base.length
    guard try base.fastForward(now: now) else { return false }
    onEvent?(.fastForward(from: before, to: base.length))
    return true
  }

  /// Orders and applies new log entries in a separate transaction: when blocks of views are missing, the base returns
  /// to its previous state. The commit waits for the disk only if it contains entries of this node.
  private func take() throws {
    try takeNews()
    heard = [:]
  }

  private func takeNews() throws {
    if !heard.isEmpty { try node.base.hint(heard.values.sorted { $0.key < $1.key }) }
    try node.base.advance()
  }

  /// Another process is writing to the store.
  private struct NotOurTurn: Error {}

  /// Whether no other process is writing to the store.
  var isOurTurn: Bool { !node.store.isWrittenByOthers }

  /// Fails, instead of blocking, while another process is writing to the store.
  private func awaitTurn() throws(NotOurTurn) { if !isOurTurn { throw NotOurTurn() } }

  /// Runs `body`, then informs peers, the application and the timer of the results.
  private func attempt(at now: UInt64, _ body: () throws -> Void) {
    do {
      try body()
      try acknowledger.update(now: now)
      try counter.step(node)
      countTime = counter.isCounting ? now + settings.turnMilliseconds : nil
      // A node with nothing to write would not notice otherwise that the store's files are gone.
      note(displacement)
      (retryTime, lockedOutTime) = (nil, nil)
    } catch LogError.blockNotAvailable {
      // The base has listed the blocks, and the node is fetching them.
      note(nil)
      lockedOutTime = nil
      retryTime = now + settings.retryMilliseconds
    } catch is NotOurTurn {
      lockedOutTime = lockedOutTime ?? now
      retryTime = now + settings.turnMilliseconds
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
  func note(_ failure: RegistryFailure?) {
    let before = problem
    guard failure != before, failure != nil || !haveCallsFailed else { return }
    problem = failure
    if let event = failure.map({ .failed($0) }) ?? before.map({ NodeEvent.recovered($0) }) { onEvent?(event) }
  }

  private func tell(at now: UInt64) {
    writeTimes.note(node.base.local?.length ?? 0, at: now)
    if let view = try? node.base.view(RegistryView.name) {
      standstill.note(length: view.length, signedLength: view.signedLength, now: now)
    }
    if !replicate() { retryTime = retryTime ?? now + settings.turnMilliseconds }
    fetchMissing()
    lookUp()
    do { try replicator.logsChanged() } catch {
      retryTime = now + settings.retryMilliseconds
      note(RegistryFailure(error))
    }
    let membership = SeenMembers(node)
    let before = seen
    guard membership != before else { return }
    seen = membership
    // Nodes of other programs open the log of a new writer only after it is offered to them.
    if membership.isWriter != before.isWriter || membership.count != before.count { replicator.offerAgain() }
    if membership.isWriter != before.isWriter { onEvent?(membership.isWriter ? .becameWriter : .ceasedToBeWriter) }
    if membership.viewKey != before.viewKey { onEvent?(.viewMoved) }
    if membership.isIndexer != before.isIndexer { onEvent?(membership.isIndexer ? .becameIndexer : .ceasedToBeIndexer) }
  }
}
