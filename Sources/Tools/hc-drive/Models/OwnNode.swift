import ArgumentParser
import ByteCoding
import Corestore
import Glibc
import Hyperdrive
import Models
import Registry
import RegistryNode
import StoreToolKit
import ToolKit
import Transport
import TransportToolKit

/// The node of the store that the options name.
extension StoreMember {
  /// Nil when the store holds no registry, nor another database.
  init?(_ location: StoreLocation) throws {
    let store: Corestore
    do { store = try location.open(isReadOnly: true) } catch StoreError.missing { return nil }
    guard try RegistryNode.baseKey(in: store) != nil else { return nil }
    try self.init(store, directory: location.resolve().path)
  }

  /// The running node of a store, if it can fetch a drive for a reader who may need that.
  static func lending(
    _ key: Fixed32, _ version: ModelVersion?, _ location: StoreLocation
  ) throws -> StoreMember? {
    guard let member = try StoreMember(location), member.isRunning, access(member.directory, W_OK) == 0,
      member.node.serverKeyPair != nil
    else { return nil }
    // Of a version, the store's copy may turn out damaged. Of another drive, peers need not have what the store has.
    let store = member.node.store
    guard version == nil, try store.has(key: key), try Drive.isDrive(store.get(key: key), in: store) else {
      return member
    }
    let drive = try Drive(key: key, in: store)
    return try drive.isOwn || drive.isWhole(at: nil) ? nil : member
  }

  /// The peers that the node is connected with, as far as it knows where they listen.
  func peers(_ dht: DHTOptions) throws -> [ServerArgument] {
    let all = (live()?.peers ?? []).filter { $0.isConnected && !$0.isForeign }.compactMap {
      ServerArgument(argument: $0.name)
    }
    return try all.filter { peer in
      switch peer.address {
      case .dht: try !dht.nodes().isEmpty
      // A relative path leads from the folder in which the node was started.
      case .unix(let path): path.hasPrefix("/")
      default: true
      }
    }
  }
}
