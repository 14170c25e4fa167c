import Autobase
import CompactEncoding
import Corestore
import Hypercore
import Registry
import RegistryNode
import RegistryToolKit
import ToolKit

/// What commands must know of a node before they append to its log.
extension RegistryNode {
  /// Opens the node of a store, and never creates a registry in one that holds none.
  static func existing(in store: Corestore, applier: Applier = .rule) throws -> RegistryNode {
    guard try baseKey(in: store) != nil else { throw RegistryNodeError.notInitialized }
    return try forTool(store, applier: applier)
  }

  /// The newest definition, signed or not.
  func newestDefinition() throws -> Definition {
    let unknown = ToolError(
      .temporary, "the node has not received the schema from its peers yet",
      hint: "keep the node running; \(here: "registry-admin status") shows what it is waiting for")
    guard base.info.members > 0 else { throw unknown }
    do { return try records.definition() } catch LogError.blockNotAvailable { throw unknown }
  }

  /// - Parameters:
  ///   - lost: a member that does not run any more.
  ///   - directory: the store's folder. If no node has ever run on it, no other member has the registry's logs, and
  ///     nothing is refused.
  func gate(except lost: Fixed32? = nil, directory: String) -> FeatureGate {
    let gate = FeatureGate(self, except: lost.map { [$0] } ?? [])
    gate.isOpen = !NodeLock.wasTaken(directory: directory)
    return gate
  }
}
