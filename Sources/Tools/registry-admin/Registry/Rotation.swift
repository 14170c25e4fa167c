import Autobase
import CompactEncoding
import Corestore
import Hypercore
import HypercoreCrypto
import Registry
import RegistryNode
import RegistryToolKit
import StoreToolKit
import ToolKit

/// Replaces a writer with another one: one atomic batch removes the first and adds the second.
extension RotateCommand {
  /// How old the last data from a writer's log may be if the writer is to count as up; nil when such data does not
  /// count.
  var windowMilliseconds: UInt64? { window.map { UInt64($0.milliseconds) } }

  struct Plan {
    var lost: Fixed32
    var new: Fixed32
    var evidence: Evidence
    /// Whether the place that the new node takes is that of a writer without a vote.
    var isPlain = false
    /// Whether the new node has written before, so that a vote which it gets counts at once.
    var isKnown = false
    /// Whether the replacement was appended before.
    var isDone = false
    /// Whether a replacement that was appended before is in effect.
    var isFinal = false
    var endsBackups = false
    /// About members that may lack the disk space for a change of the indexers.
    var roomWarnings: [String] = []
    var stages: [Quorum] = []
    var refusal: ToolError?
  }

  func perform() throws {
    let store = try location.openNode(isReadOnly: isDryRun)
    let directory = try location.resolve().path
    let live = LiveStatus.listen(directory: directory)
    try location.catchUp(live, isForced: isForced)
    let plan: Plan
    var verdict: Verdict?
    if isDryRun {
      plan = try store.read { try submit(RegistryNode(store), live) }
    } else {
      let node: RegistryNode
      (node, plan) = try store.write {
        let node = try RegistryNode.forTool(store)
        return (node, try submit(node, live))
      }
      if !plan.isDone, plan.refusal == nil || isForced {
        verdict = try .await(
          node, length: node.base.local?.length ?? 0, directory: directory, isPossible: plan.stages[0].isReached)
      }
    }
    let access = try RemainingAccess(of: plan.lost, in: location, live)
    try report(plan, verdict, access)
    if let refusal = plan.refusal, !isForced { throw refusal }
    defer { access.warn(plan.evidence.nodes) }
    for warning in plan.roomWarnings { Messages.warning(warning) }
    if plan.endsBackups { plan.evidence.nodes.warnOfEndingBackups(with: plan.lost, options) }
    guard !plan.isDone else { return }
    let open = plan.stages.filter { $0.phase == .during || $0.phase == .before && verdict?.isFinal == false }
    plan.evidence.nodes.warnOfStopping(plan.lost, indexerSets: plan.isPlain ? [] : open.map(\.indexers), options)
  }

  /// Checks the replacement, and appends it unless it is refused or the store is read-only.
  private func submit(_ node: RegistryNode, _ live: LiveStatus?) throws -> Plan {
    let members = try node.members()
    let status = try node.base.status()
    let indexers = node.base.info.indexers.map(\.key)
    func isMember(_ key: Fixed32) -> Bool { members.contains { $0.key == key && !$0.member.isRemoved } }
    let nodes = try KnownNodes(node, live)
    let lost = try nodes.find(lost, options, suits: isMember)
    let new = try nodes.find(new, options) { !isMember($0) }
    func text(_ key: Fixed32) -> String { nodes.beside(options.text(key)) }
    guard lost != new else { throw ToolError(.usage, "a writer cannot replace itself") }
    guard let local = node.localKey, isMember(local) else { throw Recovery.unwritable(node) }
    guard members.contains(where: { $0.key == lost }) else {
      throw ToolError(
        .refused, "cannot replace \(text(lost)), because it is not a writer",
        hint: "\(here: "registry-admin status") lists the writers")
    }
    var plan = Plan(
      lost: lost, new: new,
      evidence: Evidence(
        nodes: nodes, activity: try windowMilliseconds.map { try WriterActivity(node, status, window: $0) },
        localKey: local))
    if !isMember(lost), !indexers.contains(lost) {
      plan.isDone = isMember(new)
      plan.isPlain = try node.isPlainWriter(new)
      plan.isFinal = !status.indexers.contains(lost)
      if plan.isDone { return plan }
      throw ToolError(
        .refused, "cannot replace \(text(lost)), because it is no longer a writer",
        hint: "\(here: "registry-admin add-writer \(options.text(new))") adds the new node")
    }
    plan.isPlain = try node.isPlainWriter(lost)
    plan.endsBackups = try nodes.backupsEnd(with: lost, successor: new, at: node)
    plan.roomWarnings = try plan.isPlain ? [] : nodes.roomWarnings(at: node, except: lost, options)
    plan.isKnown = members.contains { $0.key == new && $0.member.length > 0 }
    // A plain writer can take the place of an indexer.
    if isMember(new), try plan.isPlain || !node.isPlainWriter(new) {
      throw ToolError(
        .refused, "\(text(new)) cannot replace the old member, because it is already a writer itself",
        hint: "\(here: "registry-admin remove-writer \(options.text(lost))") removes the old member")
    }
    let evidence = plan.evidence
    let replacement: MemberCheck.Replacement
    do {
      replacement = try nodes.check(at: node).replacement(
        of: [lost], by: new, isPlain: plan.isPlain,
        // If no running node measures which nodes are up, the operator must make sure that the new one runs.
        isUp: { $0 == new && !nodes.isMeasured || evidence.isUp($0) },
        isInUse: { !isLive && evidence.isMeasuredUp($0) })
    } catch let refusal as MemberRefusal {
      throw nodes.error(refusal, options)
    }
    plan.stages = replacement.stages
    plan.refusal = replacement.objections.first.map { refusal(plan, for: $0) }
    guard plan.refusal == nil || isForced else { return plan }
    // A lost member does not run, so the operation cannot crash its program.
    let gate = node.gate(except: plan.evidence.isUp(lost) ? nil : lost, directory: try location.resolve().path)
    try WriteBatch.commit(replacement.operations, at: node, gate: gate)
    return plan
  }
}
