import Autobase
import CompactEncoding
import Corestore
import Hypercore
import HypercoreCrypto
import JSON
import Registry
import RegistryNode
import RegistryToolKit
import StoreToolKit
import ToolKit

/// Adds or removes a writer, or changes whether it has a vote: appends the operation to this node's log, applies it and
/// commits it at once.
struct Membership {
  enum Change: String {
    case add = "add-writer"
    case addPlain = "add-plain-writer"
    case remove = "remove-writer"

    func operation(_ key: Fixed32) -> DatabaseOperation {
      switch self {
      case .add: .addWriter(key.bytes)
      case .addPlain: .addPlainWriter(key.bytes)
      case .remove: .removeWriter(key.bytes)
      }
    }
  }

  var change: Change
  var writer: NodeArgument
  var isDryRun: Bool
  /// Whether to change the indexers even if too few of them would be up.
  var isForced = false
  var location: StoreLocation
  var options: OutputOptions

  /// The result of the checks.
  private struct Plan {
    let key: Fixed32
    let nodes: KnownNodes
    /// What to append; empty when the writer is as it should be.
    var changes: [Change]
    /// The writer before the change; nil unless it was one.
    let member: Member?
    /// Whether it was added as an indexer, and has no log entry yet.
    let isPending: Bool
    var operations: [OperationGate.Admitted] = []
  }

  func perform() throws {
    let store = try location.openNode(isReadOnly: isDryRun)
    let directory = try location.resolve().path
    var live = LiveStatus.ask(directory: directory).status
    if try dependsOnPresence(live) { live = LiveStatus.listen(directory: directory) }
    guard !isDryRun else { return try report(store.read { try decide(RegistryNode(store), live) }, nil) }
    // One transaction from the checks to the commit, so that no other process changes the members in between.
    let (node, plan) = try store.write {
      let node = try RegistryNode.forTool(store)
      let plan = try decide(node, live)
      try node.append(plan.operations)
      return (node, plan)
    }
    try report(
      plan, plan.changes.isEmpty ? nil : .await(node, length: node.base.local?.length ?? 0, directory: directory))
  }

  /// Whether it is worth waiting to hear which nodes are up. A new writer is added without that.
  private func dependsOnPresence(_ live: LiveStatus?) throws -> Bool {
    guard change != .remove, live?.nodes?.contains(where: { $0.presence == .checking }) == true else {
      return change == .remove
    }
    let store = try location.openNode(isReadOnly: true)
    let plan = try store.read { try decide(RegistryNode(store), live) }
    return plan.member != nil && !plan.changes.isEmpty
  }

  /// - Throws: for changes that every node would ignore (docs/formats/databases.md §9.4), to inform the user.
  private func decide(_ node: RegistryNode, _ live: LiveStatus?) throws -> Plan {
    guard try node.isWriter() else { throw Recovery.unwritable(node) }
    let members = Dictionary(
      uniqueKeysWithValues: try node.members().filter { !$0.member.isRemoved }.map { ($0.key, $0.member) })
    let nodes = try KnownNodes(node, live)
    let key = try nodes.find(writer, options) { (members[$0] != nil) == (change == .remove) }
    var plan = Plan(
      key: key, nodes: nodes, changes: [change], member: members[key],
      isPending: node.base.info.pendingIndexers.contains(key))
    if change != .remove, plan.member == nil, try [node.serverKeyPair?.publicKey, node.status().viewKey].contains(key) {
      throw ToolError(
        .refused, "\(options.text(key)) is this node's server key or view key, not the key of a writer",
        hint: "give the local key that the new node prints")
    }
    let indexers = node.base.info.indexers.map(\.key)
    switch change {
    case .add where plan.member?.isIndexer == true: plan.changes = []
    case .add:
      if !isForced, let refusal = nodes.refusalOfVote(for: key, options) { throw refusal }
      if let excess = try TooManyIndexers(after: [.addWriter(WriterKey(key))], in: node) { throw excess }
      // The vote of a plain writer that has written counts at once.
      if try node.isPlainWriter(key), plan.member?.length ?? 0 > 0 { try requireQuorum(indexers + [key], nodes) }
    case .addPlain where try node.isPlainWriter(key): plan.changes = []
    case .addPlain where plan.isPending:
      throw ToolError(
        .refused, "\(nodes.beside(options.text(key))) was added with a vote, and gets it with its first log entry",
        hint: "no operation can prevent that: start the node, and run this command again when it is an indexer")
    case .addPlain:
      guard indexers.contains(key) else { break }
      try requireRemovable(key, node, nodes)
      // An indexer that was withdrawn and wrote all the same must be added before it can lose its vote.
      if plan.member?.isIndexer != true { plan.changes = [.add, .addPlain] }
    case .remove:
      if try !node.isPlainWriter(key) { try requireRemovable(key, node, nodes) }
      if !isForced, let refusal = try node.lastCopyRefusal(of: key, nodes, options) { throw refusal }
    }
    let gate = node.gate(directory: try location.resolve().path)
    plan.operations = try plan.changes.map { try gate.admit($0.operation(key)) }
    return plan
  }

  /// Checks that the other indexers can do without this one.
  private func requireRemovable(_ key: Fixed32, _ node: RegistryNode, _ nodes: KnownNodes) throws {
    switch try node.removalRefusal(of: key) {
    case .notAWriter where try node.base.status().indexers.contains(key):
      throw ToolError(
        .refused, "the removal of \(nodes.beside(options.text(key))) is already recorded, but not final yet",
        hint: "`registry-admin status` shows what it waits for")
    case .notAWriter:
      throw ToolError(
        .refused, "\(nodes.beside(options.text(key))) is not a writer",
        hint: "`registry-admin status` lists the writers")
    case .lastIndexer where change == .addPlain:
      throw ToolError(.refused, "the last indexer cannot lose its vote", hint: "add another one first")
    case .lastIndexer: throw AutobaseError.lastIndexer
    case .tooFewLeft, nil: try requireQuorum(node.base.info.indexers.map(\.key).filter { $0 != key }, nodes)
    }
  }

  private func requireQuorum(_ indexers: [Fixed32], _ nodes: KnownNodes) throws {
    let quorum = Quorum(phase: .after, indexers: indexers, up: indexers.filter { nodes.presence($0) != .silent })
    guard !quorum.isReached, !isForced else { return }
    let names = quorum.down.map { nodes.beside(options.text($0)) }.joined(separator: ", ")
    let (noun, deed) = change == .remove ? ("removal", "removes it") : ("change", "makes it")
    throw ToolError(
      .refused,
      "nothing would become final: after the \(noun) \(quorum.needed) indexers must vote, but these are silent: \(names)",
      hints: [
        "start them first, or replace a lost one with `registry-admin rotate`",
        "--force \(deed) anyway; nothing then becomes final until enough of them are back",
      ])
  }

  // MARK: Telling

  /// - Parameter verdict: nil when nothing was appended.
  private func report(_ plan: Plan, _ verdict: Verdict?) throws {
    let output = Output.standard()
    let key = plan.nodes.beside(options.text(plan.key))
    let words = words(plan, key)
    if options.json {
      try output.line([
        "key": .string(options.text(plan.key)), "name": plan.nodes.name(plan.key).map { .string($0) } ?? .null,
        "operation": .string(change.rawValue), "appended": .bool(verdict != nil),
        "final": verdict.map { .bool($0.isFinal) } ?? .null, "dryRun": .bool(isDryRun),
      ])
    } else if plan.changes.isEmpty {
      try output.line("\(key) is already a writer\(change == .addPlain ? " without a vote" : "")")
    } else if let verdict {
      try output.line(verdict.isFinal ? words.done : "The \(words.noun) of \(key) is recorded, but not in effect yet:")
      if !verdict.isFinal { try output.line(plan.nodes.beside(verdict.wait)) }
    } else {
      try output.line("would \(words.deed)")
    }
    try output.flush()
    if change == .remove, plan.isPending {
      Messages.hint(
        "it was withdrawn before it wrote anything; if it writes all the same, it becomes an indexer, and you must remove "
          + "it again")
    }
  }

  private func words(_ plan: Plan, _ key: String) -> (deed: String, noun: String, done: String) {
    let later = " It becomes an indexer when it first writes."
    return switch (change, plan.member) {
    case (.remove, _): ("remove writer \(key)", "removal", "Successfully removed the writer \(key).")
    case (.add, nil): ("add writer \(key)", "addition", "Successfully added the new writer \(key)." + later)
    case (.add, let member?):
      ("give a vote to \(key)", "new vote", "Successfully gave a vote to \(key)." + (member.length == 0 ? later : ""))
    case (.addPlain, nil):
      ("add writer \(key) without a vote", "addition", "Successfully added the new writer \(key), without a vote.")
    case (.addPlain, _?):
      ("take the vote of \(key)", "loss of the vote", "Successfully took the vote of \(key). It remains a writer.")
    }
  }
}
