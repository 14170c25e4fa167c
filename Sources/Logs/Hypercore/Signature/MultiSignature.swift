public import ByteCoding

/// The signatures of several signers over one log, which may cover different lengths.
///
/// A signer may have signed a longer log than the committed one. The signer's proof then says by how many blocks
/// (`patch`). With the subtrees in `nodes` a verifier extends the committed tree to the signed length. The encoding is
///
/// ```
/// array(proof) ‖ array(node)                 proof = uint signer ‖ signature(64) ‖ uint patch
/// ```
///
/// For a log with one signer it has 68 bytes: `01 00 ‖ signature ‖ 00 00`. Version 0 of the manifest has its own
/// proofs:
///
/// ```
/// proof = uint flags ‖ uint signer ‖ signature(64) ‖ [flag 1: uint start ‖ uint length ‖ array(uint) node positions]
/// ```
///
/// where `length` is the patch, `start` the signed length (ignored when read), and the positions select from the shared
/// nodes.
///
/// Source: docs/reference/formats/hypercore.md §4.4.
public struct MultiSignature: Hashable, Sendable {
  /// The part of one signer.
  public struct Proof: Hashable, Sendable {
    /// The signer's position in the manifest.
    public var signer: UInt64
    /// The Ed25519 signature, 64 bytes.
    public var signature: [UInt8]
    /// Number of blocks by which the signed log is longer than the committed one.
    public var patch: UInt64
    /// The positions of this part's nodes in the shared list. Only for version 0; nil means all nodes.
    public var nodePositions: [UInt64]?

    /// Creates the part of one signer.
    public init(signer: UInt64, signature: [UInt8], patch: UInt64 = 0, nodePositions: [UInt64]? = nil) {
      self.signer = signer
      self.signature = signature
      self.patch = patch
      self.nodePositions = nodePositions
    }
  }

  /// The parts, in the order in which they are checked.
  public var proofs: [Proof]
  /// The nodes that extend the committed tree, shared by all parts.
  public var nodes: [TreeNode]

  /// Creates a multi-signature.
  public init(proofs: [Proof], nodes: [TreeNode] = []) {
    self.proofs = proofs
    self.nodes = nodes
  }

  /// Creates the multi-signature of a log with one signer.
  public init(single signature: [UInt8], signer: UInt64 = 0) {
    self.init(proofs: [Proof(signer: signer, signature: signature)])
  }

  /// The nodes that a part may use. Ignores positions beyond the end of the list.
  func nodes(of proof: Proof) -> [TreeNode] {
    guard let positions = proof.nodePositions else { return nodes }
    return positions.compactMap { position in
      position < UInt64(nodes.count) ? nodes[Int(position)] : nil
    }
  }
}

extension MultiSignature: CompactEncodable, CompactDecodable {
  public func encode(into writer: inout Writer) {
    writer.array(proofs)
    writer.array(nodes)
  }

  public init(from reader: inout Reader) throws(DecodingError) {
    proofs = try reader.array(minimumSize: 66)
    nodes = try reader.array(minimumSize: TreeNode.minimumSize)
  }
}

extension MultiSignature.Proof: CompactEncodable, CompactDecodable {
  public func encode(into writer: inout Writer) {
    writer.uint(signer)
    writer.fixed64(signature)
    writer.uint(patch)
  }

  public init(from reader: inout Reader) throws(DecodingError) {
    self.init(signer: try reader.uint(), signature: try reader.fixed64(), patch: try reader.uint())
  }
}
