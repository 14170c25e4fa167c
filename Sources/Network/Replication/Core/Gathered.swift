import Hypercore

/// An answer that has arrived and is not stored yet.
struct Gathered {
  let peer: CorePeer
  /// The request; nil for unrequested data.
  let entry: RequestTable.Entry?
  /// Index and bytes of an answer that contains only a block. Its siblings are in `gatheredNodes`.
  var block: (index: UInt64, value: ArraySlice<UInt8>, nodes: Range<Int>)?
  /// The fork that ``block`` belongs to.
  var fork: UInt64 = 0
  var other: OtherAnswer?
  var section: Section?
  /// The siblings, copied from `gatheredNodes`, of a block that waits for other answers.
  var ownNodes: [TreeNode]?
}

extension [Gathered] {
  /// For each answer its ``Gathered/block``, if it has one.
  func hashedBlocks() -> [HashedBlock?] {
    let blocks = compactMap { item in item.block.map { StoredBlock(index: $0.index, bytes: $0.value) } }
    var hashed = HashedBlock.all(blocks).makeIterator()
    return map { $0.block == nil ? nil : hashed.next() }
  }
}

/// An answer that is not just a block. Such answers are large and rare, so they are allocated separately.
final class OtherAnswer {
  let proof: Proof
  init(_ proof: Proof) { self.proof = proof }
}

/// The result of processing an answer. It takes effect after the transaction is committed.
struct Outcome {
  enum Result {
    /// The answer was stored, or contained nothing new.
    case stored
    /// The answer is invalid.
    case failed(MerkleError)
    /// The proof leads to a node that is not known yet.
    case waits
    /// The answer is for an outdated state of the log.
    case stale
    /// The answer starts or continues the search for a common history.
    indirect case search(Reorg)
    /// The log has moved to another fork.
    case followed
    /// The result of a conflict check.
    indirect case verdict(ConflictVerdict)
    /// The answer contradicts stored data. The log is frozen, and these proofs show the conflict to peers.
    case contradiction([Proof])

    /// Whether this result freezes the log.
    var isConflict: Bool {
      switch self {
      case .contradiction, .verdict(.conflict): true
      default: false
      }
    }
  }

  let item: Int
  let result: Result
}

/// The answers that one transaction checks and stores.
struct ProcessedAnswers {
  var items: [Gathered] = []
  /// The siblings to which ``Gathered/block`` refers.
  var nodes: [TreeNode] = []
  var byteCount = 0
  var outcomes: [Outcome] = []
  /// The log with the stored answers.
  var after = LogCondition()
  /// Whether the owner has used the stored data in the same transaction, so that it need not be told.
  var isTakenIn = false
}

/// The search for the history that the log shares with a higher fork.
struct ReorgSearch {
  let peer: CorePeer
  let fork: UInt64
  /// The state of the search; nil until the peer's head is verified.
  var search: Reorg?
  var isAsked = false
  /// When the last request was sent.
  var time: UInt64
}
