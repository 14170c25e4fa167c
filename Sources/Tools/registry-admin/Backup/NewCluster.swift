import Autobase
import ByteCoding
import Corestore
import HypercoreArchive
import NodeAdmin
import Registry
import RegistryNode
import RegistryToolKit
import ToolKit

/// What `restore --new-cluster` has made of a backup.
struct NewCluster {
  let keepsKey: Bool
  let completeness: Completeness
  /// The deletions in the trash of a registry that got a new key, which are not carried over.
  private let lostTrashCount: Int
  private let suspended: (grantCount: Int, ruleCount: Int)

  private init(_ node: RegistryNode, keepsKey: Bool, _ completeness: Completeness, lostTrashCount: Int) throws {
    (self.keepsKey, self.completeness, self.lostTrashCount) = (keepsKey, completeness, lostTrashCount)
    let rules: [RetentionRule] = try node.settings().retention().items()
    suspended = (try node.settings().holders().flatMap(\.grants).count, rules.count)
  }

  /// - Parameter describe: is called before the store is moved into place.
  static func make<R>(
    _ restoration: Restoration, isRehearsal: Bool, describe: (RegistryNode, OwnLogs?, NewCluster) throws -> R
  ) throws -> R {
    var (member, ownLogs) = (Fixed32?.none, OwnLogs?.none)
    return try restoration.asHeir(isRehearsal: isRehearsal) { store, heir in
      ownLogs = try? OwnLogs(store)
      guard try completeness(of: store).isMember else { return }
      let node = try RegistryNode.forTool(store)
      member = node.localKey
      try Refounding.bequeath(node, to: RegistryNode.localKey(in: heir))
    } _: { store, path in
      ownLogs = ownLogs ?? (try? OwnLogs(store))
      let reader = try Corestore(directory: path, options: StoreOptions(create: false, isReadOnly: true))
      let found = try reader.read { try completeness(of: reader) }
      guard let member else {
        let old = try RegistryNode(reader)
        let count = try VersionTable(old.records.bee).trash().count
        let node = try Refounding.copy(old, into: store, programs: StorePrograms(of: store))
        return try describe(node, ownLogs, NewCluster(node, keepsKey: false, found, lostTrashCount: count))
      }
      _ = try Autobase.renewLocalWriter(in: store.namespace(RegistryNode.namespace))
      let node = try RegistryNode.forTool(store)
      try Refounding.takeOver(node)
      try Refounding.suspend(node.settings(), at: node)
      try node.markAsRestored(from: member)
      return try describe(node, ownLogs, NewCluster(node, keepsKey: true, found, lostTrashCount: 0))
    }
  }

  private static func completeness(of store: Corestore) throws -> Completeness {
    guard let found = try Completeness(store), found.hasRecords else {
      throw ToolError(
        .integrity, "the backup lacks records: its node had not fetched all of the view",
        hint: "take another backup, or restore this one without --new-cluster beside a node that has them")
    }
    return found
  }

  func warn() {
    if !keepsKey { Messages.warning("the backup has no secrets of a member, so the registry gets a new key") }
    if lostTrashCount > 0 { Messages.warning("the trash, with \(counted(lostTrashCount, "deletion")), is left behind") }
    if suspended.grantCount > 0 {
      Messages.warning(
        "\(counted(suspended.grantCount, "grant is", "grants are")) suspended, since the backup may lack revocations")
      Messages.hint(GrantsCommand.resumingHint)
    }
    if suspended.ruleCount > 0 {
      Messages.warning("\(counted(suspended.ruleCount, "retention rule is", "retention rules are")) suspended")
      Messages.hint(RetentionCommand.resumingHint)
    }
    completeness.warnOfFiles(in: "the new cluster")
  }

  func advise(_ keys: Keys, _ options: OutputOptions) {
    Messages.hint(
      "the store is restored: start its node with `registry-admin run`, "
        + "and give each further one an invitation from `registry-admin invite`"
    )
    Messages.hint(
      keepsKey
        ? "readers with --base follow if the indexers are those of the backup; "
          + "give JavaScript readers the view key \(options.text(keys.view))"
        : "give readers --base \(options.text(keys.base)), and JavaScript readers the view key \(options.text(keys.view)); "
          + "saved proofs hold only for the old key")
    Messages.hint(
      keepsKey
        ? "an old node keeps its data, and exchanges nothing with this one; for a drill, start this one without --dht and --peer"
        : "an old node that turns up has the old registry, and never mixes with this one: empty its store")
    guard keepsKey else { return }
    Messages.warning(
      "if a majority of the old indexers still runs, readers that reach them stay with the old cluster")
    Messages.hint("if the indexers have changed since the backup, give readers --system \(options.text(keys.system))")
    Messages.hint(
      "start member.js and reader.js with empty storage, and give their --system what `registry-admin key system` prints then"
    )
  }
}
