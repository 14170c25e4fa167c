import Autobase
import Basics
import ByteCoding
import Glibc
import RegistryNode

/// Keeps `/ready?replicas` failing until a store that began empty has its replicas. Otherwise a rollout that gives each
/// node a new disk would go on at once, and delete the last ones.
///
/// A marker in the store's folder carries the wait over a restart. Stores without it never wait.
struct InitialFetch {
  /// How long to wait for a member with missing replicas to come back, as from a restart.
  private static let graceMilliseconds = TimeScale.scaled(UInt64(60_000))

  private let path: String
  /// Until when the node waits even without a member to fetch from.
  private var graceEnd: UInt64
  /// The final length of the view when the node had caught up.
  private var goal: UInt64?

  /// Nil if the store has nothing to wait for.
  init?(_ host: NodeHost, at now: UInt64) {
    (path, graceEnd) = (host.directory + "/node.new", now + CardExchange.Settings.scaled.silenceMilliseconds)
    guard host.hasPeers, host.sharesDrives, case let base = host.node.base else { return nil }
    if base.info.members == 0, host.node.localKey != base.key || base.isRecovering {
      replaceStateFile(path, with: [])
    } else if access(path, F_OK) != 0 {
      return nil
    }
    host.driver.awaitsReplicas = true
  }

  /// - Returns: whether the wait is over for good.
  mutating func tick(_ host: NodeHost, at now: UInt64) -> Bool {
    guard let status = try? host.status(), status.obstacles.isEmpty, let view = status.view else { return false }
    let hasPeers = status.live?.replicatingCount != 0
    if goal != nil || hasPeers && Self.hasCaughtUp(status) {
      goal = min(goal ?? .max, max(view.indexedLength, view.signedLength))
    }
    let backlog = goal.flatMap { try? host.driver.copies?.backlog(upTo: $0, at: now) }
    if backlog?.hasSource == true { graceEnd = now + Self.graceMilliseconds }
    let isDone = backlog?.exists == false
    host.driver.awaitsReplicas = !isDone && (now < graceEnd || backlog == nil && hasPeers)
    if isDone { unlink(path) }
    return isDone
  }

  /// An early state of the view would show too few versions. An indexer has applied all that came before its addition.
  private static func hasCaughtUp(_ status: NodeStatus) -> Bool {
    guard status.base.obstacle == nil else { return false }
    return status.base.isIndexer
      || status.hasAllOfPeers
        && status.base.writers.allSatisfy {
          $0.member?.isRemoved != false || $0.isFrozen || $0.missing != nil || $0.orderedLength >= $0.length
        }
  }
}
