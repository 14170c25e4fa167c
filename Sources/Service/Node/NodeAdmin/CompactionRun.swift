import Autobase
package import ByteCoding
import Conflicts
import Corestore
import Glibc
import Hypercore
import Registry
import RegistryNode

/// Takes a store through the steps of a ``Compaction``, beside its node or without it, and also on a full disk.
package struct CompactionRun {
  package enum Goal: Equatable {
    /// Keep so many changes, and erase older values wherever they are.
    case keepChanges(UInt64)
    /// Keep every state of the view from this length on. This only frees space, without disturbing the node.
    case keepStates(from: UInt64)
  }

  /// What to do if a ``CompactionHold`` lies before the goal.
  package enum WhenHeld { case refuse, stopEarly, goOn }

  /// Something that stays, or goes, although the operator may not expect that.
  package enum Caution {
    case trash(count: Int, newestName: String)
    case unsignedChanges
    /// A drop was interrupted before it had deleted all records.
    case unerased(collection: String)
    /// The compaction deletes history that the hold needs.
    case givesUp(CompactionHold)
    /// The hashes stay, although they were to go, because these members may need them to catch up.
    case hashesStay(for: [Fixed32])
  }

  package enum Failure: Error {
    case beyondView(firstState: UInt64, length: UInt64)
    /// The indexers have changed meanwhile, or another compaction has gone further.
    case overtaken
    case held([CompactionHold])
    case diskFull(neededByteCount: UInt64)
    /// The node has not fetched all blocks that must stay.
    case lacksBlocks
    /// The stored hashes do not prove a block that stays.
    case damaged(log: Fixed32, block: UInt64)
  }

  /// The bytes of the keys in one operation.
  private static let keyByteCount = 32 << 10

  private let host: any CompactionHost
  private let directory: String
  private var goal: Goal
  private var dropsHashes: Bool
  private let isDryRun: Bool
  private let isTight: Bool
  private let spaceBefore: UInt64
  private var node: RegistryNode
  /// The plan that ``respectHolds(_:)`` has allowed; nil if there is no history to delete.
  private var checkedPlan: Compaction?

  /// - Parameters:
  ///   - dropsHashes: whether to delete the hashes of the deleted history, too.
  ///   - directory: the folder of the store that the host opens.
  /// - Throws: a ``Failure``, or an error of the host or the store.
  package static func perform(
    _ goal: Goal, whenHeld: WhenHeld, dropsHashes: Bool, in directory: String, isDryRun: Bool, host: any CompactionHost
  ) throws -> CompactionReport {
    if !isDryRun { Room(store: directory).useReserve() }
    let store = try host.openStore(isReadOnly: isDryRun)
    do {
      var run = try Self(goal, dropsHashes, store, directory, host)
      try run.checkGoal()
      let holds = try run.respectHolds(whenHeld)
      var report = try run.perform()
      report.holds = holds
      return report
    } catch  where error is Compaction.Overtaken || error is Corestore.RowsMoved {
      throw Failure.overtaken
    } catch let error as Hypercore.UnprovableBlock {
      throw Failure.damaged(log: error.log, block: error.index)
    } catch StoreError.diskFull {
      // The log's checkpoint may need as much again, if an earlier release has written it or the file system keeps no space.
      throw Failure.diskFull(neededByteCount: Room.taken(by: directory + "/store.db-wal") + 2 << 20)
    } catch LogError.blockNotAvailable(let index, _) where DamagedBlock.last?.index != index {
      throw Failure.lacksBlocks
    }
  }

  private init(
    _ goal: Goal, _ dropsHashes: Bool, _ store: Corestore, _ directory: String, _ host: any CompactionHost
  ) throws {
    self.dropsHashes = dropsHashes
    (self.goal, self.directory, self.host, isDryRun) = (goal, directory, host, store.isReadOnly)
    (spaceBefore, isTight) = (Self.space(directory), !store.isReadOnly && Room.isTight(directory))
    // Opening a node applies what its peers have sent, for which a full disk has no room. A stage leaves that to others.
    node = try Self.open(store, applier: isTight ? .stage : .rule, host)
  }

  private var erases: Bool { if case .keepChanges = goal { true } else { false } }
  private var erasesReplies: Bool { goal == .keepChanges(0) }

  private mutating func perform() throws -> CompactionReport {
    if dropsHashes, case let members = try node.look(HashRemoval(node).dependentMembers), !members.isEmpty {
      host.notice(.hashesStay(for: members))
      dropsHashes = false
    }
    guard var plan = checkedPlan.take() else { return try dropOnlyHashes() }
    if isDryRun {
      return CompactionReport(cut: plan.cut, blockCount: try plan.blockCount(), hashCount: dropsHashes ? 0 : nil)
    }
    try host.confirm(plan.cut)
    var (count, hasRoom) = (0, true)
    var hashCount = 0
    // The operations below need space, so first delete what can go without them.
    if erases, isTight {
      try retrying(plan.announce)
      count = try carryOut(plan)
      hashCount = try dropHashes()
      _ = try node.store.releaseSpace(mayTakeLong: false)
      hasRoom = try applyBacklog(renewing: &plan)
    }
    var obstacle: CompactionReport.Obstacle? = node.store.tendReserve() || !hasRoom ? .lackOfRoom : nil
    // The next compaction frees the blocks of these notes. An obstacle only postpones that.
    if obstacle == nil, case let refusals = try node.look({ try plan.expiredRefusals() }), !refusals.isEmpty {
      _ = try append(DatabaseOperation.forgetRefusals, refusals)
    }
    var replies = try erases ? node.look(plan.outdatedReplies) : []
    if obstacle == nil, erasesReplies, !replies.isEmpty {
      obstacle = try append(DatabaseOperation.eraseReplies, replies)
      plan = try makePlan(node) ?? plan
      replies = try node.look(plan.outdatedReplies)
    }
    try node.look { try plan.review() }
    // The second one makes the votes on the first one final, which then are the last entries of the other indexers.
    for _ in 0..<2 where erases && obstacle == nil && (!plan.staleKeys.isEmpty || plan.keptWriteCount > 0) {
      obstacle = try append(DatabaseOperation.rewrite, plan.staleKeys)
      try node.look { try plan.review() }
    }
    try retrying(plan.announce)
    if erases { deleteQueryIndex() }
    count += try carryOut(plan)
    // A node that was still downloading its history may have stored more before it saw the cut.
    if count > 0, NodeLock.holder(directory: directory) != nil {
      usleep(500_000)
      count += try carryOut(plan)
    }
    hashCount += try dropHashes()
    let isFreed = try releaseSpace()
    if erasesReplies, !replies.isEmpty { obstacle = obstacle ?? .newerReplies }
    return CompactionReport(
      cut: plan.cut, blockCount: count, hashCount: dropsHashes ? hashCount : nil, freedByteCount: freedByteCount,
      staleCount: plan.staleCount, keptWriteCount: erases ? plan.keptWriteCount : 0, outdatedReplyCount: replies.count,
      obstacle: plan.staleCount + plan.keptWriteCount + replies.count > 0 ? obstacle : nil, filesKeepSpace: !isFreed)
  }

  /// The store has no further history to delete, but earlier compactions may have left hashes.
  private func dropOnlyHashes() throws -> CompactionReport {
    var report = CompactionReport(cut: try node.look { try node.base.view(RegistryView.name).cut })
    guard dropsHashes, report.cut.start > 0 else { return report }
    report.hashCount = 0
    guard !isDryRun else { return report }
    try host.confirm(report.cut)
    report.hashCount = try dropHashes()
    report.filesKeepSpace = try !releaseSpace()
    report.freedByteCount = freedByteCount
    return report
  }

  /// - Returns: how many hashes were deleted; on a full disk, only those after the last step that found no space.
  private func dropHashes() throws -> Int {
    guard dropsHashes else { return 0 }
    var count = 0
    while true {
      let before = Self.space(directory)
      do {
        try retrying { count += try HashRemoval(node).carryOut() }
        return count
      } catch StoreError.diskFull(let path) {
        // As in `carryOut`, give up only when nothing goes any more.
        guard Self.space(directory) < before else { throw StoreError.diskFull(path: path) }
      }
    }
  }

  /// - Returns: false if the files keep some of the space, also at a second attempt.
  private func releaseSpace() throws -> Bool {
    try node.store.releaseSpace(mayTakeLong: erases) || node.store.releaseSpace(mayTakeLong: erases)
  }

  private var freedByteCount: UInt64 { spaceBefore - min(spaceBefore, Self.space(directory)) }

  private func checkGoal() throws {
    if case .keepStates(let first) = goal {
      let length = try node.look { try node.base.view(RegistryView.name).length }
      if first > length { throw Failure.beyondView(firstState: first, length: length) }
    }
    if erases, let trash = try? node.look({ try VersionTable(node.records.bee).trash() }), let newest = trash.first {
      host.notice(.trash(count: trash.count, newestName: newest.name))
    }
    for collection in (try? node.look(node.records.unerasedCollections)) ?? [] {
      host.notice(.unerased(collection: collection.name))
    }
    if erasesReplies, (try? node.look(node.hasUnsignedChanges)) == true { host.notice(.unsignedChanges) }
  }

  /// Makes the plan, and looks for history in it that is still needed.
  ///
  /// - Returns: the holds at which the compaction stops early.
  private mutating func respectHolds(_ whenHeld: WhenHeld) throws -> [CompactionHold] {
    let search = CompactionHolds(node, directory: directory)
    let length: UInt64
    if whenHeld == .stopEarly, case .keepStates(let first) = goal {
      // A plan reads the whole tree, and a schedule tries again and again while a hold lasts.
      length = first
    } else {
      checkedPlan = try makePlan(node)
      guard let plan = checkedPlan else { return [] }
      // Freeing stale blocks gives up all earlier states.
      length =
        try plan.staleCount > 0 ? node.look { try node.base.view(RegistryView.name).signedLength } : plan.cut.state
    }
    var holds: [CompactionHold] = []
    for found in try search.all(before: length, waits: whenHeld != .goOn) {
      let isEndless = if case .openConflicts = found.hold.cause { try !search.canEndConflicts } else { false }
      if whenHeld == .goOn || isEndless { host.notice(.givesUp(found)) } else { holds.append(found) }
    }
    if whenHeld == .refuse, !holds.isEmpty { throw Failure.held(holds) }
    guard whenHeld == .stopEarly else { return [] }
    goal = .keepStates(from: holds.reduce(length) { min($0, $1.hold.viewLength) })
    checkedPlan = try makePlan(node)
    return holds
  }

  private func makePlan(_ node: RegistryNode) throws -> Compaction? {
    try node.look {
      switch goal {
      case .keepChanges(let count): try Compaction(node, keeping: count)
      case .keepStates(let first): try Compaction(node, keeping: 0, statesFrom: first)
      }
    }
  }

  /// Opens the node again, now with what its peers have sent. A plan follows only the node that it was made for, so both
  /// are replaced, or neither.
  ///
  /// - Returns: false if the disk has no room for that.
  private mutating func applyBacklog(renewing plan: inout Compaction) throws -> Bool {
    do {
      let current = try Self.open(host.openStore(isReadOnly: false), applier: .rule, host)
      if let newer = try makePlan(current) { (node, plan) = (current, newer) }
      return true
    } catch StoreError.diskFull {
      plan = try makePlan(node) ?? plan
      return false
    }
  }

  /// The files of the index hold overwritten values, too. The node makes them again.
  private func deleteQueryIndex() {
    // Root must not delete other files where the store's owner has put a link.
    for name in Folder.names(in: directory + "/index") ?? []
    where name.split(separator: "-").compactMap({ UInt64($0) }).count == 2 {
      unlink("\(directory)/index/\(name)")
    }
  }

  /// - Returns: how many blocks were deleted.
  private func carryOut(_ plan: Compaction) throws -> Int {
    guard isTight else { return try plan.carryOut() }
    let count = try plan.blockCount()
    var rest = count
    // A long history has many steps that can find the disk full, so give up only when no block goes any more.
    while true {
      do {
        try retrying { _ = try plan.carryOut() }
        return count
      } catch StoreError.diskFull(let path) {
        guard try exchange(&rest, with: plan.blockCount()) > rest else { throw StoreError.diskFull(path: path) }
      }
    }
  }

  /// On a full disk, a step relies on the space of the write-ahead log. A running node that reads or writes at that
  /// moment keeps the log from restarting, so a lack of space can pass.
  private func retrying(_ body: () throws -> Void) throws {
    for _ in 0..<5 {
      do { return try body() } catch StoreError.diskFull { usleep(200_000) }
    }
    try body()
  }

  /// Appends operations with all the keys, and waits for their signatures.
  ///
  /// - Returns: why they are not signed; nil when they are.
  private func append(
    _ operation: ([[UInt8]]) -> DatabaseOperation, _ keys: [[UInt8]]
  ) throws -> CompactionReport.Obstacle? {
    let gate = FeatureGate(node)
    if let doubt = try node.look({ try gate.doubt(about: operation([])) }) { return .membersInDoubt(doubt) }
    // Beside a running node, nobody has asked for these operations urgently: they are of no use before they are signed.
    let origin: LogState.Origin = NodeLock.holder(directory: directory) == nil ? .caller : .housekeeping
    guard node.base.isWritable, node.decision(for: origin) == .append else {
      return node.logState == .unconfirmed ? .notSigned : .notAWriter
    }
    var rest = keys[...]
    repeat {
      var size = 0
      let part = rest.prefix { exchange(&size, with: size + $0.count) < Self.keyByteCount }
      rest = rest.dropFirst(part.count)
      if node.store.tendReserve() { return .lackOfRoom }
      do { try WriteBatch.commit([operation(Array(part))], at: node, gate: gate, as: origin) } catch StoreError.diskFull
      {
        return .lackOfRoom
      }
    } while !rest.isEmpty
    let wait = try host.beginWaiting()
    // Only a node that cannot write follows the order of another process.
    let (progress, reader) = (CallState(), try RegistryNode(host.openStore(isReadOnly: true)))
    func isSigned() throws -> Bool {
      try reader.base.reload()
      try reader.base.refresh()
      return try progress.isSigned(by: reader)
    }
    while try !reader.store.read(isSigned) {
      guard NodeLock.holder(directory: directory) != nil, wait() else { return .notSigned }
    }
    return nil
  }

  private static func open(_ store: Corestore, applier: Applier, _ host: any CompactionHost) throws -> RegistryNode {
    func open() throws -> RegistryNode { try host.openNode(in: store, applier: applier) }
    return try store.isReadOnly ? store.read(open) : store.write(open)
  }

  /// What the database takes on the disk, where it may have holes.
  private static func space(_ directory: String) -> UInt64 {
    Room.taken(by: directory + "/store.db") + Room.taken(by: directory + "/store.db-wal")
  }
}

extension RegistryNode {
  /// Runs `body` on the newest state, which another process may have written.
  func look<R>(_ body: () throws -> R) throws -> R {
    try store.read {
      try base.refresh()
      return try body()
    }
  }
}
