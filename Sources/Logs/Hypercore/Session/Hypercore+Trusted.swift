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
      try checkSizes(blocks)
      if let hashed, !hashed.isCommittable(onto: state.tree) || hashed.ancestors != hashed.baseLength {
        throw MerkleError.treeModified
      }
      try state.append(blocks, hashed: hashed, .given(signature))
    }
  }

  /// Appends blocks in their stored form to this draft, without hashing them again.
  ///
  /// - Parameter hashed: the same blocks as a batch. If that began with a truncation, the draft must have had it, too.
  package func append(toDraft blocks: [[UInt8]], hashed: MerkleBatch) throws {
    guard !blocks.isEmpty else { return }
    try write("append") {
      guard isWritable, name != nil else { throw SessionError.notADraft }
      try checkSizes(blocks)
      let fits = hashed.ancestors == state.length && hashed.tree.fork == state.fork
      try state.append(blocks, hashed: fits ? hashed : nil, .keep)
    }
  }

  private func checkSizes(_ blocks: [[UInt8]]) throws {
    if let large = blocks.first(where: { $0.count > Self.maximumBlockSize }) {
      throw SessionError.blockTooLarge(size: large.count)
    }
  }
}

extension Hypercore {
  /// The stored tree node at a flat-tree index, or nil.
  public func treeNode(at index: UInt64) throws -> TreeNode? { try readAlone { view in try view.node(at: index) } }
}
