package import Corestore
import Glibc
package import RegistryNode

extension LogState {
  /// Gives a running node the time to confirm the end of its log, before a command appends to it. The command cannot wait
  /// later, since it then holds the write lock.
  ///
  /// - Parameter store: the node's store, opened only for reading.
  package static func awaitConfirmation(in store: Corestore) {
    let end = ContinuousClock.now + .milliseconds(callerWaitMilliseconds)
    func state() -> LogState? { try? store.read { try RegistryNode(store).logState } }
    while state()?.decision(for: .caller, hasWaited: ContinuousClock.now >= end) == .wait { usleep(50_000) }
  }
}
