import Autobase
package import ByteCoding
package import Corestore
import Hypercore
import HypercoreCrypto
import Registry

/// The keys that the view of a registry had before its indexers changed.
package enum FormerViews {
  /// The newest former keys that a node's store knows.
  ///
  /// - Parameter limit: the most keys to return; by default as many as a node announces in a DHT.
  package static func keys(
    of node: RegistryNode, named name: String = RegistryView.name, limit: Int = 16
  ) throws -> [Fixed32] {
    let (store, present) = (node.store, [try node.base.view(RegistryView.name).key, node.base.systemKey])
    return try store.read {
      let keys = try store.cores().map(\.key).filter {
        try !present.contains($0) && isView($0, named: Array(name.utf8), of: node.base.key.bytes, in: store)
      }
      return Array(keys.suffix(limit))
    }
  }

  /// Whether a log holds or has held a view of a base.
  package static func isView(_ key: Fixed32, named name: [UInt8], of base: [UInt8], in store: Corestore) throws -> Bool
  {
    let log = try store.get(key: key, isReadOnly: true)
    defer { log.close() }
    return try log.userData(UserDataKey.view) == name && log.userData(UserDataKey.referrer) == base
  }

  /// What nodes announce in place of a former key. Under the key itself, programs that know nothing of a successor would
  /// find the old view, and take it for the present one.
  package static func signpost(of key: Fixed32) -> Fixed32 {
    Blake2b.hash([Array("hypertools/former-view".utf8), key.bytes])
  }
}
