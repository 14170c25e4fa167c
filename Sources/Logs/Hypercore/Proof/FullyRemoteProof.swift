public import ByteCoding
internal import HypercoreCrypto

/// A proof that a reader can check without any stored state: head, manifest and optionally one block
/// (docs/reference/formats/hypercore.md §10.6).
///
/// ```
/// discoveryKey(32) ‖ data message with request 0, an upgrade from 0, and the manifest
/// ```
public struct FullyRemoteProof: Hashable, Sendable {
  /// Identifies the log without revealing its key.
  public var discoveryKey: Fixed32
  public var proof: Proof

  /// Creates a proof for the log with the given discovery key.
  public init(discoveryKey: Fixed32, proof: Proof) {
    self.discoveryKey = discoveryKey
    self.proof = proof
  }

  /// Proves a log's head and, if an index is given, one block.
  ///
  /// - Throws: the errors of ``Prover/prove(_:block:)``.
  public init(
    key: Fixed32, prover: Prover<some NodeReader>, block index: UInt64? = nil, read: (UInt64) throws -> [UInt8]?
  ) throws {
    let request = ProofRequest(
      block: index.map { .init(index: $0, nodes: 0) }, upgrade: .init(start: 0, length: prover.tree.length),
      manifest: true)
    self.init(
      discoveryKey: HypercoreCrypto.discoveryKey(of: key), proof: try prover.prove(request, block: read))
  }

  /// Checks the proof against an empty tree.
  ///
  /// It supports only logs with one signer.
  ///
  /// - Parameter key: the core key, if it is known. Otherwise it is derived from the manifest.
  /// - Returns: the head, and the block if the proof has one.
  /// - Throws: ``MerkleError``.
  public func check(key: Fixed32? = nil) throws -> CheckedProof {
    guard let manifest = proof.manifest, manifest.signers.count == 1 else { throw MerkleError.invalidManifest }
    guard let upgrade = proof.upgrade, upgrade.start == 0 else { throw MerkleError.invalidUpgrade }
    let key = try key ?? knownKey(of: manifest)
    guard HypercoreCrypto.discoveryKey(of: key) == discoveryKey else { throw MerkleError.invalidManifest }
    if !Verifier(key: key, manifest: manifest).isPlain {
      guard upgrade.signature?.starts(with: [1, 0]) == true else { throw MerkleError.invalidSignature }
    }
    let empty = ProofChecker(key: key, manifest: nil, tree: MerkleTree(fork: proof.fork), nodes: NodeTable())
    guard let checked = try empty.check(proof), checked.batch.isUpgraded else { throw MerkleError.invalidUpgrade }
    return checked
  }

  /// The key that matches both the manifest and the discovery key: the manifest's hash, or its only signer's public
  /// key.
  private func knownKey(of manifest: Manifest) throws(MerkleError) -> Fixed32 {
    for key in [manifest.key, manifest.signers[0].publicKey]
    where HypercoreCrypto.discoveryKey(of: key) == discoveryKey {
      return key
    }
    throw .invalidManifest
  }
}

extension FullyRemoteProof: CompactEncodable, CompactDecodable {
  public func encode(into writer: inout Writer) {
    writer.fixed32(discoveryKey)
    writer.value(DataMessage(request: 0, proof: proof))
  }

  public init(from reader: inout Reader) throws(DecodingError) {
    discoveryKey = try reader.fixed32()
    let message: DataMessage = try reader.value()
    guard message.request == 0 else {
      throw .invalid("Invalid proof of a log's data: the proof was sent without a request, but contains a request id")
    }
    proof = message.proof
  }
}
