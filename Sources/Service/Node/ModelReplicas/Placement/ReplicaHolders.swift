package import ByteCoding
package import Database
import HypercoreCrypto
package import NodeCore

/// Counts the replicas of a version on the members that a node believes to be up.
package struct ReplicaHolders {
  /// The replicas that a version needs: the size of an indexer majority, so that it survives as many failures.
  package let needed: Int
  let members: [Fixed32]
  private let nodes: [Fixed32: LiveStatus.Node]

  /// - Parameter nodes: the liveness of the members as a running node sees it; empty if no node runs.
  package init(_ nodes: [LiveStatus.Node], members: [Fixed32], indexerCount: Int) {
    (self.members, needed) = (members, Self.needed(among: indexerCount))
    self.nodes = Dictionary(nodes.map { ($0.key, $0) }) { first, _ in first }
  }

  static func needed(among indexerCount: Int) -> Int { indexerCount / 2 + 1 }

  /// The holders that are members, and not known to be down.
  package func present(_ standing: VersionTable.Standing) -> [Fixed32] {
    standing.holders.filter { members.contains($0) && nodes[$0]?.presence != .silent }
  }

  package func count(_ standing: VersionTable.Standing, without own: Fixed32? = nil) -> Int {
    present(standing).count { $0 != own }
  }

  package func isShort(_ standing: VersionTable.Standing) -> Bool { count(standing) < needed }

  /// Whether a member is connected to this node, or is about to be. Files do not travel through other nodes.
  func canSend(_ member: Fixed32) -> Bool {
    nodes[member].map { [.up, .checking].contains($0.presence) && $0.route != .cutOff } == true
  }

  /// By member, the finished versions that no other member has which is known to be up, in words.
  func lastReplicas(in catalog: VersionCatalog) -> [Fixed32: String] {
    let up = members.filter { nodes[$0]?.presence == .up }
    var found: [Fixed32: (first: VersionCatalog.Key, count: Int)] = [:]
    for item in catalog.items.values where item.standing.isFinished {
      let holders = item.standing.holders
      for key in holders where !holders.contains(where: { $0 != key && up.contains($0) }) {
        found[key] = (min(found[key]?.first ?? item.key, item.key), (found[key]?.count ?? 0) + 1)
      }
    }
    return found.mapValues { $0.first.text + ($0.count > 1 ? ", and of \($0.count - 1) more" : "") }
  }

  /// The display names of the members whose replica counts, or, if `having` is false, of the other members.
  func names(_ standing: VersionTable.Standing, having: Bool) -> [String] {
    members.filter { present(standing).contains($0) == having }.map {
      (nodes[$0]?.name ?? KeyIdentifier.encode($0)) + (nodes[$0]?.presence == .silent ? " (silent)" : "")
    }.sorted()
  }
}
