import Autobase
package import ByteCoding
package import Corestore
import RegistryCalls

/// Decides which peers a tool may serve from a store. If the store holds a private database, these are the keys that
/// every node of the cluster admits: those of the members, and those with a grant. The options and files of the store's
/// node do not count, since a tool does not know them. See ``ConnectionGate`` for the node itself.
package final class StoreGate {
  private let store: Corestore
  private let directory: String
  /// The node, on a read-only connection of its own: opening it on the tool's connection would apply log entries.
  private var node: RegistryNode?
  private var roster = Roster()
  private var grants = GrantFollower()
  private let rights = Rights()

  package init(_ store: Corestore, directory: String) { (self.store, self.directory) = (store, directory) }

  /// The keys among `keys` that may not be served, by the present state of the store. That is all of them while the
  /// store holds a database that cannot be read.
  package func strangers(among keys: [Fixed32]) -> [Fixed32] {
    (try? readStrangers(among: keys)) ?? (node == nil && (try? RegistryNode.hasRegistry(store)) != true ? [] : keys)
  }

  private func readStrangers(among keys: [Fixed32]) throws -> [Fixed32] {
    guard !keys.isEmpty, try node != nil || RegistryNode.hasRegistry(store) else { return [] }
    let node = try node ?? open()
    return try node.base.reading {
      guard try node.privacy().isPrivate || node.identity.privacy?.isPrivate != false else { return [] }
      try roster.update(node) { try? node.card(of: $0) }
      // While blocks of the view are missing, the last known grants apply, as at the node.
      try? grants.update(rights, from: node)
      rights.setExcluded(try node.isExcluded())
      let own = [node.serverKeyPair?.publicKey, try? store.keyPair(named: "replicate").publicKey]
      return keys.filter { !own.contains($0) && !roster.has($0) && !rights.last.rights.names($0) }
    }
  }

  private func open() throws -> RegistryNode {
    let node = try RegistryNode(Corestore(directory: directory, options: StoreOptions(create: false, isReadOnly: true)))
    node.base.isPassive = true
    self.node = node
    return node
  }
}
