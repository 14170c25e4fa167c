import Autobase
import Corestore
import Hypercore

/// Tells whether a store is still in the ``NodeRun/place`` where the end of the node's log was last confirmed.
///
/// After a reboot or a move, the disk may be an older copy, and peers may have more of the log. A store that cannot be read
/// counts as such a copy, since an append cannot be taken back.
final class StorePlace {
  /// This process's run on the store; nil for a store in memory, which no older copy can replace.
  lazy var run = store.directory.map { NodeRun(directory: $0) }

  /// The name under which the store keeps the last confirmed run.
  static let recordName = "hypertools/last-run"

  private let store: Corestore
  /// Two facts that were read in the store. Neither is ever undone, so neither is read again.
  private var isRecorded = false
  private var hasMetPeer = false

  init(_ store: Corestore) { self.store = store }

  /// Whether the present place is not recorded yet. The store is read until it is, since another stage may record the place.
  func isNew(_ base: Autobase) -> Bool {
    guard !isRecorded, let run else { return false }
    // A record that cannot be read leaves the place new.
    isRecorded = (try? lastRun(base))?.place == run.place
    return !isRecorded
  }

  /// Whether the place is new, and a peer may have more of the node's log.
  func isUnconfirmed(_ base: Autobase) -> Bool {
    guard !isRecorded, base.info.members > 1, isNew(base) else { return false }
    do { return try mayPeerHaveEntries(base) } catch { return true }
  }

  private func mayPeerHaveEntries(_ base: Autobase) throws -> Bool {
    guard let log = base.local else { return false }
    if !hasMetPeer {
      // A node stores a heartbeat of its own when it first meets a peer.
      hasMetPeer = try lastRun(base) != nil && RegistryNode.card(of: log.key, in: store, registry: base.key) != nil
    }
    guard hasMetPeer else { return false }
    // `base.isWritable` would be false in a tool that has opened the store only for reading.
    return try log.length > 0 || base.member(log.key)?.isRemoved == false
  }

  private func lastRun(_ base: Autobase) throws -> NodeRun? {
    try RegistryNode.kept(Self.recordName, in: store, registry: base.key)
  }
}
