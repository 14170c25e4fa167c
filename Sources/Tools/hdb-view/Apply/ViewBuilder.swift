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
/// the log is truncated to the last common position. A state is stored at every commit, and after every batch whose
/// position is not final. If another program has removed blocks of the log, it is rebuilt from the first node.
final class ViewBuilder {
  /// The limits of a commit: the number of nodes, and the bytes of their blocks.
  private static let nodesPerCommit = 1000
  private static let bytesPerCommit = 4 << 20

  private let store: Corestore
  private let log: Hypercore
  private let view: RegistryView
  private(set) var rule = RegistryApply()
  /// The state of the log after the last commit.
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

  /// - Parameter name: the name or key that the user gave.
  /// - Throws: ``ToolError`` when this tool did not make the log.
  init(_ log: Hypercore, as name: String, in store: Corestore) throws {
    self.store = store
    self.log = log
    view = RegistryView(log)
    (ahead, isBroken) = try store.read {
      let states = try log.locals().compactMap { try AppliedState(key: $0.key, value: $0.value) }
      let made = states.last?.viewLength ?? 0
      let mark = try log.local(AppliedMark.key).map { try AppliedMark(decoding: $0) }
      let isForeign = try mark.map { try $0.digest == states.last?.digest && $0.treeHash != log.treeHash() } ?? false
      guard log.length <= made, log.length < made || !isForeign else { throw Self.foreign(name, log.length, made) }
      let isBroken = try log.length < made || !log.has(0..<made)
      return (isBroken ? [] : states[...], isBroken)
    }
    guard isBroken else { return }
    Messages.warning(
      "another program truncated or cleared blocks of \(name): rebuilding it from the first log entry")
  }

  private static func foreign(_ name: String, _ length: UInt64, _ made: UInt64) -> ToolError {
    guard made > 0 else {
      return ToolError(.refused, "\(name) was not made by `hdb-view apply`", hint: "--log names another log")
    }
    return ToolError(
      .refused, "another program appended to \(name), a log of `hdb-view apply`",
      hints: ["`hc-log truncate \(name) 0` empties it, and the next run rebuilds it", "--log names another log"])
  }

  var hasBegun: Bool { position != nil }

  func add(_ node: StreamNode) throws {
    if position == nil { try start(at: node.index ?? 0) }
    let place = position ?? 0
    if let index = node.index, index != place {
      throw ToolError(
        .usage, "found log entry \(index), expected log entry \(place)",
        hint: "`ab-linearize order` writes log entries in order")
    }
    position = place + 1
    waiting.append(node)
    waitingBytes += node.block.count
    if let next = ahead.first {
      if place + 1 == next.nodes { try compare(with: next) }
    } else if waiting.count >= Self.nodesPerCommit || waitingBytes >= Self.bytesPerCommit {
      try commit()
    }
  }

  /// Handles a truncation of the order to `length` nodes.
  func truncate(to length: UInt64) throws {
    try finish()
    guard length < state.nodes else { return }
    let states = try log.locals().compactMap { try AppliedState(key: $0.key, value: $0.value) }
    guard let target = length == 0 ? AppliedState() : states.last(where: { $0.nodes == length }) else {
      throw ToolError(
        .integrity, "the order has changed from log entry \(length) on, although these log entries were final",
        hint: "apply the whole order to a new log")
    }
    try change { try goBack(to: target) }
    position = length
  }

  /// Applies the remaining nodes at the end of the order, and removes what the log contains beyond them.
  func finish() throws {
    guard position != nil else { return }
    if !ahead.isEmpty { try leave() }
    try commit()
    if let node = waiting.first {
      throw ToolError(
        .integrity, "the order ends inside the atomic batch that begins with block \(node.seq) of a writer",
        hint: "did the command before it fail?")
    }
  }

  /// Commits complete batches while the input has no further node ready.
  func pause() throws { if ahead.isEmpty { try commit() } }

  func head() throws -> (key: Fixed32, head: Head) { (log.key, try log.head()) }

  // MARK: Comparing

  /// Finds the position of the first node. It need not be the first one of the order if the log contains the nodes
  /// before it.
  private func start(at index: UInt64) throws {
    position = index
    guard index > 0 else { return }
    guard let found = ahead.last(where: { $0.nodes == index }) else {
      let held =
        isBroken
        ? "the log is being rebuilt" : "the log holds \(counted(ahead.last?.nodes ?? 0, "log entry", "log entries"))"
      throw ToolError(
        .usage, "the order begins with log entry \(index), but no commit of the log ends there",
        hint: "\(held); an order can always begin with the first log entry")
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
    try change { try goBack(to: state) }
    ahead = []
    try commit()
  }

  /// Changes the log and the state together, or neither.
  private func change(_ body: () throws -> Void) throws {
    let before = state
    do { try store.write(body) } catch {
      state = before
      throw error
    }
  }

  private func goBack(to target: AppliedState) throws {
    for (key, value) in try log.locals() {
      if let other = try AppliedState(key: key, value: value), other.nodes > target.nodes { try log.setLocal(key, nil) }
    }
    if log.length > target.viewLength { try log.truncate(to: target.viewLength) }
    state = target
  }

  // MARK: Applying

  private func commit() throws {
    guard let end = try waiting.lastIndex(where: { try message(of: $0).batch <= 1 }) else { return }
    try change {
      if isBroken { try goBack(to: AppliedState()) }
      let host = MembershipHost(state.membership)
      var batch: [[UInt8]] = []
      for node in waiting[...end] {
        let message = try message(of: node)
        state.add(node)
        if host.membership.link(node.core), let value = message.value { batch.append(value) }
        if message.batch > 1 { continue }
        for value in batch { try rule.apply(value, to: view, host: host) }
        batch.removeAll(keepingCapacity: true)
        if node.indexed == false { try store(host.membership) }
      }
      try store(host.membership)
      try log.setLocal(AppliedMark.key, AppliedMark(digest: state.digest, treeHash: log.treeHash()).encoded())
    }
    isBroken = false
    applied += UInt64(end + 1)
    waiting.removeSubrange(...end)
    waitingBytes = waiting.reduce(0) { $0 + $1.block.count }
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
      throw UnreadMessage(log: KeyIdentifier.encode(node.core), seq: node.seq, error)
    }
  }
}
