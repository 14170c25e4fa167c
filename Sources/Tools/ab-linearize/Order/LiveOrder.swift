import Autobase
import AutobaseClassic
import ByteCoding
import Hypercore
import HypercoreCrypto
import RecordStream
import StoreToolKit
import ToolKit

/// The order of a database's logs while they grow.
///
/// A ``MemberBase`` finds the indexers and the final states. Each update orders only what follows the last of these, and
/// compares that with the order before.
final class LiveOrder {
  /// The end of the order, from the first place that is new or has changed.
  struct Update: OrderedRecords {
    let passed: [StreamRecord]
    let start: UInt64
    /// Whether it replaces places of earlier updates.
    let isTruncation: Bool
    let indexedCount: UInt64
    fileprivate let nodes: [Checkout]
    fileprivate let logs: OpenLogs

    var others: [Checkout: [StreamRecord]] { [:] }
    var lastOthers: [StreamRecord] { [] }
    var count: UInt64 { start + UInt64(nodes.count) }

    func forEach(_ body: (OrderPlace) throws -> Void) throws {
      let inputs = Dictionary(uniqueKeysWithValues: logs.inputs.map { ($0.key, $0) })
      for (index, node) in zip(start..., nodes) {
        guard let log = inputs[node.key] else { preconditionFailure("only the inputs are ordered") }
        let record = try StreamNode(
          core: node.key, seq: node.length - 1, fork: log.fork, block: log.block(at: node.length - 1))
        try body(
          OrderPlace(
            index: index, isIndexed: index < indexedCount, node: node, batch: record.batch, value: record.value,
            record: record))
      }
    }
  }

  private let logs: OpenLogs
  private var members: MemberBase?
  /// The signed state after which the places count.
  private var start: SignedStart?
  private var awaitsStart = false
  /// The fork of each log whose core record was written.
  private var forks: [Fixed32: UInt64] = [:]
  private var nodes: [Checkout] = []
  /// How many of them were called final.
  private var indexedCount = 0
  /// The final state from which the next update begins, and the number of nodes before it.
  private var anchor: (systemLength: UInt64, count: Int) = (0, 0)
  /// The points at which the last update could not read logs further.
  private(set) var gaps: [NodeOrder.Gap] = []

  init(_ logs: OpenLogs) { self.logs = logs }

  var hasBegun: Bool { start === logs.start && (start != nil || !nodes.isEmpty) }

  /// Orders what has arrived; nil when that changes nothing, or the first log entry of the base is missing.
  func update() throws -> Update? {
    do { try logs.renewStart { self.members?.length(of: $0) } } catch LogError.blockNotAvailable {
      awaitsStart = true
      return nil
    }
    awaitsStart = false
    _ = try logs.addMembers()
    let isNew = exchange(&self.start, with: logs.start) !== logs.start
    if isNew { (members, forks, nodes, indexedCount) = (nil, [:], [], 0) }
    // Places may have got other blocks.
    let isForked = logs.inputs.contains { forks[$0.key] ?? $0.fork != $0.fork }
    let isForeign = try logs.verdict() == .foreign
    if isForked || members?.isForeign != isForeign { members = nil }
    if members == nil {
      members =
        try logs.start.map { try MemberBase($0) }
        ?? IndexerSearch(logs: logs, systemKeys: SystemKeys()).bootstrap.map { try MemberBase(bootstrap: $0) }
      members?.isForeign = isForeign
      anchor = (members?.initialLength ?? 0, 0)
    }
    guard let members else { return nil }
    let (start, rest, final) = try order(members)
    var same = start + zip(nodes[start...], rest).prefix { $0 == $1 }.count
    // Only a replacement of the indexers changes final places. Readers need not have kept a way back to those.
    if isForked || same < indexedCount { (same, indexedCount) = (0, 0) }
    let before = (count: nodes.count, final: indexedCount)
    nodes.replaceSubrange(start..., with: rest)
    indexedCount = max(indexedCount, final)
    try moveAnchor(members.base)
    guard isNew || same < max(before.count, nodes.count) || indexedCount > before.final else { return nil }
    let cores = logs.inputs.filter { forks.updateValue($0.fork, forKey: $0.key) != $0.fork }
    return Update(
      passed: cores.map { .core(logs.record($0.key, length: $0.length, fork: $0.fork)) }, start: UInt64(same),
      isTruncation: same < before.count, indexedCount: UInt64(final), nodes: Array(nodes[same...]), logs: logs)
  }

  /// The nodes from a place on, and the number of all final ones.
  private func order(_ members: MemberBase) throws -> (start: Int, nodes: [Checkout], final: Int) {
    let replacements = members.base.info.encryptionLength
    try logs.read { try members.advance(logs) }
    if members.hasOtherRule {
      throw ToolError(
        .incompatible,
        "--live cannot follow this base, because its application has changed the "
          + "indexers with an operation that hypertools does not know",
        hint:
          "leave out --live, so that the indexers are read from the system log; or run "
          + "`ab-linearize follow` with the application's apply program"
      )
    }
    if members.base.info.encryptionLength != replacements { anchor = (0, 0) }
    let outline = try members.base.orderOutline(of: logs.inputs.map(\.key), after: anchor.systemLength)
    gaps = outline.gaps
    return (anchor.count, Array(outline.nodes), anchor.count + Int(outline.indexedCount))
  }

  /// A state does not count the nodes of removed writers that nobody has referred to yet. It will not do if such a node
  /// comes before others that it counts.
  private func moveAnchor(_ base: Autobase) throws {
    let lengths = try base.indexedLengths()
    let count = anchor.count + nodes[anchor.count...].prefix { $0.length <= lengths[$0.key] ?? 0 }.count
    if UInt64(count) == lengths.reduce(0, { $0 + $1.value - (start?.length(of: $1.key) ?? 0) }) {
      anchor = (base.indexedLength, count)
    }
  }
}

extension CausalLog {
  fileprivate var lacksFirstBlock: Bool {
    (stored as? Hypercore).map { $0.length > 0 && $0.contiguousLength == 0 } == true
  }
}

extension LiveOrder {
  /// After so long without input, people are told what the order waits for.
  private static let patienceMilliseconds: Int32 = 2_000

  /// Writes the updates until the input ends, or a signal asks to end.
  func run(_ form: OrderOutput.Form, _ described: DescribedValues?, tail: UInt64?) throws {
    var output = OrderOutput(form, logs, OperationNames(), described, tail: tail)
    var told: String?
    repeat {
      let before = start
      // The order of a part of the logs would set a reader back that has seen all of them in an earlier run.
      if hasBegun || logs.piped?.awaited == nil, let update = try logs.read(update) {
        if start !== before { try output.begin(at: start, before: update) }
        try output.write(update: update)
        if Signals.terminationDescriptor < 0 { _ = try Signals.catchEndOfStream() }
      }
      if let wait, wait != told, logs.piped?.isQuiet(forMilliseconds: Self.patienceMilliseconds) ?? true {
        Messages.note("waiting: \(wait)")
        told = wait
      }
    } while try logs.wait(timeoutMilliseconds: 60_000) != .end
    if Signals.termination == nil, !hasBegun, let wait {
      throw ToolError(
        .integrity, "the input has ended too early: \(wait)",
        hint: "check whether the previous command in the pipe failed")
    }
    try output.end()
    try Signals.passOnTermination()
    try LeftOver.report(gaps)
  }

  private var wait: String? {
    if awaitsStart { return ToolError.startIsMissing.message }
    if !hasBegun, let node = logs.piped?.awaited {
      return "log entry \(node.length) of \(logs.text(node.key)) has not arrived"
    }
    if members == nil, let log = logs.inputs.first(where: \.lacksFirstBlock) {
      return "--live needs the log \(logs.text(log.key)) from its start, but block 0 is not "
        + "stored here; leave out --live to order only the newer log entries"
    }
    if members == nil, !logs.inputs.isEmpty {
      return "cannot tell which writer created the base: expected exactly one log "
        + "whose first log entry refers to no other log entry"
    }
    if let hole = members?.hole {
      return "block \(hole.index) of \(logs.text(hole.key)) is not stored here"
    }
    return gaps.first.map { LeftOver.text($0) }
  }
}
