public import ByteCoding
internal import HypercoreCrypto

/// The state of a log's Merkle tree: its roots, and the values computed from them.
///
/// It takes only a few hundred bytes. The nodes below the roots stay in the storage (``NodeReader``).
public struct MerkleTree: Hashable, Sendable {
  /// The largest full subtrees that cover the log, left to right.
  public private(set) var roots: [TreeNode]
  /// Number of blocks.
  public private(set) var length: UInt64
  /// The size of all blocks in bytes.
  public private(set) var byteLength: UInt64
  /// Number of truncations. The signature covers it.
  public var fork: UInt64

  public init(fork: UInt64 = 0) {
    roots = []
    length = 0
    byteLength = 0
    self.fork = fork
  }

  /// Reads the roots of the first `length` blocks from storage.
  ///
  /// - Throws: ``MerkleError/missingNode(_:)`` when a root is not stored, ``MerkleError/tooLarge`` when the stored
  ///   sizes are impossible, or an error of the storage.
  public init(length: UInt64, fork: UInt64, from nodes: some NodeReader) throws {
    self.init(fork: fork)
    for index in FlatTree.Roots(from: 0, to: length) { try push(nodes.requiredNode(at: index)) }
  }

  /// Creates a tree from its roots, left to right.
  ///
  /// - Throws: ``MerkleError`` when they are not exactly the roots of a log of `length` blocks.
  public init(roots: [TreeNode], length: UInt64, fork: UInt64) throws(MerkleError) {
    self.init(fork: fork)
    var given = roots[...]
    for index in FlatTree.Roots(from: 0, to: length) {
      let root = given.popFirst()
      guard let root, root.index == index else { throw .unexpectedNode(expected: index, found: root?.index) }
      try push(root)
    }
    if let stray = given.first { throw .strayNode(stray.index) }
  }

  /// `H( 02 ‖ roots )`: the hash that is signed, and by which two logs are compared.
  public var hash: Fixed32 {
    MerkleHash.tree(rootCount: roots.count) { i in (roots[i].hash, roots[i].index, roots[i].size) }
  }
}

// MARK: Growing

extension MerkleTree {
  /// Appends a block. Appends the new nodes to `created`: the leaf, then inner nodes upwards.
  mutating func append(_ block: [UInt8], creating created: inout [TreeNode]) {
    append(leaf: TreeNode(block: block, at: length), creating: &created)
  }

  mutating func append(leaf: TreeNode, creating created: inout [TreeNode]) {
    var node = leaf
    length += 1
    byteLength += node.size
    created.append(node)
    while let left = roots.last, left.index == FlatTree.sibling(node.index) {
      roots.removeLast()
      node = TreeNode(parentOf: left, node)
      created.append(node)
    }
    roots.append(node)
  }

  /// Appends a subtree directly after the last block. Appends it and the new inner nodes to `created`.
  ///
  /// - Throws: ``MerkleError/tooLarge`` when the log would exceed 2^53 − 1 blocks or bytes.
  package mutating func append(root: TreeNode, creating created: inout [TreeNode]) throws(MerkleError) {
    var node = root
    try push(node)
    created.append(node)
    while roots.count > 1, roots[roots.count - 2].index == FlatTree.sibling(node.index) {
      node = TreeNode(parentOf: roots[roots.count - 2], node)
      roots.removeLast(2)
      roots.append(node)
      created.append(node)
    }
  }

  /// Adds a root with its blocks, without merging.
  private mutating func push(_ root: TreeNode) throws(MerkleError) {
    let leaves = FlatTree.countLeaves(root.index)
    guard leaves <= maximumSafeInteger - length, root.size <= maximumSafeInteger - byteLength else { throw .tooLarge }
    length += leaves
    byteLength += root.size
    roots.append(root)
  }

  /// Extends the tree to `newLength` blocks with nodes looked up by index. Nil when a node is missing or does not fit.
  func extended(to newLength: UInt64, by nodes: [UInt64: TreeNode]) -> MerkleTree? {
    var tree = self
    var created: [TreeNode] = []
    for index in FlatTree.Roots(from: length, to: newLength) {
      guard let node = nodes[index] else { return nil }
      do { try tree.append(root: node, creating: &created) } catch { return nil }
    }
    return tree
  }
}
