import Autobase
package import ByteCoding
import Corestore
package import Hypercore
import Hyperdrive
package import NodeCore
import Registry

/// Which logs of the store peers may read, and which writers they can make the node fetch.
package struct SharingPolicy {
  let node: RegistryNode
  let sharesDrives: Bool
  package let settings: ReplicaManager.Settings

  package init(_ node: RegistryNode, sharesDrives: Bool, _ settings: ReplicaManager.Settings) {
    (self.node, self.sharesDrives, self.settings) = (node, sharesDrives, settings)
  }

  /// The logs of all current and former writers belong to the registry, and so do all cores that its views have had:
  /// members that join late ask for them. A base stores its key beside every core that it uses.
  package func isOfRegistry(_ log: Hypercore) -> Bool {
    (try? log.userData(UserDataKey.referrer)) == node.base.key.bytes
  }

  /// Whether peers may read a log as a part of a drive that an entry of the registry names.
  package func sharesAsDrive(_ log: Hypercore) -> Bool {
    sharesDrives && (try? node.base.reading { try isOfEntry(log) }) == true
  }

  private func isOfEntry(_ log: Hypercore) throws -> Bool {
    let (store, view) = (node.store, node.view)
    if try Drive.isDrive(log, in: store) { return try view.get(driveKey: log.key) != nil }
    return try store.cores().contains { record in
      let files = try store.get(key: record.key, isReadOnly: true)
      defer { files.close() }
      return try Drive.contentKey(of: files, in: store) == log.key && view.get(driveKey: record.key) != nil
    }
  }

  /// The drives of the store that an entry of the registry names.
  package func drivesOfEntries() throws -> Set<Fixed32> {
    let (store, view) = (node.store, node.view)
    let keys = try node.base.reading {
      try store.cores().map(\.key).filter { key in
        let log = try store.get(key: key, isReadOnly: true)
        defer { log.close() }
        return try !isOfRegistry(log) && Drive.isDrive(log, in: store) && view.get(driveKey: key) != nil
      }
    }
    return Set(keys)
  }

  /// Whether to fetch the log of a writer that a peer announced: only if the writer is or was a member. Otherwise any
  /// peer could fill the disk, and find out which other logs the store holds. A writer that becomes a member later is
  /// fetched from then on.
  package func isOfMember(_ key: Fixed32) throws -> Bool {
    do { return try node.base.reading { try node.base.member(key) != nil } } catch LogError.blockNotAvailable {
      // After a fast-forward, the list of members may not have arrived yet.
      return true
    }
  }
}
