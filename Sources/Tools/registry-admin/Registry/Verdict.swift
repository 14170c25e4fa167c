import Autobase
import RegistryNode
import ToolKit

/// The state of an operation that this node appended. It takes effect once enough indexers have voted.
struct Verdict {
  /// Whether the operation's place in the order is final.
  var isFinal: Bool
  /// What the operation waits for while it is not final.
  var wait: String

  /// How long to wait for the votes of other nodes before the command reports the current state.
  private static let patienceMilliseconds: Int64 = TimeScale.scaled(5_000)

  /// Waits until the newest operation of this node is final, as long as a running node can still achieve that.
  ///
  /// - Parameters:
  ///   - length: the length of the node's log including the operation.
  ///   - isPossible: whether enough indexers may be up.
  static func await(
    _ node: RegistryNode, length: UInt64, directory: String, isPossible: Bool = true
  ) throws -> Verdict {
    var patience = WaitDeadline(directory: directory, milliseconds: isPossible ? patienceMilliseconds : 0)
    LiveStatus.requestVotes(directory: directory)
    while true {
      let status = try node.base.status()
      let isFinal = status.writers.contains { $0.isLocal && $0.indexedLength >= length }
      let isRunning = NodeLock.holder(directory: directory) != nil
      if !isFinal, isRunning, patience.wait() { continue }
      return Verdict(
        isFinal: isFinal,
        wait: isRunning
          ? "it is waiting for \(status.wait)"
          : "no node runs on this store, so the other nodes will not learn of the change")
    }
  }
}
