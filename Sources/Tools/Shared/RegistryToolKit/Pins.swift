package import Corestore
package import Hypercore
import Hyperdrive
package import Registry
import RegistryNode
import ToolKit

/// The versions of a store's registry that need a log of the store, signed or not.
package struct Pins {
  package let versions: [(name: String, id: VersionID, version: ModelVersion)]
  /// Whether the others count on this store for one of them.
  package let isHolder: Bool
  private let log: Hypercore
  private let store: Corestore

  package init(of log: Hypercore, in store: Corestore, directory: String) throws {
    (self.log, self.store) = (log, store)
    guard try RegistryNode.baseKey(in: store) != nil else {
      (versions, isHolder) = ([], false)
      return
    }
    // In a writable store, opening the registry would run it.
    var options = StoreOptions()
    options.isReadOnly = true
    let reader = try Corestore(directory: directory, options: options)
    do {
      (versions, isHolder) = try reader.read {
        let node = try RegistryNode(reader)
        let notes = VersionTable(node.records.bee)
        let found = try notes.versions(pinning: log.key)
        let holders = try found.flatMap { try notes.standing($0.name, $0.id)?.holders ?? [] }
        return (found, holders.contains { $0 == node.localKey })
      }
    } catch LogError.blockNotAvailable {
      throw ToolError(
        .temporary,
        "the node cannot tell yet which files the model versions need, because "
          + "it is still downloading the registry's records",
        hint: "\(here: "registry-admin status") shows what the node is waiting for")
    }
  }

  /// The blocks of the log that they need.
  package func blocks() throws -> [Range<UInt64>] { try versions.flatMap { try blocks(of: $0.version) } }

  private func blocks(of version: ModelVersion) throws -> [Range<UInt64>] {
    guard log.key != version.drive else { return [0..<version.list.length] }
    let all = [0..<version.contents.length]
    guard try store.has(key: version.drive), case let drive = try Drive(key: version.drive, in: store),
      drive.log.length >= version.list.length
    else { return all }
    do {
      return try drive.checkout(version.list.length).files().collect().flatMap { try $0.content?.blocks() ?? [] }
    } catch LogError.blockNotAvailable { return all }
  }

  /// Refuses to delete blocks that a version needs.
  package func check(deleting range: Range<UInt64>) throws {
    for (name, id, version) in versions where try blocks(of: version).contains(where: { $0.overlaps(range) }) {
      throw ToolError(
        .refused, "cannot delete these blocks, because the model version \(VersionTable.text(name, id)) needs them",
        hint: "delete the version first with \(here: "hc-drive delete"), and then remove its files")
    }
  }
}
