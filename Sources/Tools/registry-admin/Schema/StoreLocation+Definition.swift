import Autobase
import Corestore
import Registry
import RegistryNode
import StoreToolKit
import ToolKit

extension StoreLocation {
  /// The newest signed schema of the store's database, whether its node runs or not.
  func signedDefinition() throws -> Definition {
    let store = try openNode(isReadOnly: true)
    return try store.read {
      let node = try RegistryNode(store)
      guard node.base.info.members > 0 else {
        throw ToolError(
          .temporary, "this node does not know the schema yet", hint: "start the node, and let it connect to a member")
      }
      return try node.definition()
    }
  }
}
