public import Hypercore

/// A sorted map in a log, from byte keys to byte values. Every earlier version can still be read.
///
/// An instance has no locks: only one caller may use it at a time.
///
/// The map is an append-only B-tree. Block 0 is a header. Every later block is one put or delete: its key, its value, and the tree nodes
/// that it rewrote. The first node of the newest block is the root.
///
/// ## Blocks
///
/// Blocks are protocol buffers. Fields are written in ascending order; unknown fields are skipped by their wire type.
///
/// ```
/// Header    1 (0a) string protocol = "hyperbee"     required
///           2 (12) message Metadata                 omitted when none was given
/// Metadata  1 (0a) bytes contentFeed, 2 (12) bytes userData, each optional
/// Node      1 (0a) bytes index                      required: an encoded Index, may be empty
///           2 (12) bytes key                        required, may be empty
///           3 (1a) bytes value                      absent for "no value"
/// Index     1 (0a) message Level                    repeated
/// Level     1 (0a) packed varints keys              omitted when empty
///           2 (12) packed varints children          omitted when empty
/// ```
///
/// A level is a tree node: `keys` are the sequence numbers (block indexes) of the blocks that hold its keys,
/// `children` a flat list of pairs (sequence, offset) naming level `offset` of block `sequence`. Level 0 is the root
/// only in the last block of an append, so a version (a log length) can be read only where an append ended.
///
/// A node other than the root has 4 to 8 keys; an inner node has one child more than keys. Keys are ordered by unsigned
/// bytes, a shorter key before those that begin with it. A node that reaches 9 keys is split immediately: 4 stay, the
/// fifth moves up, and 4 move to a new right neighbour. A delete from an inner node replaces the key with the nearest
/// key of the fuller neighbouring leaf (of the left one on ties). A node that falls below 4 keys borrows from its left
/// neighbour, otherwise from its right one; when neither has a key to spare, it is merged with the left one, otherwise
/// with the right one. See ``Batch`` for the order in which nodes are numbered, which affects the bytes.
///
/// A block is a deletion when it has no value and its own sequence occurs in none of its levels.
///
/// ## Reading
///
/// Reading is synchronous. A block that is not stored makes a read throw `LogError.blockNotAvailable`; fetch it and
/// call again. Blocks may come from untrusted peers: every length is checked, a walk is bounded by the maximum height
/// of a tree, and an iteration by the number of blocks.
///
/// Source: docs/reference/formats/databases.md §3.
public final class Hyperbee {
  /// The underlying log. A snapshot reads from a snapshot of the log.
  public let log: any ReadableLog
  /// The settings of this instance.
  public let options: Options
  /// The bytes before every key of this instance. Empty except for a ``sub(_:separator:)``.
  public let prefix: [UInt8]
  /// The version that this instance always reads; nil when it follows the log.
  public let fixedVersion: UInt64?

  let cache: NodeCache
  let live: LiveTree
  let isMain: Bool

  /// Makes a bee in `log`, which may be empty. Reads and writes nothing yet.
  public convenience init(_ log: any ReadableLog, options: Options = Options()) {
    self.init(
      log, options: options, prefix: [], fixedVersion: nil, cache: NodeCache(capacity: options.cachedNodes),
      live: LiveTree(capacity: options.cachedByteCount), isMain: true)
    if let core = log as? Hypercore {
      core.checkReads()
    } else {
      cache.distant = ((log as? NotedLog)?.log ?? log) as? any DistantLog
      live.rewinding = log as? any RewindingLog
    }
  }

  init(
    _ log: any ReadableLog, options: Options, prefix: [UInt8], fixedVersion: UInt64?, cache: NodeCache, live: LiveTree,
    isMain: Bool
  ) {
    self.log = log
    self.options = options
    self.prefix = prefix
    self.fixedVersion = fixedVersion
    self.cache = cache
    self.live = live
    self.isMain = isMain
  }

  /// The number of blocks that reads see; 1 when the bee is empty.
  public var version: UInt64 { max(1, fixedVersion ?? log.length) }

  /// The number of times the log was truncated.
  public var fork: UInt64 { log.fork }

  /// Grows whenever blocks of the log may have been replaced.
  public var epoch: UInt64 { log.epoch }

  /// Whether this instance can be written: its log can be appended to, it is not read-only, and it follows the log.
  public var isWritable: Bool { log is any AppendableLog && !options.isReadOnly && fixedVersion == nil }

  var tree: Tree { Tree(log: log, version: version, epoch: log.epoch, cache: cache) }
}

extension Hyperbee {
  /// The settings of an instance.
  public struct Options: Sendable {
    /// Metadata for the header, which the first operation writes.
    public var metadata: Header.Metadata?
    /// Whether a put appends a block when the key already has that value.
    public var alwaysDuplicate: Bool
    /// Whether to refuse writing.
    public var isReadOnly: Bool
    /// The maximum memory for decoded tree nodes in units of 1.5 KiB, which hold about three nodes. There are two caches:
    /// one for lookups and writing, one for ranges.
    public var cachedNodes: Int
    var cachedByteCount: Int { min(cachedNodes, .max / 1536) * 1536 }

    /// Makes settings, by default those of the reference implementation.
    public init(
      metadata: Header.Metadata? = nil, alwaysDuplicate: Bool = true, isReadOnly: Bool = false,
      cachedNodes: Int = 4096
    ) {
      self.metadata = metadata
      self.alwaysDuplicate = alwaysDuplicate
      self.isReadOnly = isReadOnly
      self.cachedNodes = cachedNodes
    }
  }

  /// A key, its value, and the block that wrote them.
  public struct Entry: Sendable, Hashable {
    /// The index of the block.
    public var sequence: UInt64
    /// The key, without the prefix of a sub.
    public var key: [UInt8]
    /// The value; nil for "no value", which differs from an empty one.
    public var value: [UInt8]?

    public init(sequence: UInt64, key: [UInt8], value: [UInt8]?) {
      self.sequence = sequence
      self.key = key
      self.value = value
    }
  }
}
