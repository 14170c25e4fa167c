public import ByteCoding

/// A peer's answer to a ``ProofRequest``: the nodes that connect the requested parts to a hash that the reader already
/// trusts, or to a signed head (docs/reference/formats/hypercore.md §10.3).
public struct Proof: Hashable, Sendable {
  /// A block and the siblings on its path up.
  public struct Block: Hashable, Sendable {
    /// Block index.
    public var index: UInt64
    /// The block's bytes.
    public var value: [UInt8]
    /// The siblings, from the leaf upwards.
    public var nodes: [TreeNode]

    public init(index: UInt64, value: [UInt8], nodes: [TreeNode]) {
      self.index = index
      self.value = value
      self.nodes = nodes
    }
  }

  /// A node and the siblings on its path up.
  public struct Hash: Hashable, Sendable {
    /// Flat-tree index.
    public var index: UInt64
    /// The node itself, then the siblings upwards.
    public var nodes: [TreeNode]

    public init(index: UInt64, nodes: [TreeNode]) {
      self.index = index
      self.nodes = nodes
    }
  }

  /// The path to a byte offset.
  public struct Seek: Hashable, Sendable {
    /// The requested offset.
    public var bytes: UInt64
    /// The node that contains the offset, then the siblings upwards.
    public var nodes: [TreeNode]

    public init(bytes: UInt64, nodes: [TreeNode]) {
      self.bytes = bytes
      self.nodes = nodes
    }
  }

  /// A newer head.
  public struct Upgrade: Hashable, Sendable {
    /// Number of blocks that the reader has.
    public var start: UInt64
    /// Number of blocks to add.
    public var length: UInt64
    /// The subtrees that extend the reader's tree to start + length, left to right.
    public var nodes: [TreeNode]
    /// The subtrees that extend it further, to the signed head.
    public var additionalNodes: [TreeNode]
    /// The signature of the head. Nil for a log that is exactly its prologue.
    public var signature: [UInt8]?

    public init(
      start: UInt64, length: UInt64, nodes: [TreeNode], additionalNodes: [TreeNode] = [], signature: [UInt8]?
    ) {
      self.start = start
      self.length = length
      self.nodes = nodes
      self.additionalNodes = additionalNodes
      self.signature = signature
    }
  }

  /// The fork of the log.
  public var fork: UInt64
  /// The requested block.
  public var block: Block?
  /// The requested node.
  public var hash: Hash?
  /// The part of the path to the byte offset that the other parts do not contain.
  public var seek: Seek?
  /// The requested head.
  public var upgrade: Upgrade?
  /// The requested manifest.
  public var manifest: Manifest?

  /// Creates a proof from its parts.
  public init(
    fork: UInt64, block: Block? = nil, hash: Hash? = nil, seek: Seek? = nil, upgrade: Upgrade? = nil,
    manifest: Manifest? = nil
  ) {
    self.fork = fork
    self.block = block
    self.hash = hash
    self.seek = seek
    self.upgrade = upgrade
    self.manifest = manifest
  }
}

extension Proof.Block: CompactEncodable, CompactDecodable {
  public func encode(into writer: inout Writer) {
    writer.uint(index)
    writer.buffer(value)
    writer.array(nodes)
  }

  public init(from reader: inout Reader) throws(DecodingError) {
    index = try reader.uint()
    value = try reader.buffer()
    nodes = try reader.array(minimumSize: TreeNode.minimumSize)
  }
}

extension Proof.Hash: CompactEncodable, CompactDecodable {
  public func encode(into writer: inout Writer) {
    writer.uint(index)
    writer.array(nodes)
  }

  public init(from reader: inout Reader) throws(DecodingError) {
    index = try reader.uint()
    nodes = try reader.array(minimumSize: TreeNode.minimumSize)
  }
}

extension Proof.Seek: CompactEncodable, CompactDecodable {
  public func encode(into writer: inout Writer) {
    writer.uint(bytes)
    writer.array(nodes)
  }

  public init(from reader: inout Reader) throws(DecodingError) {
    bytes = try reader.uint()
    nodes = try reader.array(minimumSize: TreeNode.minimumSize)
  }
}

extension Proof.Upgrade: CompactEncodable, CompactDecodable {
  public func encode(into writer: inout Writer) {
    writer.uint(start)
    writer.uint(length)
    writer.array(nodes)
    writer.array(additionalNodes)
    writer.optionalBuffer(signature)
  }

  public init(from reader: inout Reader) throws(DecodingError) {
    start = try reader.uint()
    length = try reader.uint()
    nodes = try reader.array(minimumSize: TreeNode.minimumSize)
    additionalNodes = try reader.array(minimumSize: TreeNode.minimumSize)
    signature = try reader.optionalBuffer()
  }
}
