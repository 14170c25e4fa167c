import Autobase
import ByteCoding
import Conflicts
import Corestore
import Registry
import RegistryNode
import StoreToolKit
import ToolKit

/// `diff --undo --load`: prints the requests that undo the writes which the store's node has taken from one load.
struct LoadUndo {
  let load: LoadReference
  let opened: OpenView
  let location: StoreLocation

  /// - Parameter collection: the only one to undo; nil for all.
  func run(collection: String?) throws {
    let changes = try opened.persisting(location, readChanges)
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
    for record in records where !record.isRewritten {
      try writer.write(before: record.before, after: record.after, in: record.collection)
    }
    try writer.finish()
    Messages.note("these writes undo the load's changes of \(counted(writer.recordCount, "record"))")
    warn(of: records)
  }

  private func readChanges() throws -> LoadChanges {
    guard let node = opened.node else { throw ToolError(.usage, "--load needs the store of a node, without --view") }
    let (entries, extent) = try opened.read {
      try node.base.reload()
      return (try LoadNotes(of: load.name, at: node).entries(), try StoredSignedOrder.Extent(node.base))
    }
    guard !entries.isEmpty, let writer = node.localKey else {
      throw ToolError(
        .negative, "this node has stored no write of the load \(load)",
        hint: "only a node that the load has called knows its writes; --store names the store of that node")
    }
    do {
      return try LoadChanges(
        entries: entries, of: writer, hasFailedOver: load.nodeCount > 1, in: StoredSignedOrder(node.store, extent))
    } catch let obstacle as LoadChanges.Obstacle {
      throw Self.error(obstacle)
    }
  }

  private static func error(_ obstacle: LoadChanges.Obstacle) -> ToolError {
    switch obstacle {
    case .unsigned:
      ToolError(
        .temporary, "the load is not signed yet, so it is not certain which records it has replaced",
        hint: "try again when this node reaches a majority; `registry-admin status` tells what it waits for")
    case .compacted:
      ToolError(
        .negative, "the history of the load was compacted, so the records that it has replaced are gone",
        hint: "a snapshot from before the load has them: `registry-admin restore` into a spare folder")
    case .notStored:
      ToolError(
        .temporary, "a part of the history since the load is not stored here",
        hint: "a running node fetches it from its peers, unless they have compacted it")
    }
  }

  private func warn(of records: [LoadChanges.Record]) {
    let rewrittenCount = records.count(where: \.isRewritten)
    if rewrittenCount > 0 {
      Messages.warning(
        "left out \(counted(rewrittenCount, "record")) to which a later write has given the same value as the load")
    }
    let interleavedCount = records.count { $0.isInterleaved && !$0.isRewritten }
    if interleavedCount > 0 {
      Messages.warning(
        "others have written \(counted(interleavedCount, "record")) between two writes of the load; "
          + "only the load's writes after theirs are undone")
    }
    guard load.nodeCount > 1 else { return }
    Messages.warning("the load has called \(load.nodeCount) nodes, and this is only the part that this node has stored")
    Messages.hint("run the same command at the other nodes, too")
  }
}
