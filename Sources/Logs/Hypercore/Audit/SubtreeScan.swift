internal import HypercoreCrypto

/// Hashes stored blocks in order and finds the largest subtrees whose stored nodes are all correct.
///
/// An ``Audit`` can skip these subtrees. The audit reads node by node, from the roots down, and tells exactly what is
/// wrong. A scan reads each row of a storage once, which is faster, but finds only what is correct.
public struct SubtreeScan {
  /// The blocks below a node that are not stored.
  package struct Gaps: Sendable {
    var blockCount: UInt64 = 0
    var byteCount: UInt64 = 0
  }

  /// The correct subtrees, by the index of their top node.
  public private(set) var subtrees: [UInt64: TreeNode] = [:]
  /// The gaps of those ``subtrees`` that have any, by the same index.
  package private(set) var gaps: [UInt64: Gaps] = [:]
  /// The subtrees that end at the last entry, largest first. The next entries may join them into larger ones.
  private var open: [(top: TreeNode, gaps: Gaps)] = []
  /// The entry after the last one that was added.
  private var next: UInt64 = 0

  /// Creates a scan, which may begin at any block.
  public init() {}

  /// Creates a scan that knows nothing of the entries before `start`, so that no gap may reach there.
  package init(from start: UInt64) { next = start }

  /// Adds the next stored block.
  ///
  /// - Parameter isStored: whether the given node equals the stored one. This block is always its right-most leaf.
  public mutating func add(_ block: UnsafeRawBufferPointer, at index: UInt64, isStored: (TreeNode) -> Bool) {
    if index != next { close() }
    next = index + 1
    let leaf = TreeNode(index: 2 * index, size: UInt64(block.count), hash: MerkleHash.leaf(block))
    guard isStored(leaf) else { return close() }
    join(leaf, Gaps(), isStored)
  }

  /// Adds the next entry that has no block. A caller that adds one such entry must add every stored entry.
  ///
  /// A compacted log has one node in place of each run of deleted blocks. Nothing below that node is stored, so the node is
  /// correct if it hashes to its parent. Without such nodes, each kept block would be a subtree of its own.
  ///
  /// - Parameters:
  ///   - lowest: the stored node of the entry that covers the fewest blocks; nil if the entry has no node.
  ///   - isStored: whether the given node equals the stored one. The node always belongs to this entry.
  package mutating func addGap(endingAt index: UInt64, lowest: TreeNode?, isStored: (TreeNode) -> Bool) {
    let unseen = next
    next = index + 1
    guard let lowest else { return close() }
    let blocks = FlatTree.blocks(below: lowest.index)
    // An earlier entry lies below the node, and only an audit can tell whether that is damage.
    guard blocks.lowerBound >= unseen else { return close() }
    if blocks.lowerBound > unseen { close() }
    join(lowest, Gaps(blockCount: blocks.upperBound - blocks.lowerBound, byteCount: lowest.size), isStored)
  }

  /// Ends the scan and adds the last subtrees.
  public mutating func close() {
    for subtree in open {
      subtrees[subtree.top.index] = subtree.top
      if subtree.gaps.blockCount > 0 { gaps[subtree.top.index] = subtree.gaps }
    }
    open.removeAll(keepingCapacity: true)
  }

  /// Joins a correct subtree with its left siblings, as far as their parents are stored.
  private mutating func join(_ top: TreeNode, _ gaps: Gaps, _ isStored: (TreeNode) -> Bool) {
    var right = (top: top, gaps: gaps)
    while let left = open.last, left.top.index < right.top.index, left.top.index == FlatTree.sibling(right.top.index) {
      // Sizes that overflow are damage, like a wrong hash.
      guard let parent = try? TreeNode(parentOf: left.top, untrusted: right.top), isStored(parent) else {
        open.append(right)
        return close()
      }
      open.removeLast()
      right.top = parent
      right.gaps.blockCount += left.gaps.blockCount
      right.gaps.byteCount += left.gaps.byteCount
    }
    open.append(right)
  }
}
