import Autobase
import Corestore
import Hypercore

/// The store records the ``NodeRun/place`` in which the end of the node's log was last confirmed. In any other place, the
/// disk may be an older copy.
extension RegistryNode {
  private static let placeKey = "hypertools/last-run"

  /// The folder of the store; nil for a store in memory.
  package var directory: String? { (store.context.storage as? SQLiteStorage)?.directory }

  private var lastRun: NodeRun? { try? kept(Self.placeKey) }

  /// Whether the present place is not recorded yet. Read from the store until it is, since another stage may record it.
  package var isInNewPlace: Bool {
    guard !isPlaceRecorded, let run else { return false }
    isPlaceRecorded = lastRun?.place == run.place
    return !isPlaceRecorded
  }

  /// Whether the place is new, and a peer may have more of the node's log.
  package var isUnconfirmed: Bool {
    guard !isPlaceRecorded, base.info.members > 1, isInNewPlace else { return false }
    // A node stores a heartbeat of its own when it first meets a peer.
    hasMetPeer = hasMetPeer || lastRun != nil && localKey.flatMap { try? card(of: $0) } != nil
    // Not `base.isWritable`, which is false in a tool that has opened the store only for reading.
    return hasMetPeer && (base.local?.length ?? 0 > 0 || (try? isWriter()) == true)
  }

  /// Ends the state ``LogState/unconfirmed``, for all processes on the store.
  package func recordPlace() throws {
    guard let run else { return }
    try store.write(durability: .relaxed) { try keep(run, as: Self.placeKey) }
  }
}
