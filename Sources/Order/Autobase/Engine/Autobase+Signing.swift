package import ByteCoding
import Hypercore
import HypercoreCrypto

extension Autobase {
  /// Whether the local writer signs: it must be an indexer in the indexed state, and the system core must take
  /// signatures.
  var isIndexedSigner: Bool {
    guard let ownLog, system.view.manifest.quorum > 0 else { return false }
    return indexedInfo.indexers.contains { $0.key == ownLog.key }
  }

  /// Signs the indexed part of all views. The local block at `length` will carry the signatures.
  func signedState(at length: UInt64) throws -> CheckpointState {
    var state = signatures.own
    guard let keyPair = local?.keyPair else { return state }
    state.system = try signatures.sign(system.view, indexedLength, keyPair, at: length)
    state.encryption = try signatures.sign(encryption, indexedInfo.encryptionLength, keyPair, at: length)
    state.user = []
    for (index, checkout) in indexedInfo.views.enumerated() {
      guard let view = userViews.first(where: { $0.mappedIndex == index }) else { break }
      state.user.append(try signatures.sign(view, checkout.length, keyPair, at: length))
    }
    return state
  }

  // MARK: Ahead of the logs

  /// Signs a new final state without writing to the log. It must end with a change of the views: whatever the logs say
  /// of these views later then reaches at least as far, so no node stays ahead of the others. To sign less than the final state
  /// is no way out, since a node that starts in the middle of a decision may order its rest differently.
  private func signAhead() throws {
    guard signsAhead, mayAcknowledge, isIndexer, !isFastForwarding, signatures.own.digest?.value == systemKey,
      lacksOwnSignature, !isIndexedStateSigned, signatures.ahead?.covers(indexedInfo) != true,
      tip.endsWithViewChange
    else { return }
    signatures.ahead = try signedState(at: 1)
  }

  /// What the local writer has signed and not yet written to its log, for the other members; empty if nothing. While all are up,
  /// only as many signers tell theirs as the quorum needs, in the turns of the votes.
  package var toldSignatures: [UInt8] {
    guard let ahead = signatures.ahead, ahead.signedLength > signatures.signedLength else { return [] }
    let needed = Int(clamping: system.view.manifest.quorum) - signatures.sources.count { $0.logged.covers(indexedInfo) }
    let isOneAbsent = signatures.sources.contains { whereabouts.company.absent.contains($0.key) }
    return answerTurn < needed || isOneAbsent ? ahead.message : []
  }

  /// Takes the ``toldSignatures`` of another writer. They must come from that writer: wrong ones hold up the quorum, as they
  /// would in its log.
  package func hear(signatures message: [UInt8], from writer: Fixed32) {
    guard let told = try? CheckpointState(message: message), told.digest?.value == systemKey,
      told.signedLength > signedLength
    else { return }
    signatures.hear(told, from: writer)
  }

  // MARK: Collecting

  /// Starts reading the logs of the current system core's signers.
  func openSources() throws {
    let info = try system.info(at: min(max(signedLength, 0), system.length))
    signatures.open(info.indexers.map(\.key))
    for source in signatures.sources { try openReader(source.key) }
    // During a recovery, the local log is read like that of any other writer.
    if signatures.own.digest == nil, !isRecovering { try readOwnState() }
  }

  /// Reads the checkpoint of the local writer's newest node, which the next node continues.
  ///
  /// - Throws: `LogError.blockNotAvailable` if a required node is missing.
  func readOwnState() throws {
    guard let ownLog else { return }
    let messages = try messages(of: ownLog.key)
    signatures.own = try CheckpointState(at: ownLog.length) { try messages.message($0) }
    // After a forced replacement of the indexers, the newest node may belong to another history, and so do its
    // signatures.
    if encryption.length > 0, signatures.own.digest?.value != system.view.key { signatures.own.dropSignatures() }
  }

  /// Reads the newest blocks of signers whose logs have grown.
  func readSignatures() throws {
    try signatures.read(readers, local: isRecovering ? nil : ownLog?.key, indexedLength: indexedLength)
  }

  /// Combines the signatures of a quorum, for the longest system length that a quorum has signed. The next flush
  /// stores the result (docs/formats/autobase.md §8.3).
  ///
  /// - Returns: whether there are new signatures to store.
  func assemble() throws -> Bool {
    try signAhead()
    try readSignatures()
    signatures.hasNews = false
    guard let (chosen, target) = signatures.quorum(of: system.view), target > signedLength, target <= indexedLength
    else { return false }
    for source in chosen where source.state.digest?.value != system.view.key || source.signedLength > indexedLength {
      return false
    }
    // A length inside a flush is no state that can be checked, so its signature is of no use.
    guard let info = target == indexedLength ? indexedInfo : try? system.info(at: target) else { return false }
    var signed: [(View, MerkleTree, [UInt8])] = []
    func add(_ view: View, _ length: UInt64, _ checkpoint: (CheckpointState) -> IndexCheckpoint?) throws -> Bool {
      guard length > view.signedLength else { return true }
      guard let result = try signature(of: view, at: length, chosen, checkpoint) else { return false }
      signed.append((view, result.tree, result.signature))
      return true
    }
    guard try add(system.view, target, { $0.system?.value }) else { return false }
    guard try add(encryption, info.encryptionLength, { $0.encryption?.value }) else { return false }
    for (index, checkout) in info.views.enumerated() {
      guard let view = userViews.first(where: { $0.mappedIndex == index }) else { continue }
      guard try add(view, checkout.length, { index < $0.user.count ? $0.user[index].value : nil }) else { return false }
    }
    for (view, tree, signature) in signed { view.commit(tree, signature: signature) }
    return true
  }

  private func signature(
    of view: View, at length: UInt64, _ chosen: [CheckpointSource], _ checkpoint: (CheckpointState) -> IndexCheckpoint?
  ) throws -> (tree: MerkleTree, signature: [UInt8])? {
    let tree = try view.tree(at: length)
    var partials: [PartialSignature] = []
    for source in chosen {
      guard let own = checkpoint(source.state), own.length >= length, own.length <= view.length,
        try source.key == ownLog?.key
          || signatures.accepts(own, of: view, own.length == length ? tree : view.tree(at: own.length), by: source)
      else { return nil }
      let signer = UInt64(source.signer)
      if own.length == length {
        partials.append(PartialSignature(signer: signer, signature: own.signature))
      } else if let partial = try PartialSignature(
        signer: signer, from: length, to: own.length, signature: own.signature, nodes: view.nodeReader())
      {
        partials.append(partial)
      }
    }
    return (tree, MultiSignature(assembling: partials).encoded())
  }
}
