/// Gives a log the blocks with which its manifest begins, from the log that it continues.
extension Hypercore {
  /// Copies the prologue of this log from another one: blocks, tree nodes and user data. A log that is already longer
  /// gets only the missing blocks of its prologue, provided that `source` starts with the same one.
  ///
  /// - Throws: ``MerkleError/prologueMismatch``, ``MerkleError/missingNode(_:)``.
  public func copyPrologue(from source: Hypercore) throws { try fetchPrologue(from: source, takesRows: false) }

  /// Does the same without a second copy, where the storage allows that: this log takes the stored entries of the
  /// signed log of `source`, which then reads them from here (docs/internals/adr/0057).
  package func takePrologue(from source: Hypercore) throws { try fetchPrologue(from: source, takesRows: true) }

  private func fetchPrologue(from source: Hypercore, takesRows: Bool) throws {
    try write("append") {
      guard let prologue = core.verifier.prologue, prologue.length > 0 else { return }
      try source.core.refresh()
      try source.state.refresh()
      let isNew = state.length < prologue.length
      guard var tree = try isNew ? requiredTree(of: prologue, in: source) : tree(of: prologue, in: source) else {
        return
      }
      let former = try source.mainState
      let sharedLength = min(prologue.length, source.name == nil ? former.length : source.state.borrowedLength)
      let unconnectedHeads = try former.unconnectedHeads(upTo: prologue.length)
      var start = state.area.contiguousLength
      if takesRows, source.name == nil || source.state.area.dependency?.area == former.id,
        try state.takeEntries(before: sharedLength, from: former)
      {
        try core.reload()
        try source.core.reload()
        start = max(start, sharedLength)
      }
      try state.merge(min(start, prologue.length)..<prologue.length, from: source.state)
      state.keptRun = 0..<0
      if isNew {
        tree.fork = state.fork
        state.grow(to: tree, .given(nil))
        try copyUserData(from: former)
      }
      try takeCut(of: former, upTo: prologue.length)
      // The signatures of the other core prove nothing here. The lengths tell replication which proofs to request.
      for length in unconnectedHeads { try state.insertEarlier(.init(length: length, signature: nil)) }
    }
  }

  /// The tree of the prologue, for a log that is still shorter.
  private func requiredTree(of prologue: Manifest.Prologue, in source: Hypercore) throws -> MerkleTree {
    let tree = try prologue.tree(from: source.state)
    guard try source.state.tree(at: state.length).roots == state.tree.roots else { throw MerkleError.prologueMismatch }
    return tree
  }

  /// The tree of the prologue, for a log whose head a peer has sent. Nil if the log lacks no block of the prologue, or
  /// if `source` is not known to begin with it.
  private func tree(of prologue: Manifest.Prologue, in source: Hypercore) throws -> MerkleTree? {
    guard state.area.contiguousLength < prologue.length, source.state.length >= prologue.length,
      // A source that lacks the nodes at that length cannot show that it has the same blocks.
      let tree = try? source.state.tree(at: prologue.length), tree.hash == prologue.hash
    else { return nil }
    return tree
  }

  private func copyUserData(from source: AreaState) throws {
    let own = [EarlierHeads.userDataKey, Cut.userDataKey]
    for key in try context.storage.userDataKeys(in: source.id) where !own.contains(key) {
      try context.storage.setUserData(key, context.storage.userData(key, in: source.id), in: core.record.area)
    }
  }

  /// The copy has the gaps of its source.
  private func takeCut(of source: AreaState, upTo length: UInt64) throws {
    let theirs = try source.storedCut()
    if try theirs.start > state.storedCut().start, theirs.state <= length { try setCut(theirs) }
  }
}
