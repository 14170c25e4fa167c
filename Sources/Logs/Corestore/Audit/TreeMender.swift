import Hypercore

/// Finds the parts of a damaged tree that can be kept, from the signed roots down to the blocks.
///
/// A node that does not match its parent is computed again from its children. If the result matches, only the node was
/// damaged, and nothing is lost. A block that does not match its leaf is lost. If several parts are damaged at once, so
/// that nothing below a node matches, everything below it is lost. It can be fetched again with a proof that ends at
/// that node.
struct TreeMender {
  private let rows: StoredRows.Reader
  /// The blocks to look at. Those that a draft shares with its log are repaired there.
  private let blocks: Range<UInt64>
  /// The nodes that replace stored ones.
  private(set) var nodes: [TreeNode] = []
  private(set) var lostBlocks: [UInt64] = []
  /// The nodes below which all blocks and nodes are lost.
  private(set) var lostSubtrees: [TreeNode] = []

  init(_ rows: StoredRows.Reader, blocks: Range<UInt64>) {
    self.rows = rows
    self.blocks = blocks
  }

  var losesBlocks: Bool { !lostBlocks.isEmpty || !lostSubtrees.isEmpty }

  /// All lost blocks, as ascending ranges without gaps between neighbours.
  var lostRanges: [Range<UInt64>] {
    let lost = lostBlocks.map { $0..<$0 + 1 } + lostSubtrees.map { FlatTree.blocks(below: $0.index) }
    return lost.sorted { $0.lowerBound < $1.lowerBound }.joiningNeighbours()
  }

  /// The roots of a log of `length` blocks that `isSigned` accepts. Nil when none can be found.
  mutating func roots(length: UInt64, where isSigned: ([TreeNode]) -> Bool) throws -> [TreeNode]? {
    let places = FlatTree.fullRoots(length: length)
    var stored = try places.map { try rows.node(at: $0) }
    // Compute missing roots from the blocks.
    for (i, index) in places.enumerated() where stored[i] == nil { stored[i] = try computed(index) }
    let roots = stored.compactMap(\.self)
    guard roots.count == places.count else { return nil }
    if isSigned(roots) { return roots }
    for (i, index) in places.enumerated() {
      for other in try candidates(index) where other != roots[i] {
        var changed = roots
        changed[i] = other
        if isSigned(changed) { return changed }
      }
    }
    return nil
  }

  /// Checks the subtree below a correct node.
  mutating func mend(_ node: TreeNode) throws {
    guard FlatTree.blocks(below: node.index).overlaps(blocks) else { return }
    if try rows.node(at: node.index) != node { nodes.append(node) }
    guard let left = FlatTree.leftChild(node.index), let right = FlatTree.rightChild(node.index) else {
      let index = node.index / 2
      // A block that a file should have, but has not, is lost, too.
      let isSound =
        try rows.block(at: index).map { TreeNode(block: $0, at: index) == node } ?? !rows.hasBlock(at: index)
      if !isSound { lostBlocks.append(index) }
      return
    }
    let stored = (try rows.node(at: left), try rows.node(at: right))
    if let a = stored.0, let b = stored.1, above(a, b) == node {
      try mend(a)
      return try mend(b)
    }
    if stored.0 == nil, stored.1 == nil { return }
    let others = try candidates(right)
    for a in try candidates(left) {
      for b in others where above(a, b) == node {
        try mend(a)
        return try mend(b)
      }
    }
    // If only one child is stored, nothing is wrong: in a log that was fetched in part, a shorter head may have proven
    // it.
    if stored.0 != nil, stored.1 != nil { lostSubtrees.append(node) }
  }

  /// The possible values of a node: the stored one, the one computed from its children, and the one computed from the
  /// blocks.
  private func candidates(_ index: UInt64) throws -> [TreeNode] {
    var found = try rows.node(at: index).map { [$0] } ?? []
    if let left = FlatTree.leftChild(index), let right = FlatTree.rightChild(index),
      let a = try rows.node(at: left), let b = try rows.node(at: right), let parent = above(a, b)
    {
      found.append(parent)
    }
    if let computed = try computed(index) { found.append(computed) }
    return found
  }

  /// The node computed from the blocks below it, or the stored one where blocks are missing.
  private func computed(_ index: UInt64) throws -> TreeNode? {
    guard let left = FlatTree.leftChild(index), let right = FlatTree.rightChild(index) else {
      if let block = try rows.block(at: index / 2) { return TreeNode(block: block, at: index / 2) }
      return try rows.node(at: index)
    }
    guard let a = try computed(left), let b = try computed(right) else { return try rows.node(at: index) }
    return above(a, b)
  }

  /// The parent of two nodes. Nil when a damaged node has an impossible size.
  private func above(_ a: TreeNode, _ b: TreeNode) -> TreeNode? { try? TreeNode(parentOf: a, untrusted: b) }
}
