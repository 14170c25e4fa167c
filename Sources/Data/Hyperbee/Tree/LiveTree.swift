import Hypercore

/// One version of the tree as objects, shared by a bee and its snapshots: the newest version that was read or written.
///
/// Lookups load nodes into it. A batch takes the tree, changes it, and gives it back after its blocks were appended, so
/// that a series of small batches decodes nothing. When the nodes take too much memory, those that were not used for
/// the longest time are unloaded. Every use of a node also uses its parent, so the upper levels stay.
///
/// In a tree that does not fit, most leaves are read once and not again for a long time. Keeping each would push out the
/// inner nodes, which save more reads. So after the first unloading, a lookup keeps only the highest node that it had to
/// load, and only one in ``leafInterval`` leaves. A leaf that is in demand still gets in soon.
final class LiveTree {
  /// Checked before the first write.
  let header = HeaderCheck()
  let journal = AppendJournal()
  /// The bee's log, if it is of that kind.
  var rewinding: (any RewindingLog)?
  private let capacity: Int
  private var version: UInt64 = 0
  private var epoch: UInt64 = 0
  private var root: DraftNode?
  private var spare = SpareNodes()
  /// The memory of the nodes, with the spare ones. Too high after deletes and truncations, until it is measured again.
  private var size = 0
  /// The number of operations so far, as the time for ``DraftNode/lastUse``.
  private var clock: UInt32 = 0
  /// No node was last used before this time.
  private var horizon: UInt32 = 0
  /// Whether nodes were unloaded to make room.
  private var hasOverflowed = false
  private var passedLeaves = 0
  private static let leafInterval = 16

  /// - Parameter capacity: the maximum size in bytes of the nodes kept between two uses.
  init(capacity: Int) { self.capacity = capacity }

  /// The time of a new operation.
  func tick() -> UInt32 {
    clock &+= 1
    return clock
  }

  /// The block that holds `key` in the version of `tree`, or nil.
  func block(of key: [UInt8], in tree: Tree) throws -> Block? {
    guard tree.version >= 2 else { return nil }
    guard var node = try root(of: tree) else { return try tree.findThroughCache(key) }
    if size > capacity { trim(root: node) }
    let time = tick()
    var mayKeep = true
    for _ in 0..<Tree.maximumHeight {
      node.lastUse = time
      let (isHit, index) = try node.keys.search(key) { try self.key(at: $0, in: tree, size: &size) }
      if isHit { return try tree.block(at: node.keys.sequence(index)) }
      if node.isLeaf { return nil }
      if let child = node.children[index].node {
        node = child
        continue
      }
      let stored = try tree.load(node.children[index].address)
      guard mayKeep, admits(stored) else { return try tree.find(key, below: stored) }
      mayKeep = !hasOverflowed
      node = keep(stored, at: index, of: node, in: tree, size: &size)
    }
    throw tree.tooHigh
  }

  private func admits(_ node: BTreeNode) -> Bool {
    guard hasOverflowed, node.isLeaf else { return true }
    passedLeaves = (passedLeaves + 1) % Self.leafInterval
    return passedLeaves == 0
  }

  /// Hands over the root for a batch that appends to `tree`, and the size of the nodes. Only the batch uses the tree
  /// until it gives it back.
  func take(for tree: Tree) throws -> (root: DraftNode?, size: Int) {
    guard tree.version >= 2, let root = try root(of: tree) else { return (nil, 0) }
    defer { (self.root, version, size) = (nil, 0, 0) }
    return (root, size)
  }

  /// Keeps the tree that a batch has changed.
  func give(_ root: DraftNode, size: Int, version: UInt64, epoch: UInt64) {
    if epoch != self.epoch { spare = SpareNodes() }
    self.root = root
    self.size = size
    self.version = version
    self.epoch = epoch
    if size > capacity { trim(root: root) }
  }

  /// The root at the version of `tree`. Moves on to newer versions, but never back: nil for an older version.
  private func root(of tree: Tree) throws -> DraftNode? {
    if tree.version == version, tree.epoch == epoch { return root }
    guard tree.version >= version || tree.epoch > epoch, tree.epoch >= epoch, tree.version == tree.log.length else {
      return nil
    }
    let stored = try tree.load(tree.rootAddress)
    if tree.epoch != epoch, let root, let length = rewinding?.unchangedLength(since: epoch), length > 0 {
      spare = SpareNodes(of: root, before: length)
    } else {
      (spare, size, horizon, hasOverflowed) = (SpareNodes(), 0, clock, false)
    }
    let loaded = spare.node(stored)
    (root, size, version, epoch) = (loaded, size + loaded.size, tree.version, tree.epoch)
    return loaded
  }

  // MARK: Loading

  /// Reads the key that a block holds, and counts its size.
  func key(at sequence: UInt64, in tree: Tree, size: inout Int) throws -> [UInt8] {
    let key = try (tree.epoch == epoch ? spare.key(at: sequence) : nil) ?? tree.block(at: sequence).key
    size += key.count
    return key
  }

  /// Makes a node that was just read the loaded child at `index`, and counts its size.
  func keep(_ stored: BTreeNode, at index: Int, of parent: DraftNode, in tree: Tree, size: inout Int) -> DraftNode {
    let loaded = tree.epoch == epoch ? spare.node(stored) : DraftNode(stored)
    parent.children[index].node = loaded
    size += loaded.size
    return loaded
  }

  // MARK: Unloading

  /// Measures the nodes, and unloads the least recently used ones until a third of the capacity is free.
  private func trim(root: DraftNode) {
    // The size of the nodes by age, in steps of equal time.
    var sizes = [Int](repeating: 0, count: 256)
    let step = (clock &- horizon) / UInt32(sizes.count) + 1
    root.lastUse = clock
    spare.dropKeys()
    for node in [root] + spare.roots {
      visit(node) { [clock] in sizes[min(Int((clock &- $0.lastUse) / step), sizes.count - 1)] += $0.size }
    }
    size = sizes.reduce(0, +)
    // A tree that nearly fills the capacity would be measured again after each truncation.
    guard size > capacity - capacity / 8 else { return }
    spare = SpareNodes()
    size = 0
    var keptSteps: UInt32 = 0
    for part in sizes {
      guard size + part <= capacity / 3 * 2 else { break }
      size += part
      keptSteps += 1
    }
    unload(below: root, from: keptSteps * step)
    if keptSteps == 0 { size = root.size }
    (horizon, hasOverflowed) = (clock &- keptSteps * step, true)
  }

  private func visit(_ node: DraftNode, _ body: (DraftNode) -> Void) {
    body(node)
    for link in node.children { if let child = link.node { visit(child, body) } }
  }

  private func unload(below node: DraftNode, from age: UInt32) {
    for index in node.children.indices {
      guard let child = node.children[index].node else { continue }
      if clock &- child.lastUse >= age {
        node.children[index].node = nil
      } else {
        unload(below: child, from: age)
      }
    }
  }
}
