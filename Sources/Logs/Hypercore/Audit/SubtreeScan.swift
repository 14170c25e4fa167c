internal import HypercoreCrypto

/// Hashes stored blocks in order and finds the largest subtrees whose stored nodes are all correct.
///
/// An ``Audit`` can skip these subtrees. The audit reads node by node, from the roots down, and tells exactly what is
/// wrong. A scan reads each row of a storage once, which is faster, but finds only what is correct.
public struct SubtreeScan {
  /// The correct subtrees, by the index of their top node.
  public private(set) var subtrees: [UInt64: TreeNode] = [:]
  /// The subtrees that end at the last block, largest first. The next blocks may join them into larger ones.
  private var open: [TreeNode] = []
  private var next: UInt64 = 0

  /// Creates a scan, which may begin at any block.
  public init() {}

  /// Adds the next stored block.
  ///
  /// - Parameter isStored: whether the given node equals the stored one. This block is always its right-most leaf.
  public mutating func add(_ block: UnsafeRawBufferPointer, at index: UInt64, isStored: (TreeNode) -> Bool) {
    if index != next { close() }
    next = index + 1
    var node = TreeNode(index: 2 * index, size: UInt64(block.count), hash: MerkleHash.leaf(block))
    guard isStored(node) else { return close() }
    while let left = open.last, left.index < node.index, left.index == FlatTree.sibling(node.index) {
      let parent = TreeNode(parentOf: left, node)
      guard isStored(parent) else {
        open.append(node)
        return close()
      }
      open.removeLast()
      node = parent
    }
    open.append(node)
  }

  /// Ends the scan and adds the last subtrees.
  public mutating func close() {
    for node in open { subtrees[node.index] = node }
    open.removeAll(keepingCapacity: true)
  }
}
