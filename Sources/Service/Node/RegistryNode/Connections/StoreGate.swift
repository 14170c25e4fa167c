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
  /// A read-only connection of its own: opening the node on the tool's connection would apply log entries.
  private var reader: Corestore?

  package init(_ store: Corestore, directory: String) { (self.store, self.directory) = (store, directory) }

  /// The keys among `keys` that may not be served, by the present state of the store. That is all of them while the
  /// store cannot be read.
  package func strangers(among keys: [Fixed32]) -> [Fixed32] { (try? readStrangers(among: keys)) ?? keys }

  /// The key of the store's database, unless that database is known to be public.
  package func closedDatabase() -> Fixed32? { try? readIfClosed(\.base.key) }

  private func readIfClosed<R>(_ body: (RegistryNode) throws -> R) throws -> R? {
    guard try RegistryNode.hasRegistry(store) else { return nil }
    let reader = try reader ?? Corestore(directory: directory, options: StoreOptions(create: false, isReadOnly: true))
    self.reader = reader
    return try reader.read {
      // A read-only node keeps the state that it was opened with.
      let node = try RegistryNode(reader)
      return try node.privacy().isPrivate || node.identity.privacy?.isPrivate != false ? body(node) : nil
    }
  }

  private func readStrangers(among keys: [Fixed32]) throws -> [Fixed32] {
    guard !keys.isEmpty else { return [] }
    return try readIfClosed { node in
      var (roster, grants) = (Roster(), GrantFollower())
      try roster.update(node) { try? node.card(of: $0) }
      let rights = Rights()
      // While blocks of the view are missing, members must still be able to fetch from this store.
      if (try? node.isExcluded()) == false { try? grants.update(rights, from: node) }
      let own = [node.serverKeyPair?.publicKey, try? store.keyPair(named: "replicate").publicKey]
      return keys.filter { !own.contains($0) && !roster.has($0) && !rights.last.rights.names($0) }
    } ?? []
  }
}
