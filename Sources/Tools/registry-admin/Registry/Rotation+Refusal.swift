import CompactEncoding
import Corestore
import RegistryNode
import ToolKit

/// Why a replacement is refused, and what to do instead.
extension RotateCommand {
  func refusal(_ plan: Plan, for objection: MemberCheck.Replacement.Objection) -> ToolError {
    switch objection {
    case .changing:
      ToolError(
        .refused, "cannot replace the member yet, because another change of the indexers is in progress",
        hint:
          "\(here: "registry-admin status --wait-indexed") waits for that change; --force does not override this check")
    case .noMajority(let quorum): stranding(plan, quorum)
    case .successorDown:
      ToolError(
        .refused,
        "refusing to replace the member, because the new node \(text(plan.new, plan)) "
          + "would become an indexer at once, but is not known to be up",
        hints: [
          "first start the new node \(text(plan.new, plan)); its state is: \(plan.evidence.text(plan.new))",
          "--force replaces the member anyway; if too few indexers are up, writes are no longer signed",
        ])
    case .stillUp: living(plan)
    case .member(let refusal): plan.evidence.nodes.error(refusal, options)
    }
  }

  /// The error when the node to be replaced counts as up. A node that has failed does so for a while, unless this node
  /// saw its connection end.
  private func living(_ plan: Plan) -> ToolError {
    let nodes = plan.evidence.nodes
    let isLocal = plan.lost == plan.evidence.localKey
    let silence = isLocal ? 0 : nodes.silence(plan.lost) ?? 0
    var hints = otherwise(plan)
    if hints.isEmpty, !isLocal {
      let settings = CardExchange.Settings.scaled
      let isByVote = nodes.name(plan.lost) == nil
      let wait = isByVote ? settings.voteMilliseconds : settings.silenceMilliseconds
      hints.append("if that member has only just failed, try again in \((wait + 999) / 1000) s")
    }
    let age = Age.text(milliseconds: silence)
    return ToolError(
      .refused, "the member to replace, \(text(plan.lost, plan)), is still up: it was last heard from \(age)",
      hints: hints + ["--live replaces it anyway"])
  }

  /// The error when too few indexers that can vote would remain.
  private func stranding(_ plan: Plan, _ short: Quorum) -> ToolError {
    let (needed, all, up) = (short.needed, short.indexers.count, short.up.count)
    let known =
      plan.evidence.nodes.isMeasured || plan.evidence.activity != nil
      ? (up == 0 ? "none" : "only \(up)") : "only this node"
    let what =
      short.phase == .before
      ? "the change needs the votes of \(needed) of \(all) indexers"
      : "after the old member is removed, \(needed) of \(all) indexers must vote"
    var hints = otherwise(plan)
    if plan.evidence.nodes.isMeasured {
      let down = short.down.filter { $0 != plan.lost }
      let unknown = down.filter { plan.evidence.nodes.presence($0) == .unknown }
      let silent = down.filter { !unknown.contains($0) }
      if !silent.isEmpty, hints.isEmpty {
        hints.append(
          "first start these indexers: "
            + silent.map { "\(text($0, plan)), \(plan.evidence.text($0))" }.joined(separator: "; "))
      }
      if !unknown.isEmpty {
        hints.append(
          "these members send no heartbeats, so they may or may not be up: "
            + "\(unknown.map { text($0, plan) }.joined(separator: ", ")). To find out, make any write "
            + "at this node, and try again: a vote on that write shows that a member is up")
      }
    } else {
      hints.append(
        "only a running node knows which others are up: start this node, or run the command at a running node")
      if plan.evidence.activity == nil {
        hints.append(
          "pass --seen-within 10m to count a member as up if this store recently received log entries from it")
      }
    }
    hints.append("--force replaces the member anyway; if too few indexers are up, writes are no longer signed")
    return ToolError(
      .refused, "writes would no longer be signed: \(what), but \(known) \(up == 1 ? "is" : "are") known to be up",
      hints: hints)
  }

  /// If the named node is up, the user probably means a silent one.
  private func otherwise(_ plan: Plan) -> [String] {
    guard plan.evidence.isMeasuredUp(plan.lost) else { return [] }
    return plan.stages[0].indexers.filter { plan.evidence.isSilent($0) }.map { key in
      "did you mean the member \(text(key, plan)), which is \(plan.evidence.text(key))? To replace that "
        + "member, run \(here: "registry-admin rotate \(options.text(key)) \(options.text(plan.new))")"
    }
  }

  func text(_ key: Fixed32, _ plan: Plan) -> String { plan.evidence.nodes.beside(options.text(key)) }
}
