import Autobase
package import ByteCoding
import Corestore
import Hypercore
import Hyperdrive
import Registry

/// Which logs of the store peers may read, and which writers they can make the node fetch.
extension NodeDriver {
  /// Whether a peer may read a stored log: it belongs to the registry, or the settings share it.
  ///
  /// The logs of all current and former writers belong to the registry, and so do all cores that its views have had:
  /// members that join late ask for them. A base stores its key beside every core that it uses.
  func shares(_ discoveryKey: Fixed32) -> Bool {
    if settings.sharedLogs.contains(discoveryKey) { return true }
    guard let log = try? node.store.get(discoveryKey: discoveryKey, isReadOnly: true) else { return false }
    defer { log.close() }
    if isOfRegistry(log) || settings.sharesDrives && (try? isOfEntry(log)) == true { return true }
    if refused.insert(log.key).inserted { onEvent?(.refusedLog(log.key)) }
    return false
  }

  func isOfRegistry(_ log: Hypercore) -> Bool {
    (try? log.userData(UserDataKey.referrer)) == node.base.key.bytes || wanted.contains { $0.key == log.key }
  }

  /// Whether a log is a part of a drive that an entry of the registry names.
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
    return try Set(
      store.cores().map(\.key).filter { key in
        let log = try store.get(key: key, isReadOnly: true)
        defer { log.close() }
        return try !isOfRegistry(log) && Drive.isDrive(log, in: store) && view.get(driveKey: key) != nil
      })
  }

  /// Whether to fetch the log of a writer that a peer announced: only if the writer is or was a member. Otherwise any
  /// peer could fill the disk, and find out which other logs the store holds. A writer that becomes a member later is
  /// fetched from then on.
  func isOfMember(_ key: Fixed32) throws -> Bool {
    do { return try node.base.member(key) != nil } catch LogError.blockNotAvailable {
      // After a fast-forward, the list of members may not have arrived yet.
      return true
    }
  }
}
