import IndexEncoder

extension Tree {
  /// How many more keys a range has than in an earlier version.
  ///
  /// Both trees are counted level by level, without the subtrees that they share. Unlike a ``DiffIterator``, this need not read
  /// keys to pair them.
  func growth(since earlier: Tree, in range: KeyRange) throws -> Int {
    var (old, new) = (try Level(topOf: earlier), try Level(topOf: self))
    while !old.subtrees.isEmpty || !new.subtrees.isEmpty {
      let shared = old.subtrees.intersection(new.subtrees)
      old.subtrees.subtract(shared)
      new.subtrees.subtract(shared)
      let height = max(old.height, new.height)
      guard height > -Tree.maximumHeight else { throw tooHigh }
      if old.height == height { try old.descend(in: range) }
      if new.height == height { try new.descend(in: range) }
    }
    return new.keyCount - old.keyCount
  }
}

/// The subtrees of one height that are still to be counted.
private struct Level {
  struct Subtree: Hashable {
    let address: NodeAddress
    let (hasLowerBound, hasUpperBound): (Bool, Bool)
  }

  let tree: Tree
  var height: Int
  var subtrees: Set<Subtree>
  /// The keys in the nodes above.
  var keyCount = 0

  init(topOf tree: Tree) throws {
    (self.tree, height) = (tree, try tree.height())
    subtrees = height == 0 ? [] : [Subtree(address: tree.rootAddress, hasLowerBound: true, hasUpperBound: true)]
  }

  mutating func descend(in range: KeyRange) throws {
    height -= 1
    // Blocks that are near each other in the log share pages of the store.
    for subtree in exchange(&subtrees, with: []).sorted(by: { $0.address.sequence < $1.address.sequence }) {
      let node = try tree.node(at: subtree.address)
      let frame = try TreeCursor.frame(
        node, of: tree, in: range, isLower: subtree.hasLowerBound, isUpper: subtree.hasUpperBound)
      for position in frame.positions {
        if position & 1 == 1 {
          keyCount += 1
        } else if !node.isLeaf {
          subtrees.insert(
            Subtree(
              address: node.children[position >> 1], hasLowerBound: position == frame.lowerEdge,
              hasUpperBound: position == frame.upperEdge))
        }
      }
    }
  }
}
