import Autobase
import ByteCoding
import Glibc
import RegistryNode

/// Keeps `/ready?replicas` failing until a store that began empty has its replicas. Otherwise a rollout that gives each
/// node a new disk would go on at once, and delete the last ones.
///
/// A marker in the store's folder carries the wait over a restart. Stores without it never wait.
struct InitialFetch {
  private let path: String
  private let startTime: UInt64
  /// The final length of the view when the node had caught up.
  private var goal: UInt64?

  /// Nil if the store has nothing to wait for.
  init?(_ host: NodeHost, at now: UInt64) {
    (path, startTime) = (host.directory + "/node.new", now)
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
    // Without peers there is nothing to wait for, but they may return.
    let isAlone = status.live?.replicatingCount == 0
    host.driver.awaitsReplicas = !isAlone || now < startTime + CardExchange.Settings.scaled.silenceMilliseconds
    guard !isAlone, goal != nil || Self.hasCaughtUp(status) else { return false }
    let length = min(goal ?? .max, max(view.indexedLength, view.signedLength))
    goal = length
    guard (try? host.driver.copies?.hasAvailableReplicas(upTo: length, at: now)) == true else { return false }
    host.driver.awaitsReplicas = false
    unlink(path)
    return true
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
