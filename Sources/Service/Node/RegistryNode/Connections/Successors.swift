import Autobase
import ByteCoding

/// The indexers that have joined while this node was away, and that it therefore does not know as members.
///
/// Without them, the node may reach no majority, and so never learn that they are members. But each of them shows its
/// chain (docs/reference/formats/chain.md), in which an indexer that this node knows has named its successors.
struct Successors {
  private var writers: Set<Fixed32> = []

  /// Checks the chains that peers have shown since the last call. If the store fails, a later call tries again.
  ///
  /// - Parameter hasMajority: whether a majority of the indexers admits the node. The list of members then arrives by
  ///   itself, and no stranger can keep the node busy with chains.
  mutating func update(_ driver: NodeDriver, hasMajority: @autoclosure () -> Bool) {
    let peers = driver.cards.peers.filter { !$0.shownLinks.isEmpty }
    guard !peers.isEmpty || !writers.isEmpty else { return }
    guard !hasMajority() else { return writers = [] }
    let base = driver.node.base
    for peer in peers {
      guard let proven = try? base.reading({ try base.laterIndexers(provenBy: peer.shownLinks) }) else { continue }
      writers.formUnion(proven)
      peer.shownLinks = []
    }
  }

  func has(_ server: Fixed32, at driver: NodeDriver) -> Bool {
    writers.contains { driver.card(of: $0)?.server == server }
  }
}
