import CompactEncoding
import RegistryNode
import ToolKit

/// Why a registry should not continue without the named indexers, and what to do instead.
extension RecoverQuorumCommand {
  func refusal(_ plan: Plan) -> ToolError? {
    let (before, after) = (plan.stages[0], plan.stages[1])
    let evidence = plan.evidence
    func names(_ keys: [Fixed32]) -> String { keys.map { text($0, plan) }.joined(separator: ", ") }
    if before.isReached {
      return ToolError(
        .refused,
        "\(before.up.count) of \(counted(before.indexers.count, "indexer")) \(before.up.count == 1 ? "is" : "are") up "
          + "and can decide: \(names(before.up))",
        hints: [
          "\(here: "registry-admin rotate LOST NEW") replaces a lost one with their votes",
          "--force continues without the ones you named anyway",
        ])
    }
    guard evidence.nodes.isMeasured else {
      return ToolError(
        .refused, "cannot tell which nodes are up: no node runs on this store",
        hints: ["start this node first: it will hear of the others", "--force skips this check"])
    }
    let up = plan.lost.filter { evidence.isMeasuredUp($0) }
    if !up.isEmpty {
      return ToolError(
        .refused, "\(names(up)) \(up.count == 1 ? "is" : "are") up, not lost",
        hints: [
          "leave \(up.count == 1 ? "it" : "them") out",
          "--force continues without \(up.count == 1 ? "it" : "them") anyway",
        ])
    }
    guard after.isReached else {
      return ToolError(
        .refused,
        "\(after.needed) of the \(after.indexers.count) remaining indexers would have to vote, but these may be down: "
          + names(after.down),
        hints: ["start them, or name them as well if they are permanently lost", "--force continues anyway"])
    }
    return nil
  }

  func text(_ key: Fixed32, _ plan: Plan) -> String { plan.evidence.nodes.beside(options.text(key)) }
}
