package import Autobase
package import ByteCoding
package import Definitions
import Hypercore
import HypercoreCrypto
import Registry

/// The check of a change of the members, for calls, invitations, `--cluster` and commands alike.
///
/// The check always refuses a change that every node would ignore (docs/reference/formats/databases.md §9.4). Unless it
/// is forced, it also refuses a change that would stop the signing or lose files.
package struct MemberCheck {
  package enum Change: String, Sendable {
    case add = "add-writer"
    case addPlain = "add-plain-writer"
    case remove = "remove-writer"
  }

  /// Whether the operator accepts that the signing may stop, or that files may be lost.
  package var isForced = false
  /// Whether the node of a writer is known to be down.
  package var isSilent: (Fixed32) -> Bool = { _ in false }
  /// What to do when the blocks are missing that show which member has which files. If this is set, a removal then
  /// passes. By default the caller must wait for the blocks.
  package var onUnknownCopies: (() -> Void)?
  /// All nodes that the running node has heard of, members or not.
  package var heardNodes: () -> [LiveStatus.Node] = { [] }
  let node: RegistryNode
  let known: (Fixed32) throws -> LiveStatus.Node?

  /// - Parameter known: returns a node's last heartbeat. The store has only the heartbeats of members.
  package init(_ node: RegistryNode, known: @escaping (Fixed32) throws -> LiveStatus.Node?) {
    self.node = node
    self.known = known
  }

  /// The operations that make the change; none if the writer is as it should be.
  ///
  /// - Throws: ``MemberRefusal``, ``RegistryNodeError/membersUnknown(block:length:)``.
  package func operations(_ change: Change, _ key: Fixed32) throws -> [DatabaseOperation] {
    let member = try node.presentMember(key)
    let isPlain = try node.isPlainWriter(key)
    let indexers = node.base.info.indexers.map(\.key)
    let isAddedAsIndexer = member?.isIndexer == true
    let addsNewMember = change != .remove && member == nil
    if addsNewMember { try requireWriterKey(key) }

    switch change {
    case .add:
      if isAddedAsIndexer { return [] }
      if !isForced, let refusal = try refusalOfVote(for: key) { throw refusal }
      try requireRoom(for: key)
      try requireDiskSpace(among: indexers + [key], key)
      // A new indexer gets its vote with its first log entry, which a plain writer may have written already.
      let votesAtOnce = isPlain && (member?.length ?? 0) > 0
      if votesAtOnce { try requireMajority(of: indexers + [key], change, key) }
      return [.addWriter(key.bytes)]

    case .addPlain:
      if isPlain { return [] }
      if node.base.info.pendingIndexers.contains(key) { throw MemberRefusal(.votePending, key) }
      guard indexers.contains(key) else { return [.addPlainWriter(key.bytes)] }
      try requireDispensable(key, change)
      if isAddedAsIndexer { return [.addPlainWriter(key.bytes)] }
      // An indexer that was withdrawn and wrote all the same must be added before it can lose its vote.
      return [.addWriter(key.bytes), .addPlainWriter(key.bytes)]

    case .remove:
      if !isPlain { try requireDispensable(key, change) }
      if !isForced, let refusal = try refusalOfLoss(of: key) { throw refusal }
      return [.removeWriter(key.bytes)]
    }
  }

  /// Refuses to make the database private if that may lock out indexers without which nothing is signed. A private node
  /// knows a member by its heartbeats, or by its entry in the ``ServerKeys``.
  ///
  /// - Parameter peers: the connected nodes that send no heartbeats. Nothing shows which member each peer is.
  package func requireMajorityWhenPrivate(_ peers: [LiveStatus.PlainPeer]) throws {
    guard !isForced, try !node.privacy().isPrivate else { return }
    let keys = try node.serverKeys()
    let named = try node.base.writers().compactMap(keys.named(for:))
    let peers = peers.filter { !named.contains($0.server) }
    // A stranger is a peer that a private node would not let in.
    let strangers = peers.filter { !$0.isKnown }.map(\.server)
    for indexers in [node.base.activeIndexers, node.base.info.indexers.map(\.key)] {
      let unknown = try indexers.filter { try $0 != node.localKey && known($0)?.server ?? keys.named(for: $0) == nil }
      let quorum = Quorum(.after, indexers) { !unknown.contains($0) && !isSilent($0) }
      guard let firstUnknown = unknown.first else { continue }

      // The number of unknown indexers that would be let in, if each stranger is an unknown indexer.
      let admittedCount = min(peers.count, unknown.count) - strangers.count
      let mayLockOutIndexer = admittedCount < unknown.count
      let keepsMajority = quorum.up.count + max(0, admittedCount) >= quorum.needed
      if mayLockOutIndexer, !keepsMajority {
        throw MemberRefusal(.lockedOut(unknown, strangers: strangers), firstUnknown)
      }
    }
  }

  /// Refuses the keys that people mistake for a writer's key.
  func requireWriterKey(_ key: Fixed32) throws {
    let serverKey = node.serverKeyPair?.publicKey
    let viewKey = try node.base.view(RegistryView.name).key
    if key == serverKey || key == viewKey { throw MemberRefusal(.otherKey, key) }
    if node.base.systemKey == key { throw MemberRefusal(.systemKey, key) }
    // A heartbeat proves that its key is a log's. The other keys in a heartbeat are only claims.
    let hasHeartbeat = try known(key)?.server != nil
    if hasHeartbeat { return }
    let nodes = try heardNodes() + node.base.writers().compactMap(known)
    guard let owner = nodes.first(where: { $0.server == key || $0.tools == key }) else { return }
    throw MemberRefusal(.keyOfNode(owner.key, isServer: owner.server == key), key)
  }

  /// Refuses an indexer beyond ``TooManyIndexers/limit``.
  func requireRoom(for key: Fixed32, inPlaceOf old: Fixed32? = nil) throws {
    let removal = old.map { [RegistryOperation.removeWriter(WriterKey($0))] } ?? []
    guard let excess = try TooManyIndexers(after: removal + [.addWriter(WriterKey(key))], in: node) else { return }
    throw MemberRefusal(.tooMany(excess), key)
  }

  /// The reason why a node must not become an indexer: it would compute another view. Nil if no reason is known.
  package func refusalOfVote(for key: Fixed32) throws -> MemberRefusal? {
    let joiner = try known(key)
    if joiner?.runsOldRelease == true { return MemberRefusal(.tooOld, key) }
    if joiner?.parting != nil { return MemberRefusal(.viewDiffers, key) }

    // A new node waits for its programs before it takes its vote. The vote of a node that has written counts at once.
    guard let file = node.records.programs(missingIn: joiner?.programs).first, try hasWritten(key) else { return nil }
    return MemberRefusal(.missingProgram(file), key)
  }

  /// The reason why a member must not leave yet: it has the last replica of a version. A silent member may always leave,
  /// since nobody can fetch anything from it.
  func refusalOfLoss(of key: Fixed32) throws -> MemberRefusal? {
    let held: [(name: String, id: VersionID, standing: VersionTable.Standing)]
    do {
      held = try VersionTable(node.records.bee).versions(heldBy: key)
    } catch LogError.blockNotAvailable where onUnknownCopies != nil || isSilent(key) {
      if !isSilent(key) { onUnknownCopies?() }
      return nil
    }
    guard !held.isEmpty, !isSilent(key) else { return nil }

    let otherMembers = try node.members().filter { other in
      let staysMember = !other.member.isRemoved && other.key != key
      return staysMember && !isSilent(other.key)
    }
    let lastReplicas = held.filter { version in
      guard version.standing.isFinished else { return false }
      let hasOtherReplica = otherMembers.contains { version.standing.holders.contains($0.key) }
      return !hasOtherReplica
    }
    guard let first = lastReplicas.first else { return nil }
    return MemberRefusal(.lastCopy(of: VersionTable.text(first.name, first.id), more: lastReplicas.count - 1), key)
  }

  /// Whether the view has applied a log entry of a writer.
  func hasWritten(_ key: Fixed32) throws -> Bool { try (node.base.member(key)?.length ?? 0) > 0 }

  /// Whether a member is this node, or is not known to be down.
  func mayBeUp(_ key: Fixed32) -> Bool { key == node.localKey || !isSilent(key) }

  /// Refuses to take the vote of a writer, unless the remaining indexers can sign without that vote.
  private func requireDispensable(_ key: Fixed32, _ change: Change) throws {
    assert(change != .add, "An addition takes no vote away")
    switch try node.removalRefusal(of: key) {
    case .notAWriter:
      let isLeaving = node.base.activeIndexers.contains(key)
      throw MemberRefusal(isLeaving ? .alreadyLeaving : .notAWriter, key)
    case .lastIndexer:
      throw MemberRefusal(.lastIndexer(change), key)
    case .tooFewLeft, nil:
      let remaining = node.base.info.indexers.map(\.key).filter { $0 != key }
      try requireMajority(of: remaining, change, key)
      try requireDiskSpace(among: remaining, key)
    }
  }

  /// Refuses a change after which full disks would keep these indexers from a majority, unless the change is forced.
  private func requireDiskSpace(among indexers: [Fixed32], _ key: Fixed32) throws {
    if !isForced, let refusal = try refusalForLackOfRoom(among: indexers, key) { throw refusal }
  }

  /// Refuses a change after which too many of these indexers would be silent, unless the change is forced.
  private func requireMajority(of indexers: [Fixed32], _ change: Change, _ key: Fixed32) throws {
    let quorum = Quorum(.after, indexers, isUp: mayBeUp)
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

  /// Whether this node is a member that is not removed.
  package func isWriter() throws -> Bool { try presentMember(localKey) != nil }

  /// Whether a key belongs to a writer that has no vote, and does not get a vote with its first log entry.
  package func isPlainWriter(_ key: Fixed32) throws -> Bool {
    if base.info.pendingIndexers.contains(key) { return false }
    if base.info.indexers.contains(where: { $0.key == key }) { return false }
    return try presentMember(key) != nil
  }
}
