import Autobase
import ByteCoding
import Corestore
import Hypercore

/// Keeps a node from voting in a new ``NodeRun/place`` until its peers have said how long its log is. The disk may be
/// an older copy, and a vote would then fork the log. Without peers, nobody needs the vote.
final class VoteHold {
  private static let placeKey = "hypertools/last-run"

  /// How long to wait for the other indexers after the first peer has answered, since that peer may be behind, too.
  private static let graceMilliseconds: UInt64 = 10_000

  private let node: RegistryNode
  private let run: NodeRun
  private var isOver = false
  /// The total length of the indexers' logs at the first review.
  private var blockCount: UInt64?
  private var end: UInt64?

  init(_ run: NodeRun, _ node: RegistryNode) { (self.run, self.node) = (run, node) }

  private var lastRun: NodeRun? { try? node.kept(Self.placeKey) }

  /// Whether votes are still held. Read from the store, since another stage may end the hold.
  var isOn: Bool {
    isOver = isOver || lastRun?.place == run.place
    return !isOver
  }

  /// Ends the hold if that is safe.
  func review(_ peerState: ReplicationState, at now: UInt64) throws {
    let (base, length) = (node.base, node.base.local?.length ?? 0)
    guard peerState.ownLog.allSatisfy({ $0.length <= length }) else { return }
    let count = try base.activeIndexers.reduce(0) { try $0 + node.store.get(key: $1, isReadOnly: true).length }
    blockCount = blockCount ?? count
    let haveAllAnswered = try base.activeIndexers.allSatisfy {
      try $0 == node.localKey || node.card(of: $0).map { peerState.ownLogHolders.contains($0.server) } == true
    }
    // Growth of the logs counts as an answer, since other programs can also deliver blocks.
    if !peerState.ownLogHolders.isEmpty || count != blockCount { end = end ?? now + Self.graceMilliseconds }
    // A node without a card of its own has never met a peer, so no peer has more of its log.
    let isNew = try lastRun == nil || length == 0 || node.localKey.flatMap(node.card) == nil
    guard isNew || haveAllAnswered || now >= end ?? .max else {
      return
    }
    isOver = true
    // A node must start on a full disk, too. The next run then waits again.
    try? node.store.write(durability: .relaxed) { try node.keep(run, as: Self.placeKey) }
  }
}

extension NodeDriver {
  /// Turns on clone detection: the node sends its run to peers, and checks theirs. Call it before the first connection.
  ///
  /// - Parameter onRefusal: called when the node must stop, since another one runs with its keys.
  package func begin(_ run: NodeRun, at now: UInt64, onRefusal: @escaping () -> Void) {
    cards.clones = node.serverKeyPair.map { CloneCheck(run, $0, node, cards, now: now, onRefusal: onRefusal) }
  }

  /// Installs a ``VoteHold`` for this run. Call it before ``start(at:)``.
  package func holdVotes(of run: NodeRun) {
    voteHold = VoteHold(run, node)
    order?.voter.hold = voteHold
  }
}
