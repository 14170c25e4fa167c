import Autobase
import CompactEncoding
import Corestore
import Hypercore
import HypercoreCrypto
import RecordStream
import Registry
import StoreToolKit
import ToolKit

/// Applies ordered nodes to the log of a view, so that the log always matches the order that was read.
///
/// Applies the rule as a base does: one atomic batch at a time, and each operation as a transaction of the database.
/// Incoming nodes are first compared with those already applied. Equal nodes change nothing; where the order differs,
/// the log is truncated to the last common position. A state is stored at every commit, and around every batch whose
/// position is not final, until a live order says that it is. If another program has removed blocks of the log, it is rebuilt from the first node.
final class ViewBuilder {
  /// The limits of a commit: the number of nodes, and the bytes of their blocks.
  private static let nodesPerCommit = 1000
  private static let bytesPerCommit = 4 << 20

  private let store: Corestore
  private let log: Hypercore
  private let logName: String
  private var view: RegistryView
  private let programs: any OperationPrograms
  private(set) var rule = RegistryApply()
  /// The state from which the next commit continues.
  private(set) var state = AppliedState()
  /// Later states of the log, while incoming nodes are compared with them.
  private var ahead: ArraySlice<AppliedState>
  /// Nodes that were read but not committed.
  private var waiting: [StreamNode] = []
  private var waitingBytes = 0
  private(set) var applied: UInt64 = 0
  /// The position after the last node that was read; nil before the first one.
  private var position: UInt64?
  /// Whether blocks of the log were removed, so that it must be rebuilt.
  private var isBroken = false
  /// Whether the log goes on after ``state``. The commit that replaces that end removes it, so that readers never miss
  /// records that only have another place.
  private var hasOldEnd = false
  /// The ``AppliedMark`` as this program has last seen it.
  private var mark: [UInt8]?
  /// Names of nodes for the next commit.
  private var names: [Fixed32: String] = [:]
  /// The position of the last state that ``settle(indexedLength:)`` has kept.
  private var lastKept: UInt64 = 0
  /// A signed state that the next commit stores.
  private var newStart: AppliedStart?
  /// The state with which the order began. Its first nodes may be part of that.
  private(set) var signed: SignedStart.State?
  /// The state before this order, or this update of a live one, while the log has only grown since.
  private var earlier: AppliedState?
  /// Whether the input will say when the order is complete. The log of a single writer is followed without that.
  private var hasEnd = true
  private var isLive = false

  /// - Parameter name: the name or key that the user gave.
  /// - Throws: ``ToolError`` when this tool did not make the log.
  init(_ log: Hypercore, as name: String, in store: Corestore, programs: any OperationPrograms) throws {
    self.store = store
    self.log = log
    self.programs = programs
    logName = name
    view = RegistryView(log)
    (ahead, isBroken, mark) = try store.read {
      let states = try AppliedState.all(of: log)
      let made = states.last?.viewLength ?? 0
      let stored = try log.local(AppliedMark.key)
      let mark = try stored.map { try AppliedMark(decoding: $0) }
      let isForeign = try mark.map { try $0.digest == states.last?.digest && $0.treeHash != log.treeHash() } ?? false
      guard log.length <= made, log.length < made || !isForeign else { throw Self.foreign(name, log.length, made) }
      let isBroken = try log.length < made || !log.has(0..<made) && !Self.hasAllAfterCut(log)
      return (isBroken ? [] : states[...], isBroken, stored)
    }
    (hasOldEnd, earlier) = (isBroken, ahead.last ?? state)
    guard isBroken else { return }
    Messages.warning(
      "rebuilding the view from the start, because another tool has deleted blocks from the view's log \(name)")
  }

  private static func hasAllAfterCut(_ log: Hypercore) -> Bool {
    log.wholeLength == log.length && (try? log.walkTree()) != nil
  }

  private static func foreign(_ name: String, _ length: UInt64, _ made: UInt64) -> ToolError {
    guard made > 0 else {
      return ToolError(
        .refused, "the log \(name) already has data that `hdb-view apply` did not write",
        hint: "choose another log with --log")
    }
    return ToolError(
      .refused, "another tool has appended to the log \(name), which only `hdb-view apply` may write",
      hints: [
        "\(here: "hc-log truncate \(name) 0") empties the log, and the next run then rebuilds it",
        "or choose another log with --log",
      ])
  }

  var hasBegun: Bool { position != nil }

  /// Takes the names of nodes, by the keys of their logs.
  func name(_ nodes: [Fixed32: String]) { names.merge(nodes) { $1 } }

  /// Begins the order anew after a signed state.
  func begin(at signed: SignedStart) throws {
    try finish()
    let (start, stored) = (try AppliedStart(signed), try isBroken ? [] : AppliedState.all(of: log))
    (state, position, lastKept, ahead) = (start.state, 0, 0, stored.dropFirst())
    self.signed = signed.applied
    guard stored.first != state else { return }
    if stored.last?.membership.known.isDisjoint(with: state.membership.known) == true { warnOfOtherBase() }
    (ahead, hasOldEnd, newStart) = ([], true, start)
  }

  func add(_ node: StreamNode) throws {
    if node.index == nil { (hasEnd, earlier) = (false, nil) }
    if position == nil { try start(at: node.index ?? 0) }
    if node.index == 0, state.membership.known.isEmpty,
      node.seq > 1 || node.heads.contains(where: { $0.key != node.core })
    {
      throw ToolError(
        .integrity,
        "the input is incomplete: it begins with neither the first log entries "
          + "of the base nor a signed state that replaces them",
        hint: "produce the input with this version of `ab-linearize order`, and "
          + "use a store that holds a complete signed state")
    }
    let place = position ?? 0
    if let index = node.index, index != place {
      throw ToolError(
        .usage, "the input is out of order: expected the log entry at place \(place), but found place \(index)",
        hint: "pipe in the unchanged output of `ab-linearize order`")
    }
    position = place + 1
    waiting.append(node)
    waitingBytes += node.block.count
    if let next = ahead.first {
      if place + 1 == next.nodes { try compare(with: next) }
    } else if waiting.count >= Self.nodesPerCommit || waitingBytes >= Self.bytesPerCommit {
      try pause()
    }
  }

  /// Handles a truncation of the order to `length` nodes.
  func truncate(to length: UInt64) throws {
    try finish()
    guard length < state.nodes else { return }
    guard
      let target = try AppliedState.all(of: log, in: length..<length + 1).first ?? (length == 0 ? AppliedState() : nil)
    else {
      throw ToolError(
        .integrity,
        "cannot update the view: the input changes the order of log entries that were "
          + "already applied as final, beginning at place \(length)",
        hint: "to build a new view, pipe in the whole output of `ab-linearize order`, and name a new log with --log")
    }
    (state, hasOldEnd, position, hasEnd) = (target, true, length, isLive)
    lastKept = min(lastKept, length)
  }

  /// Ends an update of a live order, and drops the states that no change of the order can return to. A few stay, for
  /// the comparison in the next run.
  func settle(indexedLength: UInt64) throws {
    try finish()
    isLive = true
    var dropped: [AppliedState] = []
    let end = min(indexedLength, state.nodes)
    for old in try AppliedState.all(of: log, in: min(lastKept + 1, end)..<end) {
      if old.nodes - lastKept < Self.nodesPerCommit { dropped.append(old) } else { lastKept = old.nodes }
    }
    guard !dropped.isEmpty else { return }
    try store.write(durability: .relaxed) { for old in dropped { try log.setLocal(old.key, nil) } }
  }

  /// Applies the remaining nodes at the end of the order, and removes what the log contains beyond them.
  func finish() throws {
    guard position != nil else { return }
    if !ahead.isEmpty { try leave() }
    try commit()
    earlier = state
    if let node = waiting.first {
      throw ToolError(
        .integrity,
        "the input is incomplete: it ends within a group of log entries that must be applied "
          + "together (the group begins at block \(node.seq) of its writer's log)",
        hint: "check whether the previous command in the pipe failed")
    }
  }

  /// Commits complete batches before the order has ended, unless they replace blocks: a failure must not cost the log what it had.
  func pause() throws { if ahead.isEmpty, !(hasOldEnd && hasEnd && log.length > 0) { try commit() } }

  /// Takes back what the unfinished order has added; false if that is not possible.
  func undo() throws -> Bool {
    guard let earlier else { return false }
    guard try AppliedState.all(of: log).last ?? earlier != earlier, !isBroken else { return true }
    (state, newStart) = (earlier, nil)
    try change(removeOldEnd)
    return true
  }

  func head() throws -> (key: Fixed32, head: Head) { (log.key, try log.head()) }

  // MARK: Comparing

  /// Finds the position of the first node. It need not be the first one of the order if the log contains the nodes
  /// before it.
  private func start(at index: UInt64) throws {
    position = index
    guard index > 0 else {
      // The log began with a signed state.
      if ahead.first?.nodes == 0 { (ahead, hasOldEnd) = ([], true) }
      return
    }
    // Only that state tells which log entries the view has had from the start.
    guard ahead.first?.nodes != 0 else {
      throw ToolError(
        .usage,
        "cannot update the view in the log \(logName): the input begins at place \(index), but "
          + "must begin with the signed state from which the view was built",
        hint: "pipe in the whole output of `ab-linearize order`")
    }
    guard let found = ahead.last(where: { $0.nodes == index }) else {
      let held =
        isBroken
        ? "the view is being rebuilt"
        : "the view was built from \(counted(ahead.last?.nodes ?? 0, "log entry", "log entries"))"
      throw ToolError(
        .usage,
        "cannot update the view: the input begins at place \(index), but the view "
          + "has no saved state from which to resume at that place",
        hint: "\(held); pipe in the whole output of `ab-linearize order`, from the first log entry")
    }
    state = found
    ahead = ahead.drop { $0.nodes <= index }
  }

  private func compare(with next: AppliedState) throws {
    var found = state
    for node in waiting { found.add(node) }
    guard found.digest == next.digest else { return try leave() }
    state = next
    ahead.removeFirst()
    waiting.removeAll(keepingCapacity: true)
    waitingBytes = 0
  }

  /// From this position on, the order differs from the log: truncates the log and applies the new nodes.
  private func leave() throws {
    if state == AppliedState(), let founder = waiting.first?.core,
      ahead.last?.membership.known.contains(founder) == false
    {
      warnOfOtherBase()
    }
    (ahead, hasOldEnd) = ([], true)
    try pause()
  }

  private func warnOfOtherBase() {
    Messages.warning(
      "overwriting the log \(logName), because the view in that log was built from a different base than the input")
  }

  /// Changes the log and the state together, or neither.
  private func change(_ body: () throws -> Void) throws {
    let before = state
    do {
      mark = try store.write {
        guard try log.local(AppliedMark.key) == mark else {
          throw ToolError(
            .refused,
            "stopped, because another `hdb-view apply` changed the log \(logName) while this command was running",
            hint: "choose another log with --log")
        }
        try body()
        let new = try AppliedMark(digest: state.digest, treeHash: log.treeHash()).encoded()
        try log.setLocal(AppliedMark.key, new)
        return new
      }
    } catch {
      state = before
      throw error
    }
  }

  private func removeOldEnd() throws {
    for old in try AppliedState.all(of: log, in: state.nodes + 1..<1 << 56) { try log.setLocal(old.key, nil) }
    if state.nodes == 0 { try log.setLocal(state.key, state == AppliedState() ? nil : state.encoded()) }
    let length = try isBroken || newStart?.isPart(of: log) == false ? 0 : state.viewLength
    try AppliedWriters(log: log).truncate(to: length)
    if log.length > length { try log.truncate(to: length) }
    guard length == 0 else { return }
    if try log.cut() != .none { try log.setCut(.none) }
    if state.viewLength > 0 { try newStart?.write(to: log) }
    // The new order may be that of another database.
    view = RegistryView(log)
  }

  // MARK: Applying

  private func commit() throws {
    let count = try waiting.lastIndex { try message(of: $0).batch <= 1 }.map { $0 + 1 } ?? 0
    guard count > 0 || hasOldEnd else { return }
    let replaces = hasOldEnd && log.length > 0
    try change {
      if hasOldEnd { try removeOldEnd() }
      try apply(waiting[..<count])
      for (writer, name) in names { try AppliedWriters(log: log).note(name, of: writer) }
    }
    if replaces { earlier = nil } else if hasOldEnd, hasEnd { earlier = AppliedState() }
    (isBroken, hasOldEnd, names, newStart) = (false, false, [:], nil)
    applied += UInt64(count)
    waiting.removeFirst(count)
    waitingBytes = waiting.reduce(0) { $0 + $1.block.count }
  }

  /// Applies whole atomic batches.
  private func apply(_ nodes: ArraySlice<StreamNode>) throws {
    let (host, writers) = (MembershipHost(state.membership), AppliedWriters(log: log))
    var lastWriter = try writers.writer(ofBlock: log.length)
    var batch: [(value: [UInt8], origin: DatabaseRule.Origin)] = []
    for (node, next) in zip(nodes, nodes.dropFirst().map(\.indexed) + [false]) {
      let message = try message(of: node)
      let isFirst = host.membership.known.isEmpty && node.seq == 0
      state.add(node)
      let isIncluded = signed?.includes(Checkout(key: node.core, length: node.seq + 1)) == true
      if !isIncluded, host.membership.link(node.core), let value = message.value {
        let ticket = Ticket(writer: node.core, length: node.seq + 1)
        batch.append((value, DatabaseRule.Origin(ticket, isFirst: isFirst)))
      }
      if message.batch > 1 { continue }
      let start = log.length
      for (value, origin) in batch { try rule.apply(value, from: origin, to: view, host: host, programs: programs) }
      batch.removeAll(keepingCapacity: true)
      if log.length > start, node.core != lastWriter {
        try writers.note(node.core, fromBlock: start)
        lastWriter = node.core
      }
      // The order can change at the next place, or the commit ends here.
      if next == false || node.indexed == false { try store(host.membership) }
    }
  }

  private func store(_ membership: AppliedMembers) throws {
    state.viewLength = log.length
    state.membership = membership
    try log.setLocal(state.key, state.encoded())
  }

  /// Decodes the block. The other members of a record only repeat its contents.
  private func message(of node: StreamNode) throws -> OplogMessage {
    do {
      return try OplogMessage(decoding: node.block)
    } catch {
      throw UnreadMessage(log: KeyIdentifier.encode(node.core), seq: node.seq, block: node.block, error)
    }
  }
}
