import Autobase
import Corestore
import Hypercore

/// What the node's ``LogGate`` knows of its log.
extension RegistryNode {
  package var logState: LogState { logGate.state(of: base) }

  package func decision(for origin: LogState.Origin) -> LogState.Decision {
    logGate.decision(for: origin, in: logState)
  }

  /// Whether calls that write must be suspended. The answer costs nothing once the node's first seconds are over.
  package var holdsCallers: Bool { logGate.countedWaitIsOver != true && decision(for: .caller) == .wait }

  /// The folder of the store; nil for a store in memory.
  package var directory: String? { store.directory }

  /// This process's run on the store; nil for a store in memory, which no older copy can replace.
  package var run: NodeRun? {
    get { logGate.place.run }
    set { logGate.place.run = newValue }
  }

  /// Whether the store has moved or the machine has rebooted since the end of the log was last confirmed.
  package var isInNewPlace: Bool { logGate.place.isNew(base) }

  /// Whether the place is new, and a peer may have more of the node's log.
  package var isUnconfirmed: Bool { logGate.place.isUnconfirmed(base) }

  /// Ends the state ``LogState/unconfirmed``, for all processes on the store.
  package func recordPlace() throws {
    guard let run else { return }
    try store.write(durability: .relaxed) { try keep(run, as: StorePlace.recordName) }
  }
}
