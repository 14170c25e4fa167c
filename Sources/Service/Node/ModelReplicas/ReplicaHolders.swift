package import ByteCoding
package import Database
import HypercoreCrypto
package import NodeCore

/// The members as a node sees them, for counting copies.
package struct ReplicaHolders {
  /// How many copies a version needs: as many as a majority of the indexers are, so it outlasts as many losses.
  package let needed: Int
  private let members: [Fixed32]
  private let nodes: [Fixed32: LiveStatus.Node]

  /// - Parameter nodes: what a running node knows of them, if there is one.
  package init(_ nodes: [LiveStatus.Node], members: [Fixed32], indexerCount: Int) {
    (self.members, needed) = (members, indexerCount / 2 + 1)
    self.nodes = Dictionary(nodes.map { ($0.key, $0) }) { first, _ in first }
  }

  /// The holders that are members, and not known to be down.
  package func present(_ standing: VersionTable.Standing) -> [Fixed32] {
    standing.holders.filter { members.contains($0) && nodes[$0]?.presence != .silent }
  }

  package func count(_ standing: VersionTable.Standing, without own: Fixed32? = nil) -> Int {
    present(standing).count { $0 != own }
  }

  package func isShort(_ standing: VersionTable.Standing) -> Bool { count(standing) < needed }

  /// The members whose copy counts, or the others, for people.
  func names(_ standing: VersionTable.Standing, having: Bool) -> [String] {
    members.filter { present(standing).contains($0) == having }.map {
      (nodes[$0]?.name ?? KeyIdentifier.encode($0)) + (nodes[$0]?.presence == .silent ? " (silent)" : "")
    }.sorted()
  }
}
