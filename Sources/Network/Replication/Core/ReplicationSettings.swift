/// Limits and options for the replication of one log.
public struct ReplicationSettings: Sendable {
  /// Maximum number of unanswered requests to one peer.
  public var maximumRequestsInFlight = 1_024
  /// Maximum number of bytes requested from one peer at once, estimated from the average block size. Fewer are requested
  /// when they would only wait in a queue.
  public var maximumBytesInFlight = 8 << 20
  /// Maximum number of bytes in answers that wait to be checked and stored.
  public var maximumGatheredByteCount = 64 << 20
  /// Maximum number of waiting requests of one peer. More of them end the connection.
  public var maximumQueuedRequests = 16_384
  /// Number of bytes waiting on a carrier above which no more requests are answered.
  public var maximumQueuedByteCount = 4 << 20
  /// Number of refusals of one kind, "not available" or "invalid", after which a peer gets no requests for a while.
  public var maximumRefusals = 32
  /// How long that pause lasts, in milliseconds. An honest peer refuses many requests when it compacts.
  package var refusalPauseMilliseconds: UInt64 = 5_000
  /// Time without an answer to a request for a block after which the log's channel is opened anew, in milliseconds. It doubles
  /// each time, so that a slow link gets its blocks through.
  package var reopeningMilliseconds: UInt64 = 20_000
  /// Number of invalid requests of one peer that ends the connection.
  public var maximumInvalidRequests = 64
  /// Time without any block from a peer after which its blocks are requested from another one as well, in milliseconds.
  public var hotswapMilliseconds: UInt64 = 1_000
  /// Time that a peer has to answer a request about a higher fork, in milliseconds. After that, the fork is ignored.
  public var forkTimeoutMilliseconds: UInt64 = 30_000
  /// Minimum time between two requests to a peer for a shorter head of the same length, in milliseconds.
  public var earlierRetryMilliseconds: UInt64 = 30_000
  /// Time after a failure of the store before the next attempt to write, in milliseconds.
  public var storeRetryMilliseconds: UInt64 = 1_000
  /// Time between attempts to store answers while another process writes to the store, in milliseconds.
  public var turnMilliseconds: UInt64 = 10
  /// How long large blocks may wait for those that follow them, with which they are hashed and stored faster.
  package var gatheringMilliseconds: UInt64 = 0
  /// How long the download policy waits for the next block that a reader asks for; see ``RightOfWay``.
  package var yieldMilliseconds: UInt64 = 0
  /// How long blocks may wait in a queue on their way. A longer time is faster where delays vary; see ``Pace``.
  package var queueMilliseconds: UInt64 = 250
  /// Whether to fetch long runs of small blocks in ``Sections`` from peers that know them.
  package var asksForSections = false
  /// Whether peers get any blocks or proofs. A reader gives none: anybody may announce a log in a DHT, also a caller that
  /// has lost its access to that log.
  package var uploads = true
  /// Whether to follow a fork that is higher than ours.
  public var followsForks = true
  /// Whether to accept blocks that were not requested.
  public var allowsPush = false
  /// Whether new blocks travel without a request: this side sends those of its own logs to all peers that follow them
  /// and accept it, and accepts those of the logs of which it wants all future blocks.
  public var pushesNewBlocks = false
  /// Whether to ask peers about ranges of 4,096 blocks instead of 2,097,152, and about single blocks where one is
  /// enough.
  public var usesSmallWants = false

  public init() {}
}

/// Which data of a log to download without a request of the application.
public enum DownloadPolicy: Hashable, Sendable {
  /// Nothing: the log is only served.
  case none
  /// Newer heads; blocks are fetched on demand.
  case head
  /// Newer heads and all blocks in order, including future ones.
  case everything
  /// Newer heads and the blocks of these ranges, in order.
  case ranges([Range<UInt64>])

  /// Whether all future blocks are wanted.
  var followsEnd: Bool {
    if case .ranges(let ranges) = self { ranges.contains(where: \.followsEnd) } else { self == .everything }
  }
}

extension Range<UInt64> {
  var followsEnd: Bool { upperBound >= 1 << 53 }
}

/// Identifies a request to a ``CoreReplicator``, so that it can be cancelled.
public struct RequestToken: Hashable, Sendable {
  let number: UInt64
}

/// Why a request to a ``CoreReplicator`` failed.
public enum ReplicationError: Error, Hashable, Sendable {
  /// The request was cancelled.
  case cancelled
  /// The replicator was closed.
  case closed
  /// Two signed histories of the log exist, so it accepts no more data.
  case frozen
  /// No log can have this block index or byte offset.
  case outOfRange
  /// Too many requests are pending.
  case tooManyRequests(limit: Int)
  /// The store failed, for this reason.
  case store(String)
}

extension ReplicationError: CustomStringConvertible {
  public var description: String {
    switch self {
    case .cancelled: "the request was cancelled"
    case .closed: "the log is no longer replicated"
    case .frozen:
      "this log accepts no more data, because its owner signed two "
        + "conflicting histories; ask the owner which copy to keep"
    case .outOfRange: "the block index or byte offset is out of range for any log"
    case .tooManyRequests(let limit): "more than \(limit) requests are pending; retry when some have been answered"
    case .store(let reason): "the store failed: \(reason)"
    }
  }
}
