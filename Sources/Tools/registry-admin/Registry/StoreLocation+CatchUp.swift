import Corestore
import NodeAdmin
import RegistryNode
import RegistryToolKit
import StoreToolKit
import ToolKit

extension StoreLocation {
  /// Makes the fresh read with which a change of the members or the schema begins, or warns that the state may be stale.
  ///
  /// - Parameter live: the status of the running node; nil if it has given none.
  func catchUp(_ live: LiveStatus?, isForced: Bool = false) throws {
    let store = try openNode(isReadOnly: true)
    guard let obstacle = try FreshRead.perform(on: store, directory: resolve().path, live: live, isForced: isForced)
    else { return }
    // A node that is no writer refuses every change, and gives that as the reason.
    guard (try? store.read { try RegistryNode(store).isWriter() }) == true else { return }
    Messages.warning("this node's state may be stale: \(obstacle.rawValue)")
  }
}
