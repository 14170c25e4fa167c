public import HypercoreCrypto

extension Hypercore {
  /// Opens another session on the same state.
  public func session(isReadOnly: Bool? = nil) throws -> Hypercore {
    guard !isClosed else { throw SessionError.noSessionOnClosedCore }
    return Hypercore(
      core: core, state: state, frozen: frozen, keyPair: keyPair, isReadOnly: isReadOnly ?? self.isReadOnly,
      encryption: encryption)
  }

  /// Opens a draft: a separate log on top of the log that this session shows.
  ///
  /// - Parameters:
  ///   - overwrite: whether to discard an existing draft of that name instead of continuing it.
  ///   - checkout: truncates the draft to this length. Its fork then becomes 0, as in the reference.
  /// - Throws: ``SessionError/invalidCheckout(length:limit:)``.
  public func session(named name: String, overwrite: Bool = false, checkout: UInt64? = nil) throws -> Hypercore {
    guard !isClosed else { throw SessionError.noSessionOnClosedCore }
    // An existing draft can also be opened inside a read transaction, and in a store that is read-only.
    if !overwrite, checkout == nil, let draft = try read("open a draft", { _ in try storedDraft(named: name) }) {
      return Hypercore(core: core, state: draft, keyPair: keyPair, isReadOnly: false, encryption: encryption)
    }
    return try write("open a draft") {
      let draft = try openDraft(named: name, overwrite: overwrite)
      let session = Hypercore(core: core, state: draft, keyPair: keyPair, isReadOnly: false, encryption: encryption)
      guard let checkout else { return session }
      let start = core.verifier.prologue?.length ?? 0
      guard checkout <= draft.length, checkout >= start else {
        throw SessionError.invalidCheckout(length: checkout, limit: checkout < start ? start : draft.length)
      }
      if checkout < draft.length { try draft.truncate(to: checkout, fork: 0, .keep) }
      return session
    }
  }

  /// Truncates this draft to `length` blocks without changing its fork. Only drafts can be checked out.
  public func checkout(_ length: UInt64) throws {
    guard name != nil else { throw SessionError.checkoutWithoutName }
    try write("check out") { try state.truncate(to: length, fork: state.fork, .keep) }
  }

  private func openDraft(named name: String, overwrite: Bool) throws -> AreaState {
    if let draft = try storedDraft(named: name) {
      if overwrite {
        try draft.rebase(onto: state, length: state.length)
        draft.resetFork(to: state.fork)
      }
      return draft
    }
    context.willChange()
    var head = state.area.head
    head.signature = try state.signature()
    head.fork = state.fork
    head.length = state.length
    head.byteLength = state.tree.byteLength
    head.rootHash = state.tree.hash
    let area = try context.storage.insertDraft(
      named: name, of: core.record.id, head: head, dependency: Dependency(area: state.id, length: state.length))
    let draft = try context.adopt(area)
    context.forgetOnRollback(draft)
    return draft
  }

  private func storedDraft(named name: String) throws -> AreaState? {
    try context.storage.draft(named: name, of: core.record.id).map { try context.state($0.id) }
  }

  /// The names of all drafts of this core.
  public func draftNames() throws -> [String] {
    try read { _ in try context.storage.drafts(of: core.record.id).compactMap(\.name) }
  }

  /// Adds the blocks of a draft to the signed log.
  ///
  /// - Parameters:
  ///   - draft: a draft made from this core's default state.
  ///   - length: how many blocks of the draft to commit; all by default. The others stay in the draft.
  ///   - sharedLength: number of leading blocks that both logs have in common. By default the number that the draft
  ///     shares.
  ///   - signature: the signature of the new head, for example from several signers. Nil signs with the key pair.
  ///   - checked: the head for which the caller has already verified `signature`. For owners of a multi-signature log
  ///     who have just assembled it: a second check would cost more than all other work.
  ///   - keyPair: signs instead of the session's key pair.
  /// - Returns: the new length, or nil when the signed log is longer than the draft or differs from it.
  /// - Throws: ``SessionError/notADraft``, ``SessionError/invalidSignature``.
  @discardableResult
  public func commit(
    _ draft: Hypercore, length: UInt64? = nil, sharedLength: UInt64? = nil, signature: [UInt8]? = nil,
    checked: MerkleTree? = nil, keyPair: KeyPair? = nil
  ) throws -> UInt64? {
    try write("commit") {
      try draft.state.refresh()
      guard name == nil, !isSnapshot, draft.frozen == nil, draft.context === context,
        let dependency = draft.state.area.dependency, dependency.area == state.id
      else { throw SessionError.notADraft }
      if core.record.isFrozen { throw SessionError.frozen }
      let shared = sharedLength ?? dependency.length
      let length = length ?? draft.state.length
      guard length <= draft.state.length, state.length <= length else { return nil }
      if state.length > shared {
        guard try draft.state.tree(at: state.length).roots == state.tree.roots else { return nil }
      }
      var tree = try draft.state.tree(at: length)
      let start = state.length
      if start > dependency.length {
        // The signed log may have learned this head without its blocks. Copy them, because the draft is about to delete
        // them.
        context.touch(state)
        try state.copy(dependency.length..<start, from: draft.state)
        try state.didStoreBlocks(dependency.length..<start)
      }
      var signing = AreaState.Signing.keep
      if length > start {
        tree.fork = draft.state.fork
        let made = try signature ?? sign(tree, keyPair ?? self.keyPair)
        tree.fork = state.fork
        let isChecked = signature != nil && checked == tree
        guard isChecked || core.verifier.accepts(tree, signature: made) else { throw SessionError.invalidSignature }
        signing = .given(made)
        try state.extend(to: tree, from: draft.state, signing)
      }
      try draft.state.share(length, with: state.id)
      return length
    }
  }

  /// Copies blocks and nodes that this signed log lacks from a draft. The signed log must be at least as long.
  ///
  /// - Parameters:
  ///   - draft: a draft made from this core's default state.
  ///   - length: how many blocks of the draft to copy. The others stay in the draft.
  /// - Returns: false, without a change, when the draft differs from the signed log or the stored nodes cannot tell.
  /// - Throws: ``SessionError/notADraft``.
  @discardableResult
  public func fill(from draft: Hypercore, length: UInt64) throws -> Bool {
    try write("commit") {
      try draft.state.refresh()
      guard name == nil, !isSnapshot, draft.frozen == nil, draft.context === context,
        let dependency = draft.state.area.dependency, dependency.area == state.id
      else { throw SessionError.notADraft }
      guard length <= draft.state.length, length <= state.length else { return false }
      guard let tree = try? state.tree(at: length), try draft.state.tree(at: length).roots == tree.roots else {
        return false
      }
      guard dependency.length < length else { return true }
      context.touch(state)
      try state.copy(dependency.length..<length, from: draft.state)
      try state.didStoreBlocks(dependency.length..<length)
      try draft.state.share(length, with: state.id)
      return true
    }
  }

  private func sign(_ tree: MerkleTree, _ keyPair: KeyPair?) throws -> [UInt8]? {
    if let prologue = core.verifier.prologue, tree.length <= prologue.length { return nil }
    return try core.verifier.signHead(tree, with: keyPair)
  }

  /// Discards the content of this draft and restarts it from the first `length` blocks of the signed log.
  public func catchUp(to length: UInt64) throws {
    try write("catch up") {
      guard name != nil else { throw SessionError.notADraft }
      try state.rebase(onto: mainState, length: length)
    }
  }

  /// Moves this draft to another core: discards its content and restarts it, under the same name, from the first
  /// `length` blocks of `other`.
  public func move(to other: Hypercore, length: UInt64) throws -> Hypercore {
    guard let name else { throw SessionError.notADraft }
    return try write("move") {
      let moved = try other.session(named: name, overwrite: true)
      try moved.state.rebase(onto: other.state, length: length)
      moved.state.resetFork(to: length < state.length ? state.fork + 1 : state.fork)
      return moved
    }
  }

  /// Deletes a draft with its content, and closes its sessions.
  public func deleteDraft(named name: String) throws {
    try write("delete a draft") {
      guard let stored = try context.storage.draft(named: name, of: core.record.id) else { return }
      let draft = try context.state(stored.id)
      try draft.delete()
    }
  }
}
