package import AutobaseOrder
import ByteCoding
import Hypercore

extension Autobase {
  /// Whether the local writer should append an entry without a value: to be linked as a new indexer, to make open
  /// values final, or to publish signatures (docs/reference/formats/autobase.md §10.2).
  ///
  /// - Parameter isStalled: whether values stay open although nothing changes any more. Then every vote that the
  ///   others lack counts, not only votes for values, as it does while the set of indexers changes: see
  ///   ``Acknowledger``.
  public func needsAck(isStalled: Bool = false) -> Bool { needsPromptAck(isStalled: isStalled) || owesSignatures }

  /// Like ``needsAck(isStalled:)``, without the signatures that can wait: see ``owesSignatures``.
  func needsPromptAck(isStalled: Bool = false) -> Bool {
    guard let ownLog, mayAcknowledge else { return false }
    // An indexer withdrawn before its first entry stays pending, and would become an indexer by writing one.
    if isPendingIndexer { return isWritable && !withholdsFirstNode }
    if owesLinkToNewCore { return isWritable }
    guard isIndexer, !holdsBack else { return false }
    let mustWithdrawSignatures = signatures.isLoggedWrong || (abstains && signatures.signedLength > 0)
    if mustWithdrawSignatures || isSignatureAwaited { return true }
    let countsEveryEntry = isChanging || (isStalled && hasOpenValues)
    return linearizer.shouldAcknowledge(ownLog.key, isPending: countsEveryEntry)
  }

  /// Whether other members may be waiting for a signature that only an entry of the local writer can bring them.
  private var isSignatureAwaited: Bool {
    if isIndexedStateSigned { return lacksSignatureOfValue }
    // The indexers that have voted are a quorum, and send their signatures ahead of their logs.
    let isLeftToVoters = tip.endsWithViewChange && !hasVotedForFinalState
    let isSentAhead = signsAhead && (signatures.ahead?.covers(indexedInfo) == true || isLeftToVoters)
    return lacksOwnSignature && !isSentAhead
  }

  /// Whether a new indexer has written its first entry, which is not final yet.
  private var isChanging: Bool { info.indexers.count > linearizer.consensus.indexers.count }

  /// Whether the logs lack signatures that were only sent as messages. Members that hear no messages, or come later, look for them there.
  var owesSignatures: Bool {
    guard tellsSignatures, mayVote, lacksOwnSignature else { return false }
    return signatures.wait(forLogsToCover: indexedInfo, of: system.view) != nil || !isIndexedStateSigned
  }

  /// Whether the local writer could append an entry without a value now, whatever its role.
  var mayAcknowledge: Bool {
    guard let ownLog, queue.isEmpty, !isClosed, interruption == nil else { return false }
    return isSound(ownLog) && permitsVotes
  }

  /// Whether the local log is all here, has one history, and is in the graph to its end. After a fast-forward, its entries may
  /// refer to others that have not arrived again.
  private func isSound(_ ownLog: any LocalLog) -> Bool {
    !isRecovering && !ownLog.hasConflict && readers[ownLog.key]?.missing == nil
  }

  /// Whether the ``gate`` lets the base append a vote.
  package var permitsVotes: Bool { gate?.permitsVotes(by: self) ?? true }

  /// Whether the local writer could append an entry now that counts as a vote.
  var mayVote: Bool { mayAcknowledge && isIndexer && !holdsBack }

  /// The input of a ``Lockstep``; nil while the local writer cannot vote, or decides alone.
  package var indexerClocks: IndexerClocks? {
    guard activeIndexerCount > 1, lifeCycle == .current, mayVote, let ownLog else { return nil }
    return IndexerClocks(of: ownLog.key, in: linearizer, isChanging: isChanging)
  }

  /// Whether the local writer signs, and its log has no signature of the final state.
  var lacksOwnSignature: Bool { isIndexedSigner && !signatures.own.covers(indexedInfo) }

  /// Whether a value is final that neither a quorum nor the local writer has signed: see ``signsAllValues``.
  private var lacksSignatureOfValue: Bool {
    let start = max(signedLength, signatures.signedLength)
    guard signsAllValues, isIndexedSigner, start < indexedLength else { return false }
    let range = start..<indexedLength
    if let valueSearch, valueSearch.core == systemKey, valueSearch.range == range { return valueSearch.isFound }
    // If the batches are too many or cannot be read, the local writer signs, which costs only a vote.
    let limit = 32
    let batches = try? appliedBatches(in: range, limit: limit)
    let isFound = batches.map { $0.count == limit || $0.contains { !$0.values.isEmpty } } ?? true
    valueSearch = (systemKey, range, isFound)
    return isFound
  }

  /// Whether the local writer signs a final state at once, and writes that to its log a little later. That needs every
  /// connected node to understand the message with the signatures.
  var signsAhead: Bool { tellsSignatures && !whereabouts.company.hasPlainPeer }

  /// Whether a quorum has signed the indexed part of all views. One more signature would change nothing.
  package var isIndexedStateSigned: Bool {
    guard encryption.signedLength >= indexedInfo.encryptionLength else { return false }
    return indexedInfo.views.enumerated().allSatisfy { index, checkout in
      userViews.first { $0.mappedIndex == index }.map { $0.fixedLength >= checkout.length } ?? false
    }
  }

  /// The system core, and a length of a view beyond which the local writer has signed nothing.
  ///
  /// There is no bound while the writer may have lost some of its log, or has seen a change of the indexers, after which others
  /// may sign without it. After a start, there is none until all is final that the writer had voted for, since the writer may
  /// have signed that just before a power cut.
  package func signingBound(of name: String) throws -> Checkout? {
    guard let ownLog, isSound(ownLog) else { return nil }
    let hasSeenChange = Set(info.indexers.map(\.key)) != Set(activeIndexers)
    guard !hasSeenChange else { return nil }
    if !earlierVotes.areSigned {
      var goal = earlierVotes.goal ?? SigningGoal([Checkout(key: ownLog.key, length: ownLog.length)])
      // Right after a change of the indexers, a passive base has no graph by which to judge the goal.
      let isAllFinal = try system.member(ownLog.key, at: indexedLength)?.length ?? 0 >= ownLog.length
      let isReached = try isAllFinal || goal.isReached(by: self)
      earlierVotes = (goal, isReached)
      guard isReached else { return nil }
    }
    return Checkout(key: systemKey, length: indexedInfo.length(of: try view(name)))
  }

  /// Whether the local writer is a new indexer that must not write yet, since its first entry gives it its vote.
  package var withholdsFirstNode: Bool {
    guard isPendingIndexer else { return false }
    if awaitsViews { return true }
    do {
      // The store has this mark before memory does, since another process may do the ordering.
      let isAbstaining = try local?.userData(UserDataKey.abstains) != nil
      return try isAbstaining || dissent()?.isOutnumbered == true || !canApplyAll()
    } catch {
      // An entry cannot be taken back, so a writer that cannot tell whether its views are right waits.
      return true
    }
  }

  /// Whether blocks of the views are still coming. A majority of indexers must be a majority of copies.
  package var awaitsViews: Bool {
    options.downloadsViews && !isWhole && whereabouts.offeredCuts[systemKey, default: nil] != nil
  }

  /// Whether the local writer's newest entry is from before the base moved to another system core. An indexer's next entry
  /// is the link to that core. Where indexers were replaced by force, peers must know which core each member uses.
  var owesLinkToNewCore: Bool {
    guard let digest = signatures.own.digest, digest.value != systemKey, !holdsBack else { return false }
    let extendsChain = isIndexer && storage is CorestoreStorage
    let wasReplacedByForce = encryption.length > 0 || signatures.own.encryption?.value.length ?? 0 > 0
    return extendsChain || wasReplacedByForce
  }

  /// Number of values that are not indexed yet.
  public var openValueCount: Int { linearizer.tip.valueCount }

  /// Whether any value is not indexed yet.
  public var hasOpenValues: Bool { openValueCount > 0 }

  /// How many other indexers should answer before the local writer. Indexers take turns in the order of the list,
  /// beginning after the writer of the head with the largest key. Indexers that know the same entries compute the
  /// same turns.
  public var answerTurn: Int {
    let indexers = linearizer.consensus.indexers
    guard let ownLog, let place = linearizer.window(ownLog.key)?.indexer,
      let head = linearizer.heads.max(by: { $0.writer.key < $1.writer.key })
    else { return 0 }
    // The writer of the head is not an indexer: the first indexer then varies from entry to entry.
    let before = head.writer.indexer ?? Int((UInt64(head.writer.key.bytes[0]) &+ head.length) % UInt64(indexers.count))
    return (place - before - 1 + indexers.count) % indexers.count
  }

  /// Brings the base up to date, and appends an entry without a value if that helps.
  ///
  /// - Parameter isStalled: as for ``needsAck(isStalled:)``.
  /// - Returns: whether it appended one. It does not while blocks of views must be fetched first.
  @discardableResult
  public func acknowledge(isStalled: Bool = false) throws -> Bool {
    try advance()
    guard needsAck(isStalled: isStalled) else { return false }
    do {
      try appendAck()
      return true
    } catch LogError.blockNotAvailable {
      // A block of a view must be fetched first.
      return false
    }
  }
}
