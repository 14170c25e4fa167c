/// The state of a node's own log, and the one table that says who may append to it (docs/architecture.md).
///
/// Any entry forks the log for good if a peer has another one at its index. So a node appends only what the table allows, in
/// all its stages and in the tools. The state is derived from the store: see ``RegistryNode/logState``.
package enum LogState: CaseIterable, Sendable {
  case active
  /// The machine has rebooted or the store has moved, so the disk may be an older copy. No peer has said so.
  case unconfirmed
  /// The node is a new indexer, whose first entry would give it a vote before it can use one.
  case joining
  /// There is evidence that the end of the log is lost, or the store is a restored or adopted copy.
  case recovering
  /// A private cluster has removed the node and sends it nothing more, so no entry would ever count: see ``Exclusion``.
  case removed
  /// The log has two histories.
  case frozen
  /// Another node has run with the same keys: see ``RefusedClone``.
  case refused

  /// On whose behalf an entry is appended.
  package enum Origin: CaseIterable, Sendable {
    /// A call, or a command on the store. Somebody waits for the answer.
    case caller
    case vote
    /// The node's own work on replicas, trash, retention and invited members. It is repeated until it succeeds.
    case housekeeping
    /// The operator has declared the other members lost, so that none will confirm anything.
    case repair
  }

  package enum Decision: Sendable { case append, wait, refuse }

  /// How long callers wait in ``unconfirmed``, from the node's start. A site that is cut off must take writes, too.
  package static let callerWaitMilliseconds: UInt64 = 5_000

  /// - Parameter hasWaited: whether ``callerWaitMilliseconds`` have passed.
  package func decision(for origin: Origin, hasWaited: Bool) -> Decision {
    switch (self, origin) {
    case (.active, _): .append
    case (.frozen, _), (.refused, _): .refuse
    case (_, .vote), (_, .housekeeping): .wait
    case (_, .repair): .append
    case (.unconfirmed, .caller): hasWaited ? .append : .wait
    case (.joining, .caller), (.recovering, .caller), (.removed, .caller): .refuse
    }
  }
}
