import Autobase
import CompactEncoding
import Corestore
import Hypercore
import JSON
import RegistryNode
import RegistryToolKit
import StoreToolKit
import ToolKit

/// Adds or removes a writer, or changes whether it has a vote: appends the operation to this node's log, applies it and
/// commits it at once.
struct Membership {
  var change: MemberCheck.Change
  var writer: NodeArgument
  /// The key by which private nodes are to admit the writer, if it sends no heartbeats.
  var serverKey: Fixed32?
  var isDryRun: Bool
  /// Whether to change the indexers even if too few of them would be up.
  var isForced = false
  var startsNode = false
  var location: StoreLocation
  var options: OutputOptions

  /// The result of the checks.
  private struct Plan {
    let key: Fixed32
    let nodes: KnownNodes
    /// The writer before the change; nil unless it was one.
    let member: Member?
    /// Whether it was added as an indexer, and has no log entry yet.
    let isPending: Bool
    /// False if the writer already has the requested role.
    let isNeeded: Bool
    let endsBackups: Bool
    /// About members that may lack the disk space for a change of the indexers.
    let roomWarnings: [String]
    /// The indexers whose votes counted before the change, and those that remain without the writer.
    let indexers: (active: [Fixed32], remaining: [Fixed32])
  }

  func perform() throws {
    let store = try location.openNode(isReadOnly: isDryRun)
    let directory = try location.resolve().path
    var live = LiveStatus.ask(directory: directory).status
    // A member that is locked out may be needed for a majority, so its admission must not wait for one.
    if try !onlyAdmits(live) {
      try location.catchUp(live, isForced: isForced)
      if try dependsOnPresence(live) { live = LiveStatus.listen(directory: directory) }
    }
    guard !isDryRun else { return try report(store.read { try submit(RegistryNode(store), live) }, nil, live) }
    // One transaction from the checks to the commit, so that no other process changes the members in between.
    let (node, plan) = try store.write {
      let node = try RegistryNode.forTool(store)
      return (node, try submit(node, live))
    }
    let verdict: Verdict? =
      try plan.isNeeded ? .await(node, length: node.base.local?.length ?? 0, directory: directory) : nil
    try report(plan, verdict, live)
    // An only indexer makes the change final at once, and has told nobody.
    if change != .remove, verdict?.isFinal == true, !options.json, !startsNode,
      NodeLock.holder(directory: directory) == nil
    {
      Messages.hint("start this store's node: while it is stopped, the new writer cannot learn of the change")
    }
  }

  /// Whether a writer keeps its role. Naming the server key of a plain writer must not give that writer a vote.
  private func keepsRole(_ member: Member?) -> Bool { serverKey != nil && change == .add && member != nil }

  /// Whether the command only names the server key of a present member.
  private func onlyAdmits(_ live: LiveStatus?) throws -> Bool {
    guard serverKey != nil, case let store = try location.openNode(isReadOnly: true) else { return false }
    return try store.read {
      let node = try RegistryNode(store)
      return try node.isWriter() && keepsRole(node.presentMember(find(among: KnownNodes(node, live), at: node)))
    }
  }

  private func find(among nodes: KnownNodes, at node: RegistryNode) throws -> Fixed32 {
    try nodes.find(writer, options) { ((try? node.presentMember($0)) != nil) == (change == .remove) }
  }

  /// Whether it is worth waiting to hear which nodes are up. A new writer is added without that.
  private func dependsOnPresence(_ live: LiveStatus?) throws -> Bool {
    guard change != .remove, live?.nodes?.contains(where: { $0.presence == .checking }) == true else {
      return change == .remove
    }
    let store = try location.openNode(isReadOnly: true)
    let plan = try store.read { try submit(RegistryNode(store), live) }
    return plan.member != nil && plan.isNeeded
  }

  /// Checks the change, and appends it unless the store is read-only.
  private func submit(_ node: RegistryNode, _ live: LiveStatus?) throws -> Plan {
    guard try node.isWriter() else { throw Recovery.unwritable(node) }
    let nodes = try KnownNodes(node, live)
    let key = try find(among: nodes, at: node)
    if let serverKey { try MemberAdmission(node: node, nodes: nodes, options: options).admit(serverKey, as: key) }
    var check = nodes.check(at: node)
    check.isForced = isForced
    let gate = node.gate(directory: try location.resolve().path)
    let (member, isPending) = (try node.presentMember(key), node.base.info.pendingIndexers.contains(key))
    let endsBackups = try change == .remove && nodes.backupsEnd(with: key, at: node)
    let indexers = (node.base.activeIndexers, node.base.info.indexers.map(\.key).filter { $0 != key })
    let changesIndexers = (change == .add) != node.base.info.indexers.contains { $0.key == key }
    let roomWarnings =
      try changesIndexers ? nodes.roomWarnings(at: node, except: change == .remove ? key : nil, options) : []
    do {
      let isNeeded =
        try !keepsRole(member) && WriteBatch.commit(at: node, gate: gate) { try $0.change(change, key, check) }
      return Plan(
        key: key, nodes: nodes, member: member, isPending: isPending, isNeeded: isNeeded, endsBackups: endsBackups,
        roomWarnings: isNeeded ? roomWarnings : [], indexers: indexers)
    } catch let refusal as MemberRefusal {
      throw nodes.error(refusal, options)
    }
  }

  // MARK: Output

  /// - Parameter verdict: nil when nothing was appended.
  private func report(_ plan: Plan, _ verdict: Verdict?, _ live: LiveStatus?) throws {
    let output = Output.standard()
    let key = plan.nodes.beside(options.text(plan.key))
    let names = plan.nodes.shortNames(options)
    let words = words(plan, key)
    let access = try change == .remove ? RemainingAccess(of: plan.key, in: location, live) : nil
    if options.json {
      var object = JSONObject([
        ("key", .string(options.text(plan.key))), ("name", plan.nodes.name(plan.key).map { .string($0) } ?? .null),
        ("operation", .string(change.rawValue)), ("appended", .bool(verdict != nil)),
        ("final", verdict.map { .bool($0.isFinal) } ?? .null), ("dryRun", .bool(isDryRun)),
      ])
      object["serverKey"] = serverKey.map { .string(options.text($0)) }
      object["remainingAccess"] = access?.json
      try output.line(.object(object))
    } else if !plan.isNeeded {
      try output.line("\(key) is already a writer\(change == .addPlain ? " without a vote" : "")", naming: names)
    } else if let verdict {
      try output.line(
        verdict.isFinal ? words.done : "The \(words.noun) of \(key) is recorded, but not in effect yet:", naming: names)
      if !verdict.isFinal {
        try output.line(
          startsNode ? "it is waiting for the other indexers" : plan.nodes.beside(verdict.wait), naming: names)
      }
    } else {
      try output.line("would \(words.deed)", naming: names)
    }
    if let server = serverKey.map(options.text), !options.json {
      try output.line(isDryRun ? "would admit it by the server key \(server)" : "Its server key \(server) is admitted.")
    }
    try output.flush()
    for warning in plan.roomWarnings { Messages.warning(warning) }
    if plan.endsBackups { plan.nodes.warnOfEndingBackups(with: plan.key, options) }
    if change == .remove, case let (active, remaining) = plan.indexers {
      let sets = (verdict?.isFinal == false ? [active] : []) + [remaining]
      plan.nodes.warnOfStopping(plan.key, indexerSets: active.contains(plan.key) ? sets : [], options)
    }
    if change == .remove, plan.isPending {
      Messages.hint(
        "the removal may not last, because the removed node has never written anything: if that node "
          + "starts writing later, it still becomes an indexer, and you must remove it again")
    }
    access?.warn(plan.nodes)
  }

  private func words(_ plan: Plan, _ key: String) -> (deed: String, noun: String, done: String) {
    let later = " It becomes an indexer by itself once it has caught up."
    return switch (change, plan.member) {
    case (.remove, _): ("remove writer \(key)", "removal", "Successfully removed the writer \(key).")
    case (.add, nil): ("add writer \(key)", "addition", "Successfully added the new writer \(key)." + later)
    case (.add, let member?):
      ("give a vote to \(key)", "new vote", "Successfully gave a vote to \(key)." + (member.length == 0 ? later : ""))
    case (.addPlain, nil):
      ("add writer \(key) without a vote", "addition", "Successfully added the new writer \(key), without a vote.")
    case (.addPlain, _?):
      (
        "remove the vote of \(key)", "removal of the vote",
        "Successfully removed the vote of \(key). It remains a writer."
      )
    }
  }
}
