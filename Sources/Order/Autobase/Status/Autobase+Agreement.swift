import ByteCoding
import Hypercore

extension Autobase {
  /// Whether the signers of the system view have applied the same nodes in the same way: the newest signature of
  /// one of them matches the locally computed blocks. For a base that is rebuilt from its oplogs, this shows
  /// whether its `apply` is the right one.
  ///
  /// - Returns: nil if no signer has signed more than the prologue of the system core, or only blocks that are not
  ///   final here.
  public func agreesWithSigners() throws -> Bool? {
    var hasSignature = false
    for source in signatures.sources {
      guard isCheckable(source.logged), let signed = source.logged.system?.value else { continue }
      do {
        if try signatures.accepts(signed, of: system.view, by: source.signer, isLocal: false) { return true }
        hasSignature = true
      } catch MerkleError.missingNode {
        // The signer has been silent since before the cut of a compaction that has dropped its hashes.
      }
    }
    return hasSignature ? false : nil
  }

  /// Whether signatures are of the present core, and of blocks that are final here.
  func isCheckable(_ state: CheckpointState) -> Bool {
    state.digest?.value == systemKey && system.view.manifest.start < state.signedLength
      && state.signedLength <= indexedLength
  }

  /// Whether a signer has signed the views that were computed here; nil while that cannot be told.
  func agrees(with state: CheckpointState, of source: CheckpointSource) throws -> Bool? {
    guard isCheckable(state) else { return nil }
    func accepts(_ view: View) throws -> Bool? {
      try signature(of: view, in: state).map {
        try signatures.accepts($0, of: view, by: source.signer, isLocal: source.key == ownLog?.key)
      }
    }
    do {
      guard try accepts(system.view) == true else { return false }
      // After a fast-forward the block may be missing, and nothing should wait for it.
      guard state.signedLength == indexedLength || system.view.has(state.signedLength - 1),
        let lengths = viewLengths(at: state.signedLength)
      else { return nil }
      for (view, length) in lengths where view !== system.view && length > view.manifest.start {
        guard signature(of: view, in: state)?.length ?? 0 >= length else { return nil }
        guard try accepts(view) == true else { return false }
      }
      return true
    } catch MerkleError.missingNode {
      return nil
    }
  }

  /// The length of each view in a final state; nil for a length inside a flush, which is no state.
  func viewLengths(at length: UInt64) -> [(view: View, length: UInt64)]? {
    guard let info = length == indexedLength ? indexedInfo : try? system.info(at: length) else { return nil }
    return [(system.view, length), (encryption, info.encryptionLength)] + userViews.map { ($0, info.length(of: $0)) }
  }

  func signature(of view: View, in state: CheckpointState) -> IndexCheckpoint? {
    if view === system.view { return state.system?.value }
    if view === encryption { return state.encryption?.value }
    return view.mappedIndex.flatMap { $0 < state.user.count ? state.user[$0].value : nil }
  }
}
