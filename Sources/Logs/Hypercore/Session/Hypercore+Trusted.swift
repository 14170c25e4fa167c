extension Hypercore {
  /// Appends blocks in their stored form with a signature that the caller has made or verified, or with nil for blocks
  /// of the manifest's prologue.
  ///
  /// For owners of a multi-signature log who have just signed: a second check would cost more than all other work. All
  /// other callers use ``append(_:maximumLength:signature:keyPair:)``, which verifies the signature.
  ///
  /// - Parameter hashed: the same blocks as a batch on the current tree, which saves hashing them again.
  /// - Throws: ``MerkleError/treeModified`` when the batch was made for another tree.
  public func append(trusted blocks: [[UInt8]], hashed: MerkleBatch? = nil, signature: [UInt8]?) throws {
    try write("append") {
      guard !isReadOnly, !isSnapshot, name == nil else { throw SessionError.notWritable }
      if core.record.isFrozen { throw SessionError.frozen }
      if let large = blocks.first(where: { $0.count > Self.maximumBlockSize }) {
        throw SessionError.blockTooLarge(size: large.count)
      }
      if let hashed, !hashed.isCommittable(onto: state.tree) || hashed.ancestors != hashed.baseLength {
        throw MerkleError.treeModified
      }
      try state.append(blocks, hashed: hashed, .given(signature))
    }
  }
}

extension Hypercore {
  /// The stored tree node at a flat-tree index, or nil.
  public func treeNode(at index: UInt64) throws -> TreeNode? { try readAlone { view in try view.node(at: index) } }
}
