import Autobase
import ByteCoding
import Conflicts
import Corestore
import Hypercore
import Models
import NodeAdmin
import Registry
import RegistryNode
import StoreToolKit
import ToolKit

/// `diff --undo --load`: prints the requests that undo the writes which the store's node has taken from one load.
struct LoadUndo {
  private typealias Notes = (entries: [Range<UInt64>], writer: Fixed32)

  let load: LoadReference
  let opened: OpenView
  let location: StoreLocation
  let isForced: Bool

  /// - Parameter collection: the only one to undo; nil for all.
  func run(collection: String?) throws {
    guard let node = opened.node else {
      throw ToolError(.usage, "--load works only on the store of a node, and cannot be combined with --view")
    }
    let member = try StoreMember(node.store, directory: location.resolve().path)
    // One moment for all attempts, since a busy node always has some writes that are not signed.
    var caughtUp: CaughtUpNode?
    let changes = try opened.persisting(location) {
      let notes = try readNotes(at: node)
      let now = try caughtUp ?? CaughtUpNode(member)
      if now.obstacle == nil { caughtUp = now }
      let changes = try readChanges(notes, until: now, at: node)
      if let obstacle = now.obstacle { throw Self.error(stale: obstacle) }
      return changes
    }
    let state = try opened.current()
    let specification = try opened.read { try opened.specification(of: state) }
    let entry = try collection.map { try specification.collection(named: $0) }
    let records = changes.records.filter { record in
      entry.map { String(record.collection.fullName.prefix { $0 != "~" }).isExactly($0.name) } ?? true
    }
    if let dropped = records.first(where: \.collection.isDropped) {
      throw UndoWriter.refusal(ofDropped: dropped.collection, at: changes.startLength, isOnly: entry != nil)
    }
    var writer = try UndoWriter(opened, state, specification, before: changes.startLength)
    for record in records where record.isToBeUndone(evenIfRestored: isForced) {
      try writer.write(before: record.before, after: record.after, in: record.collection)
    }
    try writer.finish()
    Messages.note("the printed requests undo the load's changes to \(counted(writer.recordCount, "record"))")
    warn(of: records)
    caughtUp?.warn()
  }

  private func readNotes(at node: RegistryNode) throws -> Notes {
    let entries = try opened.read {
      try node.base.reload()
      return try LoadNotes(of: load.name, at: node).entries()
    }
    guard !entries.isEmpty, let writer = node.localKey else {
      throw ToolError(
        .negative, "this node has no writes from the bulk load \(load)",
        hint: "only the node that received the load can undo it; pass that node's store with --store")
    }
    return (entries, writer)
  }

  private func readChanges(_ notes: Notes, until now: CaughtUpNode, at node: RegistryNode) throws -> LoadChanges {
    let (extent, viewLength) = try opened.read {
      try node.base.reload()
      // Another order can make the view shorter.
      return (
        try StoredSignedOrder.Extent(node.base), min(now.viewLength, try node.base.view(RegistryView.name).length)
      )
    }
    do {
      return try LoadChanges(
        entries: notes.entries, of: notes.writer, stored: now.lengths, viewLength: viewLength,
        in: StoredSignedOrder(node.store, extent))
    } catch let obstacle as LoadChanges.Obstacle {
      throw Self.error(obstacle)
    }
  }

  private static func error(stale obstacle: FreshRead.Obstacle) -> ToolError {
    ToolError(
      .temporary,
      "cannot undo the load now, because this node may be missing later "
        + "writes to the same records: \(obstacle.rawValue)",
      hint:
        "try again when this node is running and reaches a majority; "
        + "\(here: "registry-admin status") shows what the node is waiting for"
    )
  }

  private static func error(_ obstacle: LoadChanges.Obstacle) -> ToolError {
    switch obstacle {
    case .unsigned:
      ToolError(
        .temporary,
        "cannot undo the load yet: its writes are not signed, so it is not certain which records they replaced",
        hint: "try again when this node reaches a majority; "
          + "\(here: "registry-admin status") shows what the node is waiting for")
    case .laterUnsigned:
      ToolError(
        .temporary,
        "cannot undo the load yet: later writes are not signed, so it is not "
          + "certain which records have changed since the load",
        hint: "try again when this node reaches a majority; "
          + "\(here: "registry-admin status") shows what the node is waiting for")
    case .compacted:
      ToolError(
        .negative, "cannot undo the load, because compaction has deleted the old records that the load replaced",
        hint: "to recover the old records, restore a snapshot from before the load "
          + "into a spare folder with `registry-admin restore`")
    case .notStored:
      ToolError(
        .temporary, "cannot undo the load, because this store lacks a part of the history since the load",
        hint: "a running node fetches the missing history from its peers, "
          + "unless compaction has deleted that history there")
    }
  }

  private func warn(of records: [LoadChanges.Record]) {
    func warn(of kind: (LoadChanges.Record) -> Bool, _ text: (_ count: String) -> String) {
      guard let first = records.first(where: kind) else { return }
      Messages.warning("\(text(counted(records.count(where: kind), "record"))) (first: \(SafeText.line(first.name)))")
    }
    warn(of: \.isRewritten) {
      "the undo skips \($0) that a later write set to the same value as the load did, "
        + "because undoing the load would also erase that later write"
        + (load.nodeCount > 1 ? "; that write may be part of the same load, retried at another node" : "")
    }
    warn(of: { $0.isInterleaved && !$0.isRewritten }) {
      "another caller changed \($0) between two writes of the load; the undo restores "
        + "that caller's value, not the value from before the load"
    }
    warn(of: { !isForced && $0.isRestored && $0.isToBeUndone(evenIfRestored: true) }, UndoWriter.skipping)
    guard load.nodeCount > 1 else { return }
    Messages.warning(
      "the load was sent to \(load.nodeCount) nodes, and this undo covers only the writes that this node accepted")
    Messages.hint("run the same command at the other nodes, too")
  }
}
