public import ByteCoding

extension OrderHistory {
  /// The state of a base according to its oplogs alone. These say nothing about views and signatures, so the result
  /// has no views, and ``AutobaseStatus/wait`` is only about the order. Every writer counts as a member.
  ///
  /// - Parameters:
  ///   - key: the key of the base.
  ///   - logs: the writers, with the number of available blocks of each.
  public func status(of key: Fixed32, logs: [Checkout]) -> AutobaseStatus {
    let heads = linearizer.currentHeads
    let tails = linearizer.consensus.indexerTails().map { Checkout($0) }
    return AutobaseStatus(
      key: key, localKey: nil, isEncrypted: false, isWritable: false, isIndexer: false, info: SystemInfo(),
      indexers: indexers, majority: linearizer.consensus.majority, heads: heads, views: [],
      writers: logs.map { status(of: $0, heads) },
      votes: openPolls.filter { tails.contains($0.node) }.map { AutobaseStatus.Vote($0) }, polls: openPolls,
      tipLength: entries.count - indexedCount, wait: wait, obstacle: nil)
  }

  private func status(of log: Checkout, _ heads: [Checkout]) -> AutobaseStatus.Writer {
    let gap = gaps.first { $0.node.key == log.key }
    let ordered = gap.map { $0.node.length - 1 } ?? log.length
    let known = gaps.compactMap(\.missing).filter { $0.key == log.key }.map(\.length).max() ?? 0
    let newest = ordered == 0 ? nil : position(Checkout(key: log.key, length: ordered)).map { entries[$0] }
    let isIndexer = indexers.contains(log.key)
    return AutobaseStatus.Writer(
      key: log.key, isLocal: false, member: Member(isIndexer: isIndexer, isRemoved: false, length: ordered),
      isActiveIndexer: isIndexer, isPendingIndexer: false, length: log.length, announcedLength: max(known, log.length),
      heads: newest?.heads ?? [], orderedLength: ordered, indexedLength: finalLength(of: log.key),
      isHead: heads.contains { $0.key == log.key }, missing: gap?.missing,
      isFrozen: gap.map { $0.missing == nil && $0.unstored == nil } ?? false, hasConflict: false,
      signedSystemLength: nil, systemKey: nil)
  }

  /// Acknowledgements after the last value need no votes.
  private var wait: AutobaseStatus.Wait {
    if entries.isEmpty { return .firstNode }
    return entries[indexedCount...].contains { $0.valueLength != nil } ? linearizer.nextDecision() : .nothing
  }
}

extension AutobaseStatus.View {
  /// A view of which only a copy of the signed part is known.
  package init(name: String, signed: Checkout, storedLength: UInt64) {
    self.init(
      name: name, key: signed.key, length: storedLength, indexedLength: signed.length, signedLength: signed.length,
      hasConflict: false)
  }
}

extension AutobaseStatus.Vote {
  fileprivate init(_ poll: Poll) {
    node = poll.node
    votes = poll.votes.map(\.key)
    missing = poll.voters.filter { $0.vote == nil }.map(\.key)
  }
}
