import Autobase
import ByteCoding
import Corestore
import HypercoreArchive
import NodeAdmin
import Registry
import RegistryNode

/// What `restore --new-cluster` has made of a backup.
package struct NewCluster {
  package let keepsKey: Bool
  package let completeness: Completeness
  /// The deletions in the trash of a registry that got a new key, which are not carried over.
  package let lostTrashCount: Int
  package let suspended: (grantCount: Int, ruleCount: Int)

  private init(_ node: RegistryNode, keepsKey: Bool, _ completeness: Completeness, lostTrashCount: Int) throws {
    (self.keepsKey, self.completeness, self.lostTrashCount) = (keepsKey, completeness, lostTrashCount)
    let rules: [RetentionRule] = try node.settings().retention().items()
    suspended = (try node.settings().holders().flatMap(\.grants).count, rules.count)
  }

  /// - Parameter describe: is called before the store is moved into place.
  static func make<R>(
    _ restoration: Restoration, by plan: StoreRestoration, describe: (RegistryNode, NewCluster) throws -> R
  ) throws -> R {
    var member: Fixed32?
    return try restoration.asHeir(isRehearsal: plan.isDryRun) { store, heir in
      plan.inspect(store)
      guard try completeness(of: store).isMember else { return }
      let node = try plan.open(store)
      member = node.localKey
      try Refounding.bequeath(node, to: RegistryNode.localKey(in: heir))
    } _: { store, path in
      plan.inspect(store)
      let reader = try Corestore(directory: path, options: StoreOptions(create: false, isReadOnly: true))
      let found = try reader.read { try completeness(of: reader) }
      guard let member else {
        let old = try RegistryNode(reader)
        let (count, privacy) = (try VersionTable(old.records.bee).trash().count, try old.privacy())
        let node = try Refounding.copy(old, into: store, programs: plan.programs(of: store))
        try plan.close(node, whoseBackupWas: privacy)
        try LastBackup.noteRestore(of: node.base.key, in: path)
        return try describe(node, NewCluster(node, keepsKey: false, found, lostTrashCount: count))
      }
      _ = try Autobase.renewLocalWriter(in: store.namespace(RegistryNode.namespace))
      let node = try plan.open(store)
      try Refounding.takeOver(node)
      try Refounding.suspend(node.settings(), at: node)
      try plan.close(node, whoseBackupWas: node.privacy())
      try node.markAsRestored(from: member)
      try LastBackup.noteRestore(of: node.base.key, in: path)
      return try describe(node, NewCluster(node, keepsKey: true, found, lostTrashCount: 0))
    }
  }

  private static func completeness(of store: Corestore) throws -> Completeness {
    guard let found = try Completeness(store), found.hasRecords else {
      throw BackupFailure(
        .integrity, "the backup is missing records, because it was made before the node had downloaded all of them",
        hint: "take another backup; or restore this backup without --new-cluster, and let "
          + "the restored node download the missing records from a peer")
    }
    return found
  }
}
