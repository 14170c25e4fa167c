import Hypercore

/// Connects the blocks that only an earlier head proves to the present head, so that this side can prove them to others.
///
/// A log has such blocks after it has taken over a head that no peer could prove from its own length, as when the peers have
/// dropped their hashes (docs/internals/adr/0045). A peer that still has one of those blocks also has the nodes above it.
/// So this side requests the proof of each root of the earlier head, once from each peer. A refusal is normal, and
/// does not count against the peer.
extension CoreReplicator {
  /// The roots of older heads were requested when those heads were new.
  private static let linkedHeadCount = 4

  /// Requests the nodes that connect stored blocks to the head, unless they are connected.
  package func link(blocks: some Sequence<UInt64>) {
    unlinked.formUnion(blocks.map { 2 * $0 })
    runSoon()
  }

  /// Whether a peer may yet send nodes that connect blocks to the head.
  package var isLinking: Bool {
    gathered.contains { $0.entry?.kind == .link }
      || peers.contains { $0.requests.entries.contains { $0.kind == .link } }
  }

  /// Call it inside a read transaction.
  func scheduleLinks() throws {
    if exchange(&mayHaveUnlinked, with: false), !local.isComplete {
      unlinked.formUnion(try log.unconnectedRoots(headCount: Self.linkedHeadCount))
    }
    guard !unlinked.isEmpty else { return }
    for peer in peers where peer.canBeAsked {
      for index in unlinked.subtracting(peer.askedLinks).sorted() where peer.requests.hasRoom {
        let levels = try log.levelsToHead(from: index)
        guard levels > 0 else {
          unlinked.remove(index)
          continue
        }
        let top = (0..<levels).reduce(index) { node, _ in FlatTree.parent(node) }
        guard FlatTree.blocks(below: top).upperBound <= peer.remote.length else { continue }
        peer.askedLinks.insert(index)
        peer.ask(ProofRequest(hash: .init(index: index, nodes: levels)), .init(kind: .link, target: index))
      }
    }
  }
}
