internal import ByteCoding

/// One signer's part of a multi-signature: the signature over a log that is at least as long as the log to commit.
public struct PartialSignature: Hashable, Sendable {
  /// The signer's position in the manifest.
  public var signer: UInt64
  /// The Ed25519 signature, 64 bytes.
  public var signature: [UInt8]
  /// Number of blocks by which the signed log is longer than the committed one.
  public var patch: UInt64
  /// The subtrees that extend the committed log to the signed length, left to right. Empty without a patch.
  public var nodes: [TreeNode]

  /// Creates the part of one signer.
  public init(signer: UInt64, signature: [UInt8], patch: UInt64 = 0, nodes: [TreeNode] = []) {
    self.signer = signer
    self.signature = signature
    self.patch = patch
    self.nodes = nodes
  }

  /// Makes a signer's part for a commit of `from` blocks, from a log that the signer signed at `to` blocks. Nil when
  /// that log is shorter than the commit.
  ///
  /// - Parameters:
  ///   - signer: the signer's position in the manifest of the log to commit.
  ///   - signature: 64 bytes, or an encoded multi-signature of which the first part is used.
  ///   - nodes: the tree of the signer's log.
  /// - Throws: `DecodingError` when the signature is malformed, ``MerkleError/missingNode(_:)``, or an error of the
  ///   storage.
  public init?(
    signer: UInt64, from: UInt64, to: UInt64, signature: [UInt8], nodes: some NodeReader
  ) throws {
    guard from <= to else { return nil }
    var bytes = signature
    if signature.count != 64 {
      guard let first = try MultiSignature(decoding: signature).proofs.first else {
        throw DecodingError.invalid("A multi-signature contains no signatures")
      }
      bytes = first.signature
    }
    self.init(signer: signer, signature: bytes, patch: to - from)
    guard patch > 0 else { return }
    for index in FlatTree.Roots(from: from, to: to) { self.nodes.append(try nodes.requiredNode(at: index)) }
  }
}

extension MultiSignature {
  /// Combines the parts of several signers, in the given order. Keeps nodes that several parts contain only once.
  public init(assembling partials: [PartialSignature]) {
    self.init(proofs: [])
    for partial in partials {
      proofs.append(Proof(signer: partial.signer, signature: partial.signature, patch: partial.patch))
      for node in partial.nodes where !nodes.contains(where: { $0.index == node.index }) { nodes.append(node) }
    }
  }

  /// The greatest length that at least `quorum` signers have signed. 0 when there are fewer signers.
  public static func signableLength(_ lengths: [UInt64], quorum: UInt64) -> UInt64 {
    let position = max(quorum, 1) - 1
    guard position < UInt64(lengths.count) else { return 0 }
    return lengths.sorted(by: >)[Int(position)]
  }
}

extension MultiSignatureV0 {
  /// Combines the parts of several signers of a log of `length` blocks, in the given order. Keeps equal nodes only
  /// once.
  public init(assembling partials: [PartialSignature], length: UInt64) {
    var signature = MultiSignature(proofs: [])
    for partial in partials {
      var positions: [UInt64] = []
      for node in partial.nodes {
        let position = signature.nodes.firstIndex(of: node) ?? signature.nodes.count
        if position == signature.nodes.count { signature.nodes.append(node) }
        positions.append(UInt64(position))
      }
      signature.proofs.append(
        .init(signer: partial.signer, signature: partial.signature, patch: partial.patch, nodePositions: positions))
    }
    self.init(signature, length: length)
  }
}
