package import Corestore
import Glibc
package import RegistryNode

extension LogState {
  /// Gives a running node the time to confirm the end of its log, before a command appends to it. The command cannot wait
  /// later, since it then holds the write lock.
  ///
  /// - Parameter store: the node's store, opened only for reading.
  package static func awaitConfirmation(in store: Corestore) {
    // The wait begins anew with each stage that starts, but must end beside a node that keeps restarting.
    let end = ContinuousClock.now + .milliseconds(3 * callerWaitMilliseconds)
    while ContinuousClock.now < end {
      // If the store cannot be read, the command reports that itself. Only the log's gate decides about its append.
      let decision = try? store.read { try RegistryNode(store).decision(for: .caller) }
      guard decision == .wait else { return }
      usleep(50_000)
    }
  }
}
