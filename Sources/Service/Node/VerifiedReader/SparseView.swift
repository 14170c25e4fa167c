import Autobase
package import CompactEncoding
import Corestore
package import Hyperbee
package import Hypercore
import ProtomuxRPC
import Registry
import RegistryClient
import RegistryNode
import Replication
import Transport

/// A view that is read from other nodes. Its head is fetched when it is opened, and the blocks of a read together, when
/// the read begins. Each block is checked against that head.
///
/// Reads block the calling thread until the connections' event loop has fetched the data.
package final class SparseView: @unchecked Sendable {
  package let key: Fixed32
  /// Set if no peer confirms that the view is current: the view's manifest, and which view keys the peers name instead.
  package private(set) var doubt: (manifest: Manifest, hints: [String])?
  /// Whether a read fails soon if no peer has a block. The caller then asks anew, since a compaction may have deleted that block.
  package var failsSoon = false
  private let connections: ConnectionPool
  private let environment: any ReaderEnvironment
  private let provers: Provers
  private var hasHead = false
  /// The peers that were last asked for the view.
  private var peers: [PeerAddress] = []

  // The following properties are used only in closures that `connections` runs on its loop.
  private let store: StoreReplicator
  private let core: CoreReplicator
  /// The last connection whose peer had the view.
  private var line: NodeConnection?
  /// A B-tree over the stored blocks alone, to find out which blocks a read lacks.
  private lazy var stored = Hyperbee(core.log)
  /// The blocks that came from ``Provers``, which the traffic counters of ``core`` do not include.
  private var excerpted = (blockCount: UInt64(0), byteCount: UInt64(0))

  /// - Parameter directory: the store that keeps the fetched blocks; nil to keep them only in memory.
  init(
    _ key: Fixed32, over connections: ConnectionPool, directory: String?, _ environment: any ReaderEnvironment
  ) throws {
    (self.key, self.connections, self.environment) = (key, connections, environment)
    provers = Provers(connections)
    (store, core) = try connections.perform {
      var settings = StoreReplicationSettings()
      (settings.opensStoredLogs, settings.core.uploads) = (false, false)
      let logs = try directory.map { try Corestore(directory: $0) } ?? Corestore.inMemory()
      let store = StoreReplicator(store: logs, settings: settings)
      return (store, store.activate(try logs.get(key: key), policy: .head))
    }
  }

  /// Connects to the peers and checks the view; see ``RemoteNodes/view(_:at:mayHaveEnded:)``. Only the first call
  /// fetches the head, which replication then keeps up to date.
  func open(at peers: [PeerAddress], mayHaveEnded: Bool, announcers: (Fixed32) throws -> [PeerAddress]) throws {
    let answers = try peers.isEmpty ? search(announcers) : survey(peers)
    guard answers.contains(where: { $0.holding != .lacks }) else { throw missingViewError(answers) }
    if !hasHead { try fetch(nil) { [core] done in core.update { _ in done() } } }
    let length = log().length
    guard length > 0 else { throw missingViewError(answers) }
    if !mayHaveEnded { try requireCurrent(answers, length) }
    if !exchange(&hasHead, with: true) { environment.report(.opened(length: length)) }
  }

  private func missingViewError(_ answers: [PeerAnswer]) -> any Error {
    let answers = withStatus(answers)
    for answer in answers { if let refusal = answer.refusal { return refusal } }
    return ReadFailure.noBlocks(key, claims: answers.compactMap { $0.hint(key) })
  }

  /// Throws if the view was replaced, or is shorter than in an earlier read. Sets ``doubt`` if it may have been
  /// replaced.
  private func requireCurrent(_ answers: [PeerAnswer], _ length: UInt64) throws {
    guard let manifest = manifest(), ViewIdentity.isOfView(manifest) else { return }
    let seen = try environment.seenState(of: key)
    func leave(for successor: Fixed32, teller: String?) throws {
      try connections.perform { [core] in try core.log.setUserData(ReplacedView.successorKey, successor.bytes) }
      throw ReplacedView(key: key, successor: successor, teller: teller, manifest: manifest)
    }
    if let seen, seen.view != key { try leave(for: seen.view, teller: nil) }
    let answers = withStatus(answers)
    for answer in answers { try answer.successor(of: manifest).map { try leave(for: $0, teller: "\(answer.peer)") } }
    if let seen, !hasGrown(to: seen.length, within: 2_000) {
      throw ReadFailure.olderView(key, length: length, seen: seen.length)
    }
    if length > seen?.length ?? 0 { environment.remember(SeenState(view: key, length: length), of: key) }
    doubt = answers.contains { $0.confirms(key) } ? nil : (manifest, answers.compactMap { $0.hint(key) })
  }

  /// Waits until a peer has sent a head of at least this length.
  package func hasGrown(to goal: UInt64, within milliseconds: UInt64) -> Bool {
    connections.wait(within: milliseconds) { [core] in core.log.length < goal ? nil : true } ?? false
  }

  func awaitLength(_ goal: UInt64) throws {
    if !hasGrown(to: goal, within: connections.timeoutMilliseconds) { throw lateness(of: nil) }
  }

  func close() { connections.perform { [self] in connections.leave(store) } }

  // MARK: Peers

  /// Asks the nodes that announce the view in the DHT. If none has it, asks the nodes that announce it as a former
  /// view.
  private func search(_ announcers: (Fixed32) throws -> [PeerAddress]) throws -> [PeerAnswer] {
    let peers = try announcers(key)
    let direct = peers.isEmpty ? nil : Result { try survey(peers) }
    if case .success(let answers)? = direct, answers.contains(where: { $0.holding != .lacks }) { return answers }
    let others = try announcers(FormerViews.signpost(of: key))
    if !others.isEmpty { return try survey(others) }
    if let direct { return try direct.get() }
    throw ReadFailure.notAnnounced(key)
  }

  /// Asks the peers whether they have the view, all at once so that each gets the whole timeout. Throws if none
  /// answers.
  private func survey(_ peers: [PeerAddress]) throws -> [PeerAnswer] {
    self.peers = peers
    let results = connections.survey(isUseful: { (try? $0.get()) ?? .lacks != .lacks }) { [self] in
      peers.map { offer(on: connections.line(to: $0, persists: true)) }
    }
    let answers = zip(peers, results).compactMap { peer, result in
      (try? result?.get()).map { PeerAnswer(peer: peer, holding: $0) }
    }
    if !answers.isEmpty { return answers }
    var failures: [NodeClient.NoAnswer] = []
    for case .failure(let error)? in results { failures.append(.unreachable(error)) }
    if let failure = failures.first(where: { !$0.isWrongKey }) ?? (failures.count == peers.count ? failures.first : nil)
    {
      throw failure
    }
    throw ReadFailure.noPeerAnswers(milliseconds: connections.timeoutMilliseconds)
  }

  func offer(to peers: [PeerAddress]) {
    connections.perform { [self] in for peer in peers { _ = offer(on: connections.line(to: peer, persists: true)) } }
  }

  /// Offers the view on a connection. The returned function tells whether the peer has the view, or nil until it
  /// answers.
  private func offer(on line: NodeConnection) -> () -> Result<PeerAnswer.Holding, TransportError>? {
    connections.loop.assertOnThread()
    var stream: ReplicationStream?
    line.whenDialled { [self] in
      let count = store.streams.count
      stream = line.replicate(store)
      if store.streams.count > count { environment.report(.connected(line.server)) }
      if let stream { store.offer(core.log.discoveryKey, on: stream) }
    }
    return { [self] in
      if case .dialling = line.state { return nil }
      if case .unreachable(let reason) = line.state { return .failure(reason) }
      guard let peer = stream?.peer(of: core) else { return .success(.lacks) }
      self.line = line
      // Only a hypertools node shows by downloading that a view is current: other programs also wait on replaced views.
      let isNode = line.offeredProtocols.contains(CardExchange.protocolName)
      if isNode, peer.isDownloading != nil { provers.add(line) }
      return peer.isDownloading.map { .success(isNode && $0 ? .follows : .keeps) }
    }
  }

  /// Adds the registry's status to the answer of each peer that does not follow the view. Other programs give no
  /// status.
  private func withStatus(_ answers: [PeerAnswer]) -> [PeerAnswer] {
    var answers = answers
    let asked = answers.indices.filter { answers[$0].holding != .follows }
    let servers = asked.map { answers[$0].peer }
    let replies = connections.survey(isUseful: { _ in false }) { [connections] in
      servers.map { connections.line(to: $0).call("status", timeoutMilliseconds: connections.timeoutMilliseconds) }
    }
    for (index, reply) in zip(asked, replies) {
      answers[index].status = (try? reply?.get()).flatMap { try? Status(decoding: $0) }
      guard case .failure(let error)? = reply, FailureCode(error.cause?.code) == .notAuthorized else { continue }
      answers[index].refusal = .init(
        server: answers[index].peer, caller: connections.keyPair, method: "status", error: error)
    }
    return answers
  }

  // MARK: Blocks

  /// Runs `ask` on the loop, and waits until it calls `done`.
  ///
  /// - Parameter block: nil for the head.
  private func fetch(_ block: UInt64?, _ ask: @escaping (_ done: @escaping () -> Void) -> Void) throws {
    var (isAsked, isDone) = (false, false)
    func isFetched() throws -> Bool {
      let end = TransportLoop.now + connections.timeoutMilliseconds
      while case let now = TransportLoop.now, now < end {
        let result: Bool? = connections.wait(within: min(end - now, 1_000)) { [self] in
          if !exchange(&isAsked, with: true) {
            ask { isDone = true }
            core.flush()
          }
          return isDone || core.peers.isEmpty ? isDone : nil
        }
        if let result { return result }
        if failsSoon, let block, connections.perform({ [core] in core.isAbsentAtPeers(block) }) { break }
      }
      throw lateness(of: block)
    }
    if try isFetched() { return }
    let reason = connections.perform { [self] in
      if case .ended(let reason)? = line?.state { reason } else { TransportError.closed }
    }
    // A rolling restart ends every connection in turn, but the peers that were lost first are back by now.
    guard peers.count > 1, (try? survey(peers)) != nil, try isFetched() else { throw ReadFailure.lastPeerLost(reason) }
  }

  private func lateness(of block: UInt64?) -> ReadFailure {
    .late(block: block, milliseconds: connections.timeoutMilliseconds)
  }

  /// The block at `index`. Fetches it if it is not stored.
  func block(at index: UInt64) throws -> [UInt8] {
    if let block = connections.perform({ [core] in try? core.log.get(index) }) { return block }
    try fetch([index])
    return try connections.perform { [core] in try core.log.block(at: index) }
  }

  /// Fetches blocks that are not stored, all at once.
  private func fetch(_ indexes: [UInt64]) throws {
    var (open, failure) = (Set(indexes), ReadFailure?.none)
    // The timeout restarts with each block that arrives, as if the blocks were fetched one by one.
    var onArrival: () -> Void = {}
    connections.perform { [self] in
      for index in indexes {
        core.get(index) { [self] result in
          if case .failure(let error) = result { failure = .notFetched(block: index, error) } else { report(index) }
          open.remove(index)
          onArrival()
        }
      }
    }
    while let first = connections.perform({ failure == nil ? open.min() : nil }) {
      try fetch(first) { done in if open.contains(first) { onArrival = done } else { done() } }
    }
    if let failure = connections.perform({ failure }) { throw failure }
  }

  @discardableResult
  private func report(_ index: UInt64) -> Int {
    connections.loop.assertOnThread()
    let count = (try? core.log.block(at: index).count) ?? 0
    environment.report(.fetched(block: index, byteCount: count))
    return count
  }

  /// Whether one of our nodes takes it for its present view.
  package var isOfNode: Bool { doubt == nil && connections.perform { [self] in !provers.isEmpty } }

  /// Whether no peer has all blocks, and one of them is a node that can tell what it has compacted.
  package var mayBeCompacted: Bool {
    connections.perform { [self] in
      !provers.isEmpty && !core.status.peers.contains { $0.contiguousLength >= core.log.length }
    }
  }

  var blockByteCount: Int {
    connections.perform { [core] in Int(clamping: core.log.byteLength / max(1, core.log.length)) }
  }

  /// Prefetches the blocks for `reads`: in one reply from ``Provers``, then any still missing, one tree level at a
  /// time.
  func prepare(_ reads: [TreeRead], version: UInt64) throws {
    func unanswered() -> [TreeRead] { reads.filter { (try? $0.run(in: stored.at(version))) == nil } }
    // Prefetching also brings blocks that are stored or not needed. Large blocks would cost more than the round trips.
    guard blockByteCount < 16 << 10, case let open = connections.perform(unanswered), !open.isEmpty else { return }
    nonisolated(unsafe) let excerpt = provers.ask(ProvenReadRequest(open, of: key, at: version))
    connections.perform { [self] in
      for index in (try? excerpt?.store(in: core.log)) ?? [] {
        excerpted = (excerpted.blockCount + 1, excerpted.byteCount + UInt64(report(index)))
      }
      core.logChanged()
    }
    while true {
      let missing = connections.perform { [self] in
        // It is no use to wait for a block that no peer has: the read may not need it.
        Set(unanswered().flatMap { $0.frontier(in: stored.at(version)) }).filter { index in
          index < version && core.peers.contains { $0.has(index) } && (try? core.log.has(index)) == false
        }.sorted()
      }
      if missing.isEmpty { return }
      try fetch(missing)
    }
  }

  package func treeHash(at length: UInt64) throws -> Fixed32 {
    if let hash = connections.perform({ [core] in try? core.log.treeHash(at: length) }) { return hash }
    // The proof of either block beside that length brings the roots. A compaction may have deleted the earlier one.
    _ = try block(at: connections.perform { [core] in core.peers.contains { $0.has(length) } } ? length : length - 1)
    return try connections.perform { [core] in try core.log.treeHash(at: length) }
  }

  /// The signed head and the given stored blocks, with their proofs.
  func excerpt(_ indexes: Set<UInt64>) throws -> Excerpt {
    // Blocks that were stored under an earlier head may lack the nodes that connect them to the present head.
    connections.perform { [core] in core.link(blocks: indexes) }
    let isLinked = connections.wait(within: connections.timeoutMilliseconds) { [core] in core.isLinking ? nil : true }
    guard isLinked != nil else { throw lateness(of: nil) }
    return try Excerpt(decoding: connections.perform { [core] in try Excerpt(of: core.log, blocks: indexes).encoded() })
  }

  package func manifest() -> Manifest? { connections.perform { [core] in core.log.manifest } }

  /// The view as a log of fixed length.
  ///
  /// - Parameter length: an earlier length, or nil for the current one. All blocks are signed, so any length is valid.
  package func log(at length: UInt64? = nil) -> SparseLog {
    SparseLog(self, length: length ?? connections.perform { [core] in core.log.length })
  }

  /// Reports the view's length and how much was downloaded.
  package func tell() {
    connections.perform { [self] in
      environment.report(
        .finished(
          length: core.log.length, blockCount: core.traffic.blocksDownloaded + excerpted.blockCount,
          byteCount: core.traffic.bytesDownloaded + excerpted.byteCount))
    }
  }
}

/// One state of a view, whose blocks are fetched when they are read.
package final class SparseLog: DistantLog {
  package let length: UInt64
  package let fork: UInt64 = 0
  private let view: SparseView

  init(_ view: SparseView, length: UInt64) {
    self.view = view
    self.length = length
  }

  package func block(at index: UInt64) throws -> [UInt8] {
    guard index < length else { throw LogError.blockNotAvailable(index: index, length: length) }
    return try view.block(at: index)
  }

  package var blockByteCount: Int { view.blockByteCount }

  package func prepare(_ reads: [TreeRead], version: UInt64) throws {
    if version <= length { try view.prepare(reads, version: version) }
  }

  package func snapshot() -> any ReadableLog { self }
}
