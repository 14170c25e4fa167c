import Autobase
import ByteCoding
import Corestore
import Hypercore
import HypercoreArchive
import Hyperdrive
import Registry
import RegistryNode

/// Entries can name a drive without versions.
extension Completeness {
  /// Only drives that the store or another backup has heard of count: an entry can name any key, and no peer need have it.
  static func lackingDrives(
    in store: Corestore, orAmong others: [BackupManifest.Log] = []
  ) throws -> [(name: String, key: Fixed32)] {
    guard let base = try RegistryNode.baseKey(in: store) else { return [] }
    // The registry's own views are no drives, and each change of the indexers adds some.
    let stored = try store.read {
      try store.cores().filter { try !isView($0, of: base, in: store) && store.length(of: $0) > 0 }
    }
    let keys = stored.map(\.key) + others.filter { $0.length > 0 }.map(\.key)
    return try lackingDrives(among: Set(keys).sorted(), in: store)
  }

  /// Whether a log holds or has held a view of a base. This does not open the log, which may be damaged.
  private static func isView(_ log: CoreRecord, of base: Fixed32, in store: Corestore) -> Bool {
    // A log whose marks cannot be read is looked up like any other.
    func mark(_ key: String) -> [UInt8]? { try? store.context.storage.userData(key, in: log.area) }
    return mark(UserDataKey.view) != nil && mark(UserDataKey.referrer) == base.bytes
  }

  /// The entries without versions that name one of these logs, and whose files are not all in the store.
  static func lackingDrives(among logs: [Fixed32], in store: Corestore) throws -> [(name: String, key: Fixed32)] {
    let node = try RegistryNode(store)
    guard try node.records.definition().isRegistry else { return [] }
    return try logs.compactMap { key in
      guard let name = try node.view.get(driveKey: key)?.name, try !VersionTable(node.records.bee).has(name),
        !Self.isWhole(key, in: store)
      else { return nil }
      return (name, key)
    }
  }

  static func isWhole(_ key: Fixed32, in store: Corestore) -> Bool {
    guard (try? store.has(key: key)) == true, let drive = try? Drive(key: key, in: store), drive.log.length > 0 else {
      return false
    }
    return (try? drive.files().collect().allSatisfy { try $0.content?.isStored() != false }) == true
  }
}
