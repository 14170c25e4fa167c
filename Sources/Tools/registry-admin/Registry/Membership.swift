import Autobase
import CompactEncoding
import Corestore
import Hypercore
import HypercoreCrypto
import JSON
import Registry
import RegistryNode
import StoreToolKit
import ToolKit

/// Adds or removes a writer: appends the operation to this node's log, applies it and commits it at once.
struct Membership {
  enum Change: String {
    case add = "add-writer"
    case remove = "remove-writer"
  }

  var change: Change
  var writer: NodeArgument
  var isDryRun: Bool
  /// Whether to remove a writer even if too few indexers would be up.
  var isForced = false
  var location: StoreLocation
  var options: OutputOptions

  /// The result of the checks.
  private struct Plan {
    let key: Fixed32
    let nodes: KnownNodes
    let isNew: Bool
    /// Whether the writer to remove has no log entry yet.
    let isPending: Bool
  }

  func perform() throws {
    let store = try location.openNode(isReadOnly: isDryRun)
    let directory = try location.resolve().path
    let live = change == .remove ? LiveStatus.listen(directory: directory) : LiveStatus.ask(directory: directory).status
    guard !isDryRun else { return try report(store.read { try decide(RegistryNode(store), live) }, nil) }
    // One transaction from the checks to the commit, so that no other process changes the members in between.
    let (node, plan) = try store.write {
      let node = try RegistryNode(store)
      let plan = try decide(node, live)
      if plan.isNew { try node.base.append(operation(plan.key).encoded()) }
      return (node, plan)
    }
    try report(
      plan, plan.isNew ? .await(node, length: node.base.local?.length ?? 0, directory: directory) : nil)
  }

  private func operation(_ key: Fixed32) -> RegistryOperation {
    change == .add ? .addWriter(WriterKey(key)) : .removeWriter(WriterKey(key))
  }

  /// - Throws: for changes that every node would ignore (docs/formats/databases.md §9.4), to inform the user.
  private func decide(_ node: RegistryNode, _ live: LiveStatus?) throws -> Plan {
    let members = try node.members()
    guard let local = node.localKey, members.contains(where: { $0.key == local && !$0.member.isRemoved }) else {
      throw Recovery.unwritable(node)
    }
    let nodes = try KnownNodes(node, live)
    let key = try nodes.find(writer, options) { key in
      members.contains { $0.key == key && !$0.member.isRemoved } == (change == .remove)
    }
    var isNew = true
    switch change {
    case .add:
      isNew = !members.contains { $0.key == key && !$0.member.isRemoved && $0.member.isIndexer }
      if isNew, try [node.serverKeyPair?.publicKey, node.status().viewKey].contains(key) {
        throw ToolError(
          .refused, "\(options.text(key)) is this node's server key or view key, not the key of a writer",
          hint: "give the local key that the new node prints")
      }
      if let excess = try TooManyIndexers(after: [operation(key)], in: node) { throw excess }
    case .remove:
      switch try node.removalRefusal(of: key, isSilent: { nodes.presence($0) == .silent }) {
      case .notAWriter where try node.base.status().indexers.contains(key):
        throw ToolError(
          .refused, "the removal of \(nodes.beside(options.text(key))) is already recorded, but not final yet",
          hint: "`registry-admin status` shows what it waits for")
      case .notAWriter:
        throw ToolError(
          .refused, "\(nodes.beside(options.text(key))) is not a writer",
          hint: "`registry-admin status` lists the writers")
      case .lastIndexer: throw AutobaseError.lastIndexer
      case .tooFewLeft(let silent, let needed) where !isForced:
        let names = silent.map { nodes.beside(options.text($0)) }.joined(separator: ", ")
        throw ToolError(
          .refused,
          "nothing would become final: after the removal \(needed) indexers must vote, but these are silent: \(names)",
          hints: [
            "start them first, or replace a lost one with `registry-admin rotate`",
            "--force removes it anyway; nothing then becomes final until enough of them are back",
          ])
      case .tooFewLeft, nil: break
      }
      try node.requireKnown(operation(key), directory: location.resolve().path)
    }
    return Plan(key: key, nodes: nodes, isNew: isNew, isPending: node.base.info.pendingIndexers.contains(key))
  }

  // MARK: Telling

  /// - Parameter verdict: nil when nothing was appended.
  private func report(_ plan: Plan, _ verdict: Verdict?) throws {
    let output = Output.standard()
    let key = plan.nodes.beside(options.text(plan.key))
    if options.json {
      try output.line([
        "key": .string(options.text(plan.key)), "name": plan.nodes.name(plan.key).map { .string($0) } ?? .null,
        "operation": .string(change.rawValue), "appended": .bool(verdict != nil),
        "final": verdict.map { .bool($0.isFinal) } ?? .null, "dryRun": .bool(isDryRun),
      ])
    } else if !plan.isNew {
      try output.line("\(key) is already a writer")
    } else if let verdict {
      if verdict.isFinal {
        try output.line(
          change == .add
            ? "Successfully added the new writer \(key). It becomes an indexer when it first writes."
            : "Successfully removed the writer \(key).")
      } else {
        let what = change == .add ? "addition" : "removal"
        try output.line("The \(what) of \(key) is recorded, but not in effect yet:")
        try output.line(plan.nodes.beside(verdict.wait))
      }
    } else {
      try output.line("would \(change == .add ? "add" : "remove") writer \(key)")
    }
    try output.flush()
    if change == .remove, plan.isPending {
      Messages.hint(
        "it was withdrawn before it wrote anything; if it writes all the same, it becomes an indexer, and you must remove "
          + "it again")
    }
  }
}
