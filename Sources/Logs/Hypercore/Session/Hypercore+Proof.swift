internal import ByteCoding

/// Makes proofs from a log and stores proofs into it (docs/reference/formats/hypercore.md §10–§12.3). They always concern the
/// default state.
extension Hypercore {
  /// Answers a peer's request.
  ///
  /// When the stored nodes cannot connect the requested blocks to the newest head, the answer uses one of the shorter
  /// heads that ``applyEarlier(_:)`` stored.
  ///
  /// - Throws: ``MerkleError`` when the request is invalid for this log or needs something that is not stored.
  public func proof(for request: ProofRequest) throws -> Proof {
    try read("prove") { _ in
      let main = try mainState
      do {
        return try prover(main).prove(request) { try main.block(at: $0) }
      } catch MerkleError.missingNode(let index) where request.upgrade != nil {
        for prover in try earlierProvers(main) {
          if let proof = try? prover.prove(request, block: { try main.block(at: $0) }) { return proof }
        }
        throw MerkleError.missingNode(index)
      }
    }
  }

  /// Makes a proof that a reader can check without any stored state: head, manifest and optionally one block.
  public func fullyRemoteProof(block index: UInt64? = nil) throws -> FullyRemoteProof {
    try read("prove") { _ in
      let main = try mainState
      return try FullyRemoteProof(key: key, prover: prover(main), block: index) { try main.block(at: $0) }
    }
  }

  func prover(_ main: AreaState) throws -> Prover<AreaState> {
    Prover(
      tree: main.tree, signature: try main.signature(), manifest: core.verifier.isCompat ? nil : core.manifest,
      nodes: main)
  }

  func checker(_ main: AreaState) -> ProofChecker<AreaState> {
    ProofChecker(key: key, manifest: core.manifest, tree: main.tree, nodes: main)
  }

  /// Checks a proof and stores its content in one commit: block, nodes, and a new head with its manifest.
  ///
  /// - Returns: false when the proof is for another fork. Then nothing was stored.
  /// - Throws: ``MerkleError`` when the proof is invalid, ``SessionError/frozen``, or an error of the storage.
  @discardableResult
  public func apply(_ proof: Proof) throws -> Bool {
    try write("apply") {
      if core.record.isFrozen { throw SessionError.frozen }
      let main = try mainState
      guard let checked = try checker(main).check(proof) else { return false }
      try learn(checked.manifest)
      try main.apply(checked.batch, block: checked.block.map { (index: $0.index, value: $0.value) })
      return true
    }
  }

  /// Starts to follow a higher fork; see ``Reorg``.
  ///
  /// - Parameter proof: a peer's answer to an upgrade from 0 at that fork.
  public func reorg(_ proof: Proof) throws -> Reorg {
    try read("apply") { _ in try checker(mainState).reorg(proof) }
  }

  /// Uses another answer to continue a reorg.
  ///
  /// - Returns: whether the answer was useful.
  @discardableResult
  public func update(_ reorg: inout Reorg, with proof: Proof) throws -> Bool {
    try read("apply") { _ in try reorg.update(with: proof, stored: mainState) }
  }

  /// Commits a finished reorg: replaces the blocks that differ and sets the new head.
  ///
  /// - Throws: ``MerkleError/treeModified`` when the log has changed since the reorg began.
  public func commit(_ reorg: Reorg) throws {
    try write("apply") {
      if core.record.isFrozen { throw SessionError.frozen }
      guard reorg.isFinished else { throw MerkleError.forkNotVerifiable }
      try learn(reorg.manifest)
      try mainState.apply(reorg.batch, block: nil)
    }
  }

  private func learn(_ manifest: Manifest?) throws {
    guard let manifest, core.manifest == nil else { return }
    try core.update { $0.manifest = manifest.encoded() }
  }

  /// Compares a peer's proof of an upgrade from 0 with this log. Two valid signatures for the same length and fork are
  /// a conflict. See ``freeze()``.
  public func checkConflict(_ proof: Proof) throws -> ConflictVerdict {
    try read("prove") { _ in
      let main = try mainState
      return try checker(main).checkConflict(proof, signature: main.signature())
    }
  }

  /// How many nodes a request for a block must ask for: those that are missing on its path up.
  public func missingNodes(block index: UInt64) throws -> UInt64 {
    try read("prove") { _ in
      let main = try mainState
      return try main.tree.missingNodes(below: 2 * index, in: main)
    }
  }

  /// The part that a signer's log contributes to a multi-signature over its first `length` blocks: the signature and
  /// the nodes that it needs.
  ///
  /// - Parameters:
  ///   - signer: the signer's position in the manifest of the log to commit.
  ///   - signedLength: the length that the signature covers. By default that of the head.
  ///   - signature: by default that of the head.
  /// - Returns: nil when the log is shorter than `length`.
  public func partialSignature(
    signer: UInt64, length: UInt64, signedLength: UInt64? = nil, signature: [UInt8]? = nil
  ) throws -> PartialSignature? {
    try read("sign") { view in
      guard let bytes = try signature ?? frozen?.signature ?? state.signature() else { return nil }
      return try PartialSignature(
        signer: signer, from: length, to: signedLength ?? view.tree.length, signature: bytes,
        nodes: AnyNodeReader(view))
    }
  }
}
