public import ByteCoding

/// Checks a stored log: hashes its blocks and nodes again, and compares the roots with the head and the head with its
/// signature.
///
/// The audit walks from the roots down, left before right, and reads every block once. It also takes logs that are
/// stored only in part. Where both children of a node are missing, it cannot check anything below them, unless a
/// shorter signed head covers that part (``Earlier``).
///
/// ```
/// let audit = try Audit(of: head, under: verifier, nodes: store) { try store.block(at: $0) }
/// if let block = audit.firstBadBlock { … }
/// ```
public struct Audit: Sendable {
  /// The stored head of a log, to be checked.
  public struct Head: Hashable, Sendable {
    /// Number of blocks.
    public var length: UInt64
    /// Number of truncations.
    public var fork: UInt64
    /// The stored tree hash; nil when the storage keeps none.
    public var treeHash: Fixed32?
    /// The stored signature. Nil for a log that is exactly its prologue, or that was never signed.
    public var signature: [UInt8]?

    public init(length: UInt64, fork: UInt64, treeHash: Fixed32? = nil, signature: [UInt8]?) {
      self.length = length
      self.fork = fork
      self.treeHash = treeHash
      self.signature = signature
    }
  }

  /// A shorter signed head of the same log. It proves blocks for which nodes of the longer head are missing.
  public struct Earlier: Hashable, Sendable {
    /// Number of blocks.
    public var length: UInt64
    public var signature: [UInt8]?

    public init(length: UInt64, signature: [UInt8]?) {
      self.length = length
      self.signature = signature
    }
  }

  /// A fault in a stored log.
  public enum Fault: Hashable, Sendable {
    /// A root is not stored, so nothing below it can be checked.
    case missingRoot(index: UInt64)
    /// The hash of the roots differs from the stored tree hash.
    case treeHash(expected: Fixed32, found: Fixed32)
    /// The signature is not valid for the roots.
    case signature
    /// The manifest does not belong to the core key, or its quorum cannot be met.
    case manifest
    /// A node is not the hash of its children.
    case node(index: UInt64)
    /// A node is missing while its sibling is stored.
    case missingNode(index: UInt64)
    /// The hash of a block differs from the hash in its leaf, which is `expected`.
    case block(index: UInt64, expected: Fixed32, found: Fixed32)
    /// A block is stored without its leaf.
    case unverifiableBlock(index: UInt64)

    /// The blocks that the fault puts in doubt; nil for all blocks.
    public var blocks: ClosedRange<UInt64>? {
      switch self {
      case .treeHash, .signature, .manifest: nil
      case .missingRoot(let index), .node(let index), .missingNode(let index):
        FlatTree.leftSpan(index) / 2...FlatTree.rightSpan(index) / 2
      case .block(let index, _, _), .unverifiableBlock(let index): index...index
      }
    }
  }

  /// The first ``maximumFaults`` faults, in the order of the walk.
  public private(set) var faults: [Fault] = []
  /// Number of all faults, listed or not.
  public private(set) var faultCount: UInt64 = 0
  /// Number of blocks whose hashes were compared.
  public private(set) var checkedBlocks: UInt64 = 0
  /// Number of blocks that are not stored.
  public private(set) var missingBlocks: UInt64 = 0
  /// Size in bytes of the blocks whose hashes were compared.
  public private(set) var checkedBytes: UInt64 = 0

  private var earlierRoots: [TreeNode] = []
  /// The parts that need no check.
  private let known: Known

  /// The most faults in ``faults``.
  public static let maximumFaults = 100

  /// Whether the audit found no fault.
  public var isSound: Bool { faultCount == 0 }

  /// The first block that is not the signed one, or cannot be shown to be: the lowest block of the innermost faults. 0
  /// when all blocks are in doubt.
  public var firstBadBlock: UInt64? {
    let ranges = faults.compactMap(\.blocks)
    let innermost = ranges.filter { range in
      !ranges.contains { $0 != range && range.contains($0.lowerBound) && range.contains($0.upperBound) }
    }
    return innermost.map(\.lowerBound).min() ?? (faults.isEmpty ? nil : 0)
  }

  /// The parts of a log that were checked before.
  public struct Known: Sendable {
    /// Subtrees that a ``SubtreeScan`` found to be correct.
    public var subtrees: [UInt64: TreeNode] = [:]
    /// The blocks that those subtrees lack.
    package var gaps: [UInt64: SubtreeScan.Gaps] = [:]
    /// Number of blocks at the start that belong to another log, which has its own audit.
    public var sharedLength: UInt64 = 0

    /// Creates a value for a log of which nothing was checked before.
    public init() {}
  }

  /// Checks a log.
  ///
  /// - Parameters:
  ///   - known: the parts that need no second check.
  ///   - earlier: shorter heads that may prove blocks. Only those with a valid signature count.
  ///   - verifier: checks the signatures; nil for a log that is not signed.
  ///   - nodes: the stored nodes.
  ///   - block: reads a stored block; nil when it is not stored.
  ///   - firstBlock: finds the first stored block in a range. The audit needs it to find blocks stored without their
  ///     leaves.
  /// - Throws: only errors of the closures and of `nodes`.
  public init(
    of head: Head, and earlier: [Earlier] = [], under verifier: Verifier?, knowing known: Known = Known(),
    nodes: some NodeReader, block: (UInt64) throws -> [UInt8]?,
    firstBlock: (Range<UInt64>) throws -> UInt64? = { _ in nil }
  ) throws {
    self.known = known
    try checkHead(head, verifier, nodes)
    for earlier in earlier where earlier.length < head.length {
      guard let tree = try? MerkleTree(length: earlier.length, fork: head.fork, from: nodes),
        verifier?.accepts(tree, signature: earlier.signature) == true
      else { continue }
      earlierRoots += tree.roots
    }
    // From left to right; of those that start at the same block, the largest comes first.
    earlierRoots.sort { a, b in
      let (left, right) = (FlatTree.leftSpan(a.index), FlatTree.leftSpan(b.index))
      return left == right ? a.index > b.index : left < right
    }
    for index in FlatTree.Roots(from: 0, to: head.length) {
      try check(nodes.node(at: index), at: index, nodes, block, firstBlock)
    }
  }

  private mutating func checkHead(_ head: Head, _ verifier: Verifier?, _ nodes: some NodeReader) throws {
    var roots: [TreeNode] = []
    for index in FlatTree.Roots(from: 0, to: head.length) {
      if let root = try nodes.node(at: index) { roots.append(root) } else { add(.missingRoot(index: index)) }
    }
    if let verifier, !verifier.manifest.matches(verifier.key) { add(.manifest) }
    guard let tree = try? MerkleTree(roots: roots, length: head.length, fork: head.fork) else {
      if faults.isEmpty { add(.signature) }
      return
    }
    if let expected = head.treeHash, expected != tree.hash { add(.treeHash(expected: expected, found: tree.hash)) }
    if let verifier, head.length > 0 || head.signature != nil {
      if !verifier.accepts(tree, signature: head.signature) { add(.signature) }
    }
  }

  /// Checks the subtree below a node. The recursion is no deeper than the tree.
  private mutating func check(
    _ node: TreeNode?, at index: UInt64, _ nodes: some NodeReader, _ block: (UInt64) throws -> [UInt8]?,
    _ firstBlock: (Range<UInt64>) throws -> UInt64?
  ) throws {
    if FlatTree.rightSpan(index) / 2 < known.sharedLength { return }
    guard let node else { return try descend(index, nodes, block, firstBlock) }
    if known.subtrees[index] == node {
      let gaps = known.gaps[index] ?? SubtreeScan.Gaps()
      checkedBlocks += FlatTree.countLeaves(index) - gaps.blockCount
      checkedBytes += node.size - gaps.byteCount
      missingBlocks += gaps.blockCount
      return
    }
    guard let leftIndex = FlatTree.leftChild(index), let rightIndex = FlatTree.rightChild(index) else {
      return try checkLeaf(node, block)
    }
    let (left, right) = (try nodes.node(at: leftIndex), try nodes.node(at: rightIndex))
    if let left, let right {
      let parent = try? TreeNode(parentOf: left, untrusted: right)
      if parent != node { add(.node(index: index)) }
    } else if let stored = left ?? right, !earlierRoots(within: index).contains(stored) {
      add(.missingNode(index: left == nil ? leftIndex : rightIndex))
    } else {
      return try descend(index, nodes, block, firstBlock)
    }
    try check(left, at: leftIndex, nodes, block, firstBlock)
    try check(right, at: rightIndex, nodes, block, firstBlock)
  }

  private mutating func checkLeaf(_ leaf: TreeNode, _ block: (UInt64) throws -> [UInt8]?) throws {
    guard let value = try block(leaf.index / 2) else {
      missingBlocks += 1
      return
    }
    let found = TreeNode(block: value, at: leaf.index / 2)
    checkedBlocks += 1
    checkedBytes += found.size
    if found != leaf { add(.block(index: leaf.index / 2, expected: leaf.hash, found: found.hash)) }
  }

  /// Handles a subtree whose nodes are not stored: checks the parts that shorter heads cover and skips the rest.
  private mutating func descend(
    _ index: UInt64, _ nodes: some NodeReader, _ block: (UInt64) throws -> [UInt8]?,
    _ firstBlock: (Range<UInt64>) throws -> UInt64?
  ) throws {
    let end = FlatTree.rightSpan(index) / 2 + 1
    var position = FlatTree.leftSpan(index) / 2
    for root in earlierRoots(within: index)
    where root.index != index && FlatTree.contains(index, root.index) && FlatTree.leftSpan(root.index) / 2 >= position {
      try skip(position..<FlatTree.leftSpan(root.index) / 2, firstBlock)
      try check(root, at: root.index, nodes, block, firstBlock)
      position = FlatTree.nextLeaf(root.index) / 2
    }
    try skip(position..<end, firstBlock)
  }

  /// The roots of shorter heads that begin below a node.
  private func earlierRoots(within index: UInt64) -> ArraySlice<TreeNode> {
    let start = earlierRoots.firstPosition { FlatTree.leftSpan($0.index) >= FlatTree.leftSpan(index) }
    return earlierRoots[start...].prefix { FlatTree.leftSpan($0.index) <= FlatTree.rightSpan(index) }
  }

  /// Skips blocks whose nodes are not stored, because they cannot be checked.
  private mutating func skip(_ range: Range<UInt64>, _ firstBlock: (Range<UInt64>) throws -> UInt64?) throws {
    let end = range.upperBound
    var position = range.lowerBound
    missingBlocks += end - position
    while position < end, let stored = try firstBlock(position..<end), stored >= position {
      add(.unverifiableBlock(index: stored))
      missingBlocks -= 1
      position = stored + 1
    }
  }

  private mutating func add(_ fault: Fault) {
    faultCount += 1
    if faults.count < Self.maximumFaults { faults.append(fault) }
  }
}

extension Audit.Fault: CustomStringConvertible {
  /// A one-line message.
  public var description: String {
    switch self {
    case .missingRoot(let index): "root node \(index) of the hash tree is missing"
    case .treeHash(let expected, let found):
      "the log's hash tree does not match its signed head: the tree has "
        + "the hash \(found), but \(expected) was expected"
    case .signature: "the log's signature does not match its hash tree"
    case .manifest: "the manifest does not match the log's key"
    case .node(let index): "the log's hash tree is damaged: tree node \(index) does not match the hash of its children"
    case .missingNode(let index):
      "the log's hash tree is incomplete: tree node \(index) is missing, although its sibling is stored"
    case .block(let index, let expected, let found):
      "block \(index) has the hash \(found), but the hash tree expects \(expected)"
    case .unverifiableBlock(let index):
      "block \(index) cannot be verified, because its hash is missing from the hash tree"
    }
  }
}
