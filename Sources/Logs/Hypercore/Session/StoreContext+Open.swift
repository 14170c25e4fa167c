public import HypercoreCrypto

extension StoreContext {
  /// Stores a new core, optionally under a name.
  public func createCore(_ new: NewCore, alias: Alias? = nil) throws -> CoreRecord {
    try write {
      willChange()
      let record = try storage.insertCore(new, area: nil)
      if let alias { try storage.setAlias(alias, core: record.id) }
      forgetOnRollback(try core(record))
      return record
    }
  }

  /// Adds a name to a stored core.
  public func setAlias(_ alias: Alias, core: CoreID) throws {
    try write {
      willChange()
      try storage.setAlias(alias, core: core)
    }
  }

  /// Adds a name to the core of a session.
  public func setAlias(_ alias: Alias, for session: Hypercore) throws { try setAlias(alias, core: session.id) }

  /// Opens a session on the default state of a stored core.
  ///
  /// - Parameter keyPair: signs appends. Without it the session can only read.
  public func openSession(on record: CoreRecord, keyPair: KeyPair?, isReadOnly: Bool) throws -> Hypercore {
    try read {
      Hypercore(core: try core(record), state: try state(record.area), keyPair: keyPair, isReadOnly: isReadOnly)
    }
  }
}

extension Hypercore {
  /// Stores a manifest or public key that was unknown before.
  public func updateRecord(_ record: CoreRecord) throws {
    try write("write") {
      try core.update {
        $0.manifest = record.manifest
        $0.publicKey = record.publicKey
      }
    }
  }

  /// Copies the prologue of this log from another one: blocks, tree nodes and user data. A log that is already longer
  /// gets only the missing blocks of its prologue, provided that `source` starts with the same one.
  ///
  /// - Throws: ``MerkleError/prologueMismatch``, ``MerkleError/missingNode(_:)``.
  public func copyPrologue(from source: Hypercore) throws {
    try write("append") {
      guard let prologue = core.verifier.prologue, prologue.length > 0 else { return }
      try source.state.refresh()
      guard state.length < prologue.length else { return try fillPrologue(prologue, from: source) }
      var tree = try prologue.tree(from: source.state)
      guard try source.state.tree(at: state.length).roots == state.tree.roots else {
        throw MerkleError.prologueMismatch
      }
      tree.fork = state.fork
      try state.extend(to: tree, from: source.state, .given(nil))
      try takeCut(of: source, upTo: prologue.length)
      let own = [EarlierHeads.userDataKey, Cut.userDataKey]
      for key in try context.storage.userDataKeys(in: source.core.record.area) where !own.contains(key) {
        let value = try context.storage.userData(key, in: source.core.record.area)
        try context.storage.setUserData(key, value, in: core.record.area)
      }
    }
  }

  /// Copies the missing blocks of the prologue into a log that is already longer, for example because a peer sent its
  /// head first.
  private func fillPrologue(_ prologue: Manifest.Prologue, from source: Hypercore) throws {
    let start = state.area.contiguousLength
    guard start < prologue.length, source.state.length >= prologue.length,
      let tree = try? source.state.tree(at: prologue.length), tree.hash == prologue.hash
    else { return }
    context.touch(state)
    try state.copy(start..<prologue.length, from: source.state)
    try state.didStoreBlocks(start..<prologue.length)
    state.keptRun = 0..<0
    try takeCut(of: source, upTo: prologue.length)
  }

  /// The copy has the gaps of its source.
  private func takeCut(of source: Hypercore, upTo length: UInt64) throws {
    let theirs = try source.mainState.storedCut()
    if try theirs.start > state.storedCut().start, theirs.state <= length { try setCut(theirs) }
  }
}
