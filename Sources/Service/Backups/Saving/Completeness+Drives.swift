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
    guard try RegistryNode.baseKey(in: store) != nil else { return [] }
    let keys =
      try store.cores().filter { try store.length(of: $0) > 0 }.map(\.key) + others.filter { $0.length > 0 }.map(\.key)
    return try lackingDrives(among: Set(keys).sorted(), in: store)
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
