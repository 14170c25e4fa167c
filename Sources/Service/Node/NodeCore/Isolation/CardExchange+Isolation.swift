import Autobase
package import ByteCoding
import HypercoreCrypto

/// Which peers a node isolates: they get no logs and no cards, since their history would mix with another one.
extension CardExchange {
  var greeting: Greeting { Greeting(run: clones?.run, restore: restores?.mark?.id) }

  /// Why a peer must be isolated, judging by its greeting; nil if it need not be.
  func isolation(of peer: CardPeer, now: UInt64) -> CardPeer.Isolation? {
    if let theirs = peer.greeting, theirs.restore != greeting.restore { return .otherCluster }
    return clones?.suspects(peer, now: now) == true ? .clone : nil
  }

  /// Repeats the clone check or the restore check for an isolated peer. Call it periodically.
  func review(_ peer: CardPeer, now: UInt64) {
    guard peer.isolation == .otherCluster else { return clones?.review(peer, now: now) ?? () }
    // Send no offer to a peer without a greeting: that peer may not know that it is isolated, and would fast-forward.
    if peer.greeting != nil, peer.sentOffer?.state.isEmpty != false {
      if let mark = restores?.mark { peer.send(.restoreMark) { $0.value(mark) } }
      makeOffer().map(peer.send)
    }
    restores?.review(peer)
  }

  /// Whether an accepted connection to this server has sent a ``NodeRun`` in its greeting.
  package func hasRun(of server: Fixed32) -> Bool {
    peers.contains { $0.remotePublicKey == server && $0.greeting?.run != nil }
  }

  /// What the operator should know of isolated connections.
  package var isolationWaits: [NodeWait] {
    let held = NodeWait(
      .peers,
      "its peers to accept it: a moment ago, they heard from a node with "
        + "this node's keys on another disk or machine")
    return isolated.compactMap(\.finding).filter(\.needsOperator).map(\.wait)
      + (peers.contains(where: \.isHoldingBack) ? [held] : [])
  }
}
