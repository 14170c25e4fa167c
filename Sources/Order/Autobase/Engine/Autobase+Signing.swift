package import ByteCoding
import Hypercore
import HypercoreCrypto

extension Autobase {
  /// Whether the local writer signs. The writer must be an indexer in the indexed state, and the system core must take
  /// signatures.
  var isIndexedSigner: Bool {
    guard let ownLog, !abstains, system.view.manifest.quorum > 0 else { return false }
    return indexedInfo.indexers.contains { $0.key == ownLog.key }
  }

  /// Signs the indexed part of all views. The local entry at `length` will carry the signatures.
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

  /// Signs a new final state without writing to the log.
  ///
  /// The state must end with a change of the views. Whatever the logs later say of these views then reaches at least as
  /// far, so no node stays ahead of the other nodes. To sign less than the final state is no way out, since a node that
  /// starts in the middle of a decision may order the rest of that decision differently.
  private func signAhead() throws {
    guard signsAhead, mayVote else { return }
    let logNamesCurrentCore = signatures.own.digest?.value == systemKey
    guard logNamesCurrentCore else { return }
    let isSignatureNeeded = lacksOwnSignature && !isIndexedStateSigned
    guard isSignatureNeeded else { return }
    let isSignedAheadAlready = signatures.ahead?.covers(indexedInfo) == true
    guard !isSignedAheadAlready else { return }
    guard tip.endsWithViewChange, hasVotedForFinalState else { return }
    signatures.ahead = try signedState(at: CheckpointState.lengthOutsideLog)
  }

  /// Whether the local log has a vote for the entry that became final last.
  ///
  /// Only then may the local writer sign ahead of its log, since such a signature may outlast its commit. After a power cut,
  /// only the vote in the log tells the signer how far it may have signed: see ``signingBound(of:)``.
  var hasVotedForFinalState: Bool {
    guard let ownLog, let window = linearizer.window(ownLog.key) else { return false }
    return linearizer.consensus.hasVotedForLast(window)
  }

  /// The message that tells the other members what the local writer has signed and not yet written to its log; empty if
  /// there is nothing to tell.
  ///
  /// While all signers are up and can sign, only as many tell their signatures as the quorum needs, in the turns
  /// of the votes.
  package var toldSignatures: [UInt8] {
    guard let ahead = signatures.ahead, ahead.signedLength > signatures.signedLength else { return [] }
    let loggedCount = signatures.sources.count { $0.hasLogged(indexedInfo) }
    let neededCount = Int(clamping: system.view.manifest.quorum) - loggedCount
    let isOwnTurn = answerTurn < neededCount
    let isSignerMissing = signatures.sources.contains { $0.differs || whereabouts.company.absent.contains($0.key) }
    let canAllSign = linearizer.consensus.indexers.allSatisfy(linearizer.consensus.hasVotedForLast)
    let mustTell = isOwnTurn || isSignerMissing || !canAllSign
    return mustTell ? ahead.message : []
  }

  /// Takes the ``toldSignatures`` of another writer. The message must come from that writer, since it replaces the
  /// signatures that the writer has told before.
  package func hear(signatures message: [UInt8], from writer: Fixed32) {
    // A malformed message is ignored: the writer's signatures also arrive in its log.
    guard let told = try? CheckpointState(message: message) else { return }
    let isOfCurrentCore = told.digest?.value == systemKey
    guard isOfCurrentCore, told.signedLength > signedLength else { return }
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

  /// Reads the checkpoint of the local writer's newest entry, which the next entry continues.
  ///
  /// - Throws: `LogError.blockNotAvailable` if a required entry is missing.
  func readOwnState() throws {
    guard let ownLog else { return }
    let messages = try messages(of: ownLog.key)
    signatures.own = try CheckpointState(at: ownLog.length) { try messages.message($0) }
    // After a forced replacement of the indexers, or a move away from views that differed, the newest entry may belong to
    // another history, and so do its signatures.
    let isFromBeforeReplacement = encryption.length > 0 && signatures.own.digest?.value != systemKey
    if isFromBeforeReplacement || isOnTwinCore(signatures.own) {
      signatures.own.dropSignatures()
    }
  }

  /// Reads the newest entries of signers whose logs have grown.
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
    guard let chosen = try quorum() else { return false }
    let shortestLength = chosen[0].state.signedLength
    assert(chosen.allSatisfy { $0.state.signedLength >= shortestLength }, "The whole quorum has signed that length")
    guard let lengths = viewLengths(at: shortestLength) else { return false }

    // The store copies the blocks of a tip when they are signed. Four blocks take about as long as applying an entry.
    var copiedCount = 0
    for (view, length) in lengths {
      copiedCount += Int(min(length, view.storedLength)) - Int(view.fixedLength)
    }
    try delegate(nodeCount: copiedCount / 4, LongWork(votes: mayVote, sources: signatures.sources))

    // All signatures are combined before the first is committed, so that a failure leaves every view as it was.
    let grown = lengths.filter { $0.length > $0.view.fixedLength }
    let signed = try grown.map { view, length in
      (view: view, tree: try view.tree(at: length), signature: try combine(chosen, for: view, at: length))
    }
    for (view, tree, signature) in signed { view.commit(tree, signature: signature) }
    return true
  }

  /// Drops the local writer's signatures if they do not fit the views, so that the writer signs again. That happens when
  /// the views were computed anew, or taken from other nodes.
  func checkOwnSignatures() throws {
    guard let source = signatures.sources.first(where: { $0.key == ownLog?.key }) else { return }
    let hasSignedOtherViews = try agrees(with: signatures.own, of: source) == false
    guard hasSignedOtherViews else { return }
    signatures.own.dropSignatures()
    signatures.isLoggedWrong = true
  }

  /// A signer, and a state that it has signed.
  private typealias Signed = (source: CheckpointSource, state: CheckpointState)

  /// The quorum that has signed most, among the signers that agree with this base, with the shortest state first. Nil
  /// unless that quorum has signed more than is signed already.
  private func quorum() throws -> [Signed]? {
    let neededCount = Int(clamping: system.view.manifest.quorum)
    var offers = newSignedStates()
    guard neededCount > 0, offers.count >= neededCount else { return nil }
    offers.sort { ($0.state.signedLength, $0.source.signer) > ($1.state.signedLength, $1.source.signer) }

    var chosen: [Signed] = []
    for offer in offers {
      if chosen.count == neededCount { break }
      let isSignerChosen = chosen.contains { $0.source.key == offer.source.key }
      if isSignerChosen { continue }
      let hasSignedSameViews = try agrees(with: offer.state, of: offer.source) == true
      if hasSignedSameViews { chosen.append(offer) }
    }
    try noteDifferingSigners()
    return chosen.count == neededCount ? chosen.reversed() : nil
  }

  /// The states, logged or told, that reach beyond what is signed already, and that this base can check.
  private func newSignedStates() -> [Signed] {
    var found: [Signed] = []
    for source in signatures.sources {
      for case let state? in [source.logged, source.told] {
        let isNew = state.signedLength > signedLength
        if isNew, isCheckable(state) { found.append((source, state)) }
      }
    }
    return found
  }

  /// Notes which signers have logged signatures of other views. Such signatures do not count when the local writer decides
  /// whether it must publish its own.
  private func noteDifferingSigners() throws {
    for source in signatures.sources where lacksOwnSignature && source.hasLogged(indexedInfo) {
      let differs = try agrees(with: source.logged, of: source) == false
      signatures.note(source.signer, differs: differs)
    }
  }

  /// The signature of a quorum for a view at a length. The part of a signer that has signed more includes a proof that its
  /// longer tree continues the tree at that length.
  private func combine(_ chosen: [Signed], for view: View, at length: UInt64) throws -> [UInt8] {
    assert(Set(chosen.map(\.source.key)).count == chosen.count, "A signer counts only once")
    var partials: [PartialSignature] = []
    for (source, state) in chosen {
      guard let signed = signature(of: view, in: state) else { continue }
      let signer = UInt64(source.signer)
      if signed.length == length {
        partials.append(PartialSignature(signer: signer, signature: signed.signature))
        continue
      }
      let withProof = try PartialSignature(
        signer: signer, from: length, to: signed.length, signature: signed.signature, nodes: view.nodeReader())
      // A signer that has signed less than that length has no part.
      if let withProof { partials.append(withProof) }
    }
    return MultiSignature(assembling: partials).encoded()
  }
}
