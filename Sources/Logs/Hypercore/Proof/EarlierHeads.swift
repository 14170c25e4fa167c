internal import ByteCoding

/// Signed heads that are shorter than the current head of a log, and that prove some of its blocks.
///
/// A reader may know a head whose blocks no peer stores, while a peer still has an older head with its blocks. The
/// newer head cannot prove these blocks, because no peer stores the tree nodes between the two. But the writer signed
/// the older head too, so the reader accepts the blocks under that signature. It keeps the signature, to prove the
/// blocks to peers and to later audits. The head of the log does not change.
///
/// The nodes of the shorter tree cover the log up to its length. They are not connected to a longer head until the
/// nodes between arrive. If one of those differs from a node that either signature covers, the writer has signed two
/// histories.
///
/// The heads are stored in the user data of the log's area, shortest first:
/// `uint 0 ‖ uint fork ‖ uint count ‖ count × (uint length ‖ optional buffer signature)`.
struct EarlierHeads: Hashable, Sendable {
  struct Head: Hashable, Sendable {
    var length: UInt64
    /// The signature of the head. Nil for a log that is exactly its prologue, and for a head of the core that the log
    /// continues. Such a head proves nothing here, and only tells which blocks still need a proof.
    var signature: [UInt8]?
  }

  static let userDataKey = "hypertools/earlier-heads"

  /// The fork of the log when the heads were stored. They are invalid for any other fork.
  var fork: UInt64
  var heads: [Head] = []

  mutating func insert(_ head: Head) {
    heads.removeAll { $0.length == head.length }
    heads.insert(head, at: heads.firstIndex { $0.length > head.length } ?? heads.endIndex)
  }
}

extension EarlierHeads.Head: CompactEncodable, CompactDecodable {
  func encode(into writer: inout Writer) {
    writer.uint(length)
    writer.optionalBuffer(signature)
  }

  init(from reader: inout Reader) throws(DecodingError) {
    length = try reader.uint()
    signature = try reader.optionalBuffer()
  }
}

extension EarlierHeads: CompactEncodable, CompactDecodable {
  func encode(into writer: inout Writer) {
    writer.uint(0)
    writer.uint(fork)
    writer.array(heads)
  }

  init(from reader: inout Reader) throws(DecodingError) {
    guard try reader.uint() == 0 else {
      throw .invalid("The list of a log's earlier heads has an unknown format version")
    }
    fork = try reader.uint()
    heads = try reader.array(minimumSize: 2)
  }
}

extension EarlierHeads {
  static func stored(in storage: any Storage, _ area: AreaID, fork: UInt64, length: UInt64) throws -> EarlierHeads {
    guard let bytes = try storage.userData(userDataKey, in: area),
      var known = try? EarlierHeads(decoding: bytes), known.fork == fork
    else { return EarlierHeads(fork: fork) }
    known.heads.removeAll { $0.length >= length }
    return known
  }
}

extension Audit.Earlier {
  package static func stored(in storage: any Storage, _ area: Area) throws -> [Self] {
    try EarlierHeads.stored(in: storage, area.id, fork: area.head.fork, length: area.head.length).heads.map {
      Self(length: $0.length, signature: $0.signature)
    }
  }
}

extension AreaState {
  /// The shorter heads that prove blocks of the current fork.
  func earlierHeads() throws -> EarlierHeads {
    try EarlierHeads.stored(in: storage, id, fork: fork, length: length)
  }

  /// Stores another shorter head. Removes the heads that are no longer needed, because all nodes from them to the next
  /// longer head are stored.
  func insertEarlier(_ head: EarlierHeads.Head) throws {
    var known = try earlierHeads()
    known.insert(head)
    var next = length
    for head in known.heads.reversed() {
      if try hasNodes(from: head.length, to: next) {
        known.heads.removeAll { $0.length == head.length }
      } else {
        next = head.length
      }
    }
    try setEarlier(known)
  }

  func setEarlier(_ known: EarlierHeads) throws {
    context.willChange()
    try storage.setUserData(EarlierHeads.userDataKey, known.heads.isEmpty ? nil : known.encoded(), in: id)
  }

  /// Whether the nodes that extend a log from one length to another are all stored.
  func hasNodes(from start: UInt64, to end: UInt64) throws -> Bool {
    for index in FlatTree.Roots(from: start, to: end) where try node(at: index) == nil { return false }
    return true
  }
}

// MARK: Checking

/// The result of checking a proof of a signed head that is not connected to our own.
enum SignedVerdict {
  /// The proof is for another fork.
  case stale
  /// The proof is valid and agrees with all stored nodes.
  case proven(MerkleBatch)
  /// The head is signed, but one of its nodes differs from a stored one.
  case conflict(MerkleBatch, node: UInt64)
}

extension ProofChecker {
  /// Checks a proof of a signed head that may be shorter or longer than our own. The roots at the start of the proof must
  /// be stored.
  ///
  /// - Throws: ``MerkleError`` when the proof is invalid, or an error of the storage.
  func checkSigned(_ proof: Proof) throws -> SignedVerdict {
    guard proof.fork == tree.fork else { return .stale }
    guard manifest != nil else { throw MerkleError.invalidManifest }
    guard let upgrade = proof.upgrade, upgrade.start <= tree.length, upgrade.length > 0 else {
      throw MerkleError.invalidUpgrade
    }
    var batch = MerkleBatch(try MerkleTree(length: upgrade.start, fork: tree.fork, from: nodes))
    let root = try batch.applyTree(proof)
    guard try batch.applyUpgrade(upgrade, fork: proof.fork, extra: root, prologue: manifest?.prologue) else {
      throw MerkleError.invalidBlockRequest
    }
    _ = try verify(batch.tree, signature: batch.signature, manifest: nil)
    for node in batch.nodes {
      guard let known = try nodes.node(at: node.index), known != node else { continue }
      // A hash covers only the sum of the sizes below it. Only different hashes prove two histories.
      if known.hash == node.hash { throw MerkleError.checksumMismatch(index: node.index) }
      return .conflict(batch, node: node.index)
    }
    return .proven(batch)
  }
}
