/// The rules for a log with a prologue (docs/reference/formats/hypercore.md §12.1, §12.4).
extension Manifest.Prologue {
  /// Refuses an append that would leave the log shorter than its prologue. A prologue is only ever copied as a whole.
  public func checkAppend(to newLength: UInt64) throws(MerkleError) {
    guard newLength >= length else { throw .appendBelowPrologue }
  }

  /// Refuses a truncation that would cut into the prologue.
  public func checkTruncation(to newLength: UInt64) throws(MerkleError) {
    guard newLength >= length else { throw .prologueTruncated }
  }

  /// The tree at the end of the prologue, from another log with the same start. It needs no signature.
  ///
  /// - Throws: ``MerkleError/missingNode(_:)``, ``MerkleError/prologueMismatch``, or an error of the storage.
  public func tree(from nodes: some NodeReader) throws -> MerkleTree {
    let tree = try MerkleTree(length: length, fork: 0, from: nodes)
    guard tree.hash == hash else { throw MerkleError.prologueMismatch }
    return tree
  }
}
