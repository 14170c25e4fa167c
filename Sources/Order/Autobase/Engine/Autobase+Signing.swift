package import ByteCoding
import Hypercore
import HypercoreCrypto

extension Autobase {
  /// Whether the local writer signs: it must be an indexer in the indexed state, and the system core must take
  /// signatures.
  var isIndexedSigner: Bool {
    guard let ownLog, !abstains, system.view.manifest.quorum > 0 else { return false }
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
    guard signsAhead, mayVote, signatures.own.digest?.value == systemKey,
      lacksOwnSignature, !isIndexedStateSigned, signatures.ahead?.covers(indexedInfo) != true,
      tip.endsWithViewChange, hasVotedForFinalState
    else { return }
    signatures.ahead = try signedState(at: 1)
  }

  /// A signature that is ahead of the log may outlast its commit. After a power cut, only the vote in the log tells the signer
  /// how far it may have signed: see ``signingBound(of:)``.
  var hasVotedForFinalState: Bool {
    ownLog.flatMap { linearizer.window($0.key) }.map(linearizer.consensus.hasVotedForLast) == true
  }

  /// What the local writer has signed and not yet written to its log, for the other members; empty if nothing. While all are up
  /// and can sign, only as many tell theirs as the quorum needs, in the turns of the votes.
  package var toldSignatures: [UInt8] {
    guard let ahead = signatures.ahead, ahead.signedLength > signatures.signedLength else { return [] }
    let needed = Int(clamping: system.view.manifest.quorum) - signatures.sources.count { $0.hasLogged(indexedInfo) }
    let isOneAbsent = signatures.sources.contains { $0.differs || whereabouts.company.absent.contains($0.key) }
    let canAllSign = linearizer.consensus.indexers.allSatisfy(linearizer.consensus.hasVotedForLast)
    return answerTurn < needed || isOneAbsent || !canAllSign ? ahead.message : []
  }

  /// Takes the ``toldSignatures`` of another writer. They must come from that writer, since they replace its earlier ones.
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
    // After a forced replacement of the indexers, or a move away from views that differed, the newest node may belong to
    // another history, and so do its signatures.
    if encryption.length > 0 && signatures.own.digest?.value != systemKey || isOnTwinCore(signatures.own) {
      signatures.own.dropSignatures()
    }
  }

  /// Reads the newest blocks of signers whose logs have grown.
  func readSignatures() throws {
    try signatures.read(readers, local: isRecovering ? nil : ownLog?.key)
  }

  /// Combines the signatures of a quorum, for the longest system length that a quorum has signed. The next flush
  /// stores the result (docs/reference/formats/autobase.md §8.3).
  ///
  /// - Returns: whether there are new signatures to store.
  func assemble() throws -> Bool {
    try checkOwnSignatures()
    try signAhead()
    try readSignatures()
    signatures.hasNews = false
    guard let chosen = try quorum(), let lengths = viewLengths(at: chosen[0].state.signedLength) else { return false }
    // The store copies the blocks of a tip when they are signed. Four of them take about as long as applying a node.
    let copied = lengths.reduce(0) { $0 + Int(min($1.length, $1.view.storedLength)) - Int($1.view.fixedLength) }
    try delegate(nodeCount: copied / 4, LongWork(votes: mayVote, sources: signatures.sources))
    let signed = try lengths.filter { $0.length > $0.view.fixedLength }.map { view, length in
      (view: view, tree: try view.tree(at: length), signature: try combine(chosen, for: view, at: length))
    }
    for (view, tree, signature) in signed { view.commit(tree, signature: signature) }
    return true
  }

  /// The local writer signs again if the views were computed anew, or taken from others, and are not what it has signed.
  func checkOwnSignatures() throws {
    guard let source = signatures.sources.first(where: { $0.key == ownLog?.key }),
      try agrees(with: signatures.own, of: source) == false
    else { return }
    signatures.own.dropSignatures()
    signatures.isLoggedWrong = true
  }

  private typealias Signed = (source: CheckpointSource, state: CheckpointState)

  /// Of the signers that agree with this base, the quorum that has signed most, the shortest state first. Nil unless that
  /// is more than is signed already.
  private func quorum() throws -> [Signed]? {
    let count = Int(clamping: system.view.manifest.quorum)
    var offered: [Signed] = []
    for source in signatures.sources {
      for case let state? in [source.logged, source.told] where state.signedLength > signedLength && isCheckable(state)
      {
        offered.append((source, state))
      }
    }
    guard count > 0, offered.count >= count else { return nil }
    offered.sort { ($0.state.signedLength, $0.source.signer) > ($1.state.signedLength, $1.source.signer) }
    var chosen: [Signed] = []
    for offer in offered where chosen.count < count && !chosen.contains(where: { $0.source.key == offer.source.key }) {
      if try agrees(with: offer.state, of: offer.source) == true { chosen.append(offer) }
    }
    // Whether the local writer must publish its signatures depends on how many of those in the logs count.
    for source in signatures.sources where lacksOwnSignature && source.hasLogged(indexedInfo) {
      signatures.note(source.signer, differs: try agrees(with: source.logged, of: source) == false)
    }
    return chosen.count == count ? chosen.reversed() : nil
  }

  private func combine(_ chosen: [Signed], for view: View, at length: UInt64) throws -> [UInt8] {
    let partials = try chosen.compactMap { source, state -> PartialSignature? in
      guard let own = signature(of: view, in: state), case let signer = UInt64(source.signer) else { return nil }
      if own.length == length { return PartialSignature(signer: signer, signature: own.signature) }
      return try PartialSignature(
        signer: signer, from: length, to: own.length, signature: own.signature, nodes: view.nodeReader())
    }
    return MultiSignature(assembling: partials).encoded()
  }
}
