/// The reason why a tree operation or a proof was refused.
///
/// ``description`` uses the error code and wording of the reference, for logs and for comparison.
public enum MerkleError: Error, Equatable, Sendable {
  /// A node that the operation needs is not stored.
  case missingNode(UInt64)
  /// A proof has another node than the one that the shape of the tree requires, or none.
  case unexpectedNode(expected: UInt64, found: UInt64?)
  /// A proof contains a node that fits nowhere.
  case strayNode(UInt64)
  /// The hash computed from a proof differs from the hash of the stored node.
  case checksumMismatch(index: UInt64)
  /// The proof is valid, but differs from a stored node that was proven too: the writer signed two histories.
  case contradiction(index: UInt64)
  /// An upgrade has an empty range, or one beyond the end of the log.
  case invalidUpgrade
  /// A request asks for more nodes than there are between the target and its root.
  case nodesOutOfBounds
  /// The byte offset does not lie in the subtree that the request names.
  case invalidSeek
  /// The target lies beyond the range that the proof covers.
  case invalidBlockRequest
  /// A request combines a seek with a block or hash inside the new range.
  case seekWhileUpgrading
  /// The block itself is not stored.
  case missingBlock(UInt64)
  /// The proof does not cover the log's prologue.
  case prologueUnsatisfied
  /// The log's prologue has another hash.
  case invalidHash
  /// The manifest does not belong to the core key, or its quorum cannot be met.
  case invalidManifest
  /// The signature is not valid for the tree of the proof.
  case invalidSignature
  /// A proof for another fork leaves a gap.
  case forkNotVerifiable
  /// A truncation to a greater length.
  case notATruncation(to: UInt64, length: UInt64)
  /// A truncation would cut into the log's prologue.
  case prologueTruncated
  /// An append would leave the log shorter than its prologue.
  case appendBelowPrologue
  /// The log from which the prologue is to be copied starts differently.
  case prologueMismatch
  /// The tree changed while the batch was prepared.
  case treeModified
  /// A length or byte length above 2^53 − 1.
  case tooLarge
}

extension MerkleError {
  /// The error code of the reference. Every code except `INVALID_OPERATION`, which may mean a stale answer, is a reason
  /// to distrust the peer.
  public var code: String {
    switch self {
    case .checksumMismatch, .contradiction: "INVALID_CHECKSUM"
    case .prologueUnsatisfied, .invalidHash, .forkNotVerifiable, .tooLarge: "INVALID_PROOF"
    case .invalidManifest, .invalidSignature: "INVALID_SIGNATURE"
    default: "INVALID_OPERATION"
    }
  }
}

extension MerkleError: CustomStringConvertible {
  public var description: String { code + ": " + reason }

  private var reason: String {
    switch self {
    case .missingNode(let index): "Expected tree node \(index) from storage, got (nil)"
    case .unexpectedNode(let expected, nil): "Expected node \(expected), got (nil)"
    case .unexpectedNode(let expected, let found?): "Expected node \(expected), got node \(found)"
    case .strayNode(let index): "Unexpected node: \(index)"
    case .checksumMismatch(let index): "Invalid checksum at node \(index)"
    case .contradiction(let index):
      "The log is forked: two signed histories of it differ at node \(index) of the hash tree"
    case .invalidUpgrade: "Invalid upgrade"
    case .nodesOutOfBounds: "Nodes is out of bounds"
    case .invalidSeek: "Invalid seek"
    case .invalidBlockRequest: "Invalid block request"
    case .seekWhileUpgrading: "Cannot both do a seek and block/hash request when upgrading"
    case .missingBlock(let index): "Expected block \(index) from storage, got (nil)"
    case .prologueUnsatisfied: "Upgrade does not satisfy prologue"
    case .invalidHash: "Invalid hash"
    case .invalidManifest: "Proof contains an invalid manifest"
    case .invalidSignature: "Proof contains an invalid signature"
    case .forkNotVerifiable: "Fork proof not verifiable"
    case .notATruncation(let length, let current): "Not a truncation, \(length) must be less or equal to \(current)"
    case .prologueTruncated: "Truncation breaks prologue"
    case .appendBelowPrologue: "Append is not consistent with prologue"
    case .prologueMismatch: "Prologue does not match source"
    case .treeModified: "Tree was modified during batch, refusing to commit"
    case .tooLarge: "Length or size is greater than the maximum safe integer"
    }
  }
}
