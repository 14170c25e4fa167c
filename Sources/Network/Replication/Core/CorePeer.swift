import ByteCoding
import Hypercore
import HypercoreCrypto
public import Protomux

/// One log on one connection, with the state and the requests of both sides.
///
/// The connection passes the events of the ``channel`` to this object. Until the other side has proved that it
/// knows the log's key, only the OPEN is sent. A peer object changes only its own variables, not those of its
/// replicator, and the other way round: they call each other's methods instead.
public final class CorePeer {
  /// Number of the peer, unique within its replicator.
  public let number: Int
  /// The channel whose events this object handles.
  public let channel: MuxChannel
  /// The replicator of the log, which holds all its peers.
  public unowned let replicator: CoreReplicator
  /// The connection.
  public unowned let carrier: any MuxCarrier
  /// Whether the other side has also opened the channel, and proved that it knows the key.
  public private(set) var isOpen = false
  /// Whether the channel is closed.
  public private(set) var isClosed = false

  private let expectedCapability: Fixed32

  // State of the other side.

  /// The newest sync message; until one arrives, the state of an empty log.
  var remote = SyncMessage(canUpgrade: false)
  var hasSynced = false
  /// Whether the peer understands seeks with padding, according to its handshake.
  var understandsSeeks = false
  /// Blocks that the peer has.
  var have = BlockSet(pageLimit: 2_048)
  var remoteWants = RemoteWants()
  var lastExtensionReceived = ""

  // What this side has sent.

  var toldCanUpgrade = true
  var toldAllowPush = false
  /// The length that this side has announced as complete.
  var toldComplete: UInt64?
  var owesSync = false
  /// When to announce blocks that the peer probably has.
  var lateNews: UInt64?
  /// The new blocks among those news, if the log has gaps.
  var lateBlocks: Range<UInt64>?
  /// Whether ``CoreReplicator/onPeerBeforeCut`` was called for the peer.
  var isReportedBehind = false
  var localWants = LocalWants()
  /// Whether the peer was asked which blocks it has, and has not answered yet.
  var hasOpenWant = false
  /// The same, but not for a backfill.
  var owesHoldings = false
  var lastExtensionSent = ""
  /// The log's length and fork when this side last pushed a block or sent a newer head.
  var pushed: (length: UInt64, fork: UInt64) = (0, 0)

  // Requests to the peer.

  var requests = RequestTable()
  /// The newest fork that the peer announced but did not prove in time.
  var unprovenFork: UInt64 = 0
  /// False after the peer refused to send a block together with a newer head.
  var takesBlockWithHead = true
  /// A block that the peer announced but refused to send, and the length up to which it claims to have all blocks.
  /// While it still announces that block, it gets no requests for blocks until the time `end`.
  var unproven: (index: UInt64, length: UInt64, end: UInt64)?
  /// The lengths of requested heads that are not connected to ours, and the earliest time for the same request.
  var unconnected: [UInt64: UInt64] = [:]
  /// The runs of blocks whose first block the peer has refused. Only a run at a time is ``unproven``.
  var refusedRuns: [Range<UInt64>] = []
  var wasAskedForManifest = false
  /// The nodes for whose connection to the head the peer was asked.
  var askedLinks: Set<UInt64> = []
  /// Whether the peer has refused a block of the current backfill.
  var refusesBackfill = false
  /// Maximum number of block requests in flight. It grows with each useful answer.
  var window = 64
  var pace: Pace
  /// When a requested block last arrived.
  var lastDelivery: UInt64 = 0
  /// About the size of the largest of the last blocks.
  var recentByteCount = 0
  /// Until when the download policy leaves the peer alone, unless it owes no block.
  var nextAsk: UInt64 = 0
  /// The download policy has nothing to request below this index.
  var cursor: UInt64 = 0
  /// The next block of the current run, and the end of the subtree whose root was known: see ``levels(to:)``.
  var run: (next: UInt64, end: UInt64) = (.max, 0)
  var pause: CoreReplicationStatus.PauseReason?
  /// When a pause for refusals ends.
  var pauseEnd: UInt64?
  /// How often the channel was opened anew on this connection, since the peer had ignored requests.
  var silenceCount = 0
  /// When to look whether the peer ignores requests for blocks.
  var silenceCheck: UInt64?
  /// Whether the channel was closed for that reason.
  private(set) var hasIgnoredRequests = false
  /// Whether a conflict check was sent and not yet answered.
  var isProbing = false
  var refusals = 0
  var invalidRefusals = 0
  var malformedAnswers = 0
  /// The flush in which the last refusal was counted.
  var refusalRound: UInt64 = 0

  // Requests of the peer.

  /// The end of the newest block that was sent on request.
  var lastServed: UInt64 = 0
  var queue = RequestQueue()
  var penalties: [(time: UInt64, request: UInt64)] = []
  var invalidRequests = 0
  var failure: ProtomuxError?
  /// Buffer for the siblings of a block that is being sent.
  var servedNodes: [TreeNode] = []

  var sections = Sections()
  var traffic = LogTraffic()
  var hasSentFalseHead = false

  init(
    number: Int, replicator: CoreReplicator, carrier: any MuxCarrier, channel: MuxChannel, expectedCapability: Fixed32
  ) {
    self.number = number
    self.replicator = replicator
    self.carrier = carrier
    self.channel = channel
    self.expectedCapability = expectedCapability
    pace = Pace(replicator.settings)
  }

  /// Whether the channel is open on both sides.
  var isActive: Bool { isOpen && !isClosed }

  /// Whether the other side says that it waits for new blocks; nil until it has sent its state.
  package var isDownloading: Bool? { hasSynced ? remote.downloading : nil }

  /// Whether the other side has announced a block.
  package func has(_ index: UInt64) -> Bool { have.contains(index) }

  /// A peer that has only refused requests is still served.
  var isDistrusted: Bool { if case .invalidData = pause { true } else { false } }

  var hasRequests: Bool { !queue.isEmpty || sections.hasRequests }

  /// Whether the peer still announces a block that it could not prove under our head.
  var isUnproving: Bool { unproven.map { have.contains($0.index) } ?? false }

  /// Processes the other side's OPEN.
  ///
  /// - Throws: an error that must end the connection, for example if the other side does not know the key.
  public func opened(handshake: ArraySlice<UInt8>, now: UInt64 = 0) throws(ProtomuxError) {
    replicator.advance(to: now)
    let message: HandshakeMessage
    do { message = try HandshakeMessage(decoding: handshake.span.bytes) } catch { throw .decoding(error) }
    guard constantTimeEqual(message.capability, expectedCapability) else {
      throw .violation("the other side asked for a log, but failed to prove that it knows the log's public key")
    }
    guard !isClosed else { return }
    understandsSeeks = message.seeks
    isOpen = true
    replicator.didOpen(self)
  }

  /// Call this when either side has closed the channel.
  public func closed() {
    guard !isClosed else { return }
    isClosed = true
    replicator.didClose(self)
  }

  /// Closes the channel.
  public func close() {
    guard !isClosed else { return }
    carrier.mux.close(channel)
    carrier.setNeedsFlush()
    closed()
  }

  /// When to call ``expire(at:)`` next.
  public var nextDeadline: UInt64? {
    // Waiting requests are answered in portions, so that the carrier can write in between.
    if hasRequests && replicator.storeFailure == nil && takesOutput { return replicator.now }
    var earliest = isSpacing ? nextAsk : .max
    for penalty in penalties { earliest = min(earliest, penalty.time) }
    if let lateNews, isActive { earliest = min(earliest, lateNews) }
    if let pauseEnd { earliest = min(earliest, pauseEnd) }
    if let silenceCheck, requests.blockCount > 0 { earliest = min(earliest, silenceCheck) }
    return earliest == .max ? nil : earliest
  }

  /// Runs everything that is due at `now`, such as the delayed refusals of invalid requests.
  public func expire(at now: UInt64) {
    replicator.advance(to: now)
    if let lateNews, lateNews <= now, isActive { announceLate() }
    if let pauseEnd, pauseEnd <= now { resume() }
    if let silenceCheck, silenceCheck <= now { checkSilence(at: now) }
    let due = penalties.filter { $0.time <= now }
    guard !due.isEmpty else { return }
    penalties.removeAll { $0.time <= now }
    for penalty in due { send(.noData, NoDataMessage(request: penalty.request, reason: .invalidRequest)) }
    carrier.setNeedsFlush()
  }

  private func resume() {
    pauseEnd = nil
    guard case .refusals = pause else { return }
    (pause, refusals, invalidRefusals) = (nil, 0, 0)
    askAgain()
  }

  var silenceLimit: UInt64 { replicator.settings.reopeningMilliseconds << min(silenceCount, 10) }

  /// JavaScript, and hypertools 0.6.0, answer no request for a block once they have paused a peer. Only a new channel ends that.
  private func checkSilence(at now: UInt64) {
    silenceCheck = requests.entries.lazy.filter(\.hasBlock).map(\.time).min().map {
      max($0, lastDelivery) + silenceLimit
    }
    guard let time = silenceCheck, time <= now else { return }
    (silenceCheck, hasIgnoredRequests) = (nil, true)
    close()
  }

  // MARK: Sending

  func send(_ type: MessageType, _ message: some CompactEncodable) {
    // Errors can be ignored: a closed channel accepts no messages, and no message here is too long for a frame.
    try? carrier.mux.send(type: type.rawValue, on: channel) { message.encode(into: &$0) }
  }
}
