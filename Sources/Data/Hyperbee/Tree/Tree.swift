import Hypercore

/// The tree at one version of a log: loads its nodes and searches them.
struct Tree {
  let log: any ReadableLog
  let version: UInt64
  let epoch: UInt64
  /// The cache; nil when it holds another epoch.
  let cache: NodeCache?

  /// Higher than any valid tree: 2 · 5^30 leaves exceed 2^64.
  static let maximumHeight = 32

  init(log: any ReadableLog, version: UInt64, epoch: UInt64, cache: NodeCache) {
    self.log = log
    self.version = version
    self.epoch = epoch
    if epoch > cache.epoch { cache.move(to: epoch) }
    self.cache = epoch == cache.epoch ? cache : nil
  }

  // MARK: Loading

  func root() throws -> BTreeNode? {
    guard version >= 2 else { return nil }
    return try node(at: rootAddress)
  }

  var rootAddress: NodeAddress { NodeAddress(sequence: version - 1, offset: 0) }

  /// - Throws: ``BeeError/invalidBlock(sequence:reason:)`` when there is no such node or it breaks a rule of the tree,
  ///   and errors of the log.
  func node(at address: NodeAddress) throws -> BTreeNode {
    if let node = cache?.node(at: address) { return node }
    let node = try load(address)
    cache?.insert(node, at: address)
    return node
  }

  /// Reads a node from the log, past the cache.
  ///
  /// - Throws: see ``node(at:)``.
  func load(_ address: NodeAddress) throws -> BTreeNode {
    guard let node = try block(at: address.sequence).level(at: address.offset) else {
      throw BeeError.invalidBlock(
        sequence: address.sequence,
        reason: "the B-tree refers to node \(address.offset) of this block, but the block has no such node")
    }
    guard node.children.isEmpty || (node.children.count == node.keys.count + 1 && node.children.count > 1) else {
      throw BeeError.invalidBlock(
        sequence: address.sequence,
        reason: "B-tree node \(address.offset) has an invalid number of keys "
          + "(\(node.keys.count)) or children (\(node.children.count))")
    }
    return node
  }

  func block(at sequence: UInt64) throws -> Block {
    guard log.epoch == epoch else {
      throw BeeError.logChanged(
        expectedLength: version, foundLength: log.length, expectedEpoch: epoch, foundEpoch: log.epoch)
    }
    guard sequence > 0, sequence < version else {
      throw BeeError.invalidBlock(
        sequence: sequence,
        reason: "version \(version) of the B-tree refers to this block, which is not one of that version's data blocks")
    }
    return try Block(decoding: log.block(at: sequence), sequence: sequence)
  }

  func entry(at sequence: UInt64) throws -> Hyperbee.Entry {
    let block = try block(at: sequence)
    return Hyperbee.Entry(sequence: sequence, key: block.key, value: block.value)
  }

  /// The bytes of a key. They are read only once per node.
  @inline(__always)
  func key(_ index: Int, of node: BTreeNode) throws -> [UInt8] {
    try node.keys.bytes(index) { try block(at: $0).key }
  }

  // MARK: Walking

  /// The position of `key` in a node, or the position to insert it at.
  func search(_ key: [UInt8], in node: BTreeNode) throws -> (isHit: Bool, index: Int) {
    try node.keys.search(key) { sequence in
      guard let cache, cache.epoch == epoch, sequence < version else { return try block(at: sequence).key }
      return try cache.key(at: sequence) { try block(at: sequence).key }
    }
  }

  /// The block that holds `key`, or nil. The nodes on the way stay in the cache.
  func findThroughCache(_ key: [UInt8]) throws -> Block? {
    try root().flatMap { root in try find(key, below: root) { try node(at: $0) } }
  }

  /// The block that holds `key` in the subtree of a node, or nil. The nodes below are not kept.
  func find(_ key: [UInt8], below top: BTreeNode) throws -> Block? { try find(key, below: top) { try load($0) } }

  private func find(_ key: [UInt8], below top: BTreeNode, child: (NodeAddress) throws -> BTreeNode) throws -> Block? {
    var node = top
    var last: Block?
    for _ in 0..<Tree.maximumHeight {
      let (isHit, index) = try node.keys.search(key) {
        let block = try block(at: $0)
        last = block
        return block.key
      }
      if isHit {
        let sequence = node.keys.sequence(index)
        return last?.sequence == sequence ? last : try block(at: sequence)
      }
      if node.isLeaf { return nil }
      node = try child(node.children[index])
    }
    throw tooHigh
  }

  /// The number of levels, from the root to the leaves.
  func height() throws -> Int {
    guard var node = try root() else { return 0 }
    for height in 1...Tree.maximumHeight {
      if node.isLeaf { return height }
      node = try self.node(at: node.children[0])
    }
    throw tooHigh
  }

  var tooHigh: BeeError {
    .invalidBlock(sequence: version - 1, reason: "the tree is more than \(Tree.maximumHeight) levels high")
  }
}
