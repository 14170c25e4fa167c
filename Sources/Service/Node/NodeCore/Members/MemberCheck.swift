package import Autobase
package import ByteCoding
package import Definitions
import Hypercore
import HypercoreCrypto
import Registry

/// Decides about a change of the members, for calls, invitations, `--cluster` and commands alike. It refuses what every node would ignore
/// (docs/reference/formats/databases.md §9.4), and, unless forced, what would stop the signing or lose files.
package struct MemberCheck {
  package enum Change: String, Sendable {
    case add = "add-writer"
    case addPlain = "add-plain-writer"
    case remove = "remove-writer"
  }

  package var isForced = false
  /// Whether the node of a writer is known to be down.
  package var isSilent: (Fixed32) -> Bool = { _ in false }
  /// Lets a removal pass when blocks are missing that show who has which files. By default the caller must wait for them.
  package var onUnknownCopies: (() -> Void)?
  /// All nodes that the running node has heard of, members or not.
  package var heardNodes: () -> [LiveStatus.Node] = { [] }
  let node: RegistryNode
  let known: (Fixed32) throws -> LiveStatus.Node?

  /// - Parameter known: returns a node's last heartbeat. The store has only those of members.
  package init(_ node: RegistryNode, known: @escaping (Fixed32) throws -> LiveStatus.Node?) {
    (self.node, self.known) = (node, known)
  }

  /// The operations that make the change; none if the writer is as it should be.
  ///
  /// - Throws: ``MemberRefusal``, ``RegistryNodeError/membersUnknown(block:length:)``.
  package func operations(_ change: Change, _ key: Fixed32) throws -> [DatabaseOperation] {
    let (member, isPlain) = (try node.presentMember(key), try node.isPlainWriter(key))
    let indexers = node.base.info.indexers.map(\.key)
    if change != .remove, member == nil { try requireWriterKey(key) }
    switch change {
    case .add where member?.isIndexer == true: return []
    case .add:
      if !isForced, let refusal = try refusalOfVote(for: key) { throw refusal }
      try requireRoom(for: key)
      try requireDiskSpace(among: indexers + [key], key)
      // The vote of a plain writer that has written counts at once.
      if isPlain, member?.length ?? 0 > 0 { try requireMajority(of: indexers + [key], change, key) }
      return [.addWriter(key.bytes)]
    case .addPlain where isPlain: return []
    case .addPlain where node.base.info.pendingIndexers.contains(key): throw MemberRefusal(.votePending, key)
    case .addPlain:
      guard indexers.contains(key) else { return [.addPlainWriter(key.bytes)] }
      try requireDispensable(key, change)
      // An indexer that was withdrawn and wrote all the same must be added before it can lose its vote.
      return (member?.isIndexer == true ? [] : [.addWriter(key.bytes)]) + [.addPlainWriter(key.bytes)]
    case .remove:
      if !isPlain { try requireDispensable(key, change) }
      if !isForced, let refusal = try refusalOfLoss(of: key) { throw refusal }
      return [.removeWriter(key.bytes)]
    }
  }

  /// Refuses to make the database private if that may lock out indexers without which nothing is signed, not even the
  /// grant that would let them in again. A private node knows a member by its heartbeats, and other programs send none.
  ///
  /// - Parameter peers: the connected nodes that send no heartbeats. Nothing shows which member each of them is.
  package func requireMajorityWhenPrivate(_ peers: [LiveStatus.PlainPeer]) throws {
    guard !isForced, try !node.privacy().isPrivate else { return }
    let strangers = peers.filter { !$0.isKnown }.map(\.server)
    for indexers in [node.base.activeIndexers, node.base.info.indexers.map(\.key)] {
      let unknown = try indexers.filter { try $0 != node.localKey && known($0)?.server == nil }
      let quorum = Quorum(.after, indexers) { !unknown.contains($0) && !isSilent($0) }
      // Each stranger may be one of those indexers.
      let admittedCount = min(peers.count, unknown.count) - strangers.count
      guard let first = unknown.first, admittedCount < unknown.count,
        quorum.up.count + max(0, admittedCount) < quorum.needed
      else { continue }
      throw MemberRefusal(.lockedOut(unknown, strangers: strangers), first)
    }
  }

  /// Refuses the keys that people mistake for a writer's key.
  func requireWriterKey(_ key: Fixed32) throws {
    if try [node.serverKeyPair?.publicKey, node.base.view(RegistryView.name).key].contains(key) {
      throw MemberRefusal(.otherKey, key)
    }
    if node.base.systemKey == key { throw MemberRefusal(.systemKey, key) }
    // A heartbeat proves that its key is a log's. The other keys in it are only claims.
    guard try known(key)?.server == nil else { return }
    let nodes = try heardNodes() + node.base.writers().compactMap(known)
    guard let owner = nodes.first(where: { $0.server == key || $0.tools == key }) else { return }
    throw MemberRefusal(.keyOfNode(owner.key, isServer: owner.server == key), key)
  }

  func requireRoom(for key: Fixed32, inPlaceOf old: Fixed32? = nil) throws {
    let removal = old.map { [RegistryOperation.removeWriter(WriterKey($0))] } ?? []
    guard let excess = try TooManyIndexers(after: removal + [.addWriter(WriterKey(key))], in: node) else { return }
    throw MemberRefusal(.tooMany(excess), key)
  }

  package func refusalOfVote(for key: Fixed32) throws -> MemberRefusal? {
    let joiner = try known(key)
    if joiner?.parting != nil { return MemberRefusal(.viewDiffers, key) }
    // Since 0.4.0, a new node waits for its programs by itself. The vote of one that has written counts at once.
    let waits = joiner?.operations?.contains(ModelOperation.Kind.redirect.rawValue) == true
    if let file = node.records.programs(missingIn: joiner?.programs).first,
      try !waits || node.base.member(key)?.length ?? 0 > 0
    {
      return MemberRefusal(.missingProgram(file), key)
    }
    // A release ignores the operations that it lacks, even if its view has not diverged yet.
    guard let definition = try? node.records.definition() else { return nil }
    func lacks(_ operation: DatabaseOperation.Common) -> Bool {
      joiner?.operations?.contains(operation.rawValue) == false
    }
    if definition.isRegistry, definition.isChanged, lacks(.extend) {
      return MemberRefusal(.tooOld(for: "an extended registry"), key)
    }
    if lacks(.resolve), try node.records.lastEndedConflict() != nil {
      return MemberRefusal(.tooOld(for: "a database with a repaired or dismissed conflict"), key)
    }
    guard !definition.droppedCollections.isEmpty, lacks(.drop) else { return nil }
    return MemberRefusal(.tooOld(for: "a database with a dropped collection"), key)
  }

  /// Why a member must not leave yet. A silent one may: nobody can fetch anything from it.
  func refusalOfLoss(of key: Fixed32) throws -> MemberRefusal? {
    let held: [(name: String, id: VersionID, standing: VersionTable.Standing)]
    do { held = try VersionTable(node.records.bee).versions(heldBy: key) } catch LogError.blockNotAvailable
      where onUnknownCopies != nil || isSilent(key)
    {
      if !isSilent(key) { onUnknownCopies?() }
      return nil
    }
    guard !held.isEmpty, !isSilent(key) else { return nil }
    let others = try node.members().filter { !$0.member.isRemoved && $0.key != key && !isSilent($0.key) }
    let last = held.filter { item in
      item.standing.isFinished && !others.contains { item.standing.holders.contains($0.key) }
    }
    return last.first.map { MemberRefusal(.lastCopy(of: VersionTable.text($0.name, $0.id), more: last.count - 1), key) }
  }

  private func requireDispensable(_ key: Fixed32, _ change: Change) throws {
    switch try node.removalRefusal(of: key) {
    case .notAWriter: throw MemberRefusal(node.base.activeIndexers.contains(key) ? .alreadyLeaving : .notAWriter, key)
    case .lastIndexer: throw MemberRefusal(.lastIndexer(change), key)
    case .tooFewLeft, nil:
      let remaining = node.base.info.indexers.map(\.key).filter { $0 != key }
      try requireMajority(of: remaining, change, key)
      try requireDiskSpace(among: remaining, key)
    }
  }

  private func requireDiskSpace(among indexers: [Fixed32], _ key: Fixed32) throws {
    if !isForced, let refusal = try refusalForLackOfRoom(among: indexers, key) { throw refusal }
  }

  private func requireMajority(of indexers: [Fixed32], _ change: Change, _ key: Fixed32) throws {
    let quorum = Quorum(.after, indexers) { $0 == node.localKey || !isSilent($0) }
    guard !quorum.isReached, !isForced else { return }
    throw MemberRefusal(.noMajority(change, silent: quorum.down, needed: quorum.needed), key)
  }
}

extension RegistryNode {
  /// The record of a writer that is not removed.
  package func presentMember(_ key: Fixed32?) throws -> Member? {
    try members().first { $0.key == key && !$0.member.isRemoved }?.member
  }

  /// Whether nothing can be signed without this node, so that its state is never stale.
  package var isOnlyIndexer: Bool { base.activeIndexers == [localKey] && !base.isRecovering }

  package func isWriter() throws -> Bool { try presentMember(localKey) != nil }

  /// Whether a key belongs to a writer that has no vote, and does not get one with its first log entry.
  package func isPlainWriter(_ key: Fixed32) throws -> Bool {
    try !base.info.pendingIndexers.contains(key) && !base.info.indexers.contains { $0.key == key }
      && presentMember(key) != nil
  }
}
