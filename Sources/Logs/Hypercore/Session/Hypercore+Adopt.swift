/// Imports a log from another source: first the blocks, each proven against a head, then the head. Do both in one write
/// transaction, which rolls back when the head is refused.
extension Hypercore {
  /// Stores blocks that were proven against the head that ``adopt(_:signature:)`` will set, and nodes of its tree.
  /// Keeps everything that the log already stores.
  ///
  /// - Throws: ``SessionError/notWritable`` for a draft or a snapshot, ``SessionError/frozen``, or an error of the
  ///   storage.
  public func store(proven blocks: [StoredBlock], nodes: [TreeNode]) throws {
    try write("import") {
      try checkAdoption()
      let main = try mainState
      guard main.area.dependency == nil else { return try main.store(blocks, nodes: nodes) }
      context.touch(main)
      try main.storage.putEntries(blocks, nodes: nodes, in: main.id)
      for block in blocks { main.noteFilled(block.index..<block.index + 1) }
    }
  }

  /// Makes a tree the head of this log. The known blocks must be stored before.
  ///
  /// A tree that is not longer than the log does not change the head.
  ///
  /// - Parameter tree: must have the fork of this log, unless the log is empty.
  /// - Throws: ``SessionError/invalidSignature``, ``MerkleError/forkNotVerifiable`` when the fork differs,
  ///   ``MerkleError/checksumMismatch(index:)`` when the tree contradicts the log, and ``MerkleError/missingNode(_:)``
  ///   when a node needed to compare them is not stored.
  public func adopt(_ tree: MerkleTree, signature: [UInt8]?) throws {
    try write("import") {
      try checkAdoption()
      guard core.verifier.accepts(tree, signature: signature) else { throw SessionError.invalidSignature }
      let main = try mainState
      guard main.fork == tree.fork || main.length == 0 && main.fork < tree.fork else {
        throw MerkleError.forkNotVerifiable
      }
      if tree.length > main.length {
        var grown = main.tree
        grown.fork = tree.fork
        var nodes: [TreeNode] = []
        for index in FlatTree.Roots(from: main.length, to: tree.length) {
          let root = try tree.roots.first { $0.index == index } ?? main.requiredNode(at: index)
          try grown.append(root: root, creating: &nodes)
        }
        try check(grown, against: tree)
        try main.apply(
          MerkleBatch(
            replacing: main.tree, with: tree, ancestors: main.length, nodes: nodes, signature: signature), block: nil)
      } else {
        try check(main.tree(at: tree.length), against: tree)
      }
      context.touch(main)
      let storage = main.storage
      main.area.contiguousLength = min(
        main.length, try storage.firstMissingBlock(from: main.area.contiguousLength, in: main.id))
    }
  }

  private func checkAdoption() throws {
    guard name == nil, !isSnapshot else { throw SessionError.notWritable }
    if core.record.isFrozen { throw SessionError.frozen }
  }

  private func check(_ own: MerkleTree, against other: MerkleTree) throws(MerkleError) {
    for (mine, theirs) in zip(own.roots, other.roots) where mine != theirs {
      throw .checksumMismatch(index: mine.index)
    }
  }
}
