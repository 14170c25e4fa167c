import Autobase
import ByteCoding
import Corestore
import Hypercore
import HypercoreCrypto
import Registry
import Replication

/// The part of a node that talks to peers: it replicates the logs that ``ReplicationDemand`` names on all connections, announces
/// writers with new entries, and listens for such announcements. It stores blocks, but orders nothing.
final class PeerPart {
  var onEvent: (NodeEvent) -> Void = { _ in }
  var onFailure: (any Error) -> Void = { _ in }
  /// Called when blocks have arrived, or the ``ReplicationState`` may have changed.
  var onChange: () -> Void = {}
  var onRejection: (Fixed32) -> Void = { _ in }

  let cards: HeartbeatService
  let copies: ReplicaManager
  let history: HistoryFetch
  var scrub = ScrubReport()
  private(set) var wanted: [WantedCore] = []
  private(set) var fetching: Set<FetchedBlock> = []

  private let node: RegistryNode
  private let replicator: StoreReplicator
  private let sharing: SharingPolicy
  private let sharedLogs: SharedLogs
  private let topic: WakeupTopic
  private var foreignPeers = ForeignPeers()
  private var downloads = DownloadClock()
  /// The connections on which logs of writers are replicated, with the keys of their peers.
  private var nodes: [ObjectIdentifier: Fixed32?] = [:]
  private var served = ReplicationDemand()
  /// Logs that peers were refused. Each is reported once.
  private var refused: Set<Fixed32> = []
  /// The latest announcements of writers, in the order of their keys.
  private var hints: [Autobase.Hint] = []
  private var announcementCount: UInt64 = 0
  private var hasFirstBlock = false
  /// Whether a card or a log has been added since the cards were stored. A card needs its log, and either may come first.
  private var hasCardsToStore = false

  /// The most announcements to keep: as many as the logs that a base opens for them.
  private static let maximumHintCount = 4_096

  init(_ node: RegistryNode, replicator: StoreReplicator, cards: HeartbeatService, settings: NodeDriver.Settings) {
    self.node = node
    self.replicator = replicator
    self.cards = cards
    sharing = SharingPolicy(node, sharesDrives: settings.sharesDrives, settings.copies)
    sharedLogs = settings.sharedLogs
    copies = ReplicaManager(sharing, replicator, cards)
    history = HistoryFetch(node, replicator)
    topic = WakeupTopic(secret: node.base.key)
  }

  func start() {
    history.isWanted = { [unowned self] key in wanted.contains { $0.key == key && $0.isActive } }
    replicator.admits = { [unowned self] in admits($1, on: $0) }
    replicator.offers = { [unowned self] in copies.logs.offers($0, on: $1) }
    replicator.onStream = { [weak self] stream in
      self?.foreignPeers.forget(stream)
      guard stream.isClosed else { return }
      self?.copies.closed(stream)
      self?.nodes[ObjectIdentifier(stream)] = nil
    }
    replicator.onPeer = { [unowned self] stream, core, change in
      if change == .rejected, foreignPeers.rejected(on: stream), let key = stream.remotePublicKey { onRejection(key) }
      guard change == .opened else { return }
      foreignPeers.opened(on: stream)
      let role = wanted.first { $0.key == core.log.key }?.role
      guard role != nil || isOfRegistry(core.log) else {
        return copies.heard(of: core.log.discoveryKey, on: stream, isStored: true)
      }
      if role == .writer, nodes.updateValue(stream.remotePublicKey, forKey: ObjectIdentifier(stream)) == nil {
        history.hasNews = true
      }
      if role == .writer, copies.logs.markAsNode(at: stream) { copies.membersChanged() }
      // A new peer may know of a longer log, which shows how far behind this node is.
      onChange()
    }
    introduceCards()
    cards.exchange.onCompany = { [weak self] in self?.onChange() }
    cards.exchange.onStatement = { [weak self] in
      self?.introduceCards()
      self?.hasCardsToStore = true
      self?.onChange()
    }
    cards.exchange.makeAnswer = { [unowned node] in node.answer(to: $0) }
    cards.exchange.makeOffer = { [unowned self] in
      do { return try node.base.reading(node.base.offer) } catch {
        if !(error is LogError) { onFailure(error) }
        return nil
      }
    }
    topic.onLookup = { [unowned self] peer, _ in announce(to: peer) }
    topic.onPeer = { [unowned self] peer, change in if change == .active { announce(to: peer) } }
    topic.onAnnounce = { [unowned self] _, hints in hear(hints) }
    replicator.add(topic)
  }

  /// Reports new cards, so that the next message about a node shows its name.
  private func introduceCards() { for card in cards.exchange.introduce() { onEvent(.introduced(card)) } }

  // MARK: For the OrderPart

  /// The current state of replication, for the ``OrderPart``.
  ///
  /// - Parameter withOwnLog: whether to include how much of the node's own log the peers have.
  func peerState(withOwnLog: Bool) -> ReplicationState {
    var peerState = ReplicationState(
      hints: hints, announcementCount: announcementCount, company: cards.exchange.company)
    peerState.signatures = cards.exchange.signatures
    peerState.voteRequestCount = cards.exchange.voteRequestCount
    peerState.company.hasPlainPeer = nodes.values.contains { !cards.exchange.makesOffers($0) }
    if let key = key(ofView: "_system"), let length = replicator.core(discoveryKey(of: key))?.claimedLength {
      peerState.system = Checkout(key: key, length: length)
    }
    if withOwnLog, let key = node.localKey, let core = replicator.core(discoveryKey(of: key)) {
      let (peers, ownLength) = (core.status.peers.filter(\.isOpen), core.log.length)
      func holders(ofMoreThan length: UInt64) -> [Fixed32] {
        let numbers = peers.filter { $0.length > length }.map(\.number)
        return replicator.streams.filter { ($0.peer(of: core)?.number).map(numbers.contains) == true }
          .compactMap(\.remotePublicKey)
      }
      peerState.ownLog = peers.map { .init(length: $0.length, isSynced: $0.hasSynced) }
      (peerState.ownLogHolders, peerState.longerOwnLogHolders) = (
        holders(ofMoreThan: 0), holders(ofMoreThan: ownLength)
      )
    }
    return peerState
  }

  /// Whether a quorum read can succeed. Nodes that send cards answer such reads. An indexer without a card is assumed to
  /// answer, as its card may be on the way, unless a node that sends no cards is connected.
  func prospect(at now: UInt64) -> QuorumRead.Prospect {
    // A node that has nothing yet takes the founder for the only indexer, and one that catches up may be unable to read
    // the indexers.
    guard node.base.info.members > 0, let indexers = try? node.base.reading({ node.base.activeIndexers }),
      !indexers.isEmpty
    else { return .good }
    let exchange = cards.exchange
    // Only nodes subscribe to announcements. The workshop's nodes do not, so `hasPlainSource` looks for them.
    let hasPlainNode = topic.peers.count(where: \.isOpen) > exchange.peerCount
    let unknown = indexers.filter { $0 != node.localKey && exchange.table[$0] == nil }
    let connected = unknown.filter { hasPlainNode || hasPlainSource(of: $0) }
    // A vote may have been relayed by another node. It proves nothing once this node has lost all peers with cards.
    let voting = exchange.listeningSince == nil ? [] : unknown.filter { cards.isUp($0, at: now) }
    func canAnswer(_ key: Fixed32) -> Bool {
      key == node.localKey || exchange.table[key] != nil || connected.isEmpty
    }
    let up = indexers.filter { key in
      key == node.localKey || connected.contains(key) || voting.contains(key)
        || exchange.presence(of: key, now: now) == .up
    }
    // Only a node that hears of a majority may fall back on its own state. Any other node keeps asking.
    let half = indexers.count / 2
    guard up.count > half, up.count(where: { canAnswer($0) && !voting.contains($0) }) <= half else { return .good }
    return indexers.count(where: canAnswer) > half ? .poor : .hopeless
  }

  /// See ``QuorumRead/isLost``. An indexer that has never sent a card is not known to be out of reach.
  func lacksMajority(at now: UInt64) -> Bool {
    let (indexers, exchange) = (node.base.info.indexers.map(\.key), cards.exchange)
    let absentCount = indexers.count { key in
      key != node.localKey && exchange.table[key] != nil
        && (exchange.listeningSince == nil || exchange.presence(of: key, now: now) == .silent)
    }
    return absentCount > 0 && indexers.count - absentCount <= indexers.count / 2
  }

  /// Whether a peer that sends no cards is a source of a writer's log.
  private func hasPlainSource(of writer: Fixed32) -> Bool {
    plainHolders(of: writer).contains(where: \.isSource)
  }

  /// Forgets the announcements, which the base has processed.
  func dropHints() { hints = [] }

  func key(ofView name: String) -> Fixed32? { wanted.first { $0.role == .view(name) }?.key }

  /// Asks peers for what is needed, and tells them about new blocks.
  ///
  /// - Returns: false when another process was writing to the store, so that the caller tries again soon.
  func serve(_ demand: ReplicationDemand) throws -> Bool {
    let isDone = replicate(addingFirstBlock(to: demand.cores).preferring(scrub.wanted))
    // Commands and stages look up in the store which operations a new member knows.
    if hasCardsToStore { hasCardsToStore = !cards.keep() }
    fetch(demand.blocks)
    let before = exchange(&served, with: demand)
    if demand.lookupCount != before.lookupCount { topic.lookup() }
    if (demand.lookupCount, demand.changeCount) != (before.lookupCount, before.changeCount) { history.hasNews = true }
    // Nodes of other programs open the log of a new writer only after it is offered to them.
    defer { if demand.changeCount != before.changeCount { replicator.offerAgain() } }
    try replicator.logsChanged()
    if demand.signatures != before.signatures, !demand.signatures.isEmpty { cards.exchange.tell(demand.signatures) }
    return isDone && !hasCardsToStore
  }

  // MARK: Logs

  /// Adds the founder's first block to the wanted logs, since a new JavaScript node starts from it. A fast-forward
  /// skips that block, or the founder's whole log.
  private func addingFirstBlock(to cores: [WantedCore]) -> [WantedCore] {
    // A node that has no state yet would apply the block, and take the founder for the only member.
    guard !hasFirstBlock, (try? node.base.reading { node.base.info.members > 0 }) == true else { return cores }
    let key = node.base.key
    let known = replicator.core(discoveryKey(of: key))?.log
    let log = known ?? (try? node.store.get(key: key, isReadOnly: true))
    defer { if known == nil { log?.close() } }
    hasFirstBlock = log?.contiguousLength ?? 0 > 0
    if hasFirstBlock { return cores }
    switch cores.first(where: { $0.key == key })?.download {
    case nil: return cores + [WantedCore(key: key, role: .writer, download: .head(blocks: [0..<1]), isActive: true)]
    case .head?: return cores.preferring([key: [0..<1]])
    // The log is paused during a fast-forward, or is downloaded in full anyway.
    case .nothing?, .everything?: return cores
    }
  }

  /// Starts and stops the replication of logs.
  private func replicate(_ cores: [WantedCore]) -> Bool {
    guard cores != wanted else { return true }
    var active: Set<Fixed32> = []
    var (isComplete, isPostponed) = (true, false)
    for core in cores where core.isActive {
      active.insert(core.key)
      do { try replicate(core) } catch let error as StoreError where error.category == .temporary {
        (isComplete, isPostponed) = (false, true)
      } catch {
        isComplete = false
        onFailure(error)
      }
    }
    for core in wanted where core.isActive && !active.contains(core.key) {
      replicator.deactivate(discoveryKey(of: core.key))
    }
    // Leave out logs that could not be opened, so that the next change tries them again.
    wanted = isComplete ? cores : cores.filter { replicator.isActive(discoveryKey(of: $0.key)) }
    replicator.flush()
    (hasCardsToStore, history.hasNews) = (true, true)
    return !isPostponed
  }

  private func replicate(_ core: WantedCore) throws {
    // Peers ask in return for a log that this node only inspected for a fast-forward. Do not report that refusal.
    if core.role == .fastForward { refused.insert(core.key) }
    let known = replicator.core(discoveryKey(of: core.key))
    let log = try known?.log ?? node.store.get(key: core.key)
    let replication = replicator.activate(log, policy: core.download.policy)
    if replication.onChange == nil {
      replication.respectsCut = true
      replication.onChange = { [unowned self] in onChange() }
    }
  }

  /// Requests blocks of views before all other blocks.
  private func fetch(_ blocks: [FetchedBlock]) {
    // Stop waiting for blocks that are no longer wanted: after a compaction, perhaps no peer has them.
    if !fetching.isEmpty { fetching.formIntersection(blocks) }
    for block in blocks {
      guard let core = replicator.core(discoveryKey(of: block.core)), (try? core.log.has(block.index)) == false,
        fetching.insert(block).inserted
      else { continue }
      core.get(block.index) { [unowned self] _ in
        fetching.remove(block)
        onChange()
      }
      replicator.touch(core.log.discoveryKey)
    }
    replicator.flush()
  }

  /// Whether a peer may read a stored log: it belongs to the registry, or the settings share it.
  private func admits(_ discoveryKey: Fixed32, on stream: ReplicationStream) -> Bool {
    let log = try? node.store.get(discoveryKey: discoveryKey, isReadOnly: true)
    defer { log?.close() }
    if let log, isOfRegistry(log) { return true }
    copies.heard(of: discoveryKey, on: stream, isStored: log?.length ?? 0 > 0)
    if sharedLogs.contains(discoveryKey) || copies.shares(discoveryKey, on: stream) { return true }
    guard let log else { return false }
    if sharing.sharesAsDrive(log) { return true }
    if refused.insert(log.key).inserted { onEvent(.refusedLog(log.key)) }
    return false
  }

  private func isOfRegistry(_ log: Hypercore) -> Bool {
    sharing.isOfRegistry(log) || wanted.contains { $0.key == log.key }
  }

  // MARK: Announcements

  private func announce(to peer: WakeupPeer) {
    let base = node.base
    let writers = (try? base.reading { base.announcement }) ?? []
    peer.announce(writers)
  }

  private func hear(_ announced: [Checkout]) {
    do {
      let known = try announced.filter { try sharing.isOfMember($0.key) }
      guard !known.isEmpty else { return }
      var heard = Dictionary(uniqueKeysWithValues: hints.map { ($0.key, $0) })
      if heard.count >= Self.maximumHintCount { heard = [:] }
      for hint in known where heard[hint.key] == nil || hint.length > heard[hint.key]?.length ?? 0 {
        heard[hint.key] = Autobase.Hint(key: hint.key, length: hint.length)
      }
      hints = heard.values.sorted { $0.key < $1.key }
      announcementCount += 1
      onChange()
    } catch {
      onFailure(error)
    }
  }

  // MARK: Status

  /// Looks how far the downloads have come.
  func noteDownloads(at now: UInt64) {
    var starts: [Fixed32: UInt64] = [:]
    for log in wanted
    where log.isActive && log.download != .nothing && log.key != node.localKey && !replicator.streams.isEmpty {
      guard let core = replicator.core(discoveryKey(of: log.key)) else { continue }
      let end = log.role == .writer ? core.claimedLength ?? core.log.length : core.log.length
      guard case let whole = core.log.wholeLength, whole < end else { continue }
      let start = max(whole, log.role == .writer ? appliedLength(of: log.key) : 0)
      if start < end { starts[log.key] = start }
    }
    downloads.note(starts, at: now)
  }

  /// After a fast-forward or a compaction, the entries that are applied already may be missing.
  private func appliedLength(of writer: Fixed32) -> UInt64 {
    (try? node.base.reading { try node.base.member(writer) })?.length ?? 0
  }

  func status(at now: UInt64) -> LiveStatus {
    let roles = Dictionary(wanted.map { ($0.key, $0.role) }) { first, _ in first }
    var live = LiveStatus()
    live.logs = replicator.coreReplicators.map { core in
      let key = core.log.key
      let role =
        switch roles[key] {
        case .writer?: key == node.localKey ? "local" : "writer"
        case .view(let name)?: name
        case .fastForward?: "fast-forward"
        case nil: nil as String?
        }
      var log = NodeStatus.Log(core, role: role, isOfRegistry: isOfRegistry(core.log))
      log.standstill = downloads.standstill(of: key, at: now)
      return log
    }
    let skews = node.localKey.map(cards.clocks(at: now).skews) ?? [:]
    live.nodes = cards.nodes(at: now).map { member in
      var member = member
      member.clockSkew = skews[member.key]
      return member
    }
    (live.addresses, live.closedDoors) = (cards.exchange.contact.addresses, cards.exchange.closedDoors)
    live.isolations = cards.exchange.isolationWaits
    (live.copies, live.scrub) = (copies.status(at: now), scrub)
    live.lastReplicas = copies.lastReplicas(at: now)
    for core in replicator.coreReplicators where roles[core.log.key] == .writer {
      let applied = appliedLength(of: core.log.key)
      if (try? core.hasAllOfPeers(from: applied)) == true { live.exhaustedLogs[core.log.key] = core.log.length }
    }
    live.replicatingCount = replicator.streams.count { stream in
      replicator.coreReplicators.contains { stream.peer(of: $0)?.isOpen == true }
    }
    return live
  }

  /// The server keys of the peers that send no cards, and replicate the log of a writer that sends none.
  var plainPeers: [Fixed32] {
    let cores = wanted.filter { $0.role == .writer && $0.key != node.localKey && cards.exchange.table[$0.key] == nil }
      .compactMap { replicator.core(discoveryKey(of: $0.key)) }
    let streams = replicator.streams.filter { stream in cores.contains { stream.peer(of: $0)?.isOpen == true } }
    return Set(streams.compactMap(\.remotePublicKey)).filter { !cards.exchange.isOpen(with: $0) }.sorted(by: <)
  }

  /// The peers that send no cards, and replicate the log of a writer.
  func plainHolders(of writer: Fixed32) -> [LogHolder] {
    guard let core = replicator.core(discoveryKey(of: writer)), case let status = core.status else { return [] }
    return replicator.streams.compactMap { stream in
      guard let server = stream.remotePublicKey, !cards.exchange.isOpen(with: server),
        let peer = status.peers.first(where: { $0.isOpen && $0.number == stream.peer(of: core)?.number })
      else { return nil }
      return LogHolder(
        server: server, hasAll: peer.length >= max(1, status.length), sentCount: peer.blocksDownloaded,
        fetchedCount: peer.blocksUploaded)
    }
  }

  /// Whether the peer with this server key is connected, and shows no sign of belonging to the registry.
  func isForeign(_ server: Fixed32) -> Bool {
    !cards.exchange.isOpen(with: server)
      && replicator.streams.contains { $0.remotePublicKey == server && foreignPeers.contains($0) }
  }
}

extension WantedCore.Download {
  fileprivate var policy: DownloadPolicy {
    switch self {
    case .nothing: .none
    case .head(let blocks): blocks.isEmpty ? .head : .ranges(blocks)
    case .everything: .everything
    }
  }
}
