import ByteCoding
import Hyperbee
import Hypercore

/// Reunites members that use different system cores.
///
/// The indexers can be replaced by force, while members that were wrongly thought lost are still active or have
/// replaced the others in turn. Then several system cores are being signed, and no vote leads from one to the other. So
/// each base compares its own system core with those of other members, by the forced replacements that led there. The
/// encryption core has one block for each replacement, and all later cores keep these blocks.
///
/// * The base moves to a core that has all of its own replacements and more.
/// * Between two cores with different replacements, the one with more of them is greater; if the numbers are equal,
///   the first difference decides. The base moves to the greater core as soon as an indexer there refers to nodes
///   written on this one, which shows that it is active and up to date. The base moves to the lesser core only if
///   an indexer there does so and no indexer here refers to nodes written there: then no indexer is deciding here
///   any more.
/// * The base moves to a core where the indexers active here were removed, unless that core is an earlier state of its
///   own: they will never be heard. An indexer that was never a member there was added after a replacement, and the
///   members there hear of that from the one that made it. One that was removed before the two cores separated was added
///   again here. To a core that it has left, the base does not return before more is signed there: its members may be gone.
/// * The base moves to a later core when it waits for nodes or blocks of a view that no peer may have any longer: peers that
///   continued from a signed state have only the nodes after it, and the blocks of views only under their present keys.
///
/// Nothing is lost: the nodes written on either core are in the writers' logs, and are ordered and applied again.
extension Autobase {
  /// The system core that the base should move to; nil if its own is right, or if that is not known yet.
  func followedSystemCore(_ now: UInt64) throws -> Fixed32? {
    guard info.members > 0 else { return nil }
    if whereabouts.isStale(changeCount, now: now) {
      var unread = NeededBlocks()
      let cores = try systemCoresOfOthers(&unread)
      whereabouts.update(cores, unread: unread, changeCount, now: now)
    }
    let left = whereabouts.left
    return whereabouts.look(now: now) { key, length, needs, gap in
      do { return try isFollowed(key, at: &length, &needs, gap, left) } catch { return false }
    }
  }

  /// The system cores that the newest nodes of other members name, and those of this node if it has lost its database: only
  /// its own log may tell of a replacement that it made itself. And the smallest gap before the nodes that name each one.
  ///
  /// - Parameter unread: notes the newest nodes that are neither ordered nor stored. The base may never get as far, since
  ///   peers that continued from a signed state do not have all blocks before it. Also notes the nodes that
  ///   ``FirstCore`` needs.
  private func systemCoresOfOthers(_ unread: inout NeededBlocks) throws -> [Fixed32: Whereabouts.Gap] {
    var cores: [Fixed32: Whereabouts.Gap] = [:]
    for reader in readers.all where !reader.isFrozen {
      if reader.key == ownLog?.key {
        if reader.isIdle { continue }
      } else {
        // Anyone can write a log, so only members count.
        guard (try? system.isRemoved(reader.key)) == false, !isKeptForOthers(reader) else { continue }
      }
      let (next, length) = (reader.window.length + 1, reader.source.length)
      let lacksNext = next <= length && (try? messages(of: reader.key).message(next)) == nil
      let gap: Whereabouts.Gap = lacksNext ? .nodes : reader.missing == nil ? .none : .reference
      var missing = NeededBlocks()
      let newest = try? missing.read(reader.key, "the log of a member") { try systemCore(of: reader.key, at: length) }
      if next <= length { unread.merge(missing) }
      // The member may have been lost while it sent its newest nodes.
      let core =
        missing.isEmpty ? newest ?? nil : FirstCore.key(inRecentNodesOf: try messages(of: reader.key), &missing)
      guard let core, core != system.view.key else { continue }
      cores[core] = min(cores[core] ?? .nodes, gap)
    }
    if key != ownLog?.key {
      _ = FirstCore.key(in: try messages(of: key), isLate: whereabouts.unread.missing[key] != nil, &unread)
    }
    return cores
  }

  /// Whether the bootstrap writer has written nothing since the signed state from which this base continued. Its newest
  /// node is then stored for new nodes alone, and the core that it names is of that time.
  private func isKeptForOthers(_ reader: WriterReader) -> Bool {
    guard reader.key == key, let log = (reader.source as? LoggedMessages)?.log else { return false }
    return log.contiguousLength < reader.start && log.length <= reader.start
      && !info.indexers.contains { $0.key == reader.key }
  }

  /// The system core that a writer used when it wrote the node at `length`.
  private func systemCore(of writer: Fixed32, at length: UInt64) throws -> Fixed32? {
    let messages = try messages(of: writer)
    return try CheckpointState.digest(at: length) { try messages.message($0) }?.value
  }

  private func isFollowed(
    _ key: Fixed32, at length: inout UInt64, _ needs: inout NeededBlocks, _ gap: Whereabouts.Gap, _ left: LeftCores
  ) throws -> Bool {
    guard let other = try SignedSystem(key, length: 1, self, &needs) else { return false }
    let own = try (0..<encryption.length).map { try encryption.block(at: $0) }
    let theirs = other.replacements
    let isGreater =
      theirs.count == own.count
      ? own.lexicographicallyPrecedes(theirs) { $0.lexicographicallyPrecedes($1) } : theirs.count > own.count
    // The votes that lead there may be gone, or frozen. With the same replacements, a longer core is a later one.
    let isStuck = gap != .none || !missingBlocks.isEmpty
    if isStuck, theirs == own { return other.length >= self.length + FastForward.defaultMinimum }
    if gap == .nodes {
      // Nodes behind a gap cannot show which members are active there. It is enough that no majority is active here.
      if !theirs.starts(with: own) { return isGreater && !hasQuorum(indexedInfo, system.view.key) }
    } else if own.isEmpty && theirs.isEmpty {
      // Votes lead all members to the same core.
      return false
    }
    if length == 0 { length = other.length }
    let (place, bee) = (length, other.bee(at: length))
    let found = try needs.read(key, "the system core") { try SystemView.info(at: place, bee) }
    guard let found, let info = found else { return false }
    if theirs != own, theirs.starts(with: own) { return true }
    let standing = try standing(in: bee, other, key, &needs)
    guard needs.isEmpty else { return false }
    func isOlder() throws -> Bool { try own.starts(with: theirs) && isPast(other, at: place) }
    if theirs == own {
      return try hasQuorum(info, key) && !hasQuorum(indexedInfo, system.view.key) && !isOlder()
    }
    switch standing {
    case .strangers: return isGreater
    case .removed: return try isGreater || left.isAlive(key, signed: other.length) && !isOlder()
    case .members: break
    }
    guard refers(info, on: key, to: system.view.key) else { return false }
    return isGreater || !refers(indexedInfo, on: system.view.key, to: key)
  }

  /// Whether an indexer on one system core has recently referred to a node written on another one.
  private func refers(_ info: SystemInfo, on core: Fixed32, to other: Fixed32) -> Bool {
    info.indexers.contains { indexer in
      guard let messages = try? messages(of: indexer.key) else { return false }
      for length in (0...messages.length).reversed().prefix(Self.recentNodes) where length > 0 {
        guard let message = try? messages.message(length), (try? systemCore(of: indexer.key, at: length)) == core else {
          return false
        }
        let heads = message.heads.filter { $0.key != indexer.key }
        if heads.contains(where: { (try? systemCore(of: $0.key, at: $0.length)) == other }) { return true }
      }
      return false
    }
  }

  /// Number of an indexer's newest nodes to check.
  private static let recentNodes = 32

  /// Whether a majority of the indexers uses a system core, as far as is known.
  private func hasQuorum(_ info: SystemInfo, _ key: Fixed32) -> Bool {
    info.indexers.count { isOn($0.key, key) } > info.indexers.count / 2
  }

  /// Whether a writer's newest node was written on a system core. Assumed if the writer's log is not stored.
  private func isOn(_ writer: Fixed32, _ key: Fixed32) -> Bool {
    if writer == ownLog?.key { return key == system.view.key }
    guard let length = try? messages(of: writer).length, length > 0 else { return true }
    return (try? systemCore(of: writer, at: length)) == key
  }

  /// What the indexers active here are on another system core.
  private enum Standing {
    /// At least one of them is a member.
    case members
    /// None is, and at least one was removed.
    case removed
    /// None has ever been a member.
    case strangers
  }

  private func standing(
    in bee: Hyperbee, _ other: SignedSystem, _ key: Fixed32, _ needs: inout NeededBlocks
  ) throws -> Standing {
    var standing = Standing.strangers
    for indexer in indexedInfo.indexers where isOn(indexer.key, system.view.key) {
      let record = try needs.read(key, "the system core") { try bee.get(SystemView.memberKey(indexer.key)) }
      guard let record, let entry = record, let value = entry.value else { continue }
      if try !Member(decoding: value).isRemoved { return .members }
      if !other.shares(entry.sequence, with: system.view) { standing = .removed }
    }
    return standing
  }

  /// Whether another system core is an earlier state of the base's own, as far as is known.
  private func isPast(_ other: SignedSystem, at length: UInt64) throws -> Bool {
    guard length <= self.length else { return false }
    return try system.view.tree(at: length).hash == other.treeHash(at: length)
  }
}
