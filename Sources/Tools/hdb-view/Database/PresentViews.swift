import Autobase
import ByteCoding
import Corestore
import Hypercore
import Registry
import RegistryNode

/// Finds the present keys of the views of the bases that a store keeps.
final class PresentViews {
  private let store: Corestore
  /// The registry of the store, once one of its views was checked.
  private(set) var node: RegistryNode?

  init(_ store: Corestore) { self.store = store }

  /// Nil unless the log is a view that its base has left.
  func successor(of log: Hypercore) throws -> Hypercore? {
    guard let base = try log.userData(UserDataKey.referrer), let name = try log.userData(UserDataKey.view),
      case let present = try keys(name, of: base), let first = present.first, !present.contains(log.key)
    else { return nil }
    return try store.get(key: first, isReadOnly: true)
  }

  /// Several namespaces may keep the same base.
  private func keys(_ name: [UInt8], of base: [UInt8]) throws -> [Fixed32] {
    // `ab-linearize follow` gives the present views their names.
    var keys = try store.aliases().filter { $0.alias.name == name }.map(\.core.key).filter {
      try FormerViews.isView($0, named: name, of: base, in: store)
    }
    if name == Array(RegistryView.name.utf8), try RegistryNode.baseKey(in: store)?.bytes == base {
      let node = try node ?? RegistryNode(store)
      self.node = node
      try node.base.reload()
      keys.insert(try node.base.view(RegistryView.name).key, at: 0)
    }
    return keys
  }
}
