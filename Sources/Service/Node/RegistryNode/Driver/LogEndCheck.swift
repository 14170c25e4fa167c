import Autobase
import ByteCoding
import Corestore
import Hypercore

/// Takes a node out of the state ``LogState/unconfirmed``, by what its peers say about the length of its log.
///
/// If a member has more, the disk is an older copy, and the node recovers. If the other indexers have no more, it is active.
struct LogEndCheck {
  /// How long to wait for the other indexers after the first peer has answered, since that peer may be behind, too.
  private static let graceMilliseconds: UInt64 = 10_000
  /// A peer that has no new block causes no step of the node, so the check polls.
  private static let pollMilliseconds: UInt64 = 250

  /// When to call ``review(_:at:)`` even if nothing happens.
  private(set) var nextDeadline: UInt64?
  private let node: RegistryNode
  private var startTime: UInt64?
  /// The total length of the other indexers' logs at the first review.
  private var blockCount: UInt64?
  private var graceEnd: UInt64?

  init(_ node: RegistryNode) { self.node = node }

  /// - Parameter peerState: nil in the `calls` stage, which only counts how long its callers have waited.
  /// - Returns: what to tell the operator.
  mutating func review(_ peerState: (() -> ReplicationState)?, at now: UInt64) -> (text: String, event: String)? {
    guard node.isInNewPlace else {
      (node.hasWaitedForPeers, nextDeadline) = (true, nil)
      return nil
    }
    let (start, hadWaited) = (startTime ?? now, startTime != nil && node.hasWaitedForPeers)
    (startTime, nextDeadline) = (start, now + Self.pollMilliseconds)
    node.hasWaitedForPeers = now >= start + LogState.callerWaitMilliseconds
    guard let peers = peerState?(), !node.store.isWrittenByOthers else { return nil }
    // After a failure of the store, as on a full disk, the next review tries again.
    let base = node.base
    switch try? base.reading({ try finding(peers, now) }) {
    case .confirmed: try? node.recordPlace()
    case .longerAtMember:
      if (try? node.recoverFromOlderDisk()) == true { return (RegistryNode.olderDiskNotice, "recovering") }
    case .open where node.hasWaitedForPeers && !hadWaited && graceEnd == nil && node.logState == .unconfirmed:
      return (
        "No peer has confirmed the end of my log since a reboot or move. I take writes, and vote when one has",
        "unconfirmed"
      )
    case .open, nil: break
    }
    return nil
  }

  private enum Finding { case confirmed, longerAtMember, open }

  private mutating func finding(_ peers: ReplicationState, _ now: UInt64) throws -> Finding {
    guard node.isUnconfirmed else { return .confirmed }
    let (base, length) = (node.base, node.base.local?.length ?? 0)
    func isAmong(_ servers: [Fixed32], _ member: Fixed32) throws -> Bool {
      try !servers.isEmpty && node.card(of: member).map { servers.contains($0.server) } == true
    }
    func otherMembers() throws -> [Fixed32] {
      try node.members().filter { !$0.member.isRemoved && $0.key != node.localKey }.map(\.key)
    }
    // Any peer can claim a length, so only a member's claim has a lasting effect.
    guard peers.ownLog.allSatisfy({ $0.length <= length }) else {
      return try otherMembers().contains { try isAmong(peers.longerOwnLogHolders, $0) } ? .longerAtMember : .open
    }
    let indexers = Set(base.activeIndexers + base.info.indexers.map(\.key)).filter { $0 != node.localKey }
    let witnesses = try indexers.isEmpty ? otherMembers() : Array(indexers)
    if try witnesses.allSatisfy({ try isAmong(peers.ownLogHolders, $0) }) { return .confirmed }
    // An only indexer must sign without any peer.
    if indexers.isEmpty { return node.hasWaitedForPeers ? .confirmed : .open }
    let count = try indexers.reduce(0) { try $0 + node.store.get(key: $1, isReadOnly: true).length }
    blockCount = blockCount ?? count
    // No peer holds a log that is empty, so opening it counts.
    let hasAnswer = length == 0 ? !peers.ownLog.isEmpty : !peers.ownLogHolders.isEmpty
    // Growth of the logs counts as an answer, since other programs can also deliver blocks.
    if hasAnswer || count != blockCount { graceEnd = graceEnd ?? now + Self.graceMilliseconds }
    return now >= graceEnd ?? .max ? .confirmed : .open
  }
}
