/// Follows a log that its writer truncated and extended again. Compares hashes from the roots down to find how many
/// leading blocks our log shares with the new one (docs/reference/formats/hypercore.md §12.3).
///
/// The search starts with a peer's answer to an upgrade {0, length} at the new fork. While ``want`` is not nil, the
/// caller requests the hash of any leaf in its range with its number of nodes, and passes the answers to
/// ``update(with:stored:)``. Then ``batch`` is the change to commit: a truncation to ``ancestors``, the new nodes and
/// the new head. The blocks before ``ancestors`` stay.
public struct Reorg: Sendable {
  /// The hashes that the search needs next.
  public struct Want: Hashable, Sendable {
    /// The blocks whose leaves the caller may request.
    public let blocks: Range<UInt64>
    /// Number of levels to climb.
    public let nodes: UInt64
  }

  /// The new head. Its signature is already verified.
  public let tree: MerkleTree
  /// The signature of the new head.
  public let signature: [UInt8]?
  /// The manifest, if the first answer brought it.
  public let manifest: Manifest?
  /// Number of leading blocks that are known to be shared. Final when the search is finished.
  public private(set) var ancestors: UInt64
  /// What to request next. Nil when the search is finished.
  public private(set) var want: Want?

  private let own: MerkleTree
  private var known: [UInt64: TreeNode] = [:]
  /// The subtree that contains the first difference.
  private var difference: TreeNode?

  /// Starts from a verified head. `fresh` is the batch that led from an empty tree to it.
  init(_ fresh: MerkleBatch, manifest: Manifest?, own: MerkleTree, stored: some NodeReader) throws {
    tree = fresh.tree
    signature = fresh.signature
    self.manifest = manifest
    self.own = own
    ancestors = fresh.tree.length
    for node in fresh.nodes { known[node.index] = node }
    for root in tree.roots where try stored.node(at: root.index)?.hash != root.hash {
      try narrow(to: root, stored: stored)
      return
    }
  }

  /// Whether ``ancestors`` is final.
  public var isFinished: Bool { want == nil }

  /// Uses an answer to narrow the search. Ignores an answer that does not lead to the subtree in question.
  ///
  /// - Returns: whether the answer was useful.
  /// - Throws: ``MerkleError`` when the answer is malformed, or an error of the storage.
  @discardableResult
  public mutating func update(with proof: Proof, stored: some NodeReader) throws -> Bool {
    guard want != nil, let difference else { return false }
    var answer = MerkleBatch(MerkleTree())
    guard let root = try answer.applyTree(proof), root == difference else { return false }
    for node in answer.nodes { known[node.index] = node }
    try narrow(to: root, stored: stored)
    return true
  }

  /// Descends from a subtree that differs, left first, as far as the nodes of the new log are known.
  private mutating func narrow(to node: TreeNode, stored: some NodeReader) throws {
    var node = node
    while let leftIndex = FlatTree.leftChild(node.index), let rightIndex = FlatTree.rightChild(node.index),
      let left = known[leftIndex], let right = known[rightIndex]
    {
      node = try stored.node(at: leftIndex)?.hash == left.hash ? right : left
    }
    let start = FlatTree.leftSpan(node.index) / 2
    let end = min(own.length, FlatTree.rightSpan(node.index) / 2 + 1)
    ancestors = min(start, own.length)
    difference = node
    want =
      FlatTree.isLeaf(node.index) || start >= end
      ? nil : Want(blocks: start..<end, nodes: FlatTree.depth(node.index))
  }

  /// The change to commit.
  public var batch: MerkleBatch {
    MerkleBatch(replacing: own, with: tree, ancestors: ancestors, nodes: Array(known.values), signature: signature)
  }
}

extension ProofChecker {
  /// Starts to follow a higher fork.
  ///
  /// - Parameter proof: a peer's answer to an upgrade from 0 at that fork.
  /// - Throws: ``MerkleError/forkNotVerifiable`` when the proof leaves a gap, another ``MerkleError``, or an error of
  ///   the storage.
  public func reorg(_ proof: Proof) throws -> Reorg {
    guard let upgrade = proof.upgrade else { throw MerkleError.forkNotVerifiable }
    var fresh = MerkleBatch(MerkleTree(fork: proof.fork))
    let root = try fresh.applyTree(proof)
    guard try fresh.applyUpgrade(upgrade, fork: proof.fork, extra: root, prologue: manifest?.prologue) else {
      throw MerkleError.forkNotVerifiable
    }
    let learnt = try verify(fresh.tree, signature: fresh.signature, manifest: proof.manifest)
    return try Reorg(fresh, manifest: learnt, own: tree, stored: nodes)
  }
}
