public import ByteCoding

/// The parts that a reader asks a peer to prove, in any combination (docs/reference/formats/hypercore.md §10.1).
public struct ProofRequest: Hashable, Sendable {
  /// A requested block or node, and how far up the proof must reach.
  public struct Target: Hashable, Sendable {
    /// The block index for ``ProofRequest/block``, the flat-tree index for ``ProofRequest/hash``.
    public var index: UInt64
    /// Number of levels to climb. It is the number of nodes that the reader lacks on the path to a stored node,
    /// starting with the target itself (``MerkleTree/missingNodes(below:in:)``).
    public var nodes: UInt64

    public init(index: UInt64, nodes: UInt64) {
      self.index = index
      self.nodes = nodes
    }
  }

  /// A byte offset to locate.
  public struct Seek: Hashable, Sendable {
    /// The offset from the start of the log, without the padding of blocks.
    public var bytes: UInt64
    /// Number of padding bytes in every block.
    public var padding: UInt64

    public init(bytes: UInt64, padding: UInt64 = 0) {
      self.bytes = bytes
      self.padding = padding
    }
  }

  /// The range by which the reader's tree is to grow.
  public struct Upgrade: Hashable, Sendable {
    /// Number of blocks that the reader has.
    public var start: UInt64
    /// Number of blocks to add.
    public var length: UInt64

    public init(start: UInt64, length: UInt64) {
      self.start = start
      self.length = length
    }
  }

  /// A block with its value. Overrides ``hash``.
  public var block: Target?
  /// A node without a block.
  public var hash: Target?
  /// The path to a byte offset.
  public var seek: Seek?
  /// A newer head.
  public var upgrade: Upgrade?
  /// Whether to send the manifest.
  public var manifest: Bool

  /// Creates a request for the given parts.
  public init(
    block: Target? = nil, hash: Target? = nil, seek: Seek? = nil, upgrade: Upgrade? = nil, manifest: Bool = false
  ) {
    self.block = block
    self.hash = hash
    self.seek = seek
    self.upgrade = upgrade
    self.manifest = manifest
  }
}

extension ProofRequest.Target: CompactEncodable, CompactDecodable {
  public func encode(into writer: inout Writer) {
    writer.uint(index)
    writer.uint(nodes)
  }

  public init(from reader: inout Reader) throws(DecodingError) {
    self.init(index: try reader.uint(), nodes: try reader.uint())
  }
}

extension ProofRequest.Seek: CompactEncodable, CompactDecodable {
  public func encode(into writer: inout Writer) {
    writer.uint(bytes)
    writer.uint(padding)
  }

  public init(from reader: inout Reader) throws(DecodingError) {
    self.init(bytes: try reader.uint(), padding: try reader.uint())
  }
}

extension ProofRequest.Upgrade: CompactEncodable, CompactDecodable {
  public func encode(into writer: inout Writer) {
    writer.uint(start)
    writer.uint(length)
  }

  public init(from reader: inout Reader) throws(DecodingError) {
    self.init(start: try reader.uint(), length: try reader.uint())
  }
}
