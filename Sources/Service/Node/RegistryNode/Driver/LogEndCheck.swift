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

  /// Counts how long callers have waited, and acts on what the peers say.
  ///
  /// - Parameter peerState: nil in the `calls` stage, which only counts.
  /// - Returns: what to tell the operator.
  mutating func review(_ peerState: (() -> ReplicationState)?, at now: UInt64) -> (text: String, event: String)? {
    guard node.isInNewPlace else {
      node.logGate.countedWaitIsOver = true
      nextDeadline = nil
      return nil
    }
    let start = startTime ?? now
    startTime = start
    nextDeadline = now + Self.pollMilliseconds
    let isWaitOver = now >= start + LogState.callerWaitMilliseconds
    let hasWaitJustEnded = isWaitOver && node.logGate.countedWaitIsOver != true
    node.logGate.countedWaitIsOver = isWaitOver
    guard let peers = peerState?(), !node.store.isWrittenByOthers else { return nil }
    do {
      switch try node.base.reading({ try finding(peers, now) }) {
      case .confirmed: try node.recordPlace()
      case .longerAtMember:
        if try node.recoverFromOlderDisk() { return (RegistryNode.olderDiskNotice, "recovering") }
      case .open:
        let hasHeardOfNobody = graceEnd == nil && node.logState == .unconfirmed
        if hasWaitJustEnded, hasHeardOfNobody { return (Self.unconfirmedNotice, "unconfirmed") }
      }
    } catch {
      // The store has failed, as on a full disk. The log stays unconfirmed, and the next review tries again.
    }
    return nil
  }

  private static let unconfirmedNotice =
    "After a reboot or move, no peer has confirmed yet where this node's log ends. The node "
    + "accepts writes, but does not vote until a peer confirms the end of the log"

  private enum Finding {
    /// No peer that counts has more of the log.
    case confirmed
    /// A member has more of the log, so the disk is an older copy.
    case longerAtMember
    /// Too few peers have answered.
    case open
  }

  private mutating func finding(_ peers: ReplicationState, _ now: UInt64) throws -> Finding {
    guard node.isUnconfirmed else { return .confirmed }
    let base = node.base
    let length = base.local?.length ?? 0
    if peers.ownLog.contains(where: { $0.length > length }) {
      // Any peer can claim a length, so only a member's claim has a lasting effect.
      let isClaimOfMember = try otherMembers().contains { try isServer(of: $0, among: peers.longerOwnLogHolders) }
      return isClaimOfMember ? .longerAtMember : .open
    }
    let indexers = Set(base.activeIndexers + base.info.indexers.map(\.key)).filter { $0 != node.localKey }
    let witnesses = try indexers.isEmpty ? otherMembers() : Array(indexers)
    if try witnesses.allSatisfy({ try isServer(of: $0, among: peers.ownLogHolders) }) { return .confirmed }
    // An only indexer must sign without any peer.
    if indexers.isEmpty { return node.logGate.hasWaitedForPeers ? .confirmed : .open }
    let count = try indexers.reduce(0) { try $0 + node.store.get(key: $1, isReadOnly: true).length }
    blockCount = blockCount ?? count
    // No peer holds a log that is empty, so opening such a log counts as an answer.
    let hasAnswer = length == 0 ? !peers.ownLog.isEmpty : !peers.ownLogHolders.isEmpty
    // Growth of the logs counts as an answer, since other programs can also deliver blocks.
    let haveLogsGrown = count != blockCount
    if hasAnswer || haveLogsGrown { graceEnd = graceEnd ?? now + Self.graceMilliseconds }
    return now >= graceEnd ?? .max ? .confirmed : .open
  }

  /// Whether the server that a member's heartbeat names is one of `servers`.
  private func isServer(of member: Fixed32, among servers: [Fixed32]) throws -> Bool {
    guard !servers.isEmpty, let heartbeat = try node.card(of: member) else { return false }
    return servers.contains(heartbeat.server)
  }

  private func otherMembers() throws -> [Fixed32] {
    try node.members().filter { !$0.member.isRemoved && $0.key != node.localKey }.map(\.key)
  }
}
