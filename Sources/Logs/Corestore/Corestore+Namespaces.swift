public import ByteCoding
import Hypercore
import HypercoreCrypto

/// Records the names of namespaces. A log's name is stored with the hash of its namespace, which does not reveal the
/// namespace's name. So `meta` stores the parent and the name of each namespace under `namespace_<hash in hex>`.
extension Corestore {
  /// The names on the path from the root to a namespace. Nil when the store has not recorded them: it does so when a
  /// log gets a name in the namespace, but older versions did not.
  public func path(ofNamespace namespace: Fixed32) throws -> [[UInt8]]? {
    try context.read {
      var (path, next) = ([[UInt8]](), namespace)
      while next != StoreDerivation.rootNamespace {
        guard let value = try context.storage.property(Self.property(next)), let parent = Fixed32(value.prefix(32))
        else {
          return nil
        }
        let name = Array(value.dropFirst(32))
        guard StoreDerivation.namespace(of: parent, name: name) == next else { return nil }
        path.append(name)
        next = parent
      }
      return path.reversed()
    }
  }

  /// Records the name of this namespace and of those above it.
  package func rememberNamespace() throws {
    guard let origin, try context.read({ try context.storage.property(Self.property(namespace)) }) == nil else {
      return
    }
    try context.write {
      try context.storage.setProperty(Self.property(namespace), origin.parent.namespace.bytes + origin.name)
      try origin.parent.rememberNamespace()
    }
  }

  private static func property(_ namespace: Fixed32) -> String { "namespace_\(namespace)" }
}
