/// The state of a log at one moment.
///
/// It costs nothing until the log is truncated. Then the snapshot keeps the stored blocks and nodes that the truncation
/// removes in memory. When another process truncates the log, they are lost.
final class LogSnapshot: NodeReader {
  private(set) var state: AreaState
  let tree: MerkleTree
  let signature: [UInt8]?
  /// Number of leading blocks that the live state still has unchanged.
  private(set) var compatibleLength: UInt64
  /// For a draft: the tree of the log below it, and how many blocks they shared. Those outlast the draft's own blocks.
  private let base: (tree: MerkleTree, length: UInt64)?
  private var blocks: [UInt64: [UInt8]] = [:]
  private var nodes: [UInt64: TreeNode] = [:]

  init(_ state: AreaState) throws {
    self.state = state
    tree = state.tree
    signature = try state.signature()
    compatibleLength = state.length
    base = try state.area.dependency.map { try (state.context.state($0.area).tree, $0.length) }
    state.snapshots.removeAll { $0.value == nil }
    state.snapshots.append(WeakBox(value: self))
  }

  func block(at index: UInt64) throws -> [UInt8]? {
    if let kept = blocks[index] { return kept }
    guard index < compatibleLength else { throw SessionError.snapshotNotAvailable(index: index) }
    return try state.block(at: index)
  }

  func hasBlock(_ index: UInt64) throws -> Bool {
    if blocks[index] != nil { return true }
    return index < compatibleLength ? try state.hasBlock(index) : false
  }

  func node(at index: UInt64) throws -> TreeNode? {
    if let kept = nodes[index] { return kept }
    guard FlatTree.entry(of: index) < compatibleLength else { return tree.roots.first { $0.index == index } }
    return try state.node(at: index)
  }

  func tree(at length: UInt64) throws -> MerkleTree {
    length == tree.length ? tree : try MerkleTree(length: length, fork: tree.fork, from: self)
  }

  /// Copies the stored blocks of a range into memory.
  func keepBlocks(_ range: Range<UInt64>) throws {
    for index in range where index < compatibleLength {
      if let block = try state.block(at: index) { blocks[index] = block }
    }
  }

  /// Goes on in another state, if that begins with all blocks of the snapshot, or with those below its draft.
  func move(to other: AreaState) throws -> Bool {
    guard let length = try other.begins(with: tree) ? tree.length : baseLength(in: other) else { return false }
    (state, compatibleLength) = (other, length)
    other.snapshots.append(WeakBox(value: self))
    return true
  }

  /// Must be called before the state is truncated.
  func truncate(to length: UInt64) throws {
    guard length < compatibleLength else { return }
    try keepBlocks(length..<compatibleLength)
    for entry in length..<compatibleLength {
      for index in FlatTree.nodes(ofEntry: entry) {
        if let node = try state.node(at: index) { nodes[index] = node }
      }
    }
    let before = compatibleLength
    compatibleLength = length
    state.context.afterRollback { self.compatibleLength = before }
  }

  /// Must be called after another process truncated the state.
  func lose(from length: UInt64) throws {
    guard length < compatibleLength else { return }
    compatibleLength = min(compatibleLength, max(length, try baseLength(in: state) ?? 0))
  }

  /// The number of blocks below the draft; nil unless `other` is known to have the same ones.
  private func baseLength(in other: AreaState) throws -> UInt64? {
    guard let base, try other.begins(with: base.tree) else { return nil }
    return base.length
  }
}

extension AreaState {
  fileprivate func begins(with start: MerkleTree) throws -> Bool {
    try length >= start.length && start.roots.allSatisfy { try node(at: $0.index) == $0 }
  }
}
