import Autobase
package import ByteCoding
import Corestore
import Hypercore
import HypercoreCrypto
import Registry

/// The keys that the view of a registry had before its indexers changed.
package enum FormerViews {
  /// The newest former keys that a node's store knows.
  ///
  /// - Parameter limit: by default as many as a node announces in a DHT.
  package static func keys(of node: RegistryNode, limit: Int = 16) throws -> [Fixed32] {
    let (store, present) = (node.store, try node.base.view(RegistryView.name).key)
    return try store.read {
      let keys = try store.cores().map(\.key).filter { key in
        let log = try store.get(key: key, isReadOnly: true)
        defer { log.close() }
        return try key != present && log.userData(UserDataKey.view) == Array(RegistryView.name.utf8)
          && log.userData(UserDataKey.referrer) == node.base.key.bytes
      }
      return Array(keys.suffix(limit))
    }
  }

  /// What nodes announce in place of a former key. Under the key itself, programs that know nothing of a successor would
  /// find the old view, and take it for the present one.
  package static func signpost(of key: Fixed32) -> Fixed32 {
    Blake2b.hash([Array("hypertools/former-view".utf8), key.bytes])
  }
}
