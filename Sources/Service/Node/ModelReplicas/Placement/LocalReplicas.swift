import Autobase
import ByteCoding
import Corestore
import Hypercore
import HypercoreCrypto
import Hyperdrive
import NodeCore
import Registry

/// The replicas of a node: which ones it wants, which of them it has, and what it can delete.
final class LocalReplicas {
  let queue: FetchQueue
  /// The drives that may have contents which nobody needs.
  var unswept: Set<Fixed32>
  /// Drives to sweep after changes that seldom free anything. They are batched, because a sweep reads all versions of a
  /// drive.
  var changedDrives: Set<Fixed32> = []
  private var changesTime: UInt64?
  /// The versions that may need action. Planning looks only at these, so settled versions cost no time.
  var pending: Set<VersionID> = []
  /// Set when peers must hear that blocks are gone.
  var hasDeleted: Void?
  var onChange: (FetchQueue.Task, FetchQueue.Replica.State) -> Void = { _, _ in }

  private let sharing: SharingPolicy
  private let logs: DriveLogs
  private let kept: KeptDrives
  /// The versions that the node wants, with their drives. Their total size is counted only under a storage limit.
  private var wanted: [VersionID: Fixed32] = [:]
  private var wantedByteCount: UInt64 = 0
  /// The lists of the drives whose newest state the node keeps.
  private var followed: [Fixed32: Hypercore] = [:]
  private var surveyed: Set<Fixed32> = []
  private var scrubber: ReplicaScrubber
  /// The versions that the node has evicted because its database needs the disk space.
  private var evicted: [VersionCatalog.Item] = []
  private var roomTime: UInt64 = 0

  private var node: RegistryNode { sharing.node }
  private var limit: UInt64? { sharing.settings.limit }

  init(_ sharing: SharingPolicy, _ logs: DriveLogs) throws {
    (self.sharing, self.logs, kept) = (sharing, logs, try KeptDrives(sharing.node))
    (queue, unswept) = (FetchQueue(sharing.node.store, kept, logs), Set(try kept.all()))
    scrubber = ReplicaScrubber(restMilliseconds: sharing.settings.restMilliseconds)
    queue.admits = { [unowned self] in admits($0, $1) }
    queue.onChange = { [unowned self] task, state in
      if case .version(let id) = task.goal {
        pending.insert(id)
        changedDrives.insert(task.drive)
      } else {
        unswept.insert(task.drive)
      }
      _ = recheckIfChanged(task.drive)
      onChange(task, state)
    }
  }

  var nextDeadline: UInt64? {
    [queue.nextDeadline, scrubber.time, changesTime, evicted.isEmpty ? nil : roomTime].compactMap(\.self).min()
  }

  private typealias Copy = (goal: FetchQueue.Goal, drive: Fixed32)
  private var versions: [Copy] { wanted.map { (.version($0), $1) } }
  private var all: [Copy] { versions + followed.keys.sorted(by: <).map { (.head($0), $0) } }
  var keptVersions: [(goal: FetchQueue.Goal, drive: Fixed32)] { versions.filter { queue[$0.goal].state == .complete } }

  // MARK: What to keep

  /// Decides which versions and drives to keep, and queues the missing ones.
  ///
  /// - Parameter holders: nil when there are no versions.
  /// - Returns: the number of versions and drives examined.
  func decide(_ models: SignedModels, _ leases: ReplicaLeases, _ holders: ReplicaHolders?, at now: UInt64) throws -> Int
  {
    let catalog = models.catalog
    // Under a limit, each version depends on all others.
    if limit != nil { pending.formUnion(catalog.byID.keys) }
    var plan = ReplicaPlan()
    if sharing.sharesDrives, let holders {
      plan = ReplicaPlan(items(catalog), own: node.localKey, holders, limit: limit, without: Set(evicted.map(\.key.id)))
    }
    for id in pending.subtracting(plan.ids) {
      if let drive = wanted.removeValue(forKey: id) { unswept.insert(drive) }
      if leases.holds[id] == nil || catalog.byID[id] == nil { queue.forget(.version(id)) }
    }
    for (key, drive) in plan.order { wanted[key.id] = drive }
    wantedByteCount = plan.byteCount
    // Without a deletion, a drive that needed no following needs none now.
    if models.plain.drives != surveyed || !followed.isEmpty || pending.contains(where: { catalog.byID[$0] == nil }) {
      // A drive made by `publish` changes only for its next version, so it need not be followed.
      try follow(
        models.plain.drives.filter { drive in
          try !catalog.versions(of: drive).contains { $0.version.source.isExactly(ModelVersion.published) }
            && models.notes?.isFixedList(drive) != true
        })
      surveyed = models.plain.drives
    }
    let held = items(catalog).map(\.key).filter { leases.holds[$0.id] != nil }.sorted()
    var tasks = (held + plan.order.map(\.key)).compactMap { key -> FetchQueue.Task? in
      guard queue[.version(key.id)].state != .complete, let item = catalog.items[key] else { return nil }
      return FetchQueue.Task(
        goal: .version(key.id), drive: item.version.drive, text: key.text, byteCount: item.byteCount,
        isUrgent: leases.holds[key.id] != nil
      ) { [notes = models.notes] id in
        guard let version = try notes?.version(key.name.text, id) else {
          throw FetchJob.Obstacle("this node's copy of the database does not contain the version")
        }
        return version
      }
    }
    for drive in followed.filter({ $0.value.keyPair == nil }).keys.sorted(by: <) {
      let head = queue[.head(drive)]
      // Versions have priority under the limit, so whether this drive fits may have changed.
      if limit != nil, head.state == (admits(drive, head.byteCount) ? .excluded : .complete) {
        queue.recheck(.head(drive))
      }
      tasks.append(FetchQueue.Task(goal: .head(drive), drive: drive, text: "the drive \(KeyIdentifier.encode(drive))"))
    }
    queue.want(tasks)
    if !wanted.isEmpty || !tasks.isEmpty { scrubber.wake(at: now) }
    return pending.count + followed.count
  }

  private func items(_ catalog: VersionCatalog) -> [VersionCatalog.Item] { pending.flatMap { catalog.byID[$0] ?? [] } }

  /// Reduces ``pending`` to the versions that are missing, only leased, or whose holders are wrong about this node.
  func settle(_ catalog: VersionCatalog, _ leases: ReplicaLeases) {
    pending = pending.filter { id in
      guard wanted[id] != nil ? queue[.version(id)].state == .complete : leases.holds[id] == nil else { return true }
      guard node.base.isWritable, let own = node.localKey else { return false }
      return catalog.byID[id]?.contains { $0.standing.holders.contains(own) != (wanted[id] != nil) } == true
    }
  }

  private func follow(_ drives: Set<Fixed32>) throws {
    for drive in Set(followed.keys).subtracting(drives).sorted(by: <) {
      followed[drive] = nil
      logs.unfollow(drive)
      queue.forget(.head(drive))
      unswept.insert(drive)
    }
    for drive in drives.subtracting(followed.keys).sorted(by: <) {
      followed[drive] = try node.store.get(key: drive)
      followed[drive].map(logs.follow)
    }
  }

  /// Whether an unversioned drive fits within the storage limit, together with all other replicas.
  private func admits(_ drive: Fixed32, _ byteCount: UInt64) -> Bool {
    guard let limit else { return true }
    let others = followed.keys.filter { $0 != drive }.map { queue[.head($0)] }.filter { $0.state == .complete }
    return others.reduce(wantedByteCount + byteCount) { $0 + $1.byteCount } <= limit
  }

  /// Marks a followed drive for rechecking if its file list has changed, and returns whether it did so.
  func recheckIfChanged(_ drive: Fixed32) -> Bool {
    guard let list = followed[drive], case let head = queue[.head(drive)], [.complete, .excluded].contains(head.state),
      (head.fork, head.length) != (list.fork, list.length)
    else { return false }
    queue.recheck(.head(drive))
    return true
  }

  func recheck(_ log: Fixed32) {
    for (goal, drive) in all where drive == log || queue[goal].contents == log {
      queue.recheck(goal)
      if case .version(let id) = goal { pending.insert(id) }
    }
  }

  /// Marks the drives of read-through leases as collectable, so their blocks can be deleted when the leases end.
  func claim(_ drives: [Drive], _ catalog: VersionCatalog) throws {
    for drive in drives where try drive.log.has(0) {
      try kept.claim(drive, isPinned: catalog.byDrive[drive.key] != nil)
    }
  }

  /// The updates that make the view's lists of holders match this node's replicas; at most 256.
  func corrections(_ catalog: VersionCatalog, _ holders: ReplicaHolders) throws -> [ModelOperation.Copy] {
    guard let own = node.localKey else { return [] }
    var copies: [ModelOperation.Copy] = []
    for item in items(catalog).sorted(by: { $0.key < $1.key }) where copies.count < 256 {
      let key = item.key
      let (state, isWanted) = (queue[.version(key.id)].state, wanted[key.id] != nil)
      let isHeld = isWanted && state == .complete
      guard state != .unchecked || !isWanted, isHeld != item.standing.holders.contains(own),
        // Skip a correction that is appended already, and only waits for signatures.
        let standing = try node.base.reading({ try VersionTable(node.records.bee).standing(key.name.text, key.id) }),
        isHeld != standing.holders.contains(own)
      else { continue }
      // The apply rule counts every listed holder, even one that is down or removed, so raise the minimum by those.
      let isGivenUp = sharing.sharesDrives && !isWanted
      let least = isGivenUp ? holders.needed + standing.holders.count - holders.count(standing) : 0
      guard !isGivenUp || standing.holders.count > least else { continue }
      copies.append(ModelOperation.Copy(key.name.text, key.id, isHeld: isHeld, least: UInt64(least)))
    }
    return copies
  }

  // MARK: Deleting

  /// When disk space is low, evicts the oldest replica that has enough copies elsewhere, one at a time. A node whose
  /// database cannot grow applies nothing, so it would not even learn that others have deleted models.
  ///
  /// - Returns: whether the caller must plan again before the next call.
  func makeRoom(
    _ catalog: VersionCatalog, _ leases: ReplicaLeases, at now: UInt64, _ holders: () throws -> ReplicaHolders
  ) throws -> Bool {
    guard now >= roomTime else { return false }
    roomTime = now + 500
    // Wait for the last eviction to finish, unless that version is wanted again because other nodes have lost it.
    if let last = evicted.last, wanted[last.key.id] == nil {
      let isListed = catalog.byID[last.key.id]?.contains { $0.standing.holders.contains { $0 == node.localKey } }
      if isListed == true || unswept.union(changedDrives).contains(last.version.drive) { return false }
    }
    guard let folder = try? node.store.fileFolder(), Room.isCramped(folder.store) else {
      // There is space again, so evicted versions are fetched as far as they fit.
      pending.formUnion(evicted.map(\.key.id))
      return !exchange(&evicted, with: []).isEmpty
    }
    let (holders, own) = (try holders(), node.localKey)
    let spare = wanted.keys.filter { queue[.version($0)].state == .complete && leases.holds[$0] == nil }
      .compactMap { catalog.byID[$0] }
      .filter { $0.allSatisfy { holders.count($0.standing, without: own) >= holders.needed } }.compactMap(\.first)
    guard let oldest = spare.min(by: { ($0.version.time, $0.key) < ($1.version.time, $1.key) }) else { return false }
    evicted.append(oldest)
    pending.insert(oldest.key.id)
    return true
  }

  func collectChanges(at now: UInt64) {
    if changesTime ?? .max <= now { unswept.formUnion(exchange(&changedDrives, with: [])) }
    changesTime = changedDrives.isEmpty ? nil : changesTime ?? now + 500
  }

  /// Deletes the unneeded contents of one drive in ``unswept``.
  ///
  /// - Returns: the milliseconds until the next sweep; nil if none needs scheduling.
  func sweep(_ models: SignedModels, _ leases: ReplicaLeases) throws -> UInt64? {
    for drive in unswept.sorted(by: <) where !queue.isWorking(on: drive) {
      guard let needed = try needed(of: drive, models, leases) else {
        unswept.remove(drive)
        continue
      }
      guard try kept.free(drive, except: needed, isWanted: { try models.hasUnsignedVersion(of: drive) }) else {
        continue
      }
      hasDeleted = ()
      if models.catalog.byDrive[drive] == nil, followed[drive] == nil, leases.leasedBlocks(of: drive) == nil {
        try kept.forget(drive)
      }
      unswept.remove(drive)
      return unswept.isEmpty ? nil : 0
    }
    return unswept.contains { !queue.isWorking(on: $0) } ? 1_000 : nil
  }

  /// The content blocks of a drive that must stay; nil if nothing may be deleted.
  private func needed(of drive: Fixed32, _ models: SignedModels, _ leases: ReplicaLeases) throws -> [Range<UInt64>]? {
    guard try kept.isKept(drive) else { return nil }
    let versions = models.catalog.versions(of: drive).filter { item in
      wanted[item.key.id] != nil || leases.holds[item.key.id] != nil
        || item.standing.holders.contains { $0 == node.localKey }
    }
    let blocks =
      versions.flatMap { queue[.version($0.key.id)].blocks ?? [0..<$0.version.contents.length] }
      + (leases.leasedBlocks(of: drive) ?? [])
    let head = queue[.head(drive)]
    guard followed[drive] != nil, head.state != .excluded else { return blocks }
    // Delete nothing until the newest state is complete: a whole earlier state is more useful than half of it.
    return head.state == .complete ? head.blocks.map { $0 + blocks } : nil
  }

  // MARK: Checking

  /// Reads a block that a reader has reported, and forgets it if it is damaged.
  ///
  /// - Returns: the drive to repair; nil if the block is intact, in no replica, or already known to be missing.
  func examine(_ block: DamagedBlock, _ catalog: VersionCatalog) throws -> Fixed32? {
    let complete = all.first { goal, drive in
      guard case let replica = queue[goal], replica.state == .complete else { return false }
      return drive == block.log
        || replica.contents == block.log && replica.blocks?.contains { $0.contains(block.index) } == true
    }
    let version = catalog.items.values.lazy.map(\.version).first { [$0.drive, $0.contents.key].contains(block.log) }
    guard let drive = complete?.drive ?? version?.drive, try node.store.has(key: block.log) else { return nil }
    let log = try node.store.get(key: block.log)
    defer { log.close() }
    guard block.index < log.length, try log.soundBlock(block.index) == nil else { return nil }
    hasDeleted = ()
    guard try log.has(block.index), try !node.store.isInMissingFile(block.index..<block.index + 1, of: log) else {
      return complete?.drive
    }
    try node.store.write(durability: .relaxed) { try log.clear(block.index..<block.index + 1) }
    return drive
  }

  /// - Returns: a drive of which a block has turned out missing or damaged.
  func scrub(at now: UInt64) throws -> Fixed32? {
    guard scrubber.time ?? .max <= now else { return nil }
    var complete: [(drive: Fixed32, replica: FetchQueue.Replica)] {
      all.map { ($0.drive, queue[$0.goal]) }.filter { $0.1.state == .complete }
    }
    // Scrub the file lists of incomplete replicas too: a damaged block there would keep them from completing.
    func stuck() -> [ReplicaScrubber.Target] {
      Set(all.filter { ![.complete, .excluded].contains(queue[$0.goal].state) }.map(\.drive)).sorted(by: <).compactMap {
        guard (try? kept.isKept($0)) == true, let length = try? node.store.get(key: $0).length else { return nil }
        return ReplicaScrubber.Target(drive: $0, log: $0, blocks: 0..<length)
      }
    }
    let found = try scrubber.step(at: now, in: node.store) {
      stuck()
        + Dictionary(grouping: complete, by: \.drive).sorted { $0.key < $1.key }.flatMap { drive, copies in
          let (blocks, length) = (copies.flatMap { $0.replica.blocks ?? [] }, copies.map(\.replica.length).max() ?? 0)
          let (end, contents) = (blocks.map(\.upperBound).max() ?? 0, copies[0].replica.contents ?? drive)
          return [ReplicaScrubber.Target(drive: drive, log: drive, blocks: 0..<length)]
            + blocks.gaps(upTo: end).gaps(upTo: end).map {
              ReplicaScrubber.Target(drive: drive, log: contents, blocks: $0)
            }
        }
    }
    guard let found else { return nil }
    hasDeleted = ()
    if found.log == found.drive, all.contains(where: { $0.drive == found.drive }) { return found.drive }
    // The block's version may have been dropped since the scrub round began.
    return complete.first { drive, replica in
      drive == found.drive && replica.blocks?.contains { $0.overlaps(found.blocks) } == true
    }?.drive
  }
}
