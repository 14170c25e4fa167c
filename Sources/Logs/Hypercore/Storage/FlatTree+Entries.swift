/// Groups tree nodes for storage: each node is stored with the block that completes it.
extension FlatTree {
  /// The entry that contains a node: the block index of its right-most leaf.
  @inlinable
  public static func entry(of index: UInt64) -> UInt64 { rightSpan(index) / 2 }

  /// The nodes of an entry: the leaf of the block, then each parent whose right-most leaf is that block.
  @inlinable
  public static func nodes(ofEntry block: UInt64) -> [UInt64] {
    var nodes = [2 * block]
    var node = 2 * block
    while sibling(node) < node {
      node = parent(node)
      nodes.append(node)
    }
    return nodes
  }
}
