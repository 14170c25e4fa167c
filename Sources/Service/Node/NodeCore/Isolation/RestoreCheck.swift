import Autobase
package import ByteCoding
import Corestore
package import Hypercore
import HypercoreCrypto

/// Keeps a cluster that was restored from a backup apart from the one that made the backup
/// (docs/internals/adr/0050-clones-and-restored-clusters.md).
///
/// Nodes with different ``RestoreMark``s exchange only marks and offers. A node adopts a peer's mark if it loses no
/// data by doing so, or if its operator has named a checkpoint in that cluster.
package final class RestoreCheck {
  private(set) var mark: RestoreMark?
  package var onAdoption: () -> Void = {}
  /// Since when members have had no card.
  private var unknownSince: [Fixed32: UInt64] = [:]
  private var hasToldOfWithholding = false
  private let node: RegistryNode
  private unowned let exchange: CardExchange

  init(_ node: RegistryNode, _ exchange: CardExchange) {
    (self.node, self.exchange, mark) = (node, exchange, try? node.restoreMark())
  }

  /// Whether a peer without a greeting is of another cluster, by its first message.
  func isOfOtherCluster(_ peer: CardPeer) -> Bool {
    guard let mark else { return false }
    guard let offer = peer.offer, !offer.state.isEmpty else {
      return wasRemoved(peer) || peer.standing != .barred && !expectsUnmarkedPeers
    }
    return !Self.cores(of: offer).contains(mark.core.key)
  }

  /// Whether to withhold a log that the restore has forked from a peer without the mark. Such a peer could carry the
  /// fork to the original cluster.
  package func withholds(_ log: Hypercore, from server: Fixed32?, isAsked: Bool, _ shared: SharedLogs) -> Bool {
    guard let source = mark?.source, log.key == source || log.manifest?.signerLogs.contains(source) == true,
      !exchange.peers.contains(where: { $0.remotePublicKey == server && $0.greeting?.restore == mark?.id }),
      !shared.contains(discoveryKey(of: source)), !expectsUnmarkedPeers
    else { return false }
    if isAsked, !Swift.exchange(&hasToldOfWithholding, with: true) {
      exchange.onNotice(
        "This cluster was restored from a backup, and a peer asked for a log from before the restore. "
          + "This node did not send the log, because the restored copy conflicts with the original "
          + "cluster's copy. If the original cluster is gone for good, start this node with --share "
          + "\(KeyIdentifier.encode(source)) to send such logs to all peers",
        "unshared")
    }
    return true
  }

  /// Whether the operator has added a JavaScript node. Such nodes send no mark, and a
  /// restore drill does not need them.
  private var expectsUnmarkedPeers: Bool {
    // A node that is catching up still sees the members from before the restore, which must not count.
    guard let mark, node.base.length >= mark.core.start, case let members = exchange.members(),
      mark.source.map(members.contains) != true
    else { return false }
    let now = exchange.clock()
    return members.contains { member in
      if let card = exchange.table[member]?.card { return card.capabilities?.place == nil }
      // The card of a new member may be on its way.
      let since = min(unknownSince[member] ?? now, now)
      unknownSince[member] = since
      return member != node.localKey && now >= since + exchange.settings.lossMilliseconds
    }
  }

  /// Joins the cluster of an isolated peer, or reports it.
  func review(_ peer: CardPeer) {
    if peer.greeting == nil, peer.offer?.state.isEmpty != false, !isOfOtherCluster(peer) { return peer.disconnect() }
    guard let server = peer.remotePublicKey, peer.finding == nil else { return }
    let (name, offer) = ("the peer " + KeyIdentifier.encode(server), peer.offer ?? Offer())
    guard let theirs = peer.restoreMark, isLater(theirs, offer) else {
      // A new node has no mark either, and is about to adopt this node's.
      guard peer.greeting?.restore == nil || peer.offer != nil, !offer.state.isEmpty || peer.greeting == nil else {
        return
      }
      return peer.report(
        .otherCluster,
        "\(name) to disconnect: that peer does not belong to this cluster, which was restored from a backup, "
          + "so the two nodes exchange no data. If the restore was only a test, stop this node"
          + (offer.state.isEmpty ? "; if the peer is a new node, add it by its local key" : ""),
        needsOperator: wasRemoved(peer))
    }
    var logs: WriterLogs?
    let isProven = (try? Anchor.base(node.base.key).trail(offer.checkedLinks, [], &logs))?[theirs.core.key] != nil
    // If the store fails, the next review tries again.
    guard let joins = try? node.base.reading({ try joins(theirs, offer, of: server, isProven: isProven) }) else {
      return
    }
    if joins {
      guard !node.store.isWrittenByOthers, (try? node.adopt(theirs)) != nil else { return }
      mark = theirs
      onAdoption()
      exchange.onNotice(
        "This node is joining the cluster of \(name), which was restored from a backup", "restored-cluster")
      for peer in exchange.peers + exchange.isolated { peer.disconnect() }
    } else if isProven {
      peer.report(
        .otherCluster,
        "\(name) to disconnect: that peer's cluster was restored from a backup of this cluster, so the two "
          + "clusters exchange no data. If the restore was only a test, stop the peer. To join the restored "
          + "cluster and lose everything written here since the backup, restart this node with "
          + "`registry-admin start --system \(KeyIdentifier.encode(theirs.core.key))`")
    }
  }

  /// Whether a peer's mark is from a later restore than this node's. A node never returns to an earlier cluster: it
  /// holds a fork of one member's log, which would ruin that log there.
  private func isLater(_ theirs: RestoreMark, _ offer: Offer) -> Bool {
    mark.map { $0.core.start < theirs.core.start && Self.cores(of: offer).contains($0.core.key) } ?? true
  }

  private func joins(_ theirs: RestoreMark, _ offer: Offer, of server: Fixed32, isProven: Bool) throws -> Bool {
    let (base, core) = (node.base, theirs.core.key)
    if try base.info.members == 0 && node.joined()?.server == server { return true }
    if let checkpoint = try base.checkpoint() {
      var logs: WriterLogs?
      let later = try Anchor.core(theirs.core).trail(offer.checkedLinks, [], &logs)
      return checkpoint == core || isProven && later[checkpoint] != nil
    }
    // The store has no mark if it joined the restored cluster with a release before 0.4.0.
    guard base.info.members == 0 else { return try Self.cores(of: base.offer()).contains(core) }
    // A node that has lost its database still knows the other members.
    let members = node.identity.members
    return isProven
      && (members.isEmpty ? exchange.company.offers.allSatisfy(\.state.isEmpty) : members.contains(server))
  }

  private static func cores(of offer: Offer) -> [Fixed32] {
    offer.checkedLinks.map(\.key) + [try? Excerpt(decoding: offer.state).key].compactMap(\.self)
  }

  private func wasRemoved(_ peer: CardPeer) -> Bool {
    let isSo = try? node.base.reading {
      try node.members().contains { try $0.member.isRemoved && node.card(of: $0.key)?.server == peer.remotePublicKey }
    }
    return isSo == true
  }
}
