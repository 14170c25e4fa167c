import Autobase
import ByteCoding
import Corestore
import Hypercore
import Registry
import RegistryCalls

extension NodeDriver {
  /// The state of the node, and what it waits for.
  ///
  /// - Parameters:
  ///   - peers: the peers that the node was told to connect to.
  ///   - others: further reasons to wait, such as a full disk.
  ///   - search: the outcome of the last search in a DHT, as a reason to wait while no peer is connected.
  public func status(
    at now: UInt64, peers: [LiveStatus.Peer] = [], others: [NodeWait] = [], search: NodeWait? = nil,
    turnedAwayCount: Int = 0
  ) throws -> NodeStatus {
    var live = self.peers?.status(at: now) ?? LiveStatus()
    live.peers = peers
    (live.backup, live.compaction) = jobs
    live.clock = node.store.context.clock()
    (live.listening, live.dht, live.reach) = (listening, dht, reach)
    live.joining = clusterWaits.joining
    live.isolations += clusterWaits.foreign
    (live.secretFile, live.secretWaits) = clusterSecret
    live.processWaits = processWaits() + partingWaits
    live.permittedWriters = (live.nodes ?? []).map(\.key).filter {
      $0 != node.localKey && card(of: $0).map(hasOwnPermission) == true
    }
    live.search = peers.contains(where: \.isConnected) ? nil : search
    live.turnedAwayCount = turnedAwayCount
    live.awaitsReplicas = awaitsReplicas
    live.plainPeers = (self.peers?.plainPeers ?? []).map { LiveStatus.PlainPeer(server: $0, isKnown: isKnownPeer($0)) }
    live.refusedPeers = refusedPeers.recent(at: now).filter { !isKnownPeer($0.server) }
    // The node's own card is renewed only while it has peers.
    if let index = live.nodes?.firstIndex(where: { $0.key == node.localKey }) {
      live.nodes?[index].voteObstacle = voteObstacle(at: now)
    }
    (live.storeProblem, live.programProblem) = (storeProblem(at: now), programProblem)
    return try status(at: now, live: live, others: others)
  }

  /// The state of the node, given the live status. In a node of stages, that is the `peers` stage's reply, if any.
  package func status(at now: UInt64, live: LiveStatus?, others: [NodeWait]) throws -> NodeStatus {
    func status() throws -> NodeStatus {
      var live = live
      if let http { live?.http = http }
      live?.https = https() ?? notes?.read(.calls)?.https
      // The `peers` stage refreshes the view only on request.
      if notes != nil { noteView(at: now) }
      if order == nil { node.base.intake.limits = notes?.read(.order)?.demand?.limits ?? [:] }
      let waited = signing.standstill(at: now)
      if waited >= settings.cards.voteMilliseconds { live?.standstill = waited }
      live?.isShutOut = isShutOut
      live?.isStarting = now < startTime + 10_000
      return try NodeStatus(node, live: live, others: others)
    }
    do { return try node.base.reading(status) } catch LogError.blockNotAvailable { return try status() }
  }

  /// Call this about once a second, so that the status can report a download that stands still.
  package func noteDownloads(at now: UInt64) { peers?.noteDownloads(at: now) }

  /// Nil in a stage that does not talk to the peers.
  package func clocks(at now: UInt64) -> MemberClocks? { peers?.cards.clocks(at: now) }

  /// The problems of this stage, for its ``StageNote``.
  func stageWaits(at now: UInt64) -> [NodeWait] {
    var live = LiveStatus()
    (live.storeProblem, live.programProblem) = (storeProblem(at: now), programProblem)
    return live.obstacles + processWaits() + partingWaits
  }

  private var partingWaits: [NodeWait] {
    guard node.base.holdsLastCopy else { return [] }
    let text =
      "an operator: a member on which `recover-quorum` was run lacks signed writes that are compacted here, so this node stays "
      + "with its own indexers. Keep this store. Once that member's log is indexed here, stop that member, and replace it with "
      + "`registry-admin rotate`"
    return [NodeWait(.parted, text)]
  }

  /// Why the node cannot vote, for its heartbeats; nil if it can.
  func voteObstacle(at now: UInt64) -> VoteObstacle? {
    let reason = reasonNotToVote(at: now)
    let since = voteObstacleTime ?? now
    voteObstacleTime = reason == nil ? nil : since
    return reason.map { VoteObstacle(reason: $0.rawValue, isLasting: now >= since + VoteObstacle.lastingMilliseconds) }
  }

  private func reasonNotToVote(at now: UInt64) -> NodeStatus.Reason? {
    if let notes, let wait = NodeStage.order.waits(notes.read(.order), in: notes.directory).first {
      return wait.knownReason ?? .stage
    }
    if programProblem != nil { return .program }
    if storeProblem(at: now) != nil { return .store }
    if case .interrupted = node.base.obstacle { return .interrupted }
    if node.directory.flatMap(Room.shortage) != nil { return .diskFull }
    // The `peers` stage refreshes the base only on request.
    return notes == nil ? storedReasonNotToVote : try? node.base.reading { storedReasonNotToVote }
  }

  private var storedReasonNotToVote: NodeStatus.Reason? {
    switch node.logState {
    case .unconfirmed: .unconfirmed
    case .recovering: .recovery
    case .frozen: .frozen
    case .refused: .clone
    case .removed: .notAdmitted
    // Nobody counts on the vote of a joining node.
    case .joining: nil
    case .active where node.base.isIndexer && (try? node.base.checkpoint()) != nil: .fastForward
    case .active: node.records.programs(missingIn: node.application.programs?.list).isEmpty ? nil : .missingProgram
    }
  }

  private var programProblem: String? { FailureCode(problem?.code) == .cannotApply ? problem?.description : nil }

  /// Why the node cannot continue, or why the last write failed.
  private func storeProblem(at now: UInt64) -> LiveStatus.StoreProblem? {
    if let displacement { return .init(displacement) }
    if let problem, programProblem == nil, !haveCallsFailed || !canWrite(at: now) { return .init(problem) }
    if let lockedOutTime, now >= lockedOutTime + Self.lockMilliseconds, !isWriteLockFree {
      return .init("another process has been writing to the store for \((now - lockedOutTime) / 1_000) s")
    }
    if case .storeFailed(let reason) = node.base.obstacle { return .init(reason) }
    return nil
  }

  /// How long another process may hold the write lock before that is reported. Calls wait for the lock equally long.
  private static let lockMilliseconds: UInt64 = 10_000

  /// Probes the store with a write, at most once a second. While a load balancer sends no calls, nothing else would
  /// show that the store works again.
  private func canWrite(at now: UInt64) -> Bool {
    if let storeTrial, storeTrial.hasPassed || now < storeTrial.time + 1_000 { return storeTrial.hasPassed }
    guard !node.store.context.isInTransaction else { return false }
    // Write about as many bytes as a put changes, then delete them.
    let values: [[UInt8]?] = [[UInt8](repeating: 0, count: 64 << 10), nil]
    let hasPassed =
      isWriteLockFree && values.allSatisfy { (try? node.viewLog().setUserData("registry/trial", $0)) != nil }
    storeTrial = (now, hasPassed)
    return hasPassed
  }
}
