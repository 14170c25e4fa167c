internal import HypercoreCrypto

/// Checks proofs of many blocks of one log, and stores the proven blocks together.
///
/// A proof of a block consists of its bytes and the siblings on the path up to a known node. A reader that asks for
/// many blocks in a row asks for few siblings with each, because the blocks before bring the others. So a proof may
/// have to wait for another one (``Outcome/waits``).
///
/// The hashes above a node also prove its size, since the size of the block is known. Nodes that are already stored
/// below a known node can only come from an earlier signed head (``Hypercore/applyEarlier(_:)``). They lie to the left
/// of the path, so only siblings on that side are compared with the storage.
///
/// The verifier remembers proven nodes, so that it need not read them for the next proofs. Use it only on the thread of
/// its log, and everything except ``forget()`` inside one transaction of the log's context.
public final class BlockVerifier {
  /// The result of checking a proof.
  public enum Outcome: Hashable, Sendable {
    /// The proof is valid, and the block will be stored.
    case proven
    /// The proof leads to a node that is not known yet.
    case waits
  }

  /// The most nodes that the verifier remembers between transactions.
  private static let rememberedNodeLimit = 1 << 13

  private let log: Hypercore
  private var tree = MerkleTree()
  private var known: [UInt64: TreeNode] = [:]
  /// Changes whenever this process, or another one, may have deleted nodes.
  private var deletionStamp: UInt64 = 0
  private var newNodes: [TreeNode] = []
  private var newBlocks: [StoredBlock] = []
  private var path: [TreeNode] = []

  /// Creates a verifier for the default state of a log.
  public init(_ log: Hypercore) { self.log = log }

  /// Number of proven blocks that are not stored yet.
  public var pendingCount: Int { newBlocks.count }

  /// The fork of the log at the last ``refresh()``.
  public var fork: UInt64 { tree.fork }

  /// Reads the state of the log that the open transaction sees.
  public func refresh() throws {
    let state = try log.mainState
    // A remembered node counts as stored. After a compaction has deleted it, a block below it would be stored without a proof.
    let stamp = state.context.generation &+ state.nodeDeletionCount
    if exchange(&deletionStamp, with: stamp) != stamp, newBlocks.isEmpty { forget() }
    let current = state.tree
    guard current != tree else { return }
    if current.fork != tree.fork || current.length < tree.length { known.removeAll() }
    tree = current
    if known.count > Self.rememberedNodeLimit { known.removeAll(keepingCapacity: true) }
    for root in tree.roots { known[root.index] = root }
  }

  /// Forgets everything. Call this after a transaction failed.
  public func forget() {
    tree = MerkleTree()
    known.removeAll()
    newNodes.removeAll()
    newBlocks.removeAll()
  }

  /// Checks a proof.
  ///
  /// - Parameter siblings: the siblings on the path up, starting with that of the leaf.
  /// - Throws: ``MerkleError`` when the proof is invalid, ``MerkleError/contradiction(index:)`` when it is valid but
  ///   another history is stored, or an error of the storage.
  public func add(block index: UInt64, _ value: ArraySlice<UInt8>, siblings: ArraySlice<TreeNode>) throws -> Outcome {
    try add(HashedBlock(StoredBlock(index: index, bytes: value)), siblings: siblings)
  }

  package func add(_ hashed: HashedBlock, siblings: ArraySlice<TreeNode>) throws -> Outcome {
    guard hashed.block.index < tree.length else { return .waits }
    path.removeAll(keepingCapacity: true)
    var node = hashed.leaf
    var siblings = siblings
    var other: TreeNode?
    while true {
      if let same = known[node.index] {
        guard same == node else { throw MerkleError.checksumMismatch(index: node.index) }
        break
      }
      guard let sibling = siblings.popFirst() else {
        guard let same = try log.mainState.node(at: node.index) else { return .waits }
        guard same == node else { throw MerkleError.checksumMismatch(index: node.index) }
        known[node.index] = same
        break
      }
      let expected = FlatTree.sibling(node.index)
      guard sibling.index == expected else {
        throw MerkleError.unexpectedNode(expected: expected, found: sibling.index)
      }
      if sibling.index < node.index, let same = try known[sibling.index] ?? log.mainState.node(at: sibling.index),
        same != sibling
      {
        guard same.hash != sibling.hash else { throw MerkleError.checksumMismatch(index: sibling.index) }
        other = sibling
      }
      path.append(node)
      path.append(sibling)
      node = try TreeNode(parentOf: node, untrusted: sibling)
    }
    if let other { throw MerkleError.contradiction(index: other.index) }
    for node in path where known.updateValue(node, forKey: node.index) == nil { newNodes.append(node) }
    newBlocks.append(hashed.block)
    return .proven
  }

  /// Checks a section against the tree of the first `length` blocks, and stores it.
  ///
  /// - Returns: false if the log is no longer that long, or has nodes of another history there. The proofs of single blocks then
  ///   show the conflict.
  /// - Throws: ``MerkleError`` when the proof is invalid, or an error of the storage.
  package func store(_ section: Section, length: UInt64) throws -> Bool {
    let (state, range) = (try log.mainState, section.range)
    guard length <= tree.length else { return false }
    let computed = try RangeProof.check(
      section.blocks, from: section.first, with: section.proof, in: state.tree(at: length))
    try store()
    let (nodes, stored) = (computed + section.proof, Set(try state.nodeIndexes(range)))
    for node in nodes where !range.contains(FlatTree.rightSpan(node.index) / 2) || stored.contains(node.index) {
      guard try state.node(at: node.index) ?? node == node else { return false }
    }
    try log.store(zip(range, section.blocks).map { StoredBlock(index: $0, bytes: $1) }, nodes: nodes)
    return true
  }

  /// Stores the blocks proven since the last call.
  public func store() throws {
    guard !newBlocks.isEmpty else { return }
    try log.store(newBlocks, nodes: newNodes)
    newBlocks.removeAll(keepingCapacity: true)
    newNodes.removeAll(keepingCapacity: true)
    if known.count > Self.rememberedNodeLimit { known.removeAll(keepingCapacity: true) }
  }
}

/// A block in its stored form, with its position.
public struct StoredBlock: Sendable {
  /// Block index.
  public let index: UInt64
  public let bytes: ArraySlice<UInt8>

  public init(index: UInt64, bytes: ArraySlice<UInt8>) {
    self.index = index
    self.bytes = bytes
  }
}

extension TreeNode {
  /// Creates the leaf of a block that is a part of other bytes.
  package init(block: ArraySlice<UInt8>, at blockIndex: UInt64) {
    let hash = block.withUnsafeBytes { MerkleHash.leaf($0) }
    self.init(index: 2 * blockIndex, size: UInt64(block.count), hash: hash)
  }
}
