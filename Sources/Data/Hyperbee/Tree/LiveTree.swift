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
  private let capacity: Int
  private var version: UInt64 = 0
  private var epoch: UInt64 = 0
  private var root: DraftNode?
  /// The memory of the nodes. Too high after deletes, until it is measured again.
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
      let (isHit, index) = try node.keys.search(key) { try tree.key(at: $0, size: &size) }
      if isHit { return try tree.block(at: node.keys.sequence(index)) }
      if node.isLeaf { return nil }
      switch node.children[index] {
      case .loaded(let child): node = child.node
      case .stored(let address):
        let stored = try tree.load(address)
        guard mayKeep, admits(stored) else { return try tree.find(key, below: stored) }
        mayKeep = !hasOverflowed
        node = node.keep(stored, at: index, size: &size)
      }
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
  func take(for tree: Tree) -> (root: DraftNode?, size: Int) {
    guard tree.version == version, tree.epoch == epoch else { return (nil, 0) }
    defer { reset() }
    return (root, size)
  }

  /// Keeps the tree that a batch has changed.
  func give(_ root: DraftNode, size: Int, version: UInt64, epoch: UInt64) {
    self.root = root
    self.size = size
    self.version = version
    self.epoch = epoch
    if size > capacity { trim(root: root) }
  }

  private func reset() {
    root = nil
    version = 0
    size = 0
  }

  /// The root at the version of `tree`. Moves on to newer versions, but never back: nil for an older version.
  private func root(of tree: Tree) throws -> DraftNode? {
    if tree.version == version, tree.epoch == epoch { return root }
    guard tree.version >= version || tree.epoch > epoch, tree.epoch >= epoch, tree.version == tree.log.length else {
      return nil
    }
    let loaded = DraftNode(try tree.load(tree.rootAddress))
    reset()
    (horizon, hasOverflowed) = (clock, false)
    give(loaded, size: loaded.size, version: tree.version, epoch: tree.epoch)
    return loaded
  }

  // MARK: Unloading

  /// Measures the nodes, and unloads the least recently used ones until a third of the capacity is free.
  private func trim(root: DraftNode) {
    // The size of the nodes by age, in steps of equal time.
    var sizes = [Int](repeating: 0, count: 256)
    let step = (clock &- horizon) / UInt32(sizes.count) + 1
    root.lastUse = clock
    visit(root) { [clock] in sizes[min(Int((clock &- $0.lastUse) / step), sizes.count - 1)] += $0.size }
    size = sizes.reduce(0, +)
    guard size > capacity else { return }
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
    for link in node.children { if case .loaded(let child) = link { visit(child.node, body) } }
  }

  private func unload(below node: DraftNode, from age: UInt32) {
    for index in node.children.indices {
      guard case .loaded(let child) = node.children[index] else { continue }
      if clock &- child.node.lastUse >= age {
        node.children[index] = .stored(child.address)
      } else {
        unload(below: child.node, from: age)
      }
    }
  }
}

extension Tree {
  /// Reads the key that a block holds, and counts its size.
  func key(at sequence: UInt64, size: inout Int) throws -> [UInt8] {
    let key = try block(at: sequence).key
    size += key.count
    return key
  }

  /// A child of a node. Loads it if needed, and counts its size.
  @inline(__always)
  func child(_ index: Int, of node: DraftNode, size: inout Int) throws -> DraftNode {
    switch node.children[index] {
    case .loaded(let child): return child.node
    case .stored(let address): return node.keep(try load(address), at: index, size: &size)
    }
  }
}

extension DraftNode {
  /// Makes a node that was just read the loaded child at `index`, and counts its size.
  fileprivate func keep(_ stored: BTreeNode, at index: Int, size: inout Int) -> DraftNode {
    let loaded = DraftNode(stored)
    children[index] = .loaded(Child(loaded, at: children[index].address))
    size += loaded.size
    return loaded
  }
}
