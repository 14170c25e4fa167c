/// Signed heads that the stored nodes do not connect to our own: shorter ones, which prove blocks, and longer ones.
extension Hypercore {
  /// The result of applying such a proof.
  public enum EarlierOutcome: Hashable, Sendable {
    /// The proof is valid, and its content is stored.
    case stored
    /// The proof is for another fork, or for a head of the wrong length: longer than ours for ``applyEarlier(_:)``, not
    /// longer for ``applyLater(_:)``.
    case stale
    /// The writer signed two histories, so the log is frozen. Send the proofs to peers: each one shows the conflict to
    /// peers that have the other history.
    case conflict([Proof])
  }

  /// Checks a proof of a block under a head that may be shorter than our own. Stores the nodes, the block and the
  /// signature in one commit.
  ///
  /// Use it for blocks that no peer can prove under our head. The proof's upgrade starts at a length whose roots are
  /// stored. Its nodes must agree with all stored nodes.
  ///
  /// - Throws: ``MerkleError`` when the proof is invalid, ``SessionError/frozen``, or an error of the storage.
  public func applyEarlier(_ proof: Proof) throws -> EarlierOutcome {
    try applySigned(proof) { main, batch in
      guard batch.tree.length <= main.length else { return false }
      let block = proof.block.map { StoredBlock(index: $0.index, bytes: $0.value[...]) }
      try main.store(block.map { [$0] } ?? [], nodes: batch.nodes)
      if batch.tree.length < main.length {
        try main.insertEarlier(.init(length: batch.tree.length, signature: batch.signature))
      }
      return true
    }
  }

  /// Takes over a longer head that no peer can prove from ours. Our head stays as an earlier one, which proves the
  /// blocks that we have.
  ///
  /// - Parameter proof: a peer's answer to an upgrade from 0, or from a length whose roots are stored. Its nodes must
  ///   agree with all stored nodes.
  /// - Throws: ``MerkleError`` when the proof is invalid, ``SessionError/frozen``, or an error of the storage.
  public func applyLater(_ proof: Proof) throws -> EarlierOutcome {
    try applySigned(proof) { main, batch in
      let old = EarlierHeads.Head(length: main.length, signature: try main.signature())
      guard batch.tree.length > old.length else { return false }
      let upgrade = MerkleBatch(
        replacing: main.tree, with: batch.tree, ancestors: old.length, nodes: batch.nodes, signature: batch.signature)
      try main.apply(upgrade, block: nil)
      if old.length > 0 { try main.insertEarlier(old) }
      return true
    }
  }

  /// Checks a proof of a signed head that is not connected to our own.
  ///
  /// - Parameter store: stores the content of a valid proof. Returns false when the proof is outdated.
  private func applySigned(
    _ proof: Proof, _ store: (_ main: AreaState, _ batch: MerkleBatch) throws -> Bool
  ) throws -> EarlierOutcome {
    try write("apply") {
      if core.record.isFrozen { throw SessionError.frozen }
      let main = try mainState
      switch try checker(main).checkSigned(proof) {
      case .stale: return .stale
      case .conflict(let batch, let node):
        let theirs = Proof(fork: batch.tree.fork, head: batch.tree, signature: batch.signature)
        let ours = try conflictProof(length: FlatTree.rightSpan(node) / 2 + 1, main)
        try freeze()
        return .conflict([ours, theirs].compactMap(\.self))
      case .proven(let batch): return try store(main, batch) ? .stored : .stale
      }
    }
  }

  /// Freezes the log, after the caller found that the writer signed two histories.
  ///
  /// - Parameter index: the node in which they differ.
  /// - Returns: a proof for peers that have the other history. Empty when it cannot be made.
  public func freeze(contradictedAt index: UInt64) throws -> [Proof] {
    try write("write") {
      let own = try conflictProof(length: FlatTree.rightSpan(index) / 2 + 1, mainState)
      try freeze()
      return own.map { [$0] } ?? []
    }
  }

  /// Whether this log can prove an upgrade from `length` to its head.
  public func provesUpgrade(from length: UInt64) throws -> Bool {
    try read("prove") { _ in
      let main = try mainState
      // A log with all its blocks has all nodes.
      if main.area.contiguousLength >= main.length { return length <= main.length }
      return try hasRoots(of: length) && main.hasNodes(from: length, to: main.length)
    }
  }

  /// Proves the first `length` blocks to a reader without any state, under our head or else under a shorter one.
  private func conflictProof(length: UInt64, _ main: AreaState) throws -> Proof? {
    for prover in try [prover(main)] + earlierProvers(main) {
      let length = min(length, prover.tree.length)
      if let proof = try? prover.prove(.init(upgrade: .init(start: 0, length: length)), block: { _ in nil }) {
        return proof
      }
    }
    return nil
  }

  /// The provers for the shorter heads, shortest first.
  func earlierProvers(_ main: AreaState) throws -> [Prover<AreaState>] {
    try main.earlierHeads().heads.compactMap { head in
      let isSigned = head.signature != nil || head.length == core.verifier.prologue?.length
      guard isSigned, let tree = try? main.tree(at: head.length) else { return nil }
      return Prover(
        tree: tree, signature: head.signature, manifest: core.verifier.isCompat ? nil : core.manifest, nodes: main)
    }
  }
}

extension Proof {
  /// Creates the proof of a head for a reader without any state.
  init(fork: UInt64, head: MerkleTree, signature: [UInt8]?) {
    self.init(
      fork: fork,
      upgrade: Upgrade(start: 0, length: head.length, nodes: head.roots, signature: signature))
  }
}
