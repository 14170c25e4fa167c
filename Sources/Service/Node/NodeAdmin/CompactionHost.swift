package import Corestore
package import Hypercore
package import RegistryNode

/// What a ``CompactionRun`` needs from its caller: the store, an operator, and a clock.
package protocol CompactionHost {
  /// Opens a new connection to the node's store.
  func openStore(isReadOnly: Bool) throws -> Corestore
  func openNode(in store: Corestore, applier: Applier) throws -> RegistryNode
  /// Is called before ``confirm(_:)``, so that the operator can still stop.
  func notice(_ caution: CompactionRun.Caution)
  /// Throws if the history before the cut must stay. Nothing is deleted before this returns.
  func confirm(_ cut: Cut) throws
  /// Starts a time limit. The returned function waits briefly for the store to change, and is false when the time is over.
  func beginWaiting() throws -> () -> Bool
}
