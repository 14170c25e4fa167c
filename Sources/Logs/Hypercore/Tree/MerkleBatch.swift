/// A change to a tree, prepared in memory: the new tree, and the nodes to store with it.
///
/// The owner of the storage commits it in one atomic write of nodes, blocks and head, and then uses ``tree`` as the new
/// state. A batch that truncates (``ancestors`` < ``baseLength``) first deletes the nodes from index `2·ancestors` to
/// `2·baseLength`, the nodes of ``FlatTree/innerNodes(across:)``, and the blocks from `ancestors` on.
///
/// Source: docs/reference/formats/hypercore.md §9.
public struct MerkleBatch: Sendable {
  /// The tree after the change.
  public internal(set) var tree: MerkleTree
  /// The nodes to store, leaves and inner ones, in the order of their creation.
  public internal(set) var nodes: [TreeNode] = []
  /// Number of leading blocks that the old and the new tree share.
  public private(set) var ancestors: UInt64
  /// The length of the tree from which the batch started.
  public let baseLength: UInt64
  /// The fork of the tree from which the batch started.
  public let baseFork: UInt64
  /// Whether the change creates a new head, by an append, a truncation or an upgrade.
  public internal(set) var isUpgraded = false
  /// The signature of the new head, if it came with an upgrade.
  public internal(set) var signature: [UInt8]?

  /// Creates a batch without changes to `tree`.
  public init(_ tree: MerkleTree) {
    self.tree = tree
    ancestors = tree.length
    baseLength = tree.length
    baseFork = tree.fork
  }

  /// Creates a batch that replaces `tree` by another one with the same first `ancestors` blocks.
  init(
    replacing base: MerkleTree, with tree: MerkleTree, ancestors: UInt64, nodes: [TreeNode], signature: [UInt8]?
  ) {
    self.tree = tree
    self.nodes = nodes
    self.ancestors = ancestors
    baseLength = base.length
    baseFork = base.fork
    isUpgraded = true
    self.signature = signature
  }

  public mutating func append(_ block: [UInt8]) {
    isUpgraded = true
    tree.append(block, creating: &nodes)
  }

  /// Appends blocks in order.
  public mutating func append(contentsOf blocks: [[UInt8]]) {
    // A log of n blocks has fewer than 2n nodes, and each old root adds at most one merge.
    if nodes.isEmpty { nodes.reserveCapacity(2 * blocks.count + tree.roots.count) }
    for block in blocks { append(block) }
  }

  /// Appends blocks that were hashed already.
  mutating func append(_ leaves: some Sequence<Leaf>) {
    isUpgraded = true
    for leaf in leaves {
      tree.append(leaf: TreeNode(index: 2 * tree.length, size: leaf.size, hash: leaf.hash), creating: &nodes)
    }
  }

  /// Truncates the tree to its first `length` blocks and sets its fork.
  ///
  /// - Throws: ``MerkleError/notATruncation(to:length:)``, ``MerkleError/missingNode(_:)`` when a root of the shorter
  ///   log is not stored, or an error of the storage.
  public mutating func truncate(to length: UInt64, fork: UInt64, from stored: some NodeReader) throws {
    guard length <= tree.length else { throw MerkleError.notATruncation(to: length, length: tree.length) }
    let roots = tree.roots
    let created = nodes
    tree = try MerkleTree(length: length, fork: fork, from: Overlay(first: roots, second: created, rest: stored))
    ancestors = min(ancestors, length)
    nodes.removeAll { FlatTree.rightSpan($0.index) >= 2 * length }
    isUpgraded = true
  }

  /// Whether the batch still fits `current`, the tree at the time of the commit. A batch that only adds nodes fits any
  /// later tree of the same fork.
  public func isCommittable(onto current: MerkleTree) -> Bool {
    current.fork == baseFork && (isUpgraded ? current.length == baseLength : baseLength <= current.length)
  }

  /// Reads the nodes of a batch before the stored ones.
  private struct Overlay<Rest: NodeReader>: NodeReader {
    let first: [TreeNode]
    let second: [TreeNode]
    let rest: Rest

    func node(at index: UInt64) throws -> TreeNode? {
      try first.first { $0.index == index } ?? second.first { $0.index == index } ?? rest.node(at: index)
    }
  }
}
