import ArgumentParser
import Autobase
import ByteCoding
import Corestore
import HyperDB
import Hypercore
import HypercoreCrypto
import JSON
import NodeAdmin
import Registry
import RegistryNode
import StoreToolKit
import ToolKit

struct SchemaDropCommand: AuditedCommand {
  static let configuration = CommandConfiguration(
    commandName: "drop", abstract: "Delete a collection with its records and indexes, and free its name.")

  @OptionGroup var options: SchemaJob.Options
  @OptionGroup var confirmation: Confirmation

  @Option(
    help: ArgumentHelp(
      "Refuse to drop the collection if its records have changed since this "
        + "signed position in the change feed (default: now).",
      valueName: "position"))
  var ifUnchangedSince: String?

  @Argument(help: "The name of the collection.")
  var collection: String

  var location: StoreLocation { options.location }
  var isDryRun: Bool { options.isDryRun }

  static let changed = ToolError(
    .refused, "the collection was not dropped, because its records have changed in the meantime",
    hint: "stop the clients that write to the collection, export it again if you need a copy, and repeat the drop")

  static func unerased(_ name: String) -> (text: String, remedy: String) {
    ("the dropped collection \(name) still has records", "\(here: "registry-admin schema drop \(name)") deletes them")
  }

  private struct Plan {
    var change: SchemaChange
    /// It is dropped already, if the change has no operation.
    let collection: RecordCollection
    let recordCount: Int

    var name: String { String(collection.name.prefix { $0 != "~" }) }

    var text: String {
      let indexes = collection.indexes.map(\.name)
      return "\(name) with \(counted(recordCount, "record"))"
        + (indexes.isEmpty ? "" : " and the index\(indexes.count > 1 ? "es" : "") \(indexes.joined(separator: ", "))")
    }
  }

  func perform() throws {
    try SchemaJob.explainingMissingBlocks {
      let (job, store) = (try SchemaJob(options), try location.openNode(isReadOnly: isDryRun))
      let live = LiveStatus.listen(directory: job.directory)
      try location.catchUp(live)
      let node = try RegistryNode.existing(in: store)
      // Reading a large collection takes long, so the node can write meanwhile. The members check again.
      var plan = try store.read {
        try node.base.refresh()
        return try self.plan(at: node)
      }
      if plan.change.operation != nil { try store.read { try refuseSilentMembers(at: node, live, plan) } }
      guard !isDryRun else { return try report(plan, steps: 0, lastLength: nil) }
      if let operation = plan.change.operation {
        try confirmation.ask("delete \(plan.text) on all nodes")
        try store.write {
          try node.base.refresh()
          try WriteBatch.commit([operation], at: node)
          plan.change.ticket = node.base.local.map { Ticket(writer: $0.key, length: $0.length) }
        }
      }
      let steps = try job.finish(plan.change, node)
      try report(plan, steps: steps, lastLength: DatabaseView.lastLength(of: plan.collection, in: node.records.bee))
    }
  }

  private func plan(at node: RegistryNode) throws -> Plan {
    let present = try node.newestDefinition()
    guard let found = present.collection(collection) else {
      let dropped = present.droppedCollections.last {
        [$0.name, $0.fullName].contains { $0 == collection || $0.hasPrefix(collection + "~") }
      }
      guard let dropped else {
        throw ToolError(
          .negative, "there is no collection \(collection)",
          hint: "the collections are: \(present.collections.map(\.name).joined(separator: ", "))")
      }
      return Plan(
        change: try SchemaChange(dropping: dropped, ifRecords: nil, after: present), collection: dropped, recordCount: 0
      )
    }
    guard !found.isEntries else {
      throw ToolError(.refused, "the collection \(found.name) is built into the registry, and cannot be dropped")
    }
    guard options.isForced || present.programs.isEmpty else {
      throw ToolError(
        .refused,
        "refusing to drop the collection \(found.name), because the programs of these operations may "
          + "use it: \(present.programs.map(\.operation).joined(separator: ", "))",
        hint: "--force drops the collection anyway. Calls of programs that use it are then refused. If you later "
          + "create a collection with the same name, the programs use the new collection")
    }
    guard try node.isWriter() else { throw Recovery.unwritable(node) }
    // Without a condition, a drop from a site that is cut off would delete what the others have written meanwhile.
    let hash = try options.isForced && ifUnchangedSince == nil ? nil : node.records.hash(of: found)
    if let ifUnchangedSince, try hash != state(at: ifUnchangedSince, node).hash(of: found) { throw Self.changed }
    let change = try SchemaChange(dropping: found, ifRecords: hash, after: present)
    _ = try change.operation.map(FeatureGate(node).admit)
    let count = try node.recordCounts().first { $0.collection.id == found.id }?.count
    return Plan(
      change: change, collection: found, recordCount: try count ?? node.records.database().count(found.fullName))
  }

  /// A site that is cut off goes on taking writes, which neither an export nor the drop's condition has seen.
  private func refuseSilentMembers(at node: RegistryNode, _ live: LiveStatus?, _ plan: Plan) throws {
    let nodes = try KnownNodes(node, live)
    let silent = try node.members().filter { !$0.member.isRemoved }.map(\.key).filter {
      // A node that is not running hears from nobody.
      [.silent, .checking].contains(nodes.presence($0) ?? ($0 == node.localKey ? .up : .silent))
    }
    let texts = silent.map { key in
      "the member \(nodes.name(key) ?? KeyIdentifier.encode(key)) is silent, \(nodes.silenceText(key)): any "
        + "writes to the collection \(plan.name) that this member has not sent yet would be refused"
    }
    guard let first = texts.first else { return }
    guard options.isForced else {
      throw ToolError(
        .refused, "the collection was not dropped, because " + first,
        hint: "bring the member back or remove it; --force drops the collection anyway")
    }
    texts.forEach(Messages.warning)
    Messages.hint("once a silent member is back, \(here: "ab-linearize conflicts") lists its refused writes")
  }

  private func state(at text: String, _ node: RegistryNode) throws -> DatabaseView {
    let position: ChangePosition
    do { position = try ChangePosition(text) } catch { throw ToolError(.usage, "--if-unchanged-since: \(error)") }
    guard let state = try node.signedRecords(at: position) else {
      throw ToolError(
        .refused,
        "this node has no signed state at position \(text): the position is not signed yet, was "
          + "deleted by compaction, or is not part of this database's history",
        hint: "\(here: "hdb-view info") shows the signed length")
    }
    return state
  }

  private func report(_ plan: Plan, steps: Int, lastLength: UInt64?) throws {
    let (output, definition) = (Output.standard(), plan.change.definition)
    let name = plan.name
    if options.json {
      try output.line([
        "name": .string(definition.name), "version": .integer(Int64(definition.version)), "dropped": .string(name),
        "records": .integer(Int64(plan.recordCount)), "lastLength": lastLength.map { .integer(Int64($0)) } ?? .null,
        "appended": .bool(plan.change.ticket != nil), "steps": .integer(Int64(steps)), "dryRun": .bool(isDryRun),
      ])
    } else if plan.change.operation == nil {
      try output.line("\(name) was already dropped\(steps > 0 ? ", and its remaining records are now deleted" : "").")
    } else {
      try output.line(isDryRun ? "would drop \(plan.text)" : "Dropped \(plan.text).")
    }
    try output.flush()
    guard let lastLength, plan.change.operation != nil, !options.json else { return }
    Messages.note(
      "until the store is compacted, "
        + "\(here: "hdb-view find \(name) --at \(lastLength) --csv") still prints the dropped records")
  }
}
