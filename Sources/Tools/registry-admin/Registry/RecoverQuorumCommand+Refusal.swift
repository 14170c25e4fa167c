import CompactEncoding
import NodeAdmin
import RegistryNode
import StoreToolKit
import ToolKit

/// Why a registry should not, or cannot, continue without the named indexers, and what to do instead.
extension RecoverQuorumCommand {
  func refusal(_ plan: Plan, for objection: QuorumRecovery.Objection) -> ToolError {
    func names(_ keys: [Fixed32]) -> String { keys.map { text($0, plan) }.joined(separator: ", ") }
    switch objection {
    case .hasMajority(let before):
      return ToolError(
        .refused,
        "refusing to recover: the cluster still has a majority, because \(before.up.count) of "
          + "\(counted(before.indexers.count, "indexer")) \(before.up.count == 1 ? "is" : "are") up: "
          + "\(names(before.up))",
        hints: [
          "\(here: "registry-admin rotate LOST NEW") replaces a lost indexer while a majority is up",
          "--force recovers anyway, and treats the indexers that you named as lost",
        ])
    case .unmeasured:
      return ToolError(
        .refused, "cannot check that the lost indexers are really down, because no node runs on this store",
        hints: ["start this node first: it then learns which other nodes are up", "--force skips this check"])
    case .notLost(let up):
      return ToolError(
        .refused, "you named \(names(up)) as lost, but \(up.count == 1 ? "that indexer is" : "those indexers are") up",
        hints: [
          "leave \(up.count == 1 ? "it" : "them") out",
          "--force treats \(up.count == 1 ? "it" : "them") as lost anyway",
        ])
    case .tooFewRemain(let after):
      return ToolError(
        .refused,
        "after the recovery, signing would need \(after.needed) of the "
          + "\(after.indexers.count) remaining indexers, but these indexers may be down: "
          + names(after.down),
        hints: [
          "start those indexers; if they are permanently lost, name them as lost too", "--force continues anyway",
        ])
    }
  }

  func refusal(at node: RegistryNode, _ nodes: KnownNodes, for obstacle: QuorumRecovery.Obstacle) throws -> ToolError {
    switch obstacle {
    case .notAnIndexer(let key):
      ToolError(
        .refused, "\(nodes.beside(options.text(key))) is not an indexer, and only indexers can be named as lost",
        hint: try node.isPlainWriter(key)
          ? "leave that member out, because it has no vote; remove it afterwards "
            + "with \(here: "registry-admin remove-writer")"
          : "\(here: "registry-admin status") lists the indexers")
    case .lacksViews:
      ToolError(
        .temporary,
        "cannot recover the cluster yet: this node lacks blocks of the view or "
          + "the system log that the remaining indexers need",
        hint: "start the node and let its peers connect, or run this command on another remaining node")
    case .witness(let key):
      ToolError(
        .temporary,
        "cannot recover the cluster yet: this node may have lost blocks of its own log, and "
          + "the member \(nodes.beside(options.text(key))) may still have them",
        hint: "start both nodes, and run this command again when this node can "
          + "write; if that member is lost, name it as lost too")
    case .peerHasMoreOfLog:
      ToolError(
        .temporary,
        "cannot recover the cluster yet: this node must first fetch missing blocks of its own log from a peer",
        hint: "run this command again when the node has fetched those blocks")
    case .logEndMissing:
      ToolError(
        .refused,
        "cannot recover the cluster from this node: it has lost the end of its own log, "
          + "and log entries of other members refer to the lost part",
        hint: "run this command at another remaining node, or make a backup here "
          + "and run `registry-admin restore --new-cluster`"
      )
    }
  }

  func text(_ key: Fixed32, _ plan: Plan) -> String { plan.evidence.nodes.beside(options.text(key)) }
}
