/// Looks at the entries of a state, of which the first ones may be stored in the area of another state.
extension AreaState {
  /// The number of leading entries that another area stores.
  var borrowedLength: UInt64 { area.dependency?.length ?? 0 }

  /// The state that stores the first entries of this state, if there is one.
  func lender() throws -> AreaState? { try area.dependency.map { try context.state($0.area) } }

  /// The indexes of the stored blocks in a range, ascending, at most `limit`.
  func blockIndexes(_ range: Range<UInt64>, limit: Int = .max) throws -> [UInt64] {
    guard range.lowerBound < borrowedLength, let lender = try lender() else {
      return try storage.blockIndexes(range, in: id, limit: limit)
    }
    let first = try lender.blockIndexes(range.clamped(to: 0..<borrowedLength), limit: limit)
    guard first.count < limit, range.upperBound > borrowedLength else { return first }
    return try first + storage.blockIndexes(borrowedLength..<range.upperBound, in: id, limit: limit - first.count)
  }

  /// The flat-tree indexes of the stored nodes of the entries in a range.
  func nodeIndexes(_ range: Range<UInt64>) throws -> [UInt64] {
    guard range.lowerBound < borrowedLength, let lender = try lender() else {
      return try storage.nodeIndexes(range, in: id)
    }
    let first = try lender.nodeIndexes(range.clamped(to: 0..<borrowedLength))
    guard range.upperBound > borrowedLength else { return first }
    return try first + storage.nodeIndexes(borrowedLength..<range.upperBound, in: id)
  }

  /// The first index from `start` on without a stored block.
  func firstMissingBlock(from start: UInt64) throws -> UInt64 {
    guard start < borrowedLength, let lender = try lender() else {
      return try storage.firstMissingBlock(from: start, in: id)
    }
    let known = max(start, lender.area.contiguousLength)
    let missing = known < borrowedLength ? try lender.firstMissingBlock(from: known) : known
    return missing < borrowedLength ? missing : try storage.firstMissingBlock(from: borrowedLength, in: id)
  }

  /// The number of leading blocks of a default state that are all stored.
  func contiguousLength() throws -> UInt64 {
    // The record of a state that borrows blocks says 0, since the lender may delete them.
    guard area.dependency == nil else { return min(length, try firstMissingBlock(from: 0)) }
    let end = area.contiguousLength
    return min(length, end < length ? try storage.endInFiles(from: end, in: id) : end)
  }

  /// Stores proven blocks of the current tree, and nodes above them. Nodes that are stored already stay.
  func store(_ blocks: [StoredBlock], nodes: [TreeNode]) throws {
    guard area.name == nil, let lender = try lender() else { return try storeOwn(blocks, nodes: nodes) }
    let end = borrowedLength
    try lender.store(blocks.filter { $0.index < end }, nodes: nodes.filter { FlatTree.entry(of: $0.index) < end })
    try storeOwn(blocks.filter { $0.index >= end }, nodes: nodes.filter { FlatTree.entry(of: $0.index) >= end })
    for block in blocks { noteFilled(block.index..<block.index + 1) }
  }

  private func storeOwn(_ blocks: [StoredBlock], nodes: [TreeNode]) throws {
    context.touch(self)
    try storage.putEntries(blocks, nodes: nodes, in: id)
    for block in blocks { noteFilled(block.index..<block.index + 1) }
    guard area.name == nil, blocks.contains(where: { $0.index == area.contiguousLength }) else { return }
    area.contiguousLength = try storage.firstBlockElsewhere(from: area.contiguousLength, in: id)
  }

  /// Adds the blocks and nodes of a range that another state of the same log has, and keeps the own ones.
  func merge(_ range: Range<UInt64>, from source: AreaState) throws {
    // A state with all blocks has all nodes, too, so its entries can replace the own ones.
    if try area.dependency == nil && (length <= range.lowerBound || source.hasBlocks(range)) {
      context.touch(self)
      try copy(range, from: source)
      return try didStoreBlocks(range)
    }
    let indexes = try source.nodeIndexes(range)
    for start in stride(from: 0, to: indexes.count, by: 1_024) {
      try store([], nodes: indexes[start...].prefix(1_024).compactMap(source.node(at:)))
    }
    for index in try source.blockIndexes(range) where try !hasBlock(index) {
      guard let block = try source.block(at: index) else { continue }
      try store([StoredBlock(index: index, bytes: block[...])], nodes: [])
    }
  }
}
