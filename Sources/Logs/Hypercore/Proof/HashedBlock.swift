internal import ByteCoding
internal import HypercoreCrypto

/// A block with its leaf. The leaf is always computed here, so a caller cannot pair bytes with another hash.
package struct HashedBlock {
  package let block: StoredBlock
  package let leaf: TreeNode

  init(_ block: StoredBlock) { self.init(block, hash: block.bytes.withUnsafeBytes { MerkleHash.leaf($0) }) }

  private init(_ block: StoredBlock, hash: Fixed32) {
    self.block = block
    // A peer can name any index. The verifier refuses one beyond the log before it looks at the leaf.
    leaf = TreeNode(index: 2 &* block.index, size: UInt64(block.bytes.count), hash: hash)
  }

  /// Hashes blocks together, which is faster for large ones.
  package static func all(_ blocks: [StoredBlock]) -> [HashedBlock] {
    zip(blocks, MerkleHash.leaves(blocks.map(\.bytes))).map { HashedBlock($0, hash: $1) }
  }
}
