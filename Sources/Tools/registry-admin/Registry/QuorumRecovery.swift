import Autobase
import CompactEncoding
import Corestore
import Hypercore
import Registry
import RegistryNode
import RegistryToolKit
import StoreToolKit
import ToolKit

/// Lets a registry continue that has lost too many indexers for good: the remaining indexers replace the lost ones
/// without their votes. It makes no fresh read, which would need the lost majority.
extension RecoverQuorumCommand {
  struct Plan {
    var evidence: Evidence
    var lost: [Fixed32]
    /// The indexers that decide before and after the change.
    var stages: [Quorum]
    /// Nil when the change was made before.
    var replacement: IndexerReplacement?
    var operations: [FeatureGate.Admitted] = []
    var status: AutobaseStatus
    var viewKey: Fixed32
    /// What messages call the database.
    var noun: String
    /// Nil unless it is a registry whose entries are all here.
    var entryCount: Int?
    var refusal: ToolError?
    var hasGrants = false
    /// The lost indexers that may not know the operation. They cannot follow, and hold up their own removal.
    var outdated: [Fixed32] = []
    var removed: [Fixed32] = []
  }

  func perform() throws {
    let store = try location.openNode(isReadOnly: isDryRun)
    let directory = try location.resolve().path
    let live = LiveStatus.listen(directory: directory)
    func proceed() throws -> (node: RegistryNode, plan: Plan) {
      let node = try RegistryNode.forTool(store)
      var plan = try decide(node, live)
      plan.hasGrants = (try? node.settings().isRestricted()) == true
      if node.base.isRecovering { try requireNoWitness(node, plan) }
      if !isDryRun, node.base.isRecovering { try endRecovery(of: node, live) }
      if let replacement = plan.replacement, isCarriedOut(plan) {
        // Only a member that has written can become an indexer, and a plain writer need never have.
        if node.base.local?.length == 0 { try node.appendVote(as: .repair) }
        try WriteBatch.commit(
          plan.operations.map(\.operation), at: node, gate: FeatureGate(node, except: Set(plan.lost)), as: .repair)
        // The operation had no effect. The error undoes it with the transaction, so that no other node ever sees it.
        guard node.base.replacementStart?.key != replacement.system.key else { throw Self.unready }
      }
      return (node, plan)
    }
    let (node, plan) = try isDryRun ? store.read { try proceed() } : store.write { try proceed() }
    guard isCarriedOut(plan) else {
      try report(plan, nil)
      if let refusal = plan.refusal, !isForced { throw refusal }
      return
    }
    let verdict = try Verdict.await(
      node, length: node.base.local?.length ?? 0, directory: directory, isPossible: plan.stages[1].isReached)
    // The running node may have moved the views to new keys meanwhile.
    let viewKey = try store.read {
      try node.base.refresh()
      return try node.status().viewKey
    }
    try report(plan, (verdict, viewKey))
  }

  /// A member that is not lost may have more of the node's log, so the recovery must wait for it.
  private func requireNoWitness(_ node: RegistryNode, _ plan: Plan) throws {
    let indexers = plan.status.indexers.filter { $0 != node.localKey }
    let members = try node.members().filter { !$0.member.isRemoved && $0.key != node.localKey }.map(\.key)
    guard let witness = (indexers.isEmpty ? members : indexers).first(where: { !plan.lost.contains($0) }) else {
      return
    }
    throw ToolError(
      .temporary, "\(plan.evidence.nodes.beside(options.text(witness))) may have more of this node's log",
      hint: "start both nodes, and run this again when this one can write; if that member is lost, name it too")
  }

  /// Takes the node's log as it is, unless something shows that its end is missing.
  private func endRecovery(of node: RegistryNode, _ live: LiveStatus?) throws {
    let claimed = live?.logs.first { $0.key == node.localKey }?.remoteLength ?? 0
    guard claimed <= node.base.local?.length ?? 0 else {
      throw ToolError(
        .temporary, "a peer has more of this node's log", hint: "run this again when the node has fetched it")
    }
    do { try node.appendVote(as: .repair) } catch let refusal as AppendRefusal where refusal.state == .recovering {
      throw ToolError(
        .refused, "the end of this node's log is missing: entries of other members refer to it",
        hint: "run this at another remaining node, or make a backup here and run `registry-admin restore --new-cluster`"
      )
    }
  }

  private func isCarriedOut(_ plan: Plan) -> Bool {
    !isDryRun && plan.replacement != nil && (plan.refusal == nil || isForced)
  }

  private static let unready = ToolError(
    .temporary, "this node lacks blocks of the views from which the others would continue",
    hint: "start the node and let its peers connect, or run this on another remaining node")

  // MARK: Deciding

  private func decide(_ node: RegistryNode, _ live: LiveStatus?) throws -> Plan {
    let members = try node.members()
    let status = try node.base.status()
    guard let local = node.localKey, members.contains(where: { $0.key == local && !$0.member.isRemoved }),
      isDryRun || (node.base.isRecovering ? isForced : node.base.isWritable)
    else {
      throw Recovery.unwritable(node)
    }
    let nodes = try KnownNodes(node, live)
    let evidence = Evidence(nodes: nodes, localKey: local)
    var lost = try Set(self.lost.map { try nodes.find($0, options, suits: status.indexers.contains) })
    if lost.isEmpty { lost = Set(status.indexers.filter { !evidence.isUp($0) }) }
    guard isDryRun || !self.lost.isEmpty else { throw unnamed(lost, nodes) }
    guard !lost.contains(local) else {
      throw ToolError(.usage, "\(nodes.beside(options.text(local))) is this node, which is not lost")
    }
    let schema = try KnownSchema(node)
    var plan = Plan(
      evidence: evidence, lost: lost.sorted(by: <), stages: [], status: status, viewKey: try node.status().viewKey,
      noun: schema.noun, entryCount: schema.hasEntries ? try? node.entryCount() : nil)
    plan.removed = members.filter(\.member.isRemoved).map(\.key)
    let strangers = lost.filter { !status.indexers.contains($0) }
    // These members are not indexers any more: the change was made before.
    if !lost.isEmpty, strangers == lost, lost.isSubset(of: members.map(\.key)) { return plan }
    if let stranger = strangers.min() {
      throw ToolError(
        .refused, "\(nodes.beside(options.text(stranger))) is not an indexer, so nothing waits for it",
        hint: try node.isPlainWriter(stranger)
          ? "leave it out: it has no vote, and \(here: "registry-admin remove-writer") removes it afterwards"
          : "\(here: "registry-admin status") lists the indexers")
    }
    guard let replacement = try node.replacement(without: lost) else { throw Self.unready }
    plan.operations = [
      try FeatureGate(node, except: lost).admit(
        .replaceIndexers(
          replacement.indexers, systemKey: replacement.system.key, systemLength: replacement.system.length))
    ]
    plan.outdated = try FeatureGate(node).doubt(about: plan.operations[0].operation)?.members.map(\.key) ?? []
    plan.replacement = replacement
    plan.stages = [
      Quorum(.before, status.indexers, isUp: evidence.isUp),
      Quorum(.after, replacement.indexers, isUp: evidence.isUp),
    ]
    plan.refusal = refusal(plan)
    return plan
  }

  /// Only people can know which indexers are lost for good, so the user must name them.
  private func unnamed(_ silent: Set<Fixed32>, _ nodes: KnownNodes) -> ToolError {
    let names = silent.sorted(by: <).map { nodes.name($0) ?? options.text($0) }.joined(separator: " ")
    return ToolError(
      .usage, "name all permanently lost indexers",
      hints: silent.isEmpty
        ? ["all are up; \(here: "registry-admin status") shows what the node waits for"]
        : [
          NodeWait.newAddressAdvice,
          "if these are the lost ones, first run \(here: "registry-admin recover-quorum --dry-run \(names)")",
        ])
  }
}
