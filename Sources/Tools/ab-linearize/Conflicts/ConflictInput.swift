import ArgumentParser
import Autobase
import AutobaseClassic
import ByteCoding
import Conflicts
import Corestore
import GraphDrawing
import NodeAdmin
import Registry
import RegistryNode
import StoreToolKit
import ToolKit

/// The signed order that `conflicts` reads, and what that order lacks.
struct ConflictInput {
  let order: any SignedOrder
  let names: NodeNames
  /// The folder of the node's store; nil for a replayed order.
  private var directory: String?
  /// Why the order ends before its last signed entry.
  private var doubt: String?
  /// The writes that were ignored in a replayed order.
  private var skipped: [Checkout] = []

  /// - Parameter isFresh: whether the store of a running node must have all that a majority has signed.
  init(_ sources: LogSources, hex: Bool, isBrief: Bool, isFresh: Bool) throws {
    let noDatabase = ToolError(.usage, "conflicts can be listed only for the logs of a registry or another database")
    if let (store, isKept) = try sources.openBase(), isKept,
      case let base = try store.read({ try sources.base.open(store) }), OplogEncryption(base) == nil
    {
      guard let extent = try unlessAbsent({ try StoredSignedOrder.Extent(base) }) else { throw noDatabase }
      let path = try sources.location.resolve().path
      order =
        try isFresh && NodeLock.holder(directory: path) != nil
        ? RepairNode(directory: path, timeoutMilliseconds: UInt64(Settings.timeoutMilliseconds(nil))).freshOrder()
        : StoredSignedOrder(store, extent)
      names = try WriterNames(store).shown(base.writers(), hex: hex, isBrief: isBrief)
      directory = path
      return
    }
    var input = try GraphInput.parse([])
    input.inputs.sources = sources
    guard case .history(let history, _, let labels) = try input.order(keptBytes: 0, warnsOfStart: false),
      try labels.definition() != nil
    else { throw noDatabase }
    let logs = try labels.logs()
    let inputs = Dictionary(uniqueKeysWithValues: logs.inputs.map { ($0.key, $0) })
    let replayed = ReplayedSignedOrder(after: logs.start?.ordered) { inputs[$0.key]?.message($0.length) }
    order = replayed
    names = labels.names.shown(Array(history.writers), hex: hex, isBrief: isBrief)
    var members: Set<Fixed32> = []
    replayed.view = try labels.forEachBatch(of: history, before: history.entries.count) { batch, effect, effects in
      switch effect {
      case .skipped: skipped += batch.filter { $0.value != nil }.map(\.node)
      case _ where !batch[0].isIndexed || doubt != nil: break
      case .unknown(let reason), .applied(_, let reason?): doubt = reason
      case .applied(let blocks, nil):
        try replayed.append(batch.map(\.node), viewLength: blocks.upperBound, members: members)
      }
      members = (effects as? ReplayedEffects)?.members ?? []
    }
    if !history.gaps.isEmpty {
      doubt = doubt ?? "some log entries depend on log entries that are missing from the input"
    }
  }

  /// See ``ConflictIndex/untrackedLength``.
  var untrackedLength: UInt64 { directory.map { ConflictIndex.read(in: $0).untrackedLength } ?? 0 }

  /// Says what a list lacks that has come to a state.
  func warn(of gaps: ConflictGaps, since: ConflictPosition?, after state: OrderState) throws {
    let stored = order as? StoredSignedOrder
    for gap in gaps.ranges {
      Messages.warning(
        "the list may lack conflicts between the positions \(gap.lowerBound) and \(gap.upperBound): "
          + (gap.lowerBound < stored?.compactedLength ?? 0
            ? "that history was compacted"
            : "the writes in that range, or writes concurrent with them, are not stored here"))
    }
    if !gaps.ranges.isEmpty {
      Messages.hint(
        "another node or a backup may have the missing history; use --since to list only the conflicts after the gap")
    }
    if let doubt {
      throw ToolError(.negative, "cannot list conflicts after position \(state.viewLength), because \(doubt)")
    }
    guard let since else {
      let unordered =
        try stored?.unorderedWrites(after: state) ?? skipped.filter { $0.length > state.lengths[$0.key] ?? 0 }
      guard let first = unordered.first else { return }
      Messages.warning(
        "did not check \(counted(unordered.count, "log entry", "log entries")) for conflicts (first: "
          + "\(names(first))): the signed order never included these writes of removed nodes")
      return Messages.hint("\(here: "ab-linearize order --text") shows those log entries")
    }
    if since.viewLength > state.viewLength, gaps.ranges.isEmpty {
      Messages.warning(
        "--since \(since) is beyond the end of the signed history here, which is at position \(state.viewLength)")
    }
  }
}
