import ArgumentParser
import ByteCoding
import Corestore
import Hypercore
import HypercoreCrypto
import Hyperdrive
import Models
import Registry
import RegistryClient
import Replication
import ReplicationToolKit
import ToolKit
import Transport
import TransportToolKit
import VerifiedReader

/// Fetches blocks from peers into the store. What is stored already is not asked for again, so a download that was cut
/// continues where it stopped.
final class DrivePeers {
  private let store: Corestore
  private let storeDirectory: String
  private let nodes: RemoteNodes
  /// The version that is read, whose logs must not follow a later truncation.
  private let pinned: FoundModel.Pinned?
  private let readThroughClient: ReadThroughClient
  /// Whether the node of the store can fetch what the peers do not give.
  private let hasNode: Bool
  private let named: [PeerAddress]
  private let dht: DHTOptions
  /// Which of the peers that a search finds may be dialled.
  private let admission: PeerAdmission
  /// The peers for the next part of the download.
  private var dials: Dials
  /// Why no peer is left to ask.
  private var failure: ToolError?
  /// See ``ReplicationJob/obstacle``.
  var obstacle: () -> (any Error)? = { nil }

  init(
    _ options: PeerOptions, over nodes: RemoteNodes, _ store: Corestore, in storeDirectory: String, drive: Fixed32,
    _ pinned: FoundModel.Pinned?, _ member: StoreMember?
  ) {
    (named, dht) = (options.peers.map(\.peer), options.dht)
    (self.nodes, self.store, self.storeDirectory) = (nodes, store, storeDirectory)
    (self.pinned, hasNode, dials) = (pinned, member != nil, Dials(named: named))
    // A download gives peers no blocks, but they hear how long the drive is. So a model of the store's database comes only
    // from peers that the database admits, while any other drive may come from anybody.
    admission =
      member == nil ? PeerAdmission() : PeerAdmission(named: named.map(\.publicKey), to: store, in: storeDirectory)
    let own = member.map { StoreClients(timeoutMilliseconds: nodes.timeoutMilliseconds).way(to: $0) }
    readThroughClient = ReadThroughClient(
      drive, nodes: [own].compactMap(\.self) + named.map { peer in { try nodes.client([peer], persists: false) } })
  }

  /// Adds the peers that announce a drive in the DHT.
  func search(for key: Fixed32, _ text: String) throws {
    // A server on this store has nothing that the store lacks.
    let known = Set(named.map(\.publicKey) + [try nodes.connections().keyPair.publicKey])
    do {
      let found = try nodes.announcers(of: key, persists: named.isEmpty).filter {
        !known.contains($0.publicKey) && admission.admits($0.publicKey)
      }
      dials = Dials(named: named, found: found, searched: [key])
      guard named.isEmpty, found.isEmpty else { return }
      failure = ToolError(
        .temporary, "no peer announces the drive \(text) in the DHT",
        hint: "run `hc-drive serve --dht NODES` on a machine that has the drive, "
          + "or pass --peer KEY@ADDRESS to specify a peer")
    } catch let error as ToolError {
      if named.isEmpty { failure = error } else { Messages.warning(error.message) }
    }
  }

  static let continuation = "free some space, and run the same command again; the data fetched so far is kept"

  /// Fetches the list of files: that of the version, or else the newest.
  ///
  /// - Returns: whether peers have told of it.
  func fetchList(of drive: Drive, _ text: String, searches: Bool) throws -> Bool {
    if let pin = pinned?.version.list, try drive.hasList(at: pin) { return false }
    do {
      try fetchNewestList(of: drive, in: store, text)
      // The peers may be behind the view, or have only a part.
      if let pin = pinned?.version.list, try !drive.hasList(at: pin) { _ = try borrow(drive.log, .everything, text) }
      // From now on, the store knows the log of contents, and can be read without peers.
      if drive.log.length > 0 { _ = try drive.contents() }
      return true
    } catch var error as ToolError {
      if error.status == .negative, !searches {
        error.hints.append("try another --peer, or pass --dht NODES to find peers")
      }
      guard drive.log.length > 0, error.status == .temporary, pinned == nil else { throw error }
      Messages.warning("\(error.message); reading the locally stored version \(drive.version) instead")
      return false
    }
  }

  /// Fetches blocks of a log, and its newest head. Nodes that lack them are asked to fetch them first.
  ///
  /// - Parameters:
  ///   - text: names the log in messages.
  ///   - byteCount: the size of the blocks, if it is known.
  ///   - acceptsGaps: whether it is enough to have the head, and those blocks that the peers have.
  /// - Throws: ``ToolError`` when the peers do not have all of it.
  func fetch(
    _ log: Hypercore, _ policy: DownloadPolicy, _ text: String, byteCount: UInt64? = nil, acceptsGaps: Bool = false
  ) throws {
    do { try replicate(log, policy, text, byteCount: byteCount, acceptsGaps: acceptsGaps) } catch let error as ToolError
    {
      let mayHelp = error.status == .negative || error.status == .temporary && hasNode
      if mayHelp, policy != .head, try borrow(log, policy, text, byteCount: byteCount) { return }
      guard error.status == .negative, let pinned, pinned.hasCopies, pin(of: log)?.fork == log.fork else { throw error }
      throw ToolError(
        .temporary, "some files of \(pinned.text) are stored only on nodes that cannot be reached",
        hint: "\(here: "hc-drive versions") shows which nodes have the version")
    }
  }

  private func pin(of log: Hypercore) -> ModelVersion.Pin? {
    pinned.map { log.key == $0.version.drive ? $0.version.list : $0.version.contents }
  }

  /// - Returns: whether the store has the blocks now.
  private func borrow(
    _ log: Hypercore, _ policy: DownloadPolicy, _ text: String, byteCount: UInt64? = nil
  ) throws -> Bool {
    func missing() throws -> [Range<UInt64>] {
      guard case .ranges(let ranges) = policy else { return [] }
      return try ranges.filter { try !log.has($0) }.map { try log.firstMissingBlock(in: $0)..<$0.upperBound }
    }
    var before = try missing()
    while let node = readThroughClient.lend(before) {
      if !node.isOfStore {
        (failure, dials) = (nil, Dials(named: [node.server]))
        do {
          try replicate(log, policy, text, byteCount: byteCount, acceptsGaps: false)
          return true
        } catch let error as ToolError where error.status == .negative {}
      }
      let after = try missing()
      guard !after.isEmpty, after != before else { return after.isEmpty && node.isOfStore }
      before = after
    }
    return false
  }

  private func replicate(
    _ log: Hypercore, _ policy: DownloadPolicy, _ text: String, byteCount: UInt64?, acceptsGaps: Bool
  ) throws {
    if let failure { throw failure }
    guard !dials.addresses.isEmpty || !hasNode else {
      throw ToolError(.negative, "cannot fetch \(text), because no peer of this node has it")
    }
    let goal = ReplicationGoal(log, text: text, isExplicit: true, policy: policy)
    let job = ReplicationJob(
      store: store, goals: [goal], isWhole: false, policy: policy, isLive: false,
      timeoutMilliseconds: nodes.timeoutMilliseconds, now: TransportLoop.now, byteCount: byteCount, isDownload: true)
    if let pin = pin(of: log) { job.replicator.core(log.discoveryKey)?.forkLimit = pin.fork }
    (job.dials, job.obstacle) = (dials, obstacle)
    try run(job)
    do { try job.throwFailure(ReplicationSummary(job), isLive: false) } catch let error as ToolError {
      // The peers only see that this side asks for nothing more.
      if let shortage = Room.shortage(storeDirectory) {
        throw ToolError(
          .localIO, "the disk that holds \(storeDirectory) is full: \(shortage)", hint: Self.continuation)
      }
      // The next part would wait for the same peers again.
      if !job.dials.hasConnection { failure = error }
      let head = ReplicationGoal(log, text: text, isExplicit: true, policy: .head)
      guard acceptsGaps, case .done? = job.end, try head.shortfall(job.remote(head)) == nil else { throw error }
    }
  }

  private func run(_ job: ReplicationJob) throws {
    let termination = try Signals.catchTermination()
    defer { Signals.release() }
    do {
      let connections = try nodes.connections()
      try NetworkReplication(
        job: job, keyPair: connections.keyPair, listen: [], connect: [], dht: dht, admission: admission, isLive: false,
        timeoutMilliseconds: Int64(clamping: nodes.timeoutMilliseconds), storeDirectory: storeDirectory,
        over: connections
      ) { _ in }.run(termination: termination) {}
    } catch let error as ToolError {
      failure = error
      throw error
    }
    if let signal = Signals.termination { throw ExitCode(128 + signal) }
    dials = job.dials.continued
  }
}
