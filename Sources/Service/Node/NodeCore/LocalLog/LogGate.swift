package import Autobase
import Corestore
import Hypercore

/// The gate of a node's own log. It derives the ``LogState`` from the store, and applies that state's table to every append.
///
/// Each ``RegistryNode`` gives its base such a gate, so the table also binds code that uses the base directly. The base owns
/// the gate, which therefore works on if a program keeps only the base.
package final class LogGate: AppendGate {
  /// Whether another node has run with this one's keys; see ``RefusedClone``.
  package lazy var isRefusedClone = store.directory.map { RefusedClone(directory: $0).isNoted } ?? false
  /// Whether callers have waited long enough in ``LogState/unconfirmed``, as the node in this process counts. Nil in a tool.
  package var countedWaitIsOver: Bool?
  let place: StorePlace

  private let store: Corestore
  /// On whose behalf the base appends during ``appending(as:_:)``. At other times, a value counts as a caller's.
  private var origin: LogState.Origin?

  init(_ store: Corestore) {
    self.store = store
    place = StorePlace(store)
  }

  func state(of base: Autobase) -> LogState {
    if isRefusedClone { return .refused }
    if base.local?.hasConflict == true { return .frozen }
    if base.isRecovering { return .recovering }
    if (try? Exclusion.of(base)) == .removed { return .removed }
    if base.withholdsFirstNode { return .joining }
    return place.isUnconfirmed(base) ? .unconfirmed : .active
  }

  func decision(for origin: LogState.Origin, in state: LogState) -> LogState.Decision {
    // Only this state depends on the wait, which a tool must look up in the store's folder.
    state.decision(for: origin, hasWaited: state == .unconfirmed && hasWaitedForPeers)
  }

  /// Whether the peers have had ``LogState/callerWaitMilliseconds`` to tell where the log ends.
  package var hasWaitedForPeers: Bool {
    if let countedWaitIsOver { return countedWaitIsOver }
    // While no node runs on the store, no peer can answer, and so waiting would not help.
    guard let directory = store.directory, NodeLock.holder(directory: directory) != nil else { return true }
    guard let age = NodeLock.ageMilliseconds(directory: directory) else { return false }
    return age >= LogState.callerWaitMilliseconds
  }

  /// Runs `body`, and counts all that the base appends meanwhile, votes included, as coming from `origin`.
  package func appending<R>(as origin: LogState.Origin, _ body: () throws -> R) rethrows -> R {
    let outer = exchange(&self.origin, with: origin)
    defer { self.origin = outer }
    return try body()
  }

  // MARK: AppendGate

  package func permitsVotes(by base: Autobase) -> Bool {
    decision(for: origin ?? .vote, in: state(of: base)) == .append
  }

  package func requirePermission(for base: Autobase, hasValues: Bool) throws {
    let state = state(of: base)
    let origin = origin ?? (hasValues ? .caller : .vote)
    guard decision(for: origin, in: state) == .append else { throw AppendRefusal(state: state) }
  }
}

extension Corestore {
  /// The folder of the store; nil for a store in memory.
  var directory: String? { (context.storage as? SQLiteStorage)?.directory }
}
