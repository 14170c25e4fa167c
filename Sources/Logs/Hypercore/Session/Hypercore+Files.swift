/// Blocks that lie in files, where only their hashes are stored. For logs that are not encrypted.
extension Hypercore {
  /// Appends blocks whose bytes stay in a file, and returns the new length.
  ///
  /// - Parameters:
  ///   - blocks: the bytes, as they are in the file from `offset` on.
  ///   - file: the file, which must be on disk already.
  /// - Throws: the errors of ``append(_:)``, ``SessionError/storageConflict(_:)`` when the storage has no files.
  @discardableResult
  public func append(_ blocks: [[UInt8]], lyingIn file: BlockFile, at offset: UInt64) throws -> UInt64 {
    try append(leaves: Leaf.all(blocks.map { $0[...] })[...], lyingIn: file, at: offset)
  }

  /// The same for blocks that the caller has hashed.
  @discardableResult
  package func append(leaves: ArraySlice<Leaf>, lyingIn file: BlockFile, at offset: UInt64) throws -> UInt64 {
    guard encryption == nil else { throw SessionError.storageConflict("Encrypted blocks cannot be stored in a file") }
    try checkAppend(nil, nil)
    return try write("append") {
      if let large = leaves.first(where: { $0.size > Self.maximumBlockSize }) {
        throw SessionError.blockTooLarge(size: Int(large.size))
      }
      let blocks = state.length..<state.length + UInt64(leaves.count)
      guard !blocks.isEmpty else { return blocks.upperBound }
      var batch = MerkleBatch(state.tree)
      batch.append(leaves)
      let signing = try signing(to: blocks.upperBound, nil, keyPair) { $0 = batch }
      try state.append([], hashed: batch, lyingIn: FiledBlocks(blocks, in: file, at: offset), signing)
      return blocks.upperBound
    }
  }

  /// Leaves the bytes of existing blocks to a file, and deletes them from the storage. The caller has compared them.
  public func leave(_ blocks: FiledBlocks) throws {
    guard encryption == nil else { throw SessionError.storageConflict("Encrypted blocks cannot be stored in a file") }
    try write("write") {
      guard blocks.blocks.upperBound <= state.length else { throw SessionError.invalidBlockIndex }
      try state.leave(blocks)
    }
  }

  /// The blocks of the log that lie in files, whether the files are still there or not.
  public func filedBlocks() throws -> [FiledBlocks] {
    try read { _ in try context.storage.filedBlocks(in: state.id) }
  }

  /// Copies blocks that lie in files into the storage itself, as far as they can be read.
  package func takeBack(_ blocks: Range<UInt64>) throws {
    for index in blocks {
      if let block = try storedBlock(index) { try store([StoredBlock(index: index, bytes: block[...])], nodes: []) }
    }
  }
}

extension AreaState {
  func leave(_ blocks: FiledBlocks) throws {
    context.touch(self)
    try storage.leave(blocks, in: id)
    noteFilled(blocks.blocks)
    // Only blocks in the storage itself are certain to be there.
    area.contiguousLength = min(area.contiguousLength, blocks.blocks.lowerBound)
  }
}
