import Autobase
import CompactEncoding
import Corestore
import Hypercore
import NodeAdmin
import Registry
import RegistryNode
import RegistryToolKit
import StoreToolKit
import ToolKit

/// Finds the indexers that the user has named, and runs their ``QuorumRecovery``.
extension RecoverQuorumCommand {
  /// The plan, with what the report says about the state before it.
  struct Plan {
    var recovery: QuorumRecovery
    var evidence: Evidence
    var status: AutobaseStatus
    var viewKey: Fixed32
    /// What messages call the database.
    var noun: String
    /// Nil unless it is a registry whose entries are all here.
    var entryCount: Int?
    var hasGrants: Bool
    var removed: [Fixed32]
  }

  func perform() throws {
    let store = try location.openNode(isReadOnly: isDryRun)
    let directory = try location.resolve().path
    let live = LiveStatus.listen(directory: directory)
    let (node, plan, isAppended) =
      try isDryRun ? store.read { try submit(store, live) } : store.write { try submit(store, live) }
    guard isAppended else {
      try report(plan, nil)
      if let objection = plan.recovery.objection, !isForced { throw refusal(plan, for: objection) }
      return
    }
    let verdict = try Verdict.await(
      node, length: node.base.local?.length ?? 0, directory: directory, isPossible: plan.recovery.stages[1].isReached)
    // The running node may have moved the views to new keys meanwhile.
    let viewKey = try store.read {
      try node.base.refresh()
      return try node.status().viewKey
    }
    try report(plan, (verdict, viewKey))
  }

  /// Makes the plan, and appends the replacement unless it is refused or this is a dry run.
  private func submit(_ store: Corestore, _ live: LiveStatus?) throws -> (RegistryNode, Plan, isAppended: Bool) {
    let node = try RegistryNode.forTool(store)
    let mayWrite = node.base.isRecovering ? isForced : node.base.isWritable
    guard try node.isWriter(), isDryRun || mayWrite else { throw Recovery.unwritable(node) }
    let evidence = Evidence(nodes: try KnownNodes(node, live), localKey: node.localKey)
    do {
      let plan = try plan(at: node, evidence)
      if isDryRun {
        try plan.recovery.requireNoWitness()
        return (node, plan, false)
      }
      let claimedLength = live?.logs.first { $0.key == node.localKey }?.remoteLength ?? 0
      return (node, plan, try plan.recovery.carryOut(claimedLength: claimedLength, isForced: isForced))
    } catch let obstacle as QuorumRecovery.Obstacle {
      throw try refusal(at: node, evidence.nodes, for: obstacle)
    }
  }

  private func plan(at node: RegistryNode, _ evidence: Evidence) throws -> Plan {
    let status = try node.base.status()
    let lost = try lostIndexers(among: status.indexers, evidence)
    let schema = try KnownSchema(node)
    var isUp: ((Fixed32) -> Bool)?
    if evidence.nodes.isMeasured { isUp = evidence.isUp }
    let recovery = try QuorumRecovery(at: node, without: lost, isUp: isUp)
    // The count and the grants only add to the report, which does without them if blocks are missing.
    return Plan(
      recovery: recovery, evidence: evidence, status: status, viewKey: try node.status().viewKey, noun: schema.noun,
      entryCount: schema.hasEntries ? try? node.entryCount() : nil,
      hasGrants: (try? node.settings().isRestricted()) == true,
      removed: try node.members().filter(\.member.isRemoved).map(\.key))
  }

  /// The indexers that the user has named. A dry run without names takes those that are not up.
  private func lostIndexers(among indexers: [Fixed32], _ evidence: Evidence) throws -> Set<Fixed32> {
    let nodes = evidence.nodes
    guard !lost.isEmpty else {
      let silent = Set(indexers.filter { !evidence.isUp($0) })
      guard isDryRun else { throw unnamed(silent, nodes) }
      return silent
    }
    let named = try Set(lost.map { try nodes.find($0, options, suits: indexers.contains) })
    if let local = evidence.localKey, named.contains(local) {
      throw ToolError(.usage, "\(nodes.beside(options.text(local))) is this node, so it cannot be named as lost")
    }
    return named
  }

  /// Only people can know which indexers are lost for good, so the user must name them.
  private func unnamed(_ silent: Set<Fixed32>, _ nodes: KnownNodes) -> ToolError {
    let names = silent.sorted(by: <).map { nodes.name($0) ?? options.text($0) }.joined(separator: " ")
    return ToolError(
      .usage, "no indexers were given: name all indexers that are permanently lost",
      hints: silent.isEmpty
        ? ["all indexers are up; \(here: "registry-admin status") shows what the node is waiting for"]
        : [
          NodeWait.newAddressAdvice,
          "if the silent indexers are the lost ones, first run "
            + "\(here: "registry-admin recover-quorum --dry-run \(names)")",
        ])
  }
}
