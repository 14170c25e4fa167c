import ByteCoding
public import Hypercore
public import HypercoreCrypto
public import Protomux

/// One log and all its peers. It serves stored blocks and fetches wanted ones.
///
/// A state machine without I/O: messages arrive through ``CorePeer``, ``flush()`` processes everything that arrived
/// with one read, and answers and requests leave through the muxers of the peers' carriers. Use it on the thread of
/// its log. Requests made inside a transaction of the log's context take effect later: see ``nextDeadline``.
public final class CoreReplicator {
  /// The log, in its default state.
  public let log: Hypercore
  /// Limits and options.
  public let settings: ReplicationSettings
  /// Whether to tell peers that this side is downloading. A channel on which neither side downloads is closed.
  public var isDownloading = true {
    didSet { if oldValue != isDownloading { downloadingChanged() } }
  }
  /// Which data to download without a request of the application.
  public var downloadPolicy: DownloadPolicy = .head {
    didSet {
      guard oldValue != downloadPolicy else { return }
      for peer in peers {
        peer.rewind(to: 0)
        if peer.isActive, peer.toldAllowPush != allowsPush { peer.sendSync() }
      }
      runSoon()
    }
  }
  /// Whether a policy that follows the end leaves out the blocks that the store has given up. Its owner may learn of a
  /// compaction only after they are deleted, and they would be back by then.
  package var respectsCut = false
  /// Called when data from peers has changed the log: it has grown, got blocks, followed a fork, or was frozen.
  public var onChange: (() -> Void)?
  /// The highest fork to follow.
  package var forkLimit = UInt64.max
  var onUnreadableBlock: (() -> Void)?
  /// Called once for a peer whose head lies before the cut, if the nodes for an upgrade from there are not stored.
  var onPeerBeforeCut: ((CorePeer) -> Void)?
  /// Called with the former length after the log has taken over a head that no peer could prove from that length.
  var onUnconnectedHead: ((UInt64) -> Void)?
  /// The peers, in the order in which they were added.
  public private(set) var peers: [CorePeer] = []
  /// The blocks exchanged with all peers so far. A received block counts once it is stored, which may be after its
  /// channel was closed.
  public internal(set) var traffic = LogTraffic()

  /// The heads that the most recently closed peers had announced.
  private(set) var formerHeads: [RemoteHead] = []

  // State of the log.

  var state = LogCondition()
  /// The newest version of a log signed here that is known to survive a power failure.
  var durable: Hypercore.ContentVersion?
  let local: LocalBlocks
  let verifier: BlockVerifier
  var observer: Hypercore?
  /// Blocks that other processes may have stored or cleared.
  var foreign = ForeignCommits()
  /// Blocks that were truncated or cleared since the log was last read.
  let outside = OutsideChanges()

  /// The exchange of blocks while the log is frozen.
  var frozen = FrozenBlocks()

  // Requests.

  var asks = Asks()
  /// See ``setBackfill(_:at:)``.
  var backfill: Range<UInt64> = 0..<0
  var rightOfWay = RightOfWay()
  /// Blocks that were requested from peers and are not stored yet.
  var inFlight = Bitfield(pageLimit: .max)
  /// For blocks requested from several peers: the number of additional requests.
  var extraRequests: [UInt64: Int] = [:]
  var upgrade: (peer: CorePeer, length: UInt64, time: UInt64)?
  var reorg: ReorgSearch?
  /// Since when no blocks have arrived although a shorter head would prove more of them.
  var stalled: UInt64?
  /// The block that will then be requested with that head.
  var stalledBlock: UInt64?
  /// The stored nodes that peers are asked to connect to the head, and whether the log may have more of them.
  var unlinked: Set<UInt64> = []
  var mayHaveUnlinked = true

  // Answers.

  var gathered: [Gathered] = []
  var gatheredNodes: [TreeNode] = []
  /// Until when the answers wait for more.
  var gatheringEnd: UInt64?
  var gatheredByteCount = 0
  /// Answers that were processed in a transaction, until peers are told of the result.
  var processed: ProcessedAnswers?
  /// Answers whose proofs lead to nodes that are not known yet.
  var waiting: [Gathered] = []
  /// Set when a request ended without its block, because answers in `waiting` may depend on it.
  var mayDropWaiting = false

  // Processing.

  /// The latest time that any caller has passed in, in milliseconds.
  var now: UInt64 = 0
  var round: UInt64 = 0
  var isFlushing = false
  /// Whether the log was changed elsewhere, so that requested blocks may already be stored.
  var sawForeignChange = false
  var isWoken = false
  /// Whether a flush was requested inside a transaction. It is due when the transaction has ended.
  var isDelayed = false
  var isClosed = false
  var storeFailure: (reason: String, retry: UInt64)?
  var completions: [() -> Void] = []
  var didChange = false
  var extensions: [ExactText: (CorePeer, [UInt8]) -> Void] = [:]
  private var nextPeer = 0

  /// Creates a replicator for a log. It does nothing before the first ``open(on:role:handshakeHash:)``.
  public init(_ log: Hypercore, settings: ReplicationSettings = .init()) {
    self.log = log
    self.settings = settings
    local = LocalBlocks(log)
    verifier = BlockVerifier(log)
  }

  /// Whether peers may send blocks of this log that were not requested.
  var allowsPush: Bool { settings.allowsPush || settings.pushesNewBlocks && downloadPolicy.followsEnd }

  /// Identifies the channels of this log on both sides of a connection.
  public var pairKey: PairKey { PairKey(Replication.protocolName, log.discoveryKey.bytes) }

  // MARK: Peers

  /// Opens the log's channel on a connection, also in answer to the other side's OPEN.
  ///
  /// - Parameters:
  ///   - role: this side's role on the secure stream.
  ///   - handshakeHash: 64 bytes that identify the connection.
  /// - Throws: an error of the muxer if it cannot open the channel.
  public func open(
    on carrier: any MuxCarrier, role: StreamRole, handshakeHash: [UInt8]
  ) throws(ProtomuxError) -> CorePeer {
    look()
    let capability = ReplicationCapability.make(role, coreKey: log.key, handshakeHash: handshakeHash)
    let channel = try carrier.mux.open(
      pairKey, aliases: [Replication.protocolAlias], handshake: HandshakeMessage(capability: capability).encoded())
    nextPeer += 1
    let other: StreamRole = role == .initiator ? .responder : .initiator
    let peer = CorePeer(
      number: nextPeer, replicator: self, carrier: carrier, channel: channel,
      expectedCapability: ReplicationCapability.make(other, coreKey: log.key, handshakeHash: handshakeHash))
    peers.append(peer)
    carrier.setNeedsFlush()
    return peer
  }

  func countUpload(_ byteCount: Int) { traffic.sent(byteCount) }

  func didOpen(_ peer: CorePeer) {
    do { try absorbDurably() } catch { storeFailed(error) }
    if state.isFrozen { peer.close() } else { peer.greet() }
  }

  func didClose(_ peer: CorePeer) {
    peers.removeAll { $0 === peer }
    if let head = peer.remoteHead { formerHeads = formerHeads.suffix(RemoteHead.formerLimit - 1) + [head] }
    for (_, entry) in peer.requests.outstanding { released(entry, by: peer, isRefusal: true) }
    if reorg?.peer === peer { reorg = nil }
    if upgrade?.peer === peer { upgrade = nil }
    runSoon()
  }

  /// Cancels all requests and closes all channels.
  public func close() {
    guard !isClosed else { return }
    isClosed = true
    for peer in peers { peer.close() }
    for peer in frozen.peers { peer.close() }
    failAll(.closed)
    observer?.close()
    finishCompletions()
  }
}
