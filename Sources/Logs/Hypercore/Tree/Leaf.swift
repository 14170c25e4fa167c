package import ByteCoding
internal import HypercoreCrypto

/// What the tree of a log keeps of a block, wherever it stands.
package struct Leaf: Equatable, Sendable {
  package let size: UInt64
  package let hash: Fixed32

  /// Hashes blocks together, which is faster for large ones.
  package static func all(_ blocks: [ArraySlice<UInt8>]) -> [Leaf] {
    zip(blocks, MerkleHash.leaves(blocks)).map { Leaf(size: UInt64($0.count), hash: $1) }
  }

  package func matches(_ node: TreeNode?) -> Bool { size == node?.size && hash == node?.hash }
}

extension Leaf {
  package init(_ node: TreeNode) { self.init(size: node.size, hash: node.hash) }
}
