import Autobase
package import ByteCoding
package import Corestore
import Hyperbee
import Hypercore
import HypercoreCrypto
import Hyperdrive
import JSON
package import NodeCore
import Registry
package import Replication

/// # ModelReplicas
///
/// Keeps the files of models on a node: it fetches them, tells the other members which versions it has, scrubs them,
/// and deletes what the registry no longer needs (docs/internals/adr/0033).
///
/// | folder | job |
/// |---|---|
/// | `Catalog` | follows the versions and drives in the signed view |
/// | `Placement` | decides which replicas to keep, counts them, and scrubs them |
/// | `Transfer` | fetches and verifies files, and decides which logs peers may read |
/// | `Leases` | stores versions and blocks temporarily, for publishers and readers |
/// | `Publishing` | turns a drive into a version, and keeps each entry's drive at `main` |
/// | `Retention` | tracks ages and last uses, enforces retention rules, and expires trash and abandoned versions |
///
/// ``ReplicaManager`` drives the node's work in short ticks on the event loop. It acts on the signed view, which no
/// reordering of log entries can undo. A replica that the view lists is never deleted: the node first appends an
/// operation that gives it up, and the apply rule rejects the operation if too few replicas would remain.
package final class ReplicaManager {
  package struct Settings: Sendable {
    /// The most bytes of files that the node keeps; nil for no limit.
    package var limit: UInt64?
    /// The time between two ticks while there is work, in milliseconds.
    package var paceMilliseconds: UInt64 = 20
    /// The minimum time between two scrub rounds, in milliseconds. It also paces ``MainDriveSync``.
    package var restMilliseconds: UInt64 = 60_000

    package init() {}
  }

  /// Called with a log message for the operator, and a machine-readable event name.
  package var onNotice: (_ text: String, _ event: String) -> Void = { _, _ in }
  /// Called when ``nextDeadline`` has moved earlier.
  package var onWake: () -> Void = {}
  /// Called for each block of a copy that has turned out damaged or missing.
  package var onDamage: () -> Void = {}

  /// The minimum interval between reads of the view after commits. It is shorter while a long poll waits.
  private static let lookMilliseconds: UInt64 = 20
  /// The work budget of a tick, about 2 ms; see ``FetchJob/step(_:)``.
  private static let workPerTick = 128

  package let logs: DriveLogs
  package private(set) var nextDeadline: UInt64?
  private let sharing: SharingPolicy
  private let replicator: StoreReplicator
  private let heartbeats: HeartbeatService
  private var models: SignedModels
  /// Created on first use, since most nodes never deal with drives.
  private var replicas: LocalReplicas?
  private var leases = ReplicaLeases()
  private var longPolls = LongPolls()
  private var expiry = Expiry()
  private var rules = RuleEnforcer()
  private var displaced: DisplacedVersions?
  private var catchUpWait = CatchUpWait()
  private var ages = RetentionClock()
  private let uses: UseExchange
  private var mainDriveSync: MainDriveSync
  /// When to decide again what to keep, and the earliest time for that.
  private var planning: (time: UInt64?, earliest: UInt64) = (nil, 0)
  /// The length of the view up to which all versions that fit are kept or queued.
  private var plannedLength: UInt64 = 0
  /// The membership at the last tick. Plans depend on it as well as on the view.
  private var membership = (mayAppend: false, indexers: [Fixed32]())
  private var suspects: Set<DamagedBlock> = []
  /// The logs in which a reader has found blocks missing or damaged.
  private var logsToRecheck: Set<Fixed32> = []
  private var failure: String?
  /// The block of the view at which the last tick has stopped, because the block had to be fetched; nil after other ticks.
  private var missingBlock: (index: UInt64, hasArrived: Bool)?
  private var (now, lastTick): (UInt64, UInt64) = (0, 0)

  private var node: RegistryNode { sharing.node }
  private var keepsFiles: Bool { sharing.sharesDrives }
  private var catalog: VersionCatalog { models.catalog }

  package init(_ sharing: SharingPolicy, _ replicator: StoreReplicator, _ heartbeats: HeartbeatService) {
    (self.sharing, self.replicator, self.heartbeats) = (sharing, replicator, heartbeats)
    (logs, models) = (DriveLogs(replicator), SignedModels(sharing))
    mainDriveSync = MainDriveSync(restMilliseconds: sharing.settings.restMilliseconds)
    uses = UseExchange(sharing.node, heartbeats.exchange)
    heartbeats.exchange.onClock = { [weak self] in self?.membersChanged() }
    heartbeats.exchange.onOpen = { [weak self] in self?.uses.greet($0) }
    heartbeats.exchange.onUses = { [weak self] in
      self?.uses.hear($0, from: $1)
      self?.wake(at: self?.uses.nextDeadline)
    }
    logs.onChange = { [weak self] drive in
      if self?.replicas?.recheckIfChanged(drive) == true { self?.replan() }
      self?.wake(at: 0)
    }
    // An owner who truncates a drive must not take the blocks of its versions from the nodes.
    logs.forkLimit = { [unowned self] log, drive in
      catalog.versions(of: drive).lazy.map { log == drive ? $0.version.list.fork : $0.version.contents.fork }.min()
        ?? .max
    }
  }

  // MARK: Events

  private func wake(at time: UInt64?) {
    let beat = Beat(milliseconds: sharing.settings.paceMilliseconds)
    guard let time = time.map({ beat.first(from: max($0, lastTick + 1)) }), time < nextDeadline ?? .max else { return }
    nextDeadline = time
    onWake()
  }

  private func replan() {
    planning.time = planning.earliest
    wake(at: planning.earliest)
  }

  /// Schedules a tick, because the store or the view may have changed.
  package func look(at now: UInt64) {
    self.now = now
    if keepsFiles { models.plain.noteChange(at: now) }
    // A tick would only stop at the same block.
    guard missingBlock?.hasArrived != false else { return }
    wake(at: max(now, lastTick + Self.lookMilliseconds / (longPolls.nextDeadline == nil ? 1 : 4)))
  }

  /// Retries fetches and plans again, because a member has come or gone.
  package func membersChanged() {
    guard let replicas else { return }
    replicas.queue.retrySoon()
    replan()
  }

  /// Records that a peer has opened a log, or tried to, and so may have its blocks.
  package func heard(of log: Fixed32, on stream: ReplicationStream, isStored: Bool) {
    guard logs.heard(of: log, on: stream), keepsFiles else { return }
    replicas?.queue.retrySoon { discoveryKey(of: $0) == log }
    if isStored { models.plain.noteChange(at: now) } else { models.plain.offered(log, at: now) }
    wake(at: 0)
  }

  package func closed(_ stream: ReplicationStream) { if logs.closed(stream) { look(at: now) } }

  /// Whether a peer may read a log that a version pins. Logs pinned only by the trash are shared only with nodes.
  package func shares(_ log: Fixed32, on stream: ReplicationStream) -> Bool {
    keepsFiles && catalog.pins(discoveryKey: log)
      && (!catalog.isOnlyInTrash(discoveryKey: log) || logs.hasNode(at: stream))
  }

  /// Rechecks all replicas that use a log, on the next tick.
  package func damaged(_ log: Fixed32) {
    // Examine the blocks that readers have reported first, so that damage is counted before it is repaired.
    if let folder = try? node.store.fileFolder() { DamagedBlock.noted(in: folder.store).forEach(suspect) }
    logsToRecheck.insert(log)
    wake(at: 0)
  }

  /// Checks a block on the next tick, if it belongs to a replica.
  package func suspect(_ block: DamagedBlock) {
    guard keepsFiles else { return }
    suspects.insert(block)
    wake(at: 0)
  }

  /// The drives of which the node has a whole version.
  package var drivesOfVersions: Set<Fixed32> { Set(replicas?.keptVersions.map(\.drive) ?? []) }

  /// Saves the ages, displaced versions and last-use times that are still only in memory.
  package func stop(at now: UInt64) {
    guard replicas != nil, !node.store.isWrittenByOthers else { return }
    var work = Self.workPerTick
    ages.saveSoon()
    if (try? readView(&work)) == true {
      try? ages.step(models, of: node, heartbeats.clocks(at: now), at: now)
      // A compaction before the next start would remove blocks that seem unread.
      _ = try? surplus()
      displaced?.save(to: node)
    }
    uses.nextDeadline.map(uses.save)
  }

  // MARK: Ticks

  /// Runs a tick at once if the last tick has stopped at a block that is now stored. After a fast-forward, the catalog
  /// fetches the view's tree block by block, and should not rest after each.
  ///
  /// - Returns: whether the node has appended to its log.
  package func resumeRead(at now: UInt64) -> Bool {
    guard missingBlock?.hasArrived == true else { return false }
    nextDeadline = now
    return expire(at: now)
  }

  /// Runs a tick if one is due. Returns whether the node has appended to its log.
  package func expire(at now: UInt64) -> Bool {
    guard let time = nextDeadline, time <= now else { return false }
    (self.now, lastTick, nextDeadline, missingBlock) = (now, now, nil, nil)
    defer {
      longPolls.answer(at: now)
      wake(at: longPolls.nextDeadline)
    }
    guard !node.store.isWrittenByOthers else {
      wake(at: now + Self.lookMilliseconds)
      return false
    }
    do {
      let hasAppended = try tick()
      failure = nil
      return hasAppended
    } catch let error as StoreError where error.category == .temporary {
      wake(at: now)
    } catch {
      // Transient errors are not reported. For example, missing blocks of the view arrive after a fast-forward.
      if !(error is LogError || error is RegistryNodeError || error is LongWork || error is MembersInDoubt
        || error is AppendRefusal)
      {
        failure = "\(error)"
      }
      wake(at: now + 1_000)
    }
    return false
  }

  private func tick() throws -> Bool {
    var work = Self.workPerTick
    let isCurrent = try readView(&work)
    guard let replicas = try openReplicas() else { return false }
    defer { logs.commit() }
    if isCurrent { try examineSuspects(replicas) }
    let ended = leases.expire(at: now) { [catalog] in catalog.isOnlyInTrash(discoveryKey: discoveryKey(of: $0)) }
    replicas.changedDrives.formUnion(ended)
    let mayAppend = node.base.isWritable && node.decision(for: .housekeeping) == .append
    let before = exchange(&membership, with: (mayAppend, node.base.info.indexers.map(\.key)))
    if before != membership { replicas.pending.formUnion(catalog.byID.keys) }
    if !ended.isEmpty || before != membership { replan() }
    if isCurrent, mayAppend, try replicas.makeRoom(catalog, leases, at: now, holders) { planning.time = now }
    var corrections: [ModelOperation.Copy] = []
    let isPlanned = isCurrent && planning.time ?? 0 <= now
    if isCurrent, planning.time ?? .max <= now {
      let holders = catalog.items.isEmpty ? nil : try holders()
      let count = try replicas.decide(models, leases, holders, at: now)
      if let holders, mayAppend { corrections = try replicas.corrections(catalog, holders) }
      replicas.settle(catalog, leases)
      expiry.nextDeadline = now
      planning = (corrections.isEmpty ? nil : now + 1_000, now + UInt64(count) / 20)
    }
    if isPlanned { plannedLength = catalog.cursor.length }
    var operations = corrections.isEmpty ? [] : [ModelOperation.noteCopies(corrections)]
    if isCurrent { operations += try expired() }
    let surplus = try isCurrent ? surplus() : []
    uses.save(at: now)
    if isCurrent, keepsFiles { operations += try mainDriveSync.step(catalog, at: node, now: now) }
    try leases.step(logs, in: node.store, at: now)
    if keepsFiles { try replicas.claim(leases.leasedDrives, catalog) }
    replicas.queue.step(at: now, work: &work)
    replicas.collectChanges(at: now)
    if keepsFiles, isCurrent, planning.time == nil, models.plain.isSurveyed {
      wake(at: try replicas.sweep(models, leases).map { now + $0 })
    }
    if let drive = try replicas.scrub(at: now) { repair(drive) }
    if replicas.hasDeleted.take() != nil { try replicator.logsChanged() }
    for time in [
      replicas.nextDeadline, leases.nextDeadline, models.plain.nextDeadline, planning.time, expiry.nextDeadline,
      keepsFiles ? mainDriveSync.nextDeadline : nil, ages.nextDeadline, uses.nextDeadline, displaced?.nextDeadline,
      catchUpWait.nextDeadline, displaced?.length ?? .max < catalog.cursor.length ? nil : rules.nextDeadline,
    ] { wake(at: time) }
    if replicas.queue.isBusy || !isCurrent { wake(at: now) }
    // Hold back operations that some member may not support. The next plan retries them.
    let all = operations.map(DatabaseOperation.model) + surplus
    guard !all.isEmpty, mayAppend, case let gate = gate,
      case let known = try node.base.reading({ try all.filter { try gate.doubt(about: $0) == nil } }), !known.isEmpty
    else { return false }
    try node.store.write {
      try node.base.advance()
      try node.append(known.map(gate.admit), as: .housekeeping)
    }
    return true
  }

  private func examineSuspects(_ replicas: LocalReplicas) throws {
    for block in suspects {
      if let drive = try replicas.examine(block, catalog) { repair(drive) }
      suspects.remove(block)
    }
    for log in exchange(&logsToRecheck, with: []) {
      replicas.recheck(log)
      replan()
    }
  }

  private func repair(_ drive: Fixed32) {
    onNotice(
      "This node's replica of the drive \(KeyIdentifier.encode(drive)) is damaged, and is being downloaded again",
      "copy-damaged")
    onDamage()
    replicas?.recheck(drive)
    replan()
  }

  private func expired() throws -> [ModelOperation] {
    let clocks = heartbeats.clocks(at: now)
    try ages.step(models, of: node, clocks, at: now)
    guard expiry.nextDeadline ?? .max <= now else { return [] }
    return try node.base.reading {
      try expiry.operations(catalog, VersionTable(node.records.bee), ages, clocks, at: now)
    }
  }

  private func surplus() throws -> [DatabaseOperation] {
    let hasCaughtUp = stepCatchUpWait()
    guard let signed = models.notes, !catalog.items.isEmpty || rules.nextDeadline ?? displaced?.nextDeadline != nil
    else { return [] }
    var displaced = try displaced ?? DisplacedVersions(storedAt: node)
    let (clocks, length) = (heartbeats.clocks(at: now), catalog.cursor.length)
    let knowsAges = hasCaughtUp && ages.length >= length
    let released = try displaced.step(models, of: node, at: now) {
      knowsAges ? ages.age(of: $0?.bytes ?? [], clocks, at: now) : nil
    }
    self.displaced = displaced
    rules.noteChanges(of: Set(released.flatMap { catalog.byID[$0] ?? [] }.map(\.key.name)))
    guard displaced.length >= length else { return [] }
    return try node.base.reading {
      try rules.operations(
        catalog, signed: signed, newest: VersionTable(node.records.bee), sparing: displaced,
        time: node.store.context.clock(), at: now)
    }
  }

  /// - Returns: whether the node has had the chance to read the latest moves of branches and tags.
  private func stepCatchUpWait() -> Bool {
    let indexers = membership.indexers
    let upCount = catalog.items.isEmpty ? 0 : indexers.count { $0 == node.localKey || heartbeats.isUp($0, at: now) }
    let view = models.viewKey.flatMap { replicator.core(discoveryKey(of: $0)) }
    return catchUpWait.step(hearsMajority: upCount > indexers.count / 2, isBehind: view?.claimedLength != nil, at: now)
  }

  /// The feature gate. As for calls, it uses the heartbeats in memory, because the node stores none for a member whose
  /// log it lacks.
  private var gate: FeatureGate { FeatureGate(node) { [heartbeats] in heartbeats.exchange.table[$0]?.card } }

  private func openReplicas() throws -> LocalReplicas? {
    guard replicas == nil, keepsFiles && models.isOpen || !catalog.items.isEmpty || leases.hasReadThroughs else {
      return replicas
    }
    let replicas = try LocalReplicas(sharing, logs)
    replicas.onChange = { [unowned self] task, state in
      if case .failed(let cause) = state { onNotice("Cannot keep a replica of \(task.text): \(cause)", "copy-failed") }
      mainDriveSync.pending.insert(task.drive)
      replan()
    }
    replicas.pending = Set(catalog.byID.keys)
    self.replicas = replicas
    return replicas
  }

  /// - Returns: whether the catalog has caught up with the signed view.
  private func readView(_ work: inout Int) throws -> Bool {
    let before = models.plain.drives
    defer {
      let changed = models.takeChanged()
      rules.noteChanges(of: models.takeChangedNames())
      replicas?.pending.formUnion(changed.ids)
      replicas?.changedDrives.formUnion(changed.drives)
      mainDriveSync.pending.formUnion(changed.drives)
      replicas?.queue.retrySoon(changed.drives.contains)
      if !changed.drives.isEmpty || models.plain.drives != before { replan() }
    }
    do {
      let done = try models.read(at: now, logs, work: &work)
      if !done.offers { wake(at: now + Self.lookMilliseconds) }
      if !done.versions { wake(at: now) }
      return done.versions
    } catch LogError.blockNotAvailable(let index, let length) {
      let core = keepsFiles ? models.viewKey.flatMap { replicator.core(discoveryKey(of: $0)) } : nil
      if let core, index < core.log.length, try !core.log.has(index) {
        missingBlock = (index, false)
        core.get(index) { [weak self] _ in
          if self?.missingBlock?.index == index { self?.missingBlock?.hasArrived = true }
          self?.wake(at: 0)
        }
      }
      throw LogError.blockNotAvailable(index: index, length: length)
    }
  }

  private func holders() throws -> ReplicaHolders {
    try node.base.reading {
      ReplicaHolders(
        heartbeats.nodes(at: now), members: try node.members().filter { !$0.member.isRemoved }.map(\.key),
        indexerCount: node.base.info.indexers.count)
    }
  }

  /// Nil, too, while the members cannot be read.
  private var filelessMembers: FilelessMembers? {
    try? node.base.reading { try FilelessMembers(at: node, gate) { heartbeats.exchange.table[$0] != nil } }
  }

  package func status(at now: UInt64) -> ReplicaStatus? {
    self.now = now
    guard let replicas, !catalog.items.isEmpty || !models.plain.drives.isEmpty else { return nil }
    return ReplicaStatus(catalog, replicas, try? holders(), filelessMembers, failure: failure)
  }

  /// The value for ``LiveStatus/lastReplicas``.
  package func lastReplicas(at now: UInt64) -> [Fixed32: String]? {
    self.now = now
    guard models.isWhole else { return nil }
    return catalog.items.isEmpty ? [:] : (try? holders())?.lastReplicas(in: catalog)
  }

  /// Whether members have versions that fit here and are missing, and whether one of those members is connected.
  ///
  /// - Returns: nil until the node has planned for this length of the view.
  package func backlog(upTo length: UInt64, at now: UInt64) throws -> (exists: Bool, hasSource: Bool)? {
    self.now = now
    guard models.isWhole, plannedLength >= length else { return nil }
    guard let queue = replicas?.queue, case let holders = try holders() else { return (false, false) }
    let missing = queue.unfinished.flatMap { task -> [VersionCatalog.Item] in
      guard case .version(let id) = task.goal, !queue[task.goal].isRefused else { return [] }
      return catalog.byID[id] ?? []
    }
    let sources = Set(missing.flatMap(\.standing.holders)).filter {
      $0 != node.localKey && holders.members.contains($0)
    }
    return (!sources.isEmpty, sources.contains(where: holders.canSend))
  }

  // MARK: Calls

  /// Answers the RPC methods for holds, read-through leases, ages and last uses (docs/reference/formats/models.md §4).
  ///
  /// - Parameters:
  ///   - caller: identifies the connection. A public key would not, since many readers may share one.
  ///   - isOfStore: whether the caller works on the store of this node.
  ///   - later: receives the answer if the call becomes a long poll.
  /// - Returns: the answer, or nil if it will go to `later`.
  package func answer(
    _ method: NodeMethod, _ request: [UInt8], from caller: Fixed32, isOfStore: Bool, at now: UInt64,
    later: @escaping (Result<[UInt8], RegistryFailure>) -> Void
  ) -> Result<[UInt8], RegistryFailure>? {
    self.now = now
    if method == .uses { return isOfStore ? .success(noteUses(request)) : .failure(.unknownMethod(method.rawValue)) }
    guard keepsFiles || method == .ages || isOfStore && method == .lendBlocks else {
      return .failure(.refused("The node stores no files, because it runs without --drives", .noDrives))
    }
    var reader = Reader(request.span.bytes)
    let question: () throws -> (reply: [UInt8], isOpen: Bool)
    do throws(DecodingError) {
      if method == .lendBlocks {
        let readThrough = try request.isEmpty ? nil : ReadThroughRequest(from: &reader)
        longPolls.endReadThrough(of: caller)
        wake(at: now)
        question = { [unowned self] in
          let answer = try lend(readThrough, to: caller, isWhole: isOfStore)
          return ([answer.rawValue], answer == .notYet)
        }
      } else if method == .ages {
        let length = try reader.uint()
        var keys: [[UInt8]] = []
        for _ in 0..<(try reader.count(minimumSize: VersionID.byteCount)) { keys.append(try reader.buffer()) }
        question = { [unowned self, keys] in (try measure(keys, upTo: length), false) }
      } else {
        let id = VersionID(try reader.buffer())
        question = { [unowned self] in
          let reply = try hold(id)
          return (reply.json.utf8(), !reply.isEnough && reply.obstacle == nil)
        }
      }
    } catch { return .failure(.undecodable("\(error)")) }
    func look() -> (answer: LongPolls.Answer, isOpen: Bool) {
      do {
        let (reply, isOpen) = try question()
        return (.success(reply), isOpen)
      } catch {
        let failure = RegistryFailure(error)
        return (.failure(failure), FailureCode(failure.code) == .notYet)
      }
    }
    // A request without a timeout is answered at once.
    let ((answer, isOpen), timeout) = (look(), (try? reader.uint()) ?? 0)
    guard isOpen,
      longPolls.add(for: timeout, at: now, reader: method == .lendBlocks ? caller : nil, look: look, reply: later)
    else { return answer }
    wake(at: longPolls.nextDeadline)
    return nil
  }

  private func measure(_ keys: [[UInt8]], upTo length: UInt64) throws -> [UInt8] {
    guard ages.length >= length else {
      throw RegistryFailure.refused("The node is still reading the latest changes", .notYet)
    }
    let clocks = heartbeats.clocks(at: now)
    return Writer.bytes { writer in for key in keys { writer.uint(ages.age(of: key, clocks, at: now)) } }
  }

  private func noteUses(_ request: [UInt8]) -> [UInt8] {
    guard let new = try? LastUses(decoding: request) else { return uses.all.encoded() }
    uses.hear(new)
    wake(at: uses.nextDeadline)
    return []
  }

  private func hold(_ id: VersionID?) throws -> HoldReply {
    if let filelessMembers { throw RegistryFailure.refused("\(filelessMembers)", .tooFewReplicas) }
    guard let id, let item = catalog.byID[id]?.first(where: { !$0.key.isInTrash }),
      let queue = replicas?.queue
    else {
      throw RegistryFailure.refused("The version is not signed yet", .notYet)
    }
    let holders = try holders()
    // Anybody may call, and must not be able to fill a small disk with versions that are safe elsewhere.
    if !item.standing.isFinished || holders.isShort(item.standing), leases.hold(id, of: item.version.drive, at: now) {
      replicas?.pending.insert(id)
      queue.retrySoon { $0 == item.version.drive }
      replan()
    }
    if !holders.isShort(item.standing) { leases.release(id, at: now) }
    let cores = [item.version.drive, item.version.contents.key].compactMap { replicator.core(discoveryKey(of: $0)) }
    var reply = HoldReply(
      item.standing, holders, queue[.version(id)].state, moved: cores.movedByteCount + queue.localStepCount)
    reply.obstacle = reply.obstacle.map { replicas?.explained($0, catalog) ?? $0 }
    reply.isAlone = !catalog.unfinished.contains { $0.name == item.key.name && $0.id != id }
    return reply
  }

  private func lend(
    _ request: ReadThroughRequest?, to reader: Fixed32, isWhole: Bool
  ) throws -> ReadThroughRequest.Answer {
    if let answer = leases.answer(request, of: reader, at: now) { return answer }
    if let drive = leases.endReadThrough(of: reader) { replicas?.unswept.insert(drive) }
    guard let request else { return .ready }
    let isNamed =
      try catalog.byDrive[request.drive]?.contains { !$0.key.isInTrash } == true
      || node.base.reading { try node.records.definition().isRegistry && node.view.get(driveKey: request.drive) != nil }
    guard isNamed, logs.hasPeer(for: request.drive, besides: reader) else { return .lacking }
    guard try leases.lend(request, to: reader, in: node.store, isWhole: isWhole, at: now) else { return .notYet }
    wake(at: now)
    // A reader of this store asks for blocks of a copy when it has found them damaged.
    if isWhole, !request.blocks.isEmpty { damaged(request.drive) }
    return .notYet
  }
}
