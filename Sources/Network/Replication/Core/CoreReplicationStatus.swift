public import ByteCoding

/// The state of one log's replication.
public struct CoreReplicationStatus: Hashable, Sendable {
  /// The state of one peer.
  public struct Peer: Hashable, Sendable {
    /// Number of the peer, unique within the replicator.
    public var number: Int
    /// Whether the other side has opened the channel and proved that it knows the key.
    public var isOpen: Bool
    /// Whether the peer has sent its state.
    public var hasSynced: Bool
    /// The peer's length, as it claims.
    public var length: UInt64
    /// The peer has all blocks below this index.
    public var contiguousLength: UInt64
    /// The peer's fork, as it claims.
    public var fork: UInt64
    /// Number of requests that the peer has not answered yet.
    public var requestsInFlight: Int
    /// Number of the peer's requests that are not answered yet.
    public var requestsQueued: Int
    /// Number of blocks sent to the peer.
    public var blocksUploaded: UInt64
    /// Number of blocks received from the peer and stored.
    public var blocksDownloaded: UInt64
    /// Total size of the uploaded blocks.
    public var bytesUploaded: UInt64
    /// Total size of the downloaded blocks.
    public var bytesDownloaded: UInt64
    /// Why the peer gets no requests; nil if it does.
    public var pause: PauseReason?
    /// Whether the peer knows the log's manifest. A peer that is only looking for the log does not.
    public var hasManifest = false
    /// Whether a check for a conflicting history is waiting for the peer's answer.
    public var isProbed: Bool
    /// Whether it has sent, for such a check, a head that does not verify.
    package var hasSentFalseHead = false
  }

  /// Why a peer gets no requests.
  public enum PauseReason: Hashable, Sendable {
    /// The peer sent an invalid proof.
    case invalidData(String)
    /// The peer refused too many requests.
    case refusals(limit: Int)
  }

  /// What the replication of a log waits for.
  public enum Wait: Hashable, Sendable {
    /// A peer: none is connected.
    case peer
    /// No peer has opened the log's channel yet.
    case channel(peers: Int)
    /// The state of peers: none has sent it yet, or some were asked which blocks they have.
    case sync(peers: Int)
    /// A newer head that was requested from a peer.
    case upgrade(length: UInt64, peer: Int)
    /// A peer's offer to prove the upgrade to its newer head. It has received our length, but not answered yet.
    case upgradeOffer(length: UInt64, peer: Int)
    /// Blocks that were requested from peers.
    case blocks(Range<UInt64>, count: Int, peers: Int)
    /// Blocks that no peer is known to have.
    case holder(Range<UInt64>, count: Int)
    /// The common start with the history of a higher fork.
    case reorg(fork: UInt64, peer: Int)
    /// The position of a byte offset.
    case seek(bytes: UInt64)
    /// The store, which has failed.
    case store(String)
    /// Nothing, and no more data will come: two signed histories exist.
    case frozen
  }

  /// The log's core key.
  public var key: Fixed32
  /// Number of blocks.
  public var length: UInt64
  /// All blocks below this index are stored.
  public var contiguousLength: UInt64
  /// Number of truncations of the log.
  public var fork: UInt64
  /// The greatest length that a peer claims for this fork.
  public var remoteLength: UInt64
  /// The highest fork that any peer has announced, including peers that left recently; 0 if none has. If the log of
  /// that fork is empty, the peer cannot prove it, and no other peer can follow.
  public var newestFork: UInt64
  /// The length that was announced for that fork.
  public var newestForkLength: UInt64
  /// The greatest length that a peer announced for a fork older than ours, including peers that left recently.
  public var outdatedLength: UInt64
  /// Whether two signed histories were found.
  public var isFrozen: Bool
  public var peers: [Peer]
  /// What the log waits for; empty if it has all the data it wants.
  public var waits: [Wait]
}

extension CoreReplicationStatus.PauseReason: CustomStringConvertible {
  public var description: String {
    switch self {
    case .invalidData(let reason): "invalid data: \(reason)"
    case .refusals(let limit): "the peer answered \(limit) requests without sending data"
    }
  }
}

extension CoreReplicationStatus.Wait: CustomStringConvertible {
  public var description: String {
    func text(_ peers: Int) -> String { peers == 1 ? "1 peer" : "\(peers) peers" }
    func text(_ count: Int, of range: Range<UInt64>) -> String {
      if range.count == 1 { return "block \(range.lowerBound)" }
      let all = "blocks \(range.lowerBound)–\(range.upperBound - 1)"
      return count == range.count ? all : "\(count) of the \(all)"
    }
    return switch self {
    case .peer: "waits for a peer"
    case .channel(let peers): "waits for \(text(peers)) to open the log"
    case .sync(let peers): "waits for \(text(peers)) to send the log's length"
    case .upgrade(let length, _), .upgradeOffer(let length, _):
      "waits for a peer to send the newest blocks, up to \(length)"
    case .blocks(let range, let count, let peers): "waits for \(text(count, of: range)) from \(text(peers))"
    case .holder(let range, let count): "waits for a peer that has \(text(count, of: range))"
    case .reorg(let fork, let peer): "waits for peer \(peer) to show where the log was truncated (fork \(fork))"
    case .seek(let bytes): "waits to find the block that contains byte \(bytes)"
    case .store(let reason): "waits for the store: \(reason)"
    case .frozen: "accepts no more data: the log's owner signed two conflicting histories"
    }
  }
}
