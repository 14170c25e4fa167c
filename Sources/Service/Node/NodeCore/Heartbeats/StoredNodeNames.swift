import Autobase
package import ByteCoding
package import Corestore
import Hypercore
import HypercoreCrypto

/// The names of a registry's nodes as a store knows them, whether its node runs or not.
package enum StoredNodeNames {
  /// A node writes its first card only when a peer connects, so its own name is kept beside its log.
  private static let ownKey = "hypertools/name"

  /// Stores the name under which a node runs.
  package static func keep(_ name: NodeName, of node: RegistryNode) throws {
    guard let log = node.base.local, try log.userData(ownKey) != Array(name.description.utf8) else { return }
    try node.store.write(durability: .relaxed) { try log.setUserData(ownKey, Array(name.description.utf8)) }
  }

  /// The node names in a read-only store. Empty if its registry cannot be opened, or if the store is writable, where
  /// opening the registry would run it.
  package static func all(in store: Corestore) -> [Fixed32: String] {
    (store.isReadOnly ? try? all(of: RegistryNode(store)) : nil) ?? [:]
  }

  /// The names by the keys of the nodes' logs. A removed writer has lost its name if a member has taken it.
  package static func all(of node: RegistryNode) throws -> [Fixed32: String] {
    var names: [Fixed32: String] = [:]
    for writer in try node.base.writers() { names[writer] = try node.card(of: writer)?.name.description }
    if let log = node.base.local, let own = try log.userData(ownKey) {
      names[log.key] = NodeName(nearest: String(decoding: own, as: UTF8.self)).description
    }
    let removed = Set(((try? node.members()) ?? []).filter(\.member.isRemoved).map(\.key))
    let taken = Set(names.filter { !removed.contains($0.key) }.values)
    return names.filter { !removed.contains($0.key) || !taken.contains($0.value) }
  }

  /// The nodes for a name as the tools print it, with or without what ``distinct(_:)`` adds.
  package static func keys(called text: String, among names: [Fixed32: String]) -> [Fixed32] {
    let name = text.prefix { $0 != "~" }
    let start = text.dropFirst(name.count + 1)
    return names.filter { $0.value == name && KeyIdentifier.encode($0.key).hasPrefix(start) }.keys.sorted()
  }

  /// Makes names unique for display: a name that several nodes share gets `~` and the beginning of the key.
  package static func distinct(_ names: [Fixed32: String]) -> [Fixed32: String] {
    var distinct = names
    for (name, nodes) in Dictionary(grouping: names, by: \.value) where nodes.count > 1 {
      let keys = nodes.map { KeyIdentifier.encode($0.key) }
      var count = 4
      while Set(keys.map { $0.prefix(count) }).count < keys.count { count += 1 }
      for (node, key) in zip(nodes, keys) { distinct[node.key] = "\(name)~\(key.prefix(count))" }
    }
    return distinct
  }
}
