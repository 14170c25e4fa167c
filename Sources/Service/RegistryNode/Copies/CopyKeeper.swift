import Autobase
package import ByteCoding
import Corestore
import Hyperbee
import Hypercore
import HypercoreCrypto
import Hyperdrive
import JSON
import Registry
import Replication

/// Keeps the files of models on a node: it fetches them, tells the other members which versions it has, checks them now
/// and then, and deletes what the registry no longer needs (docs/adr/0033).
///
/// It goes by the signed view alone, so no other order of log entries can take back what it acts on. A copy that the
/// view lists is never deleted: the node first says that it gives the copy up, and the common order refuses that if too
/// few would be left. All work is done in short turns on the thread of the node.
package final class CopyKeeper {
  package struct Settings: Sendable {
    /// How many bytes of files the node keeps; nil for all.
    package var limit: UInt64?
    /// The time between two turns while there is work, in milliseconds.
    package var paceMilliseconds: UInt64 = 20
    /// The least time between two rounds of checks, in milliseconds.
    package var restMilliseconds: UInt64 = 60_000
  }

  /// Called with a line for the operator, and a word for programs.
  package var onNotice: (_ text: String, _ event: String) -> Void = { _, _ in }
  /// Called when ``nextDeadline`` has come nearer.
  package var onWake: () -> Void = {}

  /// After any commit, the keeper looks at the view at most this often.
  private static let lookMilliseconds: UInt64 = 20
  private static let holdMilliseconds: UInt64 = 10_000
  private static let loanCount = 8
  /// About 2 ms; see ``CopyJob/step(_:)``.
  private static let workPerTurn = 128

  let logs: DriveLogs
  private let sharing: Sharing
  private let replicator: StoreReplicator
  private let cards: CardKeeper
  private var parts: (kept: KeptDrives, queue: CopyQueue)?
  private var signed: (key: Fixed32, bee: Hyperbee)?
  private var catalogue: Catalogue
  private var plain = PlainDrives()
  private var plan = CopyPlan()
  /// The drives without versions whose newest state the node keeps, and the fork and length of their lists.
  private var followed: [Fixed32: Hypercore] = [:]
  /// The versions that a publisher waits for, and until when.
  private var holds: [VersionID: (drive: Fixed32, endTime: UInt64)] = [:]
  /// By the key of the reader.
  private var loans: [Fixed32: Loan] = [:]
  private var unswept: Set<Fixed32> = []
  private var scrubber: Scrubber
  private var planTime: UInt64?
  private var earliestPlan: UInt64 = 0
  private var failure: String?
  private var now: UInt64 = 0
  private var lastTurn: UInt64 = 0
  private var dueTime: UInt64?

  private var node: RegistryNode { sharing.node }
  private var keepsFiles: Bool { sharing.settings.sharesDrives }
  private var settings: Settings { sharing.settings.copies }

  init(_ sharing: Sharing, _ replicator: StoreReplicator, _ cards: CardKeeper) {
    (self.sharing, self.replicator, self.cards) = (sharing, replicator, cards)
    logs = DriveLogs(replicator)
    catalogue = Catalogue(keepsSizes: sharing.settings.copies.limit != nil)
    scrubber = Scrubber(restMilliseconds: sharing.settings.copies.restMilliseconds)
    logs.onChange = { [weak self] in self?.changed($0) }
    // An owner who truncates a drive must not take the blocks of its versions from the nodes.
    logs.forkLimit = { [unowned self] log, drive in
      catalogue.byDrive[drive]?.compactMap { catalogue.items[$0]?.version }
        .map { log == drive ? $0.list.fork : $0.contents.fork }.min() ?? .max
    }
  }

  // MARK: What happens

  var nextDeadline: UInt64? { dueTime }

  private func wake(at time: UInt64?) {
    guard let time, time < dueTime ?? .max else { return }
    dueTime = max(time, lastTurn + settings.paceMilliseconds)
    onWake()
  }

  /// The store or the view may have changed.
  func look(at now: UInt64) {
    self.now = now
    if keepsFiles { plain.noteChange(at: now) }
    wake(at: max(now, lastTurn + Self.lookMilliseconds))
  }

  /// A member has come or gone.
  func membersChanged() {
    guard !catalogue.items.isEmpty || !followed.isEmpty else { return }
    parts?.queue.retrySoon()
    replan()
  }

  private func replan() {
    planTime = earliestPlan
    wake(at: earliestPlan)
  }

  /// A peer has opened a log, or tried to.
  func heard(of log: Fixed32, on stream: ReplicationStream, isStored: Bool) {
    guard logs.heard(of: log, on: stream), keepsFiles else { return }
    if catalogue.pins(discoveryKey: log) { return membersChanged() }
    if isStored { plain.noteChange(at: now) } else { plain.offered(log, at: now) }
    wake(at: plain.nextDeadline)
  }

  func closed(_ stream: ReplicationStream) {
    guard logs.closed(stream), keepsFiles else { return }
    plain.noteChange(at: now)
    wake(at: plain.nextDeadline)
  }

  func shares(_ log: Fixed32) -> Bool { keepsFiles && catalogue.pins(discoveryKey: log) }

  private func changed(_ drive: Fixed32) {
    if let list = followed[drive], let holding = parts?.queue[.head(drive)], holding.length != list.length {
      parts?.queue.doubt(.head(drive))
      replan()
    }
    wake(at: 0)
  }

  /// Looks again at all that the node has of a log's drive.
  package func damaged(_ log: Fixed32) {
    for (goal, drive) in goals where drive == log || parts?.queue[goal].contents == log { parts?.queue.doubt(goal) }
    replan()
  }

  private var goals: [(goal: CopyQueue.Goal, drive: Fixed32)] {
    plan.order.compactMap { key in catalogue.items[key].map { (.version(key.id), $0.version.drive) } }
      + followed.keys.sorted(by: <).map { (.head($0), $0) }
  }

  /// The drives of which the node has a whole version.
  var drivesOfVersions: Set<Fixed32> {
    Set(goals.filter { $0.goal != .head($0.drive) && parts?.queue[$0.goal].state == .complete }.map(\.drive))
  }

  // MARK: A turn

  /// - Returns: whether the node has appended to its log.
  func expire(at now: UInt64) -> Bool {
    guard let time = dueTime, time <= now else { return false }
    (self.now, lastTurn, dueTime) = (now, now, nil)
    guard !node.store.isWrittenByOthers else {
      wake(at: now)
      return false
    }
    let length = node.base.local?.length
    do {
      try turn()
      failure = nil
    } catch let error as StoreError where error.category == .temporary {
      wake(at: now)
    } catch {
      // Blocks of the view come by themselves after a fast-forward.
      if !(error is LogError) { failure = "\(error)" }
      wake(at: now + 1_000)
    }
    return node.base.local?.length != length
  }

  private func turn() throws {
    var work = Self.workPerTurn
    let isCurrent = try readView(&work)
    guard let (kept, queue) = try prepare() else { return }
    defer { logs.commit() }
    if holds.contains(where: { $0.value.endTime <= now }) { replan() }
    holds = holds.filter { $0.value.endTime > now }
    for (reader, loan) in loans where loan.endTime <= now { endLoan(of: reader) }
    var isPlanned = false
    if catalogue.cursor.isSettled, planTime ?? .max <= now {
      try makePlan(queue)
      isPlanned = true
    }
    for loan in loans.sorted(by: { $0.key < $1.key }).map(\.value) {
      try loan.step(logs, at: now)
      if keepsFiles, try loan.drive.log.has(0) {
        try kept.claim(loan.drive, isPinned: catalogue.byDrive[loan.drive.key] != nil)
      }
    }
    for key in holds.values.map(\.drive).sorted(by: <) { try serve(key) }
    queue.step(at: now, work: &work)
    let times =
      [queue.nextDeadline, plain.nextDeadline, planTime] + holds.values.map(\.endTime) + loans.values.map(\.endTime)
    for time in times { wake(at: time) }
    if queue.isBusy || !isCurrent { wake(at: now) }
    if isPlanned { do { try report(queue) } catch { planTime = now + 1_000; throw error } }
    if isCurrent, planTime == nil { try sweep(kept, queue) }
    try scrub(queue)
  }

  /// Nil as long as the node has nothing to do with drives, as most have not.
  private func prepare() throws -> (KeptDrives, CopyQueue)? {
    if let parts { return parts }
    guard keepsFiles && signed != nil || !catalogue.items.isEmpty || !loans.isEmpty else { return nil }
    let kept = try KeptDrives(node)
    let queue = CopyQueue(node.store, kept, logs)
    queue.onChange = { [unowned self] in noted($0, $1) }
    queue.admits = { [unowned self, unowned queue] drive, byteCount in
      let others = followed.keys.filter { $0 != drive }.map { queue[.head($0)] }.filter { $0.state == .complete }
      return others.reduce(plan.byteCount + byteCount) { $0 + $1.byteCount } <= settings.limit ?? .max
    }
    unswept = Set(try kept.all())
    parts = (kept, queue)
    return parts
  }

  /// - Returns: whether the keeper knows all that is signed.
  private func readView(_ work: inout Int) throws -> Bool {
    let view = try node.base.reading { try node.base.view(RegistryView.name) }
    guard view.signedLength > 0, try node.store.has(key: view.key) else { return true }
    if signed?.key != view.key {
      // Indexers that were replaced by force take back what only they had signed.
      signed = (view.key, Hyperbee(try node.store.get(key: view.key), options: Hyperbee.Options(cachedNodes: 256)))
      unswept.formUnion(catalogue.byDrive.keys)
      catalogue = Catalogue(keepsSizes: settings.limit != nil)
      planTime = 0
    }
    guard let bee = signed?.bee else { return true }
    do {
      return try bee.log.reading { try read(bee, to: min(view.signedLength, bee.log.length), &work) }
    } catch LogError.blockNotAvailable(let index, let length) {
      replicator.core(discoveryKey(of: view.key))?.get(index) { [weak self] _ in self?.wake(at: 0) }
      throw LogError.blockNotAvailable(index: index, length: length)
    }
  }

  private func read(_ bee: Hyperbee, to length: UInt64, _ work: inout Int) throws -> Bool {
    defer {
      for drive in catalogue.changed { parts?.queue.retrySoon(drive) }
      if !catalogue.changed.isEmpty { replan() }
      unswept.formUnion(exchange(&catalogue.changed, with: []))
    }
    guard try catalogue.advance(in: bee, to: length, work: &work) else { return false }
    guard keepsFiles, try node.base.reading({ try node.records.definition().isRegistry }) else { return true }
    let before = plain.drives
    defer { if plain.drives != before { replan() } }
    let isOpen = { [self] (log: Fixed32) in
      try logs.isNamed(log) && !catalogue.pins(discoveryKey: log)
        && (node.store.log(discoveryKey: log)?.length ?? 0) == 0
    }
    try plain.survey(sharing, signed: RegistryDrives(bee: bee.at(length)), at: now, isOpen: isOpen)
    if try !plain.search(bee, to: length, at: now, work: &work, isOpen: isOpen) {
      wake(at: now + Self.lookMilliseconds)
    }
    return true
  }

  // MARK: What to keep

  private func holders() throws -> Holders {
    try node.base.reading {
      Holders(
        cards.nodes(at: now), members: try node.members().filter { !$0.member.isRemoved }.map(\.key),
        indexerCount: node.base.info.indexers.count)
    }
  }

  private func makePlan(_ queue: CopyQueue) throws {
    let old = goals
    plan = CopyPlan()
    if keepsFiles, !catalogue.items.isEmpty {
      plan = CopyPlan(catalogue.items.values, own: node.localKey, try holders(), limit: settings.limit)
    }
    // The drive of `publish` changes only to make the next version.
    let heads = plain.drives.filter { drive in
      !catalogue.versions(of: drive).contains { $0.version.source.isExactly(ModelVersion.published) }
    }
    for drive in followed.keys.sorted(by: <) where !heads.contains(drive) {
      followed[drive] = nil
      logs.unfollow(drive)
    }
    for drive in heads.sorted(by: <) where followed[drive] == nil {
      followed[drive] = try node.store.get(key: drive)
      followed[drive].map(logs.follow)
    }
    let held = holds.isEmpty ? [] : catalogue.items.keys.filter { holds[$0.id] != nil }.sorted()
    let others = followed.filter { $0.value.keyPair == nil }.keys.sorted(by: <).map {
      CopyQueue.Task(goal: .head($0), drive: $0, text: "the drive \(KeyIdentifier.encode($0))")
    }
    queue.want((held + plan.order).compactMap(task) + others)
    let new = Set(goals.map(\.goal))
    unswept.formUnion(
      old.filter { !new.contains($0.goal) }.map(\.drive) + held.compactMap { catalogue.items[$0]?.version.drive })
    (planTime, earliestPlan) = (nil, now + UInt64(catalogue.items.count + followed.count) / 20)
  }

  private func task(_ key: Catalogue.Key) -> CopyQueue.Task? {
    guard let drive = catalogue.items[key]?.version.drive, let bee = signed?.bee.at(catalogue.cursor.length) else {
      return nil
    }
    return CopyQueue.Task(goal: .version(key.id), drive: drive, text: key.text, isUrgent: holds[key.id] != nil) {
      guard let version = try ModelNotes(bee).version(key.name.text, key.id) else {
        throw CopyJob.Obstacle(description: "the view does not have it")
      }
      return version
    }
  }

  private func noted(_ task: CopyQueue.Task, _ holding: CopyQueue.Holding) {
    unswept.insert(task.drive)
    if case .failed(let cause) = holding.state { onNotice("I cannot keep \(task.text): \(cause)", "copy-failed") }
    if holding.state == .complete {
      scrubber.wake(at: now)
      changed(task.drive)
    }
    replan()
  }

  /// Tells the others where the view is wrong about the copies of this node.
  private func report(_ queue: CopyQueue) throws {
    guard let own = node.localKey, node.base.isWritable, !catalogue.items.isEmpty else { return }
    let holders = try holders()
    var copies: [ModelOperation.Copy] = []
    for (key, item) in catalogue.items.sorted(by: { $0.key < $1.key }) {
      let (state, isWanted) = (queue[.version(key.id)].state, plan.ids.contains(key.id))
      let isHeld = isWanted && state == .complete
      guard state != .unchecked || !isWanted, isHeld != item.standing.holders.contains(own),
        // What is said already may only wait for its signatures.
        let standing = try node.base.reading({ try ModelNotes(node.records.bee).standing(key.name.text, key.id) }),
        isHeld != standing.holders.contains(own)
      else { continue }
      // The rule counts every holder, also one that is down or no member any more.
      let least = keepsFiles && !isWanted ? holders.needed + standing.holders.count - holders.count(standing) : 0
      guard standing.holders.count > least || least == 0 else { continue }
      copies.append(ModelOperation.Copy(key.name.text, key.id, isHeld: isHeld, least: UInt64(least)))
      if copies.count == 256 { break }
    }
    guard !copies.isEmpty else { return }
    try node.store.write {
      try node.base.advance()
      try node.base.append(ModelOperation.noteCopies(copies).encoded())
    }
  }

  // MARK: Deleting and checking

  /// Deletes the contents that nobody needs of one drive.
  private func sweep(_ kept: KeptDrives, _ queue: CopyQueue) throws {
    guard keepsFiles, plain.isSurveyed else { return }
    let due = unswept.filter { !queue.isWorking(on: $0) }
    guard let key = due.min() else { return }
    if try sweep(key, kept, queue) { unswept.remove(key) } else { return wake(at: now + 1_000) }
    if due.count > 1 { wake(at: now) }
  }

  /// - Returns: false to try again later.
  private func sweep(_ key: Fixed32, _ kept: KeptDrives, _ queue: CopyQueue) throws -> Bool {
    guard try kept.isKept(key) else { return true }
    let versions = catalogue.versions(of: key).filter { item in
      plan.ids.contains(item.key.id) || holds[item.key.id] != nil
        || item.standing.holders.contains { $0 == node.localKey }
    }
    var needed = versions.flatMap { queue[.version($0.key.id)].blocks ?? [0..<$0.version.contents.length] }
    needed += loans.values.filter { $0.request.drive == key }.flatMap(\.request.blocks)
    if followed[key] != nil {
      // An earlier state is better than half of the newest.
      let head = queue[.head(key)]
      if head.state == .complete {
        needed += head.blocks ?? []
      } else if queue.admits(key, head.byteCount) {
        return true
      }
    }
    let log = try Drive(key: key, in: node.store).contents()
    let folder = try? node.store.fileFolder()
    let lock = try folder.flatMap { try LogLock(log.key, in: $0.store) { false } }
    guard lock != nil || folder == nil else { return false }
    defer { withExtendedLifetime(lock) {} }
    let unneeded = try needed.gaps(upTo: log.length).filter {
      try !log.storedBlockIndexes(in: $0, limit: 1).isEmpty || !node.store.places(of: $0, in: log).isEmpty
    }
    if !unneeded.isEmpty {
      guard try !hasUnsignedVersion(of: key) else { return false }
      try node.store.free(unneeded, of: log)
      try replicator.logsChanged()
    }
    guard needed.isEmpty else { return true }
    if folder != nil { try node.store.removeUnusedFiles { $0.hasPrefix(FileFolder.partPrefix(log)) } }
    if versions.isEmpty, followed[key] == nil, !loans.values.contains(where: { $0.request.drive == key }) {
      try kept.forget(key)
    }
    return true
  }

  /// Whether the view has a version of a drive that the keeper does not know yet.
  private func hasUnsignedVersion(of drive: Fixed32) throws -> Bool {
    try node.base.reading {
      let bee = node.records.bee
      guard bee.log.length >= catalogue.cursor.length else { return true }
      var changes = try bee.diff(catalogue.cursor.length, range: ModelNotes.range)
      while let change = try changes.next() { if change.left?.value?.starts(with: drive.bytes) == true { return true } }
      return false
    }
  }

  private func scrub(_ queue: CopyQueue) throws {
    defer { wake(at: scrubber.time) }
    guard scrubber.time ?? .max <= now else { return }
    let found = try scrubber.step(at: now, in: node.store) { [self] in
      let complete = goals.map { (drive: $0.drive, holding: queue[$0.goal]) }.filter { $0.holding.state == .complete }
      return Dictionary(grouping: complete, by: \.drive).sorted { $0.key < $1.key }.flatMap { drive, states in
        let (all, length) = (states.flatMap { $0.holding.blocks ?? [] }, states.map(\.holding.length).max() ?? 0)
        let end = all.map(\.upperBound).max() ?? 0
        return [Scrubber.Target(drive: drive, log: drive, blocks: 0..<length)]
          + all.gaps(upTo: end).gaps(upTo: end).map {
            Scrubber.Target(drive: drive, log: states[0].holding.contents ?? drive, blocks: $0)
          }
      }
    }
    // A round can outlast a version.
    guard let found,
      goals.contains(where: { goal, drive in
        drive == found.drive && queue[goal].state == .complete
          && (found.log == drive || queue[goal].blocks?.contains { $0.overlaps(found.blocks) } == true)
      })
    else { return }
    onNotice(
      "My copy of the drive \(KeyIdentifier.encode(found.drive)) is damaged, so I fetch it again", "copy-damaged")
    try replicator.logsChanged()
    damaged(found.drive)
  }

  // MARK: Calls

  package static func answers(_ method: String) -> Bool { method == HoldReply.method || method == LoanRequest.method }

  /// Answers `hold-version` and `lend-blocks`.
  ///
  /// - Parameter isOfStore: whether the caller works on the store of this node.
  package func answer(
    _ method: String, _ request: [UInt8], from caller: Fixed32, isOfStore: Bool, at now: UInt64
  ) -> Result<[UInt8], RegistryFailure> {
    self.now = now
    do {
      guard keepsFiles || isOfStore && method == LoanRequest.method else {
        throw RegistryFailure.refused("The node keeps no files: it runs without --drives", code: "NO_DRIVES")
      }
      guard method == LoanRequest.method else { return .success(try hold(request).json.utf8()) }
      return .success([try lend(request, to: caller, isWhole: isOfStore).rawValue])
    } catch let error as DecodingError {
      return .failure(.undecodable("\(error)"))
    } catch {
      return .failure(RegistryFailure(error))
    }
  }

  private func hold(_ request: [UInt8]) throws -> HoldReply {
    var reader = Reader(request.span.bytes)
    let id = VersionID(try reader.buffer())
    guard let id, let item = catalogue.items.values.first(where: { $0.key.id == id }) else {
      throw RegistryFailure.refused("The version is not signed yet", code: HoldReply.notYet)
    }
    let holders = try holders()
    // Anybody may call, and must not be able to fill a small disk with versions that are safe elsewhere.
    if !item.standing.isFinished || holders.count(item.standing) < holders.needed {
      if holds.updateValue((item.version.drive, now + Self.holdMilliseconds), forKey: id) == nil {
        parts?.queue.doubt(.version(id))
        replan()
      }
    }
    let names = Dictionary(cards.nodes(at: now).map { ($0.key, $0.name) }) { first, _ in first }
    let members = try node.base.reading { try node.members().filter { !$0.member.isRemoved }.map(\.key) }
    func text(having: Bool) -> [String] {
      members.filter { (item.standing.holders.contains($0) && holders.present.contains($0)) == having }.map {
        (names[$0].flatMap(\.self) ?? KeyIdentifier.encode($0)) + (holders.present.contains($0) ? "" : " (silent)")
      }.sorted()
    }
    var obstacle = failure
    if case .failed(let cause)? = parts?.queue[.version(id)].state { obstacle = cause }
    let cores = [item.version.drive, item.version.contents.key].compactMap { replicator.core(discoveryKey(of: $0)) }
    return HoldReply(
      moved: cores.movedByteCount + (parts?.queue.turnCount ?? 0), needed: holders.needed, holders: text(having: true),
      lacking: text(having: false), obstacle: obstacle)
  }

  /// Offers both logs of a drive, as far as they are known.
  private func serve(_ key: Fixed32) throws {
    let drive = try Drive(key: key, in: node.store)
    logs.want(drive.log, of: key, blocks: nil)
    if try drive.log.has(0) { logs.want(try drive.contents(), of: key, blocks: nil) }
  }

  private func lend(_ bytes: [UInt8], to reader: Fixed32, isWhole: Bool) throws -> LoanRequest.Answer {
    let request = try bytes.isEmpty ? nil : LoanRequest(decoding: bytes)
    defer { wake(at: now) }
    if let loan = loans[reader], loan.request == request {
      loan.renew(at: now)
      return loan.answer
    }
    endLoan(of: reader)
    guard let request else { return .ready }
    let isNamed =
      try catalogue.byDrive[request.drive] != nil
      || node.base.reading {
        try node.records.definition().isRegistry && node.view.get(driveKey: request.drive) != nil
      }
    guard isNamed, logs.hasPeer(for: request.drive) else { return .lacking }
    guard loans.count < Self.loanCount, !node.store.isWrittenByOthers else { return .notYet }
    loans[reader] = try Loan(request, in: node.store, isWhole: isWhole, at: now)
    return .notYet
  }

  private func endLoan(of reader: Fixed32) {
    if let loan = loans.removeValue(forKey: reader) { unswept.insert(loan.request.drive) }
  }

  // MARK: Status

  func status(at now: UInt64) -> CopyStatus? {
    self.now = now
    guard let queue = parts?.queue, !catalogue.items.isEmpty || !followed.isEmpty else { return nil }
    var status = CopyStatus()
    status.versionCount = catalogue.items.count
    status.keptCount = plan.order.count { queue[.version($0.id)].state == .complete }
    if let holders = try? holders() {
      let short = catalogue.items.values.filter {
        $0.standing.isFinished && holders.count($0.standing) < holders.needed
      }
      status.shortCount = short.count
      if let worst = short.min(by: { (holders.count($0.standing), $0.key) < (holders.count($1.standing), $1.key) }) {
        let others = short.count > 1 ? ", and \(short.count - 1) more versions have too few" : ""
        status.waits.append(
          NodeWait(
            .copies,
            "more copies: \(worst.key.text) has \(holders.count(worst.standing)) of \(holders.needed)\(others); "
              + "members keep one if they run with --drives and have room"))
      }
    }
    // A drive that no peer has is no reason to wait.
    let open = queue.unfinished.compactMap { task -> String? in
      if case .failed(let cause) = queue[task.goal].state { return "\(task.text), but \(cause)" }
      return task.goal != .head(task.drive) && queue[task.goal].state == .lacking ? task.text : nil
    }
    if let first = open.first {
      status.waits.append(
        NodeWait(.files, "the files of " + first + (open.count > 1 ? ", and \(open.count - 1) more" : "")))
    }
    if let failure { status.waits.append(NodeWait(.files, "a turn to keep files: \(failure)")) }
    return status
  }
}
