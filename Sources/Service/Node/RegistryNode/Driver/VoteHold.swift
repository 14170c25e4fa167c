import Autobase
import ByteCoding
import Corestore
import Hypercore

/// Keeps a node from voting in a new ``NodeRun/place`` until its peers have said how long its log is. The disk may be an older copy, and
/// a vote would then give the log a second history. Without peers, nobody needs the vote.
final class VoteHold {
  private static let placeKey = "hypertools/last-run"

  /// How long the first answer waits for those of the other indexers: that peer may be behind, too.
  private static let patienceMilliseconds: UInt64 = 10_000

  private let node: RegistryNode
  private let run: NodeRun
  private var isOver = false
  /// The blocks in the logs of the indexers at the first look.
  private var blockCount: UInt64?
  private var end: UInt64?

  init(_ run: NodeRun, _ node: RegistryNode) { (self.run, self.node) = (run, node) }

  private var lastRun: NodeRun? { try? node.kept(Self.placeKey) }

  /// From the store, since another stage may end it.
  var isOn: Bool {
    isOver = isOver || lastRun?.place == run.place
    return !isOver
  }

  /// Ends the hold if that is safe.
  func review(_ news: ReplicationState, at now: UInt64) throws {
    let (base, length) = (node.base, node.base.local?.length ?? 0)
    guard news.ownLog.allSatisfy({ $0.length <= length }) else { return }
    let count = try base.activeIndexers.reduce(0) { try $0 + node.store.get(key: $1, isReadOnly: true).length }
    blockCount = blockCount ?? count
    let haveAllAnswered = try base.activeIndexers.allSatisfy {
      try $0 == node.localKey || node.card(of: $0).map { news.ownLogHolders.contains($0.server) } == true
    }
    // Logs can also travel by other programs.
    if !news.ownLogHolders.isEmpty || count != blockCount { end = end ?? now + Self.patienceMilliseconds }
    // A node writes its first card when it meets a peer.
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
  /// Makes the node name its run to peers, and check theirs. Call it before the first connection.
  ///
  /// - Parameter onRefusal: called when the node must stop, since another one runs with its keys.
  package func begin(_ run: NodeRun, at now: UInt64, onRefusal: @escaping () -> Void) {
    cards.clones = node.serverKeyPair.map { CloneCheck(run, $0, node, cards, now: now, onRefusal: onRefusal) }
  }

  /// Call it before the start.
  package func holdVotes(of run: NodeRun) {
    voteHold = VoteHold(run, node)
    order?.voter.hold = voteHold
  }
}
