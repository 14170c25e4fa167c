import Autobase
package import ByteCoding
import CompactEncoding
package import Corestore
import HyperDB
import Hypercore
package import Registry
package import RegistryNode

/// Turns a restored store into a cluster of one node, after all other nodes are lost.
package enum Refounding {
  /// Whether the node can take over its registry, and so keep the key.
  package static func keepsKey(_ node: RegistryNode) throws -> Bool {
    try !node.base.isRecovering && node.members().contains { $0.key == node.localKey && !$0.member.isRemoved }
  }

  /// Lets a member pass the registry on to a new writer. Other nodes may have had more of its log, and if one of them ever turns
  /// up, that log is frozen; so the new cluster must not depend on it.
  package static func bequeath(_ node: RegistryNode, to heir: Fixed32) throws {
    try takeOver(node)
    try append([.addPlainWriter(heir.bytes)], node)
  }

  /// Makes a member the only one.
  package static func takeOver(_ node: RegistryNode) throws {
    try node.base.storeChain()
    // Only a member that has written can become an indexer.
    try node.appendVote(as: .repair)
    let others = Set(try node.members().filter { !$0.member.isRemoved && $0.key != node.localKey }.map(\.key))
    if let replacement = try node.replacement(
      without: others.union(node.base.activeIndexers).subtracting([node.localKey].compactMap(\.self))),
      node.base.activeIndexers != replacement.indexers
    {
      try append([replacement.operation], node)
    }
    try append(others.sorted(by: <).map { .removeWriter($0.bytes) }, node)
    // This entry names the new core, and so is the link to it.
    try node.appendVote(as: .repair)
    try node.base.storeChain()
    guard node.base.activeIndexers == [node.localKey] else {
      throw RegistryFailure.missingBlock(
        "Cannot restore the registry, because the backup is incomplete: "
          + "some blocks of the registry's views are missing")
    }
  }

  /// Founds another registry in the store, with the records, versions and former names of the one that it holds.
  ///
  /// - Parameter old: the old registry, on its own database connection, which keeps showing the store as it was.
  package static func copy(
    _ old: RegistryNode, into store: Corestore, programs: (any OperationPrograms)?
  ) throws -> RegistryNode {
    let logs = store.namespace(RegistryNode.namespace)
    let node = try old.store.read {
      let definition = try old.records.definition()
      _ = try logs.renew(name: "local")
      let node = try RegistryNode(store, bootstrap: nil, founding: definition, programs: programs)
      let notes = VersionTable(old.records.bee)
      var last: String?
      while let name = try notes.name(after: last) {
        if !TrashItem.isPlace(name) { try copy(model: name, notes, to: node) }
        last = name
      }
      for collection in definition.collections {
        var (records, batch) = (try old.records.database().find(collection.fullName), [DatabaseOperation]())
        while let record = try records.next() {
          batch.append(.change(Change(.put, collection, record)))
          // Setting main again points the entry at the version's own drive. The new nodes then make a new drive for
          // main.
          if collection.isEntries, let entry = Entry(record), try notes.isFixedList(entry.driveKey),
            let main = try notes.ref(entry.name, ModelOperation.main)
          {
            batch.append(.model(.moveRefs(name: entry.name, [.init(main.name, from: main.id, to: main.id)])))
          }
          if batch.count >= 1_000 { try append(exchange(&batch, with: []), node) }
        }
        try append(batch, node)
      }
      // No model is named "\0", so these operations only add the former names.
      let redirects = try notes.moves().filter { !TrashItem.isPlace($0.newName) }.map {
        DatabaseOperation.model(.redirect(name: "\0", newName: $0.newName, formerNames: [$0.name]))
      }
      try append(redirects, node)
      try suspend(old.settings(), at: node)
      return node
    }
    for record in try store.cores() {
      let log = try store.get(key: record.key)
      if try log.userData(UserDataKey.referrer) == old.base.key.bytes { try store.free([0..<log.length], of: log) }
    }
    return node
  }

  /// Gives a restored node the grants and retention rules of its backup, all suspended: any may have been removed since.
  package static func suspend(_ old: SettingTable, at node: RegistryNode) throws {
    let target = node.settings()
    var operations = try (old.isRestricted() ? target.restricting() : []) + old.grants(suspended: true, for: target)
    var rules: [RetentionRule] = try old.retention().items()
    for index in rules.indices { rules[index].isSuspended = true }
    if !rules.isEmpty { operations.append(try target.retention().setting(rules)) }
    try append(operations, node)
  }

  private static func copy(model name: String, _ notes: VersionTable, to node: RegistryNode) throws {
    // A version counts as published once a branch has named it. No caller can have made one of this name.
    let (passing, refs) = ("\0", try notes.refs(of: name))
    for (id, standing) in try notes.standings(of: name) where standing.isFinished {
      guard let bytes = try notes.bytes(ofVersion: id, name) else { continue }
      let moves = [ModelOperation.Move(passing, from: nil, to: id), ModelOperation.Move(passing, from: id, to: nil)]
      try append(
        [.model(.putVersion(name: name, version: bytes))] + moves.map { .model(.moveRefs(name: name, [$0])) }, node)
    }
    try append(
      [.model(.moveRefs(name: name, refs.map { .init($0.name, isTag: $0.isTag, from: nil, to: $0.id) }))], node)
  }

  /// No other program has the logs yet, so the gate is open.
  private static func append(_ operations: [DatabaseOperation], _ node: RegistryNode) throws {
    let gate = FeatureGate(node)
    gate.isOpen = true
    if !operations.isEmpty {
      try node.store.write(durability: .relaxed) { try node.append(operations.map(gate.admit), as: .repair) }
    }
  }
}
