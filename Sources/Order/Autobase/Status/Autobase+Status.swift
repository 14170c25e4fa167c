import AutobaseOrder
public import ByteCoding
import Hypercore

extension Autobase {
  /// The indexers whose votes count now, without the work of ``status()``.
  package var activeIndexers: [Fixed32] { linearizer.consensus.indexers.map { $0.key } }

  /// The state of the base, and what it waits for.
  public func status() throws -> AutobaseStatus {
    // Read everything in one transaction: another process may commit at any time, and drop blocks that are read next.
    try storage.read { try currentStatus() }
  }

  /// The first message of a writer with a version that this program does not support. The rest of that writer's log
  /// is not read, so the order here may differ from that of peers which support the version.
  public var unknownMessage: (node: Checkout, error: DecodingError)? {
    for reader in readers.all {
      guard let error = reader.freezingError, OplogMessage.unknownVersion(error) != nil else { continue }
      return (Checkout(key: reader.key, length: reader.window.length + 1), error)
    }
    return nil
  }

  private func currentStatus() throws -> AutobaseStatus {
    // Missing blocks are no error here: the status lists them as an obstacle.
    do { try refresh() } catch LogError.blockNotAvailable where !missingBlocks.isEmpty {}
    try readSignatures()
    let votes = openVotes()
    return AutobaseStatus(
      key: key, localKey: local?.key, isEncrypted: encryptionKey != nil, isWritable: isWritable, isIndexer: isIndexer,
      info: info, indexers: activeIndexers, majority: linearizer.consensus.majority,
      heads: linearizer.currentHeads, views: allViews.map { status(of: $0) },
      writers: try readers.all.map { try status(of: $0) }, votes: votes, polls: openPolls(),
      tipLength: linearizer.tipNodes.count,
      wait: try wait(),
      obstacle: try obstacle ?? whereabouts.checkpoint().map { .fastForwarding(Self.wait(forCheckpoint: $0)) })
  }

  /// The record of a writer; nil if there is none, or if it is not stored after a fast-forward. A status request is
  /// no reason to fetch it.
  private func knownMember(_ key: Fixed32) throws -> Member? {
    do { return try system.get(key) } catch LogError.blockNotAvailable { return nil }
  }

  private func status(of view: View) -> AutobaseStatus.View {
    let indexed =
      view === system.view
      ? indexedLength : view === encryption ? indexedInfo.encryptionLength : indexedInfo.length(of: view)
    return AutobaseStatus.View(
      name: view.name, key: view.key, length: view.length, indexedLength: indexed,
      signedLength: view === system.view ? signedLength : view.signedLength, hasConflict: view.hasConflict)
  }

  private func status(of reader: WriterReader) throws -> AutobaseStatus.Writer {
    let source = signatures.sources.first { $0.key == reader.key }
    let newest = reader.window.node(reader.window.length)
    let isIndexedHead = linearizer.initialHeads.contains { $0.key == reader.key && $0.length == reader.window.length }
    let ahead = try reader.lookAhead { node in
      guard let other = readers[node.key] else { return try storage.isStored(node.key) }
      return max(other.source.length, other.window.length) >= node.length
    }
    return AutobaseStatus.Writer(
      key: reader.key, isLocal: reader.key == local?.key, member: try knownMember(reader.key),
      isActiveIndexer: reader.window.indexer != nil, isPendingIndexer: info.pendingIndexers.contains(reader.key),
      length: reader.source.length, announcedLength: reader.announcedLength, heads: heads(of: reader, newest),
      orderedLength: reader.window.length, indexedLength: reader.window.offset,
      isHead: newest?.isHead ?? isIndexedHead, missing: ahead.missing, isFrozen: ahead.isFrozen,
      hasConflict: (reader.source as? LoggedMessages)?.log.hasConflict ?? false,
      signedSystemLength: source?.newest.signedLength, systemKey: source?.newest.digest?.value,
      isTakenInPieces: isTakenInPieces(reader), hasWaitingEntries: !ahead.isFrozen && hasWaitingEntries(reader))
  }

  private func hasWaitingEntries(_ reader: WriterReader) -> Bool {
    let (ordered, length) = (reader.window.length, reader.source.length)
    guard ordered < length, let next = try? reader.source.message(ordered + 1), next.batch <= length - ordered
    else { return false }
    return next.heads.allSatisfy { readers[$0.key]?.window.length ?? 0 >= $0.length }
      && (try? reader.source.message(ordered + next.batch)) != nil
  }

  /// The heads in a writer's newest node, which is either in memory or in its log.
  private func heads(of reader: WriterReader, _ newest: Node?) -> [Checkout] {
    if let newest { return newest.heads }
    let length = reader.window.length
    guard length > 0, length <= reader.source.length else { return [] }
    return (try? reader.source.message(length))?.heads ?? []
  }

  private func openPolls() -> [Poll] {
    let consensus = linearizer.consensus
    let tails = consensus.indexerTails()
    let merges = consensus.voted.filter { merge in !tails.contains { $0 === merge } }
    return (tails + merges).map { Poll($0, consensus) }
  }

  private func openVotes() -> [AutobaseStatus.Vote] {
    let consensus = linearizer.consensus
    return consensus.indexerTails().map { tail in
      let votes = consensus.acknowledgements(tail).map { $0.writer.key }
      return AutobaseStatus.Vote(
        node: Checkout(key: tail.writer.key, length: tail.length), votes: votes,
        missing: consensus.indexers.map { $0.key }.filter { !votes.contains($0) })
    }
  }

  /// Acknowledgements after the last value need neither votes nor signatures: an idle base ends with some.
  private func wait() throws -> AutobaseStatus.Wait {
    if info.members == 0 { return .firstNode }
    let consensus = linearizer.consensus
    let active = consensus.indexers.map { $0.key }
    if linearizer.tip.valueCount > 0 || info.indexers.map({ $0.key }) != active {
      return linearizer.nextDecision()
    }
    if hasUnconfirmedPrologue, let wait = try Handover(self)?.wait() { return wait }
    let isNeeded = userViews.contains { $0.signedLength < $0.length }
    return (isNeeded ? nil : signatures.wait(forLogsToCover: indexedInfo, of: system.view))
      ?? signatures.wait(for: system.view, indexedLength: indexedLength, isNeeded: isNeeded)
  }
}

extension Linearizer {
  /// What the next node needs to become final. Considers the oldest open node that is closest to it or, if none can
  /// become final by itself, a merge of their branches.
  func nextDecision() -> AutobaseStatus.Wait {
    func nearest(_ nodes: [Node]) -> Poll? { Poll.closest(nodes.map { Poll($0, consensus) }.filter(\.isOpen)) }
    let poll = nearest(consensus.indexerTails()) ?? nearest(tipNodes.filter { $0.merge != nil })
    switch poll?.wait {
    case .votes(_, let keys, let needed), .quorum(_, let keys, let needed): return .votes(from: keys, needed: needed)
    case .link, .merge, nil: return .indexerNode(from: consensus.indexers.map { $0.key })
    }
  }
}
