public import ByteCoding
internal import HypercoreCrypto

/// A node of a log's Merkle tree.
///
/// Its encoding in messages and in storage is `uint index ‖ uint size ‖ hash(32)` (docs/reference/formats/hypercore.md §10.6).
@frozen
public struct TreeNode: Hashable, Sendable {
  /// The position in the flat tree. Block i is leaf 2i.
  public let index: UInt64
  /// The size in bytes of all blocks below the node.
  public let size: UInt64
  /// The BLAKE2b-256 hash of the block (for a leaf) or of the two child nodes.
  public let hash: Fixed32

  /// Creates a node whose hash is known.
  @inlinable
  public init(index: UInt64, size: UInt64, hash: Fixed32) {
    self.index = index
    self.size = size
    self.hash = hash
  }

  /// Creates the leaf of a block.
  public init(block: [UInt8], at blockIndex: UInt64) {
    index = 2 * blockIndex
    size = UInt64(block.count)
    hash = MerkleHash.leaf(block)
  }

  /// Creates the parent of two siblings, given in either order.
  ///
  /// The sizes must add up to less than 2^64. Those of an existing log always do.
  public init(parentOf a: TreeNode, _ b: TreeNode) {
    let (left, right) = a.index < b.index ? (a, b) : (b, a)
    index = FlatTree.parent(a.index)
    size = left.size + right.size
    hash = MerkleHash.parent(size: size, left: left.hash, right: right.hash)
  }

  /// Creates the parent of two siblings, of which `b` came from a peer.
  ///
  /// - Throws: ``MerkleError/tooLarge`` when the sizes add up to more than 2^53 − 1 bytes.
  package init(parentOf a: TreeNode, untrusted b: TreeNode) throws(MerkleError) {
    guard a.size <= maximumSafeInteger, b.size <= maximumSafeInteger - a.size else { throw .tooLarge }
    self.init(parentOf: a, b)
  }
}

extension TreeNode: CompactEncodable, CompactDecodable {
  static let minimumSize = 34

  @inlinable
  public func encode(into writer: inout Writer) {
    writer.uint(index)
    writer.uint(size)
    writer.fixed32(hash)
  }

  @inlinable
  public init(from reader: inout Reader) throws(DecodingError) {
    index = try reader.uint()
    size = try reader.uint()
    hash = try reader.fixed32()
  }
}
