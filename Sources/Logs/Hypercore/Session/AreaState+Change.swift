import HypercoreCrypto

/// Changes to one state. Everything except the head goes to the storage at once.
extension AreaState {
  /// The source of the new head's signature.
  enum Signing {
    /// Keep the old signature, if any.
    case keep
    /// Use this signature, which is already verified.
    case given([UInt8]?)
    /// Sign with this key pair when the transaction commits.
    case sign(Verifier, KeyPair)
  }

  /// How many of the nodes and blocks of an append to keep in memory. The next trees begin with the last ones.
  private static let rememberedCount = 16

  /// - Parameters:
  ///   - hashed: the blocks as a batch on the current tree, if the caller has already hashed them.
  ///   - place: where the bytes lie; nil to store them.
  func append(
    _ blocks: [[UInt8]], hashed: MerkleBatch? = nil, lyingIn place: FiledBlocks? = nil, _ signing: Signing
  ) throws {
    context.touch(self)
    let start = tree.length
    var batch = MerkleBatch(tree)
    if let hashed { batch = hashed } else { batch.append(contentsOf: blocks) }
    if let place {
      try storage.putNodes(batch.nodes, in: id)
      try storage.leave(place, in: id)
    } else {
      try storage.appendEntries(blocks, nodes: batch.nodes, from: start, in: id)
    }
    for node in batch.nodes.suffix(Self.rememberedCount) { recent.insert(node) }
    if place == nil, isChecked {
      for offset in blocks.indices.suffix(Self.rememberedCount) {
        recent.insert(blocks[offset], at: start + UInt64(offset))
      }
    }
    tree = batch.tree
    if place == nil, area.contiguousLength == start { area.contiguousLength = tree.length }
    didChangeHead(signing)
    hasPendingAppend = true
  }

  func truncate(to length: UInt64, fork: UInt64, _ signing: Signing) throws {
    let old = tree
    var batch = MerkleBatch(old)
    try batch.truncate(to: length, fork: fork, from: self)
    context.touch(self)
    try cut(from: length, oldLength: old.length)
    tree = batch.tree
    didChangeHead(signing)
    didTruncate(to: length)
  }

  /// Applies a verified batch: nodes, perhaps a block, and after an upgrade a new head.
  func apply(_ batch: MerkleBatch, block: (index: UInt64, value: [UInt8])?) throws {
    guard batch.isCommittable(onto: tree) else { throw MerkleError.treeModified }
    context.touch(self)
    if batch.isUpgraded && batch.ancestors < batch.baseLength {
      try cut(from: batch.ancestors, oldLength: tree.length)
    }
    if area.dependency != nil {
      try store(block.map { [StoredBlock(index: $0.index, bytes: $0.value[...])] } ?? [], nodes: batch.nodes)
    } else {
      try storage.putNodes(batch.nodes, in: id)
      if let block {
        try storage.putBlock(block.value, at: block.index, in: id)
        if isChecked { recent.insert(block.value, at: block.index) }
        try didStoreBlocks(block.index..<block.index + 1)
      }
    }
    guard batch.isUpgraded else { return }
    let isTruncation = batch.ancestors < batch.baseLength || batch.tree.fork != tree.fork
    tree = batch.tree
    didChangeHead(.given(batch.signature))
    if isTruncation { didTruncate(to: batch.ancestors) }
    if tree.length > batch.ancestors { hasPendingAppend = true }
  }

  func clear(_ range: Range<UInt64>) throws {
    context.touch(self)
    // The blocks that a log borrows belong to another log, which must keep them.
    if area.name == nil, range.lowerBound < borrowedLength, let lender = try lender() {
      try adopt(range.lowerBound..<borrowedLength, from: lender)
    }
    for box in snapshots { try box.value?.keepBlocks(range) }
    recent.removeAll()
    try storage.deleteBlocks(range, in: id)
    area.contiguousLength = min(area.contiguousLength, range.lowerBound)
    keptRun = 0..<0
    pendingClears.append(range)
  }

  func setRemoteContiguousLength(_ length: UInt64) {
    guard area.remoteContiguousLength != length else { return }
    context.touch(self)
    area.remoteContiguousLength = length
  }

  // MARK: Notes for the end of the transaction

  func noteFilled(_ range: Range<UInt64>) {
    guard !range.isEmpty else { return }
    let known = pendingFill ?? range
    pendingFill = min(known.lowerBound, range.lowerBound)..<max(known.upperBound, range.upperBound)
  }

  func didStoreBlocks(_ range: Range<UInt64>) throws {
    noteFilled(range)
    guard area.name == nil, range.contains(area.contiguousLength) else { return }
    area.contiguousLength = try storage.firstBlockElsewhere(from: area.contiguousLength, in: id)
  }

  func didChangeHead(_ signing: Signing) {
    isHeadStale = true
    switch signing {
    case .keep: break
    case .given(let signature):
      area.head.signature = signature
      pendingSigner = nil
    case .sign(let verifier, let keyPair):
      pendingSigner = (verifier, keyPair)
      context.requireDurability()
    }
  }

  func didTruncate(to length: UInt64) {
    pendingTruncation = (min(length, pendingTruncation?.length ?? length), tree.fork)
    hasPendingAppend = tree.length > length
  }
}
