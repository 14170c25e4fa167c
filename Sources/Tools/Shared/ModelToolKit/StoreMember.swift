import Autobase
package import ByteCoding
import Corestore
import Glibc
import Hyperbee
import Hypercore
package import HypercoreCrypto
package import Hyperdrive
package import Registry
package import RegistryClient
package import RegistryNode
import RegistryToolKit
import StoreToolKit
package import ToolKit
import Transport
package import TransportToolKit

/// The node whose store a command works on.
package struct StoreMember {
  package let node: RegistryNode
  package let directory: String

  package init(directory: String) throws {
    node = try RegistryNode(Corestore(directory: directory, options: StoreOptions(create: false, isReadOnly: true)))
    self.directory = directory
  }

  /// Nil when the store holds no registry, nor another database.
  package init?(_ location: StoreLocation) throws {
    let store: Corestore
    do { store = try location.open(isReadOnly: true) } catch StoreError.missing { return nil }
    guard try RegistryNode.baseKey(in: store) != nil else { return nil }
    (node, directory) = (try RegistryNode(store), try location.resolve().path)
  }

  /// Reads the newest state, signed or not. The running node deletes what is unsigned as it goes on, so `body` must not
  /// keep any of that.
  package func current<R>(_ body: (RegistryNode) throws -> R) throws -> R {
    try node.store.read {
      try node.base.reload()
      return try body(node)
    }
  }

  package var isRunning: Bool { NodeLock.holder(directory: directory) != nil }

  package func live() -> LiveStatus? { LiveStatus.ask(directory: directory, timeoutMilliseconds: 2_000).status }

  /// The running node of a store, if it can fetch a drive for a reader who may need that.
  package static func lending(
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
  package func peers(_ dht: DHTOptions) throws -> [ServerArgument] {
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

  /// A client of the running node, with a connection of its own.
  ///
  /// - Parameter keyPair: that of a caller whose rights count; by default those of the store.
  package func client(timeoutMilliseconds: UInt64, as keyPair: KeyPair? = nil) throws -> NodeClient {
    let socket = try StoreSocket(.tools, of: node.store, directory: directory)
    let server = PeerAddress(publicKey: try RegistryNode.serverKey(in: node.store), address: .unix(path: socket.path))
    let connections = NodeConnections(
      as: keyPair ?? socket.keyPair, timeoutMilliseconds: timeoutMilliseconds, on: try .forClients())
    return NodeClient([server], over: connections, socket: socket)
  }
}

extension Drive {
  /// Whether the store has the list of files that a version pins.
  package func hasList(at pin: ModelVersion.Pin) throws -> Bool {
    do {
      guard try log.has(0), try pin.isComparable(with: log) else { return false }
      _ = try checkout(pin.length).files().collect()
      return true
    } catch LogError.blockNotAvailable { return false }
  }

  /// Whether the store has all files: of the state that a version pins, or else of the newest that it knows.
  package func isWhole(at pin: ModelVersion.Pin?) throws -> Bool {
    guard try pin.map(hasList) ?? (log.length > 0 && log.contiguousLength == log.length) else { return false }
    // An encrypted list tells nothing.
    do {
      return try checkout(pin?.length ?? version).files().collect().allSatisfy { try $0.content?.isStored() != false }
    } catch is BeeError { return true }
  }
}
