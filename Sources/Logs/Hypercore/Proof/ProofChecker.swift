public import ByteCoding

/// Decides whether a proof is valid and may be stored (docs/reference/formats/hypercore.md §11.3, §4.6).
public struct ProofChecker<Nodes: NodeReader> {
  /// The core key.
  public let key: Fixed32
  /// The stored manifest, if there is one.
  public let manifest: Manifest?
  /// Our own head.
  public let tree: MerkleTree
  /// The stored nodes.
  public let nodes: Nodes

  /// Creates a checker for the state of a log.
  public init(key: Fixed32, manifest: Manifest?, tree: MerkleTree, nodes: Nodes) {
    self.key = key
    self.manifest = manifest
    self.tree = tree
    self.nodes = nodes
  }

  /// Checks a proof completely: its hashes, and the signature of a new head.
  ///
  /// - Returns: what to store. Nil when the proof is for another fork, which is not an error.
  /// - Throws: ``MerkleError``, or an error of the storage. Any `MerkleError` except `INVALID_OPERATION` is a reason to
  ///   distrust the sender.
  public func check(_ proof: Proof) throws -> CheckedProof? {
    guard proof.fork == tree.fork, let batch = try checkHashes(proof) else { return nil }
    guard batch.isUpgraded else { return CheckedProof(batch: batch, manifest: nil, block: proof.block) }
    let learnt = try verify(batch.tree, signature: batch.signature, manifest: proof.manifest)
    return CheckedProof(batch: batch, manifest: learnt, block: proof.block)
  }

  /// Checks the hashes of a proof but no signature. That is enough for a proof without an upgrade.
  ///
  /// - Returns: what to store. Nil when the proof is for another fork.
  public func checkHashes(_ proof: Proof) throws -> MerkleBatch? {
    guard proof.fork == tree.fork else { return nil }
    var batch = MerkleBatch(tree)
    try batch.apply(proof, prologue: manifest?.prologue, stored: nodes)
    return batch
  }

  /// Checks the signature of a new head under the stored manifest, else the one sent, else the default for the key.
  ///
  /// - Returns: the manifest, if it is new and must be stored with the head.
  func verify(_ tree: MerkleTree, signature: [UInt8]?, manifest sent: Manifest?) throws(MerkleError) -> Manifest? {
    let known = manifest ?? sent ?? Manifest(publicKey: key)
    if manifest == nil { guard known.matches(key) else { throw .invalidManifest } }
    guard Verifier(key: key, manifest: known).accepts(tree, signature: signature) else { throw .invalidSignature }
    return manifest == nil ? known : nil
  }
}

/// The additions of a valid proof to a log. Store them in one atomic write.
public struct CheckedProof: Sendable {
  /// The new nodes, and after an upgrade the new head with its signature.
  public let batch: MerkleBatch
  /// The manifest, if this proof brought it.
  public let manifest: Manifest?
  /// The block, when the proof has one.
  public let block: Proof.Block?

  public init(batch: MerkleBatch, manifest: Manifest?, block: Proof.Block?) {
    self.batch = batch
    self.manifest = manifest
    self.block = block
  }
}
