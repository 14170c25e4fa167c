package import ByteCoding
package import Corestore
import Hypercore
import HypercoreCrypto
package import Replication
import StoreToolKit
package import ToolKit
import Transport
import TransportToolKit

/// One run of `hc-log replicate`: selects the logs and decides when the run has ended. The owner of the connections
/// reports their events. The job belongs to the thread of the connections.
package final class ReplicationJob: @unchecked Sendable {
  package enum End: Sendable {
    /// Both sides have everything that they requested.
    case done
    /// Nothing more arrived before the timeout.
    case timedOut(String)
    /// The last connection ended before the replication was complete.
    case lost(String)
    /// A peer proved two histories, or sent invalid data.
    case bad(String)
    case failed(ToolError)
  }

  package let store: Corestore
  package let replicator: StoreReplicator
  package private(set) var goals: [ReplicationGoal]
  private let isLive: Bool
  /// Whether all logs of the store take part, including those that are made later.
  private let isWhole: Bool
  private let policy: DownloadPolicy
  private let timeoutMilliseconds: UInt64
  /// Whether the run only fetches: it gives the peers nothing, and does not wait for them.
  let isDownload: Bool
  /// Makes a live run a server, which gets the logs that are new in the store from this function. It only warns of a
  /// frozen log and of invalid data, since it has other logs and peers.
  package var newGoals: (() throws -> [ReplicationGoal])?
  private(set) var base: WholeBase?
  private var baseWatch = CopyWatch()
  var onNewGoal: ((ReplicationGoal) -> Void)?
  /// Returns what keeps any further block from being stored, so that waiting is of no use.
  package var obstacle: () -> (any Error)? = { nil }
  /// Called once, when the run has ended.
  package var onEnd: (() -> Void)?
  package private(set) var end: End?

  /// The blocks that were sent and received, available after the run was closed.
  package private(set) var finalTraffic: [Fixed32: LogTraffic] = [:]
  private var remotes: [Fixed32: RemoteLog] = [:]
  /// The contiguous length that a peer was last known to have, by discovery key.
  private var remoteContiguous: [Fixed32: UInt64] = [:]
  /// Logs whose connection ended before the peer had all blocks.
  private var cutOff: Set<Fixed32> = []
  /// Logs that a peer has rejected, or whose length it has told.
  private var answered: Set<Fixed32> = []
  /// The peers that have closed channels, and whether they may have more for this side.
  private var leaving: [Fixed32?: Bool] = [:]
  /// Until when the run waits for the end of such a connection, to dial the peer again.
  private var farewellEnd: UInt64 = 0
  /// When ``newGoals`` may be asked again, and whether the store has changed since the last time.
  private var adoption = (time: UInt64(0), isDue: true)
  package private(set) var connectionCount = 0
  /// The open connections over sockets.
  var connections: [ObjectIdentifier: Connection] = [:]
  private var isAsking = true
  private var isClosed = false
  package var dials = Dials()
  /// Why the last connection ended, while no other one is open.
  private var loss: String?
  private var misconduct = Misconduct()
  private var nextStep: UInt64?
  private var progress: ReplicationProgress

  /// A peer that requests nothing for this time does not want the blocks that it lacks.
  private static let idleMilliseconds: UInt64 = TimeScale.scaled(2_000)
  /// A server that stops closes its channels, and its connections within this time.
  private static let farewellMilliseconds: UInt64 = 3_000
  /// A peer that has fetched blocks of a log, but requests nothing for this time, has all that it wants.
  private static let quietMilliseconds: UInt64 = TimeScale.scaled(8_000)
  /// How often to check whether the run is complete. Less often with many logs, so that the checks do not take all the
  /// time.
  private var stepMilliseconds: UInt64 { max(5, UInt64(goals.count) / 10) }

  /// - Parameter byteCount: the size of a download, for its progress; nil to show the number of blocks.
  package init(
    store: Corestore, goals: [ReplicationGoal], isWhole: Bool, policy: DownloadPolicy, isLive: Bool,
    timeoutMilliseconds: UInt64, now: UInt64, byteCount: UInt64? = nil, isDownload: Bool = false
  ) {
    progress = ReplicationProgress(byteCount: byteCount, now: now)
    self.store = store
    self.goals = goals
    self.isWhole = isWhole
    self.policy = policy
    self.isLive = isLive
    self.isDownload = isDownload
    self.timeoutMilliseconds = timeoutMilliseconds
    var settings = StoreReplicationSettings()
    (settings.core.asksForSections, settings.core.uploads) = (true, !isDownload)
    // The peer must not run out of requests while this side stores what several large reads have brought.
    if !isLive { (settings.core.maximumBytesInFlight, settings.core.gatheringMilliseconds) = (16 << 20, 50) }
    replicator = StoreReplicator(store: store, settings: settings)
    if !isWhole {
      let keys = Set(goals.map { $0.log.discoveryKey })
      replicator.admits = { _, key in keys.contains(key) }
    }
    for goal in goals { replicator.activate(goal.log, policy: goal.policy) }
    replicator.onPeer = { [unowned self] in peerChanged($0, $1, $2) }
  }

  // MARK: Events

  var isOver: Bool { end != nil || isClosed }

  func isStalled(at now: UInt64) -> Bool { progress.isStalled(at: now) }

  package func connected(at now: UInt64) { connected(to: nil, at: now) }

  func connected(to dialled: PeerAddress?, at now: UInt64) {
    if dialled.flatMap({ dials[$0] })?.isFirst ?? true { progress.lastGain = now }
    if let dialled { dials.connected(dialled, at: now) }
    connectionCount += 1
    loss = nil
    progress.lastChange = now
    look(at: now)
  }

  func lost(_ key: Fixed32?, dialled: PeerAddress?, _ reason: TransportError, at now: UInt64) {
    guard !isOver else { return }
    if leaving.removeValue(forKey: key) == false { dials.giveUp(key) }
    if let dialled { dials.lost(dialled, reason, lastGain: progress.lastGain, at: now) }
    if leaving.isEmpty { farewellEnd = 0 }
    disconnected("\(reason)", at: now)
  }

  package func disconnected(_ reason: String, at now: UInt64) {
    guard !isOver, !isLive else { return }
    let status = replicator.coreReplicators.map(\.status)
    if let problem = misconduct.problem(in: status, at: now) { return finish(.bad(problem)) }
    guard replicator.streams.isEmpty else { return look(at: now) }
    loss = reason
    if dials.addresses.isEmpty { finish(afterLoss: reason) } else { look(at: now) }
  }

  private func finish(afterLoss reason: String) {
    if let failure = dials.failure, isLacking { return finish(.failed(ToolError(failure))) }
    finish(connectionCount > 0 && (hasAll || !isAsking) && cutOff.isEmpty ? .done : .lost(reason))
  }

  /// Whether a peer that comes back could change the result.
  private var isLacking: Bool {
    if connectionCount == 0 || loss != nil && !cutOff.isEmpty { return true }
    return isAsking && !(hasAll && goals.allSatisfy { answered.contains($0.log.discoveryKey) })
  }

  private var need: Dials.Need {
    guard hasAll, goals.allSatisfy({ !$0.isNeeded || remote($0).isKnown }) else { return .blocks }
    return if case .ranges = policy { .nothing } else { .newerHead }
  }

  /// Whether this store has everything that was requested, as far as it is known.
  private var hasAll: Bool {
    goals.filter(\.isNeeded).allSatisfy { goal in
      let remote = remote(goal)
      return goal.isEmptied(remote) || (try? goal.shortfall(remote) == nil) ?? false
    }
  }

  package func remote(_ goal: ReplicationGoal) -> RemoteLog { remotes[goal.log.discoveryKey] ?? RemoteLog() }

  /// A peer began or ended the replication of a log.
  private func peerChanged(_ stream: ReplicationStream, _ core: CoreReplicator, _ change: CorePeerChange) {
    let (peer, key) = (stream.remotePublicKey, core.log.discoveryKey)
    switch change {
    case .opened:
      dials.answered(peer, .sharing)
      cutOff.remove(key)
    case .rejected:
      guard !stream.isClosed else { return }
      dials.answered(peer, .lacking)
      answered.insert(key)
    case .closed(let length):
      let hasMore = stream.isClosed || isDownload || length > core.log.contiguousLength
      if !isLive { leaving[peer] = hasMore || leaving[peer] == true }
      // A peer that closes the channel of a log has all that it wants, unless the whole connection has ended.
      guard !stream.isClosed else { return channelCut(core, length: length) }
      answered.insert(key)
      if hasMore, !dials.addresses.isEmpty { farewellEnd = TransportLoop.now + Self.farewellMilliseconds }
    }
  }

  private func channelCut(_ core: CoreReplicator, length: UInt64) {
    // The peer may have reported its length and left before the next check.
    note(core.status)
    if isDownload || remotes[core.log.discoveryKey]?.hasEmptied(core.log) == true { return }
    if max(length, remoteContiguous[core.log.discoveryKey] ?? 0) < core.log.contiguousLength {
      cutOff.insert(core.log.discoveryKey)
    }
  }

  /// Data was read or written: check soon whether the run is complete.
  package func look(at now: UInt64) {
    guard end == nil else { return }
    let time = now + stepMilliseconds
    nextStep = min(nextStep ?? time, time)
  }

  /// The blocks of a read are stored. A peer that is not live leaves when it has nothing more to send, so it must hear at once
  /// of the logs that they name.
  package func readCompleted(at now: UInt64) {
    if !isLive { followBase() }
    look(at: now)
  }

  /// Adds the logs of a base, now and as they become known.
  package func keep(_ base: WholeBase) throws {
    self.base = base
    base.join(replicator)
    try take(base.update())
  }

  private func followBase() {
    guard let base, !isOver else { return }
    do { try take(base.update()) } catch { finish(.failed(Self.toolError(error))) }
  }

  /// Adds goals, or replaces those for the same logs.
  private func take(_ new: [ReplicationGoal]) {
    guard !new.isEmpty else { return }
    let positions = Dictionary(goals.enumerated().map { ($1.log.key, $0) }) { first, _ in first }
    for goal in new {
      guard let index = positions[goal.log.key] else {
        isAsking = true
        adopt(goal)
        continue
      }
      if exchange(&goals[index], with: goal).policy != goal.policy {
        replicator.activate(goal.log, policy: goal.policy)
      }
    }
    replicator.flush()
  }

  /// Another process may have committed changes.
  package func storeChanged(at now: UInt64) {
    guard end == nil else { return }
    adoption.isDue = true
    if let newGoals { adopt(from: newGoals, at: now) }
    do {
      if isWhole { try adoptNewLogs() }
      try replicator.logsChanged()
    } catch {
      finish(.failed(Self.toolError(error)))
    }
    look(at: now)
  }

  private func adoptNewLogs() throws {
    let known = Set(goals.map { $0.log.discoveryKey })
    let new = try store.list().filter { !known.contains($0) }
    guard !new.isEmpty else { return }
    let names = try LogNames(store)
    for key in new {
      guard let log = try store.log(discoveryKey: key) else { continue }
      adopt(
        ReplicationGoal(log, text: names[log.key] ?? KeyIdentifier.encode(log.key), isExplicit: false, policy: policy))
    }
  }

  private func adopt(_ goal: ReplicationGoal) {
    goals.append(goal)
    replicator.activate(goal.log, policy: goal.policy)
    onNewGoal?(goal)
  }

  /// Looking for new logs reads many, so it gets at most a hundredth of the time.
  private func adopt(from newGoals: () throws -> [ReplicationGoal], at now: UInt64) {
    guard adoption.isDue else { return }
    guard now >= adoption.time else { return look(at: adoption.time) }
    let start = TransportLoop.now
    do { try newGoals().forEach(adopt) } catch { finish(.failed(Self.toolError(error))) }
    adoption = (now + min(100 * (TransportLoop.now - start), 10_000), false)
    replicator.flush()
  }

  private func finish(_ end: End) {
    guard self.end == nil else { return }
    self.end = end
    nextStep = nil
    onEnd?()
  }

  // MARK: Time

  package var nextDeadline: UInt64? {
    guard end == nil else { return nil }
    // Attempts to connect have their own timeout.
    let patience = isLive || !dials.pending.isEmpty ? nil : progress.lastGain + timeoutMilliseconds
    return [nextStep, patience].compactMap { $0 }.min()
  }

  package func expire(at now: UInt64) {
    guard let deadline = nextDeadline, deadline <= now else { return }
    step(at: now)
  }

  private func step(at now: UInt64) {
    guard end == nil else { return }
    nextStep = nil
    if let error = obstacle() { return finish(.failed(Self.toolError(error))) }
    followBase()
    guard end == nil else { return }
    let status = replicator.coreReplicators.map(\.status)
    status.forEach(note)
    progress.update(replicator, status, gains: gains(status), remark: dials.remark, at: now)
    if let newGoals {
      misconduct.tell(of: status, goals)
      return adopt(from: newGoals, at: now)
    }
    if let base, isLive {
      misconduct.tell(of: status, goals)
      do { if base.lookUp(at: now) { try baseWatch.check(self) } } catch { finish(.failed(Self.toolError(error))) }
      return look(at: base.nextLookup)
    }
    if let problem = misconduct.problem(in: status, at: now) { return finish(.bad(problem)) }
    if misconduct.isSuspected { return look(at: now + 45) }
    guard !isLive else { return }
    // A terminal is to show what the run waits for, even when nothing arrives.
    look(at: now + 250)
    if dials.isAwaited(for: need, at: now) { return }
    if dials.missed != nil || now < farewellEnd, isLacking { return checkTime(status, at: now) }
    if let loss { return finish(afterLoss: loss) }
    if connectionCount == 0, let failure = dials.lastError { return finish(.failed(ToolError(failure))) }
    let silent = replicator.streams.filter(\.isAwaitingPeers)
    if connectionCount > 0, isSettled, silent.allSatisfy({ givesUp(on: $0, at: now) }) {
      if isAsking { stopAsking(without: silent) }
      if isDownload || replicator.streams.allSatisfy({ $0.isAwaitingPeers || isSatisfied($0, at: now) }) {
        return finish(.done)
      }
      look(at: now + 45)
    }
    checkTime(status, at: now)
  }

  private func gains(_ status: [CoreReplicationStatus]) -> [UInt64] {
    let blockCount = replicator.traffic.values.reduce(0) {
      $0 + $1.blocksDownloaded + (isDownload ? 0 : $1.blocksUploaded)
    }
    let theirs = isDownload ? 0 : remoteContiguous.values.reduce(0, &+)
    return [blockCount, theirs, UInt64(answered.count)] + status.flatMap { [$0.length, $0.contiguousLength, $0.fork] }
  }

  private func isTimeOver(at now: UInt64) -> Bool { now >= progress.lastGain + timeoutMilliseconds }

  private func checkTime(_ status: [CoreReplicationStatus], at now: UInt64) {
    guard isTimeOver(at: now) else { return }
    if connectionCount == 0, let failure = dials.failure { return finish(.failed(ToolError(failure))) }
    let waits = status.flatMap(\.waits).first?.description
    let silent = replicator.streams.first(where: \.isAwaitingPeers)
    let name = silent?.remotePublicKey.map { KeyIdentifier.encode($0) + " " } ?? ""
    let cause = connectionCount == 0 ? "no peer connected" : waits ?? "the peer \(name)stopped responding"
    finish(.timedOut(dials.story(since: progress.lastGain) ?? cause))
  }

  /// Whether the run may end without a connected peer that does not answer, since others have.
  private func givesUp(on stream: ReplicationStream, at now: UInt64) -> Bool {
    guard replicator.streams.contains(where: { !$0.isAwaitingPeers }) else { return false }
    guard dials.isOptional(stream.remotePublicKey) else { return isDownload && isTimeOver(at: now) }
    return !isAsking || isTimeOver(at: now)
      || now - min(now, progress.lastChange) >= dials.patienceMilliseconds(for: need)
  }

  /// Records the lengths of the peers' logs while they are connected.
  package func noteLengths() {
    for core in replicator.coreReplicators { note(core.status) }
  }

  private func note(_ status: CoreReplicationStatus) {
    let key = discoveryKey(of: status.key)
    remotes[key, default: RemoteLog()].note(status)
    if status.peers.contains(where: \.hasSynced) { answered.insert(key) }
    for peer in status.peers { remoteContiguous[key, default: 0].raise(to: peer.contiguousLength) }
  }

  /// Whether the peers that have answered can provide nothing more.
  private var isSettled: Bool {
    goals.allSatisfy { goal in
      guard let core = replicator.core(goal.log.discoveryKey) else { return true }
      return core.status.waits.allSatisfy { wait in
        switch wait {
        case .peer, .holder, .frozen: true
        case .channel, .sync, .upgrade, .upgradeOffer, .blocks, .reorg, .seek, .store: false
        }
      }
    }
  }

  /// Tells the peers that this side requests nothing more. They close the channels when they need nothing either.
  private func stopAsking(without silent: [ReplicationStream]) {
    isAsking = false
    for stream in silent { dials.giveUp(stream.remotePublicKey) }
    let keys = silent.compactMap(\.remotePublicKey) + dials.pending.map(\.address.publicKey)
    if let first = keys.min(), need != .nothing {
      let others = keys.count > 1 ? " and \(keys.count - 1) more" : ""
      Messages.warning(
        "the peer \(KeyIdentifier.encode(first))\(others) did not answer in time, and may have newer data")
    }
    for goal in goals { replicator.core(goal.log.discoveryKey)?.isDownloading = false }
    replicator.flush()
  }

  /// Whether the peer has everything that it wants.
  private func isSatisfied(_ stream: ReplicationStream, at now: UInt64) -> Bool {
    if stream.coreCount == 0 { return true }
    var hasFetched = false
    var isComplete = true
    for core in replicator.coreReplicators {
      guard let number = stream.peer(of: core)?.number,
        let peer = core.status.peers.first(where: { $0.number == number })
      else { continue }
      // A peer cannot follow a truncation to nothing. It must follow any other one before it can have all blocks.
      let follows = peer.fork >= core.log.fork || core.log.length == 0
      if peer.isOpen && follows && peer.length >= core.log.length
        && peer.contiguousLength >= core.log.contiguousLength
      {
        continue
      }
      isComplete = false
      if peer.blocksUploaded > 0 { hasFetched = true }
    }
    return isComplete || now >= progress.lastChange + (hasFetched ? Self.quietMilliseconds : Self.idleMilliseconds)
  }

  /// Ends the replication. The counts stay available.
  package func close() {
    isClosed = true
    noteLengths()
    for stream in replicator.streams { stream.closed() }
    finalTraffic = replicator.traffic
    replicator.close()
  }

  package static func toolError(_ error: any Error) -> ToolError {
    (error as? any ToolErrorConvertible)?.toolError ?? ToolError(.integrity, "\(error)")
  }
}

extension UInt64 {
  fileprivate mutating func raise(to other: UInt64) { self = Swift.max(self, other) }
}
