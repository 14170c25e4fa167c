import Corestore
import Hypercore
import HypercoreCrypto
import Replication

/// The store and its replication. Used on the event loop only.
final class OwnedStore: @unchecked Sendable {
  let directory: String
  private var store: Corestore?
  private(set) var replicator: StoreReplicator?

  init(directory: String) { self.directory = directory }

  /// - Returns: the key pair that proves this node to its peers.
  func open() throws -> KeyPair {
    let store = try Corestore(directory: directory)
    let keyPair = try store.keyPair(named: "replicate")
    (self.store, replicator) = (store, StoreReplicator(store: store))
    return keyPair
  }

  /// - Throws: `SessionError.closed` after ``close()``.
  func opened() throws -> Corestore {
    guard let store else { throw SessionError.closed("use the store") }
    return store
  }

  /// Announces new blocks. If the store cannot be read now, the next change tries again, at the latest the next check of
  /// the files.
  func tellPeers() { try? replicator?.logsChanged() }

  func close() {
    replicator?.close()
    (store, replicator) = (nil, nil)
  }
}
