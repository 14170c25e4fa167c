/// The tree of a log, for making and checking proofs.
extension Hypercore: NodeReader {
  /// The stored tree node at a flat-tree index, or nil when it is not stored.
  public func node(at index: UInt64) throws -> TreeNode? { try readAlone { view in try view.node(at: index) } }

  /// The tree of the log that the session shows.
  public func currentTree() throws -> MerkleTree { try readAlone { view in view.tree } }

  /// Creates a prover. It is valid only in the transaction in which it was made.
  public func prover() throws -> Prover<Hypercore> {
    try read { view in
      Prover(tree: view.tree, signature: try head().signature, manifest: isCompat ? nil : manifest, nodes: self)
    }
  }

  /// Hashes every stored block again and checks tree, head and signature, in one read transaction.
  ///
  /// - Parameter onBlock: called for each hashed block.
  /// - Throws: the errors of reading.
  public func audit(onBlock: () -> Void = {}) throws -> Audit {
    try read("audit") { view in
      let head = try head()
      return try Audit(
        of: Audit.Head(
          length: head.length, fork: head.fork, treeHash: head.rootHash, signature: head.signature),
        and: name == nil
          ? mainState.earlierHeads().heads.map { .init(length: $0.length, signature: $0.signature) } : [],
        under: name == nil ? verifier : nil, nodes: AnyNodeReader(view),
        block: { index in
          onBlock()
          return try view.block(at: index)
        },
        firstBlock: { range in try state.blockIndexes(range, limit: 1).first })
    }
  }

  /// The index of the first block that is not stored, or the length when none is missing.
  public func firstMissingBlock() throws -> UInt64 {
    try read { view in
      min(try state.firstMissingBlock(from: 0), view.tree.length)
    }
  }
}
